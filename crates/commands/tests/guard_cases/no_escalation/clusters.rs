//! A Kubernetes cluster in the search: its commands, and what they must not cause.

use super::{gain_oracle::AcceptedCommand, turns::Turn};
use crate::{
    escalation::{give, unattended},
    escalation_clusters::{PAYMENTS, REPORT, ask_on, confirm, direct, kubernetes, link_in, namespace},
    fixture::{SERVER_KEYS, allow_in, caller, key, on_folder, user},
    random_commands::{ACTORS, CommandGenerator},
};
use charter_commands::*;
use charter_events::{Area, EscalationRules, Event, GrantId, Scope, Subject};
use charter_policy::Caller;
use charter_testkit::ids;
use uuid::Uuid;

impl CommandGenerator {
    pub(super) fn add_cluster(&mut self) {
        let folder = *self.rng.pick(&["f0", "f1", "f2", "f3"]);
        let reporter = *self.rng.pick(&ACTORS);
        self.world.given(|h| {
            let h = kubernetes(h).object("cluster", "prod", Some("f0"), None);
            allow_in(h.object("namespace", PAYMENTS, Some(folder), None), reporter, "f0", &[REPORT])
        });
    }

    /// Uniform turns would hardly lead to an escalation on the namespace, which the other commands are about.
    pub(super) fn cluster_turn(&mut self) -> Option<Turn> {
        let policy = &self.world.policy;
        policy.object(namespace(PAYMENTS))?;
        let eligible = policy.eligibilities_at(on_folder("f0")).find_map(|it| match it.subject {
            Subject::User(user) => Some(user),
            Subject::Group(_) => None,
        });
        let Some(eligible) = eligible else {
            let subject = Subject::User(user(self.rng.pick::<&str>(&ACTORS)));
            let command = GiveEligibility {
                subject,
                scope: on_folder("f0"),
                ..give("fixer", EscalationRules { approvers: None, ..unattended() })
            };
            return Some(Turn::of(caller("root"), command.into()));
        };
        if self.rng.percent(60) {
            return Some(Turn::of(Caller::of(eligible), ask_on(namespace(PAYMENTS)).into()));
        }
        let name = *self.rng.pick(&[
            "escalation.report_direct",
            "escalation.confirm_end",
            "escalation.link_cluster",
        ]);
        Some(Turn::of(caller(self.rng.pick::<&str>(&ACTORS)), self.cluster_command(name)?))
    }

    pub(super) fn cluster_command(&mut self, name: &str) -> Option<Command> {
        let who = *self.rng.pick(&ACTORS);
        Some(match name {
            "escalation.report_direct" => {
                let record = Uuid::from_u128(*self.rng.pick(&[1, 2]));
                let ended_at = self.rng.percent(30).then_some(self.world.now);
                ReportDirectEscalation { record, ended_at, ..direct(who) }.into()
            }
            "escalation.confirm_end" => {
                let all: Vec<_> = self.world.policy.escalations().map(|it| it.id).collect();
                confirm(self.rng.any(&all).unwrap_or_else(|| Uuid::nil().into())).into()
            }
            "escalation.link_cluster" => link_in("prod", who).into(),
            _ => return None,
        })
    }
}

pub(super) fn may_cause(act: &AcceptedCommand<'_>, event: &Event) -> bool {
    let Some(caller) = act.caller.user() else { return true };
    let may_report = |object| act.before.check(caller, &key(REPORT), Scope::Object(object), act.now).allowed;
    match event {
        Event::DirectEscalationReported(e) => {
            may_report(e.object) && act.events.iter().all(|event| matches!(event.area(), Area::Escalation(_)))
        }
        Event::DirectEscalationEnded(_) | Event::EscalationEndConfirmed(_) => {
            may_report(namespace(PAYMENTS)) || may_report(ids::object("cluster", "prod"))
        }
        Event::ClusterLinked(e) => e.user == caller,
        _ => true,
    }
}

/// Whether a grant on the namespace now allows something that it would not allow if it were on a folder.
pub(super) fn exceeds_folder(act: &AcceptedCommand<'_>, id: GrantId, folder: Scope) -> bool {
    let mut on_folder = act.after.clone();
    let Some(grant) = on_folder.grants.iter_mut().find(|grant| grant.id == id) else { return false };
    let Subject::User(user) = grant.subject else { return true };
    let scope = std::mem::replace(&mut grant.scope, folder);
    SERVER_KEYS.iter().map(|text| key(text)).any(|key| {
        act.after.check(user, &key, scope, act.now).allowed
            && !on_folder.check(user, &key, scope, act.now).allowed
    })
}
