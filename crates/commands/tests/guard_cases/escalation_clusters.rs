//! What clusters and their users report: direct escalations, ends and names.

use crate::{
    commands::{inherits, schedule, suspend},
    escalation::{START, act, ask, give, rules, unattended},
    fixture::*,
};
use charter_commands::{EscalationAction::*, *};
use charter_events::{EscalationId, EscalationRules, Event, ObjectId, Scope, Subject};
use charter_policy::Policy;
use charter_testkit::{History, at, ids};
use uuid::Uuid;

pub(crate) const REPORT: &str = "core.escalation.report";
pub(crate) const PAYMENTS: &str = "prod/payments";

pub(crate) fn kubernetes(history: History) -> History {
    ["cluster", "namespace"].into_iter().fold(history, |history, name| {
        let create = format!("kubernetes.{name}.create");
        let manage = format!("kubernetes.{name}.manage");
        history.object_type("kubernetes", name).keys(&[&create, &manage], &[name])
    })
}

pub(crate) fn namespace(name: &str) -> ObjectId {
    ids::object("namespace", name)
}

/// `c` reports for the cluster `prod`, and `d` for `test`. `a` is eligible on the folder of `prod`, and `b` approves.
pub(crate) fn clusters(rules: EscalationRules) -> World {
    let mut w = World::with(|h| {
        kubernetes(h)
            .folder("prod", None)
            .folder("teams", Some("prod"))
            .folder("test", None)
            .object("cluster", "prod", Some("prod"), None)
            .object("cluster", "test", Some("test"), None)
            .object("namespace", PAYMENTS, Some("teams"), None)
            .object("namespace", "prod/shop", Some("prod"), None)
            .group("ops", ["a"])
            .group("leads", ["b"])
            .role("fixer", "both", [START])
    });
    w.given(|h| allow_in(h, "c", "prod", &[REPORT]));
    w.given(|h| allow_in(h, "d", "test", &[REPORT]));
    w.ok("root", GiveEligibility { scope: on_folder("prod"), ..give("fixer", rules) });
    w
}

pub(crate) fn ask_on(object: ObjectId) -> RequestEscalation {
    let scope = Some(Scope::Object(object));
    let target = EscalationTarget::Role { role: ids::role("fixer"), scope, break_glass: false };
    RequestEscalation { target, ..ask(600) }
}

pub(crate) fn direct(who: &str) -> ReportDirectEscalation {
    ReportDirectEscalation {
        record: Uuid::from_u128(1),
        place: format!("namespace:{PAYMENTS}"),
        user: Some(user(who)),
        cluster_user: format!("oidc:{who}"),
        role: "fixer".into(),
        reason: String::new(),
        began_at: at(NOW),
        expires_at: at(SOON),
        ended_at: None,
    }
}

fn ended(report: ReportDirectEscalation) -> ReportDirectEscalation {
    ReportDirectEscalation { ended_at: Some(report.expires_at), ..report }
}

pub(crate) fn confirm(escalation: EscalationId) -> ConfirmEscalationEnd {
    ConfirmEscalationEnd { escalation, reason: "its binding was deleted".into() }
}

pub(crate) fn link_in(cluster: &str, name: &str) -> LinkCluster {
    LinkCluster { cluster: ids::object("cluster", cluster), tag: ids::tag(name) }
}

fn types(decided: &CommandEvents) -> Vec<&'static str> {
    decided.events.iter().map(Event::type_name).collect()
}

impl World {
    fn report(&mut self, report: ReportDirectEscalation) -> EscalationId {
        self.ok("c", report).created.unwrap_or_default().into()
    }

    fn is_unconfirmed(&self, id: EscalationId) -> bool {
        self.policy.escalation(id).is_some_and(|it| it.is_unconfirmed(self.now))
    }
}

cases! {
    fn direct_escalation_is_recorded_once_and_grants_nothing() {
        let mut w = clusters(unattended());
        let first = w.ok("c", direct("a"));
        assert_eq!(types(&first), ["escalation.direct_reported", "escalation.alarm_raised"]);
        assert!(!format!("{:?}", first.events).contains("oidc:a"));
        assert!(!w.can("a", START, Scope::Object(namespace(PAYMENTS))));
        assert!(w.ok("c", direct("a")).events.is_empty());
        assert_eq!(types(&w.ok("c", ended(direct("a")))), ["escalation.direct_ended"]);
        assert!(w.ok("c", ended(direct("a"))).events.is_empty());
        let late = w.report(direct("a"));
        assert_eq!(first.created, Some(late.as_uuid()));
        assert_eq!(w.state(late), "expired");
    }

    fn connector_touches_nothing_of_another_cluster() {
        let mut w = clusters(unattended());
        let ordinary = w.request(ask_on(namespace(PAYMENTS)));
        let report = ReportDirectEscalation { record: ordinary.as_uuid(), ..direct("a") };
        w.refused("d", report.clone(), Code::NotFound);
        w.refused("d", confirm(ordinary), Code::NotFound);
        w.refused("a", confirm(ordinary), Code::Forbidden);
        w.refused("c", ReportDirectEscalation { place: "folder:prod".into(), ..direct("a") }, Code::NotFound);
        w.ok("d", ended(ReportDirectEscalation { place: "cluster:test".into(), ..report.clone() }));
        let id = w.report(report.clone());
        assert_eq!(w.state(id), "active");
        w.report(ended(report));
        assert_eq!(w.state(ordinary), "active");
    }

    fn direct_escalation_is_active_until_its_cluster_says_otherwise() {
        let mut w = clusters(unattended());
        w.wait(5 * 86_400);
        let id = w.report(direct("root"));
        assert!(w.ok("system", ExpireEscalations {}).events.is_empty());
        w.given(|h| allow_in(h, "b", "prod", &["core.escalation.approve", "core.escalation.revoke"]));
        w.refused("b", act(id, Review), Code::InvalidState);
        w.refused_as(&limited_token("root", &[START]), act(id, Revoke), Code::TokenTooNarrow);
        w.refused("x", act(id, Revoke), Code::NotFound);
        w.ok("b", act(id, Revoke));
        w.refused("c", confirm(id), Code::InvalidState);
        assert!(w.is_unconfirmed(id));
        w.report(ended(direct("root")));
        assert!(!w.is_unconfirmed(id));
        assert_eq!(w.state(id), "revoked");
        w.refused("root", act(id, Review), Code::SeparationOfDuties);
        w.ok("b", act(id, Review));
    }

    fn odd_report_still_raises_the_alarm() {
        let mut w = clusters(unattended());
        w.ok("root", suspend("x"));
        w.ok("root", inherits(namespace("prod/shop"), false));
        for report in [
            direct("x"),
            direct("stranger"),
            ended(direct("a")),
            ReportDirectEscalation { user: None, ..direct("a") },
            ReportDirectEscalation { began_at: at(TOMORROW), ..direct("a") },
            ReportDirectEscalation { reason: "line\n".repeat(1_000), ..direct("a") },
            ReportDirectEscalation { place: "namespace:prod/unregistered".into(), ..direct("a") },
            ReportDirectEscalation { place: "namespace:prod/shop".into(), ..direct("a") },
        ] {
            let record = Uuid::from_u128(w.policy.version().get().into());
            let report = ReportDirectEscalation { record, ..report };
            assert!(types(&w.ok("c", report.clone())).contains(&"escalation.alarm_raised"), "{report:?}");
            assert!(w.ok("c", report).events.is_empty());
        }
    }

    fn revocation_is_unconfirmed_until_the_cluster_answers_or_a_day_after_its_end() {
        let mut w = clusters(unattended());
        let on_folder = w.request(ask(600));
        let deleted = w.request(ask_on(namespace(PAYMENTS)));
        let unanswered = w.request(ask_on(namespace("prod/shop")));
        w.ok("root", DeleteObject { object: namespace(PAYMENTS) });
        w.ok("root", suspend("a"));
        assert_eq!([on_folder, deleted, unanswered].map(|id| w.is_unconfirmed(id)), [false, true, true]);
        w.refused("root", confirm(on_folder), Code::InvalidState);
        assert_eq!(types(&w.ok("c", confirm(deleted))), ["escalation.end_confirmed"]);
        assert!(w.ok("c", confirm(deleted)).events.is_empty());
        w.wait(599 + 86_400);
        assert!(w.is_unconfirmed(unanswered));
        w.wait(1);
        assert!(!w.is_unconfirmed(unanswered));
    }

    fn confirmation_revokes_an_active_escalation_and_no_request() {
        let mut w = clusters(rules());
        let id = w.request(ask_on(namespace(PAYMENTS)));
        w.refused("c", confirm(id), Code::InvalidState);
        w.ok("b", act(id, Approve));
        w.ok("c", confirm(id));
        assert_eq!(w.state(id), "revoked");
        assert!(!w.is_unconfirmed(id));
        assert!(!w.can("a", START, Scope::Object(namespace(PAYMENTS))));
    }

    fn link_takes_an_eligibility_in_the_cluster_and_ends_with_its_user() {
        let mut w = clusters(unattended());
        let link = link_in("prod", "oidc:a");
        assert!(w.ok("x", link.clone()).events.is_empty());
        assert!(w.ok("a", link_in("test", "oidc:a")).events.is_empty());
        assert!(w.ok_as(&limited_token("a", &["core.user.read"]), link.clone()).events.is_empty());
        assert_eq!(types(&w.ok("a", link.clone())), ["escalation.cluster_linked"]);
        assert!(w.ok("a", link.clone()).events.is_empty());
        let subject = Subject::User(user("x"));
        w.ok("root", GiveEligibility { subject, scope: on_folder("teams"), ..give("fixer", rules()) });
        w.accepts("x", link.clone());
        w.ok("root", schedule("a", SOON));
        w.at(SOON);
        w.ok("system", EraseUser { user: user("a") });
        assert_eq!(w.policy.cluster_link(link.cluster, user("a")), None);
    }
}

#[test]
fn direct_escalations_have_no_quota_and_use_up_none() {
    let mut w = clusters(EscalationRules { break_glass: true, cooldown_seconds: 600, ..unattended() });
    for number in 0..101 {
        w.report(ReportDirectEscalation { record: Uuid::from_u128(number), ..direct("a") });
    }

    assert_eq!(w.policy.escalations().count(), 101);
    assert_eq!(w.policy.escalations_behind(user("a"), w.now).count(), 0);
    w.accepts("a", crate::escalation::ask_for("fixer", true, 60));
}

#[test]
fn snapshot_keeps_reports_and_links() {
    let mut w = clusters(unattended());
    let id = w.report(direct("a"));
    w.ok("a", act(id, Revoke));
    w.ok("a", link_in("prod", "oidc:a"));

    w.policy = Policy::from_snapshot(&w.policy.to_snapshot().unwrap()).unwrap();

    assert!(w.is_unconfirmed(id));
    assert!(w.ok("c", direct("a")).events.is_empty());
    assert!(w.ok("a", link_in("prod", "oidc:a")).events.is_empty());
}
