//! How many steps of [work](charter_policy::work) one command or query of a caller may take.

use crate::{Code, Command, Context, EscalationAction, Refusal};
use charter_events::{CorePermission, Effect, Scope, Timestamp};
use charter_policy::{AccessControl, Caller, Policy, work};

/// About a tenth of a second, during which no other command is decided.
const ORDINARY_COMMAND_STEPS: u64 = 20_000_000;
/// A query delays no other user, and so may take longer than a command.
const QUERY_FACTOR: u64 = 5;
const LARGE_FACTOR: u64 = 20;
const REVOCATIONS_FACTOR: u64 = 5;

/// A command above this is costly, and is not decided on a thread that serves requests.
pub const CHEAP_COMMAND_STEPS: u64 = ORDINARY_COMMAND_STEPS / 100;
/// The same for a query. A thousand checks in an ordinary policy stay below this.
pub const CHEAP_QUERY_STEPS: u64 = 500_000;

/// Users who have one of these platform-wide work on the whole installation, as directories and auditors do.
const PLATFORM_KEYS: [CorePermission; 8] = [
    CorePermission::GrantManage,
    CorePermission::DecisionRead,
    CorePermission::AuditRead,
    CorePermission::GroupManage,
    CorePermission::RoleEdit,
    CorePermission::UserEdit,
    CorePermission::UserSuspend,
    CorePermission::UserDelete,
];

/// The size of a caller's budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Allowance {
    /// For most users, also while an integration acts for them.
    Ordinary,
    /// For administrators, directories, auditors, and an integration that acts as itself.
    Large,
}

impl Allowance {
    /// Returns the allowance of a caller.
    pub fn of(policy: &Policy, caller: &Caller, now: Timestamp) -> Self {
        let has = |permission: CorePermission| {
            let decision = policy.at(now).is_allowed(caller, permission.key(), Scope::Global);
            decision.is_ok_and(|decision| decision.allowed())
        };
        let is_large = policy.integration_served_by(caller).is_some() || PLATFORM_KEYS.into_iter().any(has);
        if is_large { Self::Large } else { Self::Ordinary }
    }

    /// Returns the steps that one command may take, with its parts and consequences.
    pub const fn command_steps(self) -> u64 {
        match self {
            Self::Ordinary => ORDINARY_COMMAND_STEPS,
            Self::Large => LARGE_FACTOR * ORDINARY_COMMAND_STEPS,
        }
    }

    /// Returns the steps that one query may take.
    pub const fn query_steps(self) -> u64 {
        QUERY_FACTOR * self.command_steps()
    }
}

/// A part of a command's steps, for work that may fail without failing the command.
///
/// The part is a fixed number. It must not depend on the steps that are left, because the server first tries each
/// command within a much smaller limit, and a command must give the same result there.
pub(crate) struct SharedSteps(u64);

impl SharedSteps {
    pub(crate) const fn quarter_of(allowance: Allowance) -> Self {
        Self(allowance.command_steps() / 4)
    }

    pub(crate) const fn left(&self) -> u64 {
        self.0
    }

    /// Takes away the steps that were taken since [`work::steps_taken`] returned `start`.
    pub(crate) fn spend_since(&mut self, start: u64) {
        self.0 = self.0.saturating_sub(work::steps_taken().wrapping_sub(start));
    }
}

pub(crate) fn steps_for(policy: &Policy, command: &Command, ctx: &Context<'_>) -> u64 {
    // Set no work limit for permanent administrators and the server's housekeeping, because no caller with a larger
    // budget could run the command for them. Commands that only remove access have no limit either.
    if policy.holds_any_content(ctx.caller, ctx.now) || only_takes_away(policy, ctx.caller, command) {
        return u64::MAX;
    }
    let steps = Allowance::of(policy, ctx.caller, ctx.now).command_steps();
    if is_list_of_revocations(policy, ctx.caller, command) { REVOCATIONS_FACTOR * steps } else { steps }
}

/// Such a command is never refused for its cost. Its guards ask only what the caller holds now, which is quick.
fn only_takes_away(policy: &Policy, caller: &Caller, command: &Command) -> bool {
    match command {
        Command::RevokeGrant(it) => policy.grant(it.grant).is_some_and(|grant| grant.effect == Effect::Allow),
        Command::RemoveMember(it) => it.is_quick_to_judge(policy, caller),
        Command::ActOnEscalation(it) => it.action == EscalationAction::Revoke,
        // A lock-out limits the work of its steps itself.
        Command::LockOut(_) => true,
        Command::SuspendUser(_)
        | Command::ScheduleDeletion(_)
        | Command::WithdrawEligibility(_)
        | Command::RevokeToken(_)
        | Command::RevokeAgent(_)
        | Command::EndSession(_)
        | Command::EndSessions(_)
        | Command::EndListedSessions(_) => true,
        _ => false,
    }
}

/// Without any limit, an owner could occupy the writer by revoking a thousand grants that are each costly to check.
fn is_list_of_revocations(policy: &Policy, caller: &Caller, command: &Command) -> bool {
    let revokes =
        |step: &Command| matches!(step, Command::RevokeGrant(_)) && only_takes_away(policy, caller, step);
    match command {
        Command::CommandBatch(batch) => batch.subcommands.iter().all(|it| it.command().is_some_and(revokes)),
        Command::ApplyChanges(changes) => changes.items.iter().all(|goal| goal.only_removes_allows()),
        Command::AnswerAccessReview(answers) => answers.keep.is_empty(),
        _ => false,
    }
}

pub(crate) fn too_costly() -> Refusal {
    let detail = "it takes too much work to check whether you may do this: send fewer changes or permissions at \
                  once, or ask an administrator";
    Refusal::new(Code::LimitExceeded, detail)
}
