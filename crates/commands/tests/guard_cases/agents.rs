//! The commands of agents.

use crate::{
    fixture::*,
    modules::{host, installed},
};
use charter_commands::*;
use charter_events::{
    AgentCertificate, AgentConnection, AgentId, AgentRuntime, BackupRestored, Hash, JobId, JobOrder,
    JobOutcome, KeyPurpose, KeyRotated, Offset,
};
use charter_policy::Policy;
use charter_testkit::{history::parsed, ids, to_user};
use uuid::Uuid;

const END: &str = "2026-05-30T12:00:00Z";

pub(crate) fn certificate(number: u8) -> AgentCertificate {
    let hash = Hash::new([number; 32]);
    AgentCertificate { fingerprint: hash, public_key: hash, pem: String::new(), expires_at: parsed(END) }
}

pub(crate) fn issue(name: &str) -> IssueBootstrapToken {
    IssueBootstrapToken { name: parsed(name), token_hash: Hash::ZERO, expires_at: None }
}

pub(crate) fn enroll(agent: AgentId) -> EnrollAgent {
    EnrollAgent { agent, token_hash: Hash::ZERO, certificate: certificate(1) }
}

pub(crate) fn report(agent: AgentId, number: u8, report: AgentReport) -> ReportAgent {
    ReportAgent { agent, fingerprint: certificate(number).fingerprint, report }
}

pub(crate) fn connect() -> AgentReport {
    let runtime = AgentRuntime {
        name: parsed("srv"),
        version: parsed("1"),
        server_types: Vec::new(),
        resource_kinds: Vec::new(),
    };
    AgentReport::Connected(
        AgentConnection { id: Uuid::nil(), process: Uuid::nil(), host: host(1) },
        parsed("1"),
        vec![runtime],
    )
}

fn created<T: From<Uuid>>(w: &mut World, who: &str, command: impl Into<Command>) -> T {
    w.ok(who, command).created.unwrap_or_default().into()
}

fn connected() -> (World, AgentId) {
    let mut w = installed();
    let agent = created(&mut w, "root", issue("eu-1"));
    w.ok("root", enroll(agent));
    w.ok("system", report(agent, 1, connect()));
    (w, agent)
}

pub(crate) fn start(agent: AgentId, name: &str, end: &str) -> QueueJob {
    QueueJob {
        agent,
        order: JobOrder {
            module: parsed("srv"),
            permission: key("srv.server.start"),
            object: server(name),
            action: parsed("start"),
            expires_at: parsed(end),
        },
    }
}

fn new_authority(overlap_until: Option<&str>) -> RotateKeys {
    let rotation = KeyRotated {
        key: KeyPurpose::AgentAuthority,
        generation: 1,
        overlap_until: overlap_until.map(parsed),
        verifier_key: None,
        replaced_verifier_key: None,
    };
    RotateKeys { rotations: vec![rotation] }
}

fn states(w: &World) -> Vec<&'static str> {
    w.policy.agents().flat_map(|agent| &agent.jobs).map(|job| job.state.as_str()).collect()
}

cases! {
    fn token_ends_with_its_time_its_successor_and_the_permission_of_its_issuer() {
        let mut w = World::with(|h| allow(h, "a", &["core.agent.enroll"]));
        w.given(|h| h.grant("temporary", to_user("c").keys(["core.agent.enroll"]).until(TOMORROW)));
        w.refused("b", issue("eu-1"), Code::Forbidden);
        w.refused("c", issue("eu-1"), Code::OutlivesHolder);
        w.refused("a", issue("local"), Code::ReservedName);
        for end in [NOW, END] {
            w.refused("a", IssueBootstrapToken { expires_at: Some(parsed(end)), ..issue("eu-1") }, Code::InvalidTime);
        }
        let agent = created(&mut w, "a", issue("eu-1"));
        w.refused("a", RevokeAgent { agent, remove: false }, Code::Forbidden);
        w.at("2026-03-01T12:59:59.999999Z");
        w.accepts("a", enroll(agent));
        w.at(SOON);
        w.refused("a", enroll(agent), Code::InvalidState);
        w.ok("a", IssueBootstrapToken { token_hash: Hash::new([1; 32]), ..issue("eu-1") });
        w.refused("a", enroll(agent), Code::InvalidState);
        w.ok("a", issue("eu-1"));
        w.ok("root", RevokeGrant { grant: ids::grant("a:global") });
        w.refused("a", enroll(agent), Code::Forbidden);
    }

    fn certificates_end_exactly_on_time() {
        let (mut w, agent) = connected();
        let rotate = |from, to| report(agent, from, AgentReport::Rotated(certificate(to)));
        w.refused("system", rotate(1, 2), Code::InvalidState);
        w.at("2026-03-31T12:00:00Z");
        w.refused("root", rotate(1, 2), Code::SystemOnly);
        w.ok("system", rotate(1, 2));
        w.refused("system", rotate(1, 3), Code::InvalidState);
        for (number, end) in [(1, "2026-03-31T12:10:00Z"), (2, END)] {
            w.at(end);
            w.refused("system", report(agent, number, connect()), Code::InvalidCredential);
            w.now = w.now.saturating_add_micros(-1);
            w.accepts("system", report(agent, number, connect()));
        }
        for (number, alarms) in [(2, 0), (1, 1), (1, 0)] {
            let used = RecordSupersededUse { agent, fingerprint: certificate(number).fingerprint };
            assert_eq!(w.ok("system", used).events.len(), alarms);
        }
        w.ok("system", rotate(2, 3));
        assert!(w.policy.agent(agent).unwrap().has_alarm());
    }

    fn job_starts_only_in_time_and_while_its_user_is_allowed() {
        let (mut w, agent) = connected();
        w.given(|h| allow_on(allow_on(h, "d", "o", &["srv.server.start"]), "x", "o", &["srv.server.start"]));
        w.refused("c", start(agent, "o", SOON), Code::NotFound);
        w.refused("module:other", start(agent, "o", SOON), Code::ForeignNamespace);
        w.refused("b", start(agent, "o", END), Code::InvalidTime);
        let jobs: [JobId; 4] = [("b", "o", SOON), ("d", "o", TOMORROW), ("x", "o", TOMORROW), ("c", "p", TOMORROW)]
            .map(|(who, object, end)| created(&mut w, who, start(agent, object, end)));
        let claim = |job| report(agent, 1, AgentReport::Claimed(job));
        jobs.into_iter().for_each(|job| w.accepts("system", claim(job)));
        w.at(SOON);
        w.ok("root", RevokeGrant { grant: ids::grant("d:o") });
        w.ok("root", SuspendUser { user: user("x") });
        w.ok("root", DeleteObject { object: server("p") });
        for job in jobs {
            w.refused("system", claim(job), Code::InvalidState);
        }
        w.ok("system", EndQueuedJobs { agent });
        assert_eq!(states(&w), ["expired", "cancelled", "cancelled", "cancelled"]);
    }

    fn revocation_and_restore_end_open_jobs() {
        let (mut w, agent) = connected();
        let job = created(&mut w, "b", start(agent, "o", SOON));
        w.ok("b", start(agent, "o", SOON));
        w.ok("system", report(agent, 1, AgentReport::Claimed(job)));
        let snapshot = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();
        assert_eq!(snapshot.agent(agent), w.policy.agent(agent));
        w.ok("root", RevokeAgent { agent, remove: false });
        assert_eq!(states(&w), ["unknown", "cancelled"]);
        w.refused("system", report(agent, 1, connect()), Code::InvalidCredential);
        w.policy = snapshot;
        let restored = BackupRestored { head: Offset::ZERO, hash: Hash::ZERO, digest: Hash::ZERO, complete: false };
        w.ok("system", RecordRestore { restored, keeps_agents: false });
        assert_eq!(states(&w), ["unknown", "unknown"]);
    }

    fn new_authority_asks_nodes_to_rotate_or_revokes_them_and_admits_no_suspended_one() {
        let (mut w, agent) = connected();
        let credential = |w: &World| w.policy.agent(agent).and_then(|known| known.credential.clone());
        w.refused("b", new_authority(Some(END)), Code::NotHeld);
        for end in [NOW, "2028-01-01T00:00:00Z"] {
            w.refused("root", new_authority(Some(end)), Code::InvalidTime);
        }
        w.ok("root", new_authority(Some(END)));
        assert!(credential(&w).is_some_and(|held| held.rotation_requested));
        let restored = BackupRestored { head: Offset::ZERO, hash: Hash::ZERO, digest: Hash::ZERO, complete: false };
        w.ok("system", RecordRestore { restored, keeps_agents: false });
        w.ok("root", new_authority(Some(END)));
        assert!(credential(&w).is_some_and(|held| held.suspended));
        w.ok("system", new_authority(None));
        assert!(credential(&w).is_none());
    }

    fn no_user_fills_the_queue_for_others() {
        let (mut w, agent) = connected();
        let users = ["a", "c", "d", "x"];
        let servers: Vec<String> = (0..9).map(|number| format!("s{number}")).collect();
        w.given(|h| servers.iter().fold(h, |h, name| h.object("server", name, None, None)));
        w.given(|h| users.iter().fold(h, |h, who| h.grant(who, to_user(who).keys(["srv.server.start"]))));
        let accepted = users.map(|who| {
            let orders = servers.iter().flat_map(|name| vec![start(agent, name, SOON); 9]);
            let accepted = orders.filter(|order| {
                let is_accepted = w.decide(&caller(who), order.clone()).is_ok();
                if is_accepted {
                    w.ok(who, order.clone());
                }
                is_accepted
            });
            accepted.count()
        });
        assert_eq!(accepted, [64, 64, 64, 32]);
        w.accepts("root", start(agent, "s0", SOON));
    }

    fn waiting_job_is_cancelled_by_its_user_or_by_those_who_could_end_it_anyway() {
        let (mut w, agent) = connected();
        w.given(|h| allow_on(h, "d", "o", &["srv.server.start"]));
        w.given(|h| allow_on(h, "x", "o", &["srv.server.read", "srv.server.start"]));
        w.given(|h| h.grant("revoker", to_user("a").keys(["core.agent.revoke"])));
        let [waiting, running]: [JobId; 2] = [(); 2].map(|()| created(&mut w, "d", start(agent, "o", SOON)));
        w.ok("system", report(agent, 1, AgentReport::Claimed(running)));
        w.refused("d", CancelJob { job: running }, Code::InvalidState);

        let cancel = CancelJob { job: waiting };
        w.refused("c", cancel.clone(), Code::NotFound);
        w.refused("x", cancel.clone(), Code::Forbidden);
        w.accepts("a", cancel.clone());
        w.accepts("b", cancel.clone());
        w.ok("d", cancel.clone());
        assert_eq!(states(&w), ["cancelled", "running"]);
        assert!(w.ok("d", cancel).events.is_empty());
        w.refused("system", report(agent, 1, AgentReport::Claimed(waiting)), Code::NotFound);
    }

    fn waiting_work_of_a_revoked_token_ends() {
        let (mut w, agent) = connected();
        w.given(|h| allow(h, "b", &["core.agent.enroll"]));
        w.ok("b", start(agent, "o", TOMORROW));
        w.wait(1);
        let leaked = crate::commands::token("b", None, None);
        w.ok("b", leaked.clone());
        let thief = by_token("b", leaked.token);
        w.ok_as(&thief, start(agent, "o", TOMORROW));
        w.ok("c", start(agent, "p", TOMORROW));
        let node = w.ok_as(&thief, issue("eu-2")).created.unwrap().into();
        let enroll = EnrollAgent { certificate: certificate(2), ..enroll(node) };
        w.accepts("b", enroll.clone());
        w.ok("root", RevokeToken { token: leaked.token });
        assert_eq!(states(&w), ["queued", "cancelled", "queued"]);
        w.refused("b", enroll, Code::InvalidState);
    }

    fn jobs_and_their_steps_are_limited() {
        let (mut w, agent) = connected();
        for _ in 0..110 {
            let job = created(&mut w, "b", start(agent, "o", SOON));
            w.ok("system", report(agent, 1, AgentReport::Finished(job, JobOutcome::Failed, String::new())));
        }
        assert_eq!(states(&w).len(), 100);
        let [job, ..] = [(); 8].map(|()| created(&mut w, "b", start(agent, "o", SOON)));
        w.refused("b", start(agent, "o", SOON), Code::LimitExceeded);
        w.accepts("c", start(agent, "p", SOON));
        w.ok("system", report(agent, 1, AgentReport::Claimed(job)));
        let step = report(agent, 1, AgentReport::Progressed(job, "working".into()));
        assert_eq!((0..30).flat_map(|_| w.ok("system", step.clone()).events).count(), 20);
    }
}
