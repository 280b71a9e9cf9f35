//! Some commands need a state that takes several others, such as an erasure or the use of a replaced certificate.
//! Uniform turns would hardly reach it, so a part of the turns continues whatever has begun.

use super::{every_command::is_sent_by_system, turns::Turn};
use crate::{fixture::user, random_commands::CommandGenerator, undo::LoggedCommand};
use charter_commands::{Command, KeepToken, RenewToken, SuspendUser};
use charter_policy::{Caller, UserStatus};

/// The commands of the administrator with which such a sequence begins.
const FIRST_STEPS: [&str; 8] = [
    "agent.issue_bootstrap_token",
    "agent.queue_job",
    "agent.request_rotation",
    "catalog.remove_namespace",
    "catalog.remove_type",
    "user.invite",
    "user.schedule_deletion",
    "user.suspend",
];

impl CommandGenerator {
    pub(super) fn next_step(&mut self, log: &[LoggedCommand]) -> Turn {
        if let Some(renewal) = self.token_renewal().filter(|_| self.rng.percent(10)) {
            return renewal;
        }
        if let Some(command) = self.step_towards_kept_token().filter(|_| self.rng.percent(30)) {
            return Turn::of(Caller::of(user("root")), command);
        }
        let mut names = self.possible_user_steps();
        names.extend(self.possible_node_steps());
        let is_uninstalling = self.world.policy.modules().any(|(_, it)| it.uninstall.is_under_way());
        if is_uninstalling {
            names.extend(["module.report", "module.continue_uninstall", "module.abandon_uninstall"]);
        }
        let later_step = self.rng.any(&names).filter(|_| self.rng.percent(60));
        let name = later_step.unwrap_or_else(|| *self.rng.pick(&FIRST_STEPS));
        let command = self.command_named(name, user("root"), log);
        let is_for_server = is_sent_by_system(name);
        Turn::of(if is_for_server { Caller::System } else { Caller::of(user("root")) }, command)
    }

    fn token_renewal(&mut self) -> Option<Turn> {
        let policy = &self.world.policy;
        let tokens: Vec<_> = policy.users().flat_map(|account| policy.tokens_of(account.id)).collect();
        let token = tokens.get(self.rng.below(tokens.len()))?;
        let caller = Caller::User { id: token.user, ceiling: token.mask.cloned(), token: Some(token.id) };
        Some(Turn::of(caller, RenewToken.into()))
    }

    /// Suspends a user who has issued a token for a service, and then keeps that token.
    fn step_towards_kept_token(&self) -> Option<Command> {
        let policy = &self.world.policy;
        let mut tokens = policy.users().flat_map(|account| policy.tokens_of(account.id));
        let token =
            tokens.find(|it| !it.is_kept && it.made_by.is_some_and(|issuer| issuer != user("root")))?;
        let issuer = policy.user(token.made_by?)?;
        Some(if issuer.is_active() {
            SuspendUser { user: issuer.id }.into()
        } else {
            KeepToken { token: token.id }.into()
        })
    }

    /// A step that few worlds reach is listed several times, so that it is chosen more often.
    fn possible_user_steps(&self) -> Vec<&'static str> {
        let mut names = Vec::new();
        for account in self.world.policy.users() {
            if self.world.policy.has_factor(account.id) {
                names.extend(["factor.remove"; 2]);
            }
            let is_due = account.erase_at.is_some_and(|time| time <= self.world.now);
            match account.status {
                UserStatus::Invited => names.extend(["user.renew_invitation", "user.withdraw_invitation"]),
                UserStatus::AwaitingDeletion if is_due => names.extend(["user.erase"; 4]),
                UserStatus::AwaitingDeletion => names.push("user.cancel_deletion"),
                // `z` is a suspended administrator, and the search needs `root` to stay the only active one.
                UserStatus::Suspended if account.id != user("z") => names.push("user.reactivate"),
                _ => {}
            }
        }
        names
    }

    fn possible_node_steps(&self) -> Vec<&'static str> {
        let mut names = Vec::new();
        for agent in self.world.policy.agents() {
            match &agent.credential {
                None => names.push("agent.enroll"),
                Some(held) if held.rotation_requested => names.extend(["agent.report"; 4]),
                Some(held) if held.superseded.is_some() => names.extend(["agent.record_superseded_use"; 4]),
                Some(_) => {}
            }
            if agent.open_jobs().next().is_some() {
                names.extend(["agent.cancel_job", "agent.end_queued_jobs", "agent.report"]);
            }
        }
        names
    }
}
