//! Generates the commands of escalations. They name what exists, so that many are accepted.

use crate::{
    escalation::{act, rules},
    random_commands::CommandGenerator,
};
use charter_commands::*;
use charter_events::{EscalationRules, Scope, Subject, UserId};
use charter_policy::Escalation;
use charter_testkit::ids;
use uuid::Uuid;

/// The role of most eligibilities.
pub(super) const FIXER: &str = "fixer";

impl CommandGenerator {
    pub(super) fn escalation_command(&mut self, name: &str, caller: UserId) -> Option<Command> {
        Some(match name {
            "escalation.give_eligibility" => self.eligibility(caller).into(),
            "escalation.withdraw_eligibility" => {
                let all: Vec<_> = self.world.policy.eligibilities().map(|it| it.id).collect();
                WithdrawEligibility { eligibility: self.rng.any(&all).unwrap_or_else(|| Uuid::nil().into()) }
                    .into()
            }
            "escalation.request" => self.escalation_request(caller).into(),
            "escalation.act" => {
                use EscalationAction::{Activate, Approve, Deny, Review, Revoke};
                let is_waiting = |it: &&Escalation| it.state(self.world.now).is_open() || it.needs_review();
                let all: Vec<_> =
                    self.world.policy.escalations().filter(is_waiting).map(|it| it.id).collect();
                let action = *self.rng.pick(&[Approve, Approve, Approve, Activate, Deny, Revoke, Review]);
                let escalation = self.rng.any(&all).unwrap_or_else(|| Uuid::nil().into());
                let seconds = (all.len() % 2 == 0).then_some(600);
                ActOnEscalation { seconds, ..act(escalation, action) }.into()
            }
            "escalation.expire" => ExpireEscalations {}.into(),
            "escalation.record_notified" => RecordNotified { through: self.world.policy.version() }.into(),
            _ => return self.cluster_command(name),
        })
    }

    /// Mostly on an object of the caller's, because an owner may give any role there.
    pub(super) fn eligibility(&mut self, caller: UserId) -> GiveEligibility {
        let owned = self.world.policy.objects().filter(|object| object.owner == Some(caller));
        let owned: Vec<_> = owned.map(|object| object.id).collect();
        let scope = self.rng.any(&owned).map_or(Scope::Global, Scope::Object);
        let is_administrator = scope == Scope::Global && self.rng.percent(40);
        let subject = match self.rng.below(10) {
            0..4 => Subject::User(caller),
            4..7 => Subject::User(self.person()),
            _ => Subject::Group(self.any_group()),
        };
        let approvals = *self.rng.pick(&[0, 1]);
        let rules = EscalationRules {
            approvers: (approvals > 0).then(|| self.any_group()),
            approvals,
            pending_seconds: 3_600,
            activation_seconds: approvals * self.rng.pick(&[0, 3_600]),
            break_glass: approvals == 0 && self.rng.percent(20),
            ..rules()
        };
        GiveEligibility {
            subject,
            role: ids::role(if is_administrator { "administrator" } else { FIXER }),
            scope,
            rules,
        }
    }

    fn escalation_request(&mut self, caller: UserId) -> RequestEscalation {
        let policy = &self.world.policy;
        let by_role = policy.eligibilities_of(caller).map(|it| EscalationTarget::Role {
            role: it.role,
            scope: Some(it.scope),
            break_glass: it.rules.break_glass,
        });
        let running = policy.escalations_of(caller).filter(|it| it.state(self.world.now).is_open());
        let targets: Vec<_> = by_role.chain(running.map(|it| EscalationTarget::Extension(it.id))).collect();
        let any = crate::escalation::ask(*self.rng.pick(&[1_800, 9_000]));
        RequestEscalation { target: self.rng.any(&targets).unwrap_or(any.target), ..any }
    }
}
