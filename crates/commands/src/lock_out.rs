//! Makes the suspension and the removals from groups that a refused request contained, so that a refusal never keeps a
//! leaver. Each step is an ordinary command with every guard. A step that is refused is left out.
//!
//! Refusals: for a leaver, those of an offboarding that the caller may not send at all.

use crate::{
    Allowance, BATCH_COMMANDS_MAX, Command, CommandEvents, Context, OffboardUser, Refusal, RemoveMember,
    SuspendUser,
    allowance::steps_for,
    batch::StagedPolicy,
    command::Decide,
    offboarding::{AccountEnd, groups_to_leave},
    users::require_may_suspend,
};
use charter_events::{CredentialSessionsEnded, GroupId, UserId};
use charter_policy::{Policy, UserStatus, work};

/// The part of a refused request that takes access away. One command makes a limited number of removals, so send it
/// again while it makes progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LockOut {
    /// Suspends an account, or ends the links of an invited user.
    Account(UserId),
    /// Does the same for the user of a refused offboarding, and removes them from their groups.
    Leaver {
        offboarding: OffboardUser,
        /// Whether the credentials end as in the offboarding. This is for a leaver who has too much for one command.
        ends_credentials: bool,
    },
    /// Removes members from a group.
    Members { group: GroupId, users: Vec<UserId> },
}

impl LockOut {
    /// Returns the account to suspend.
    pub const fn account(&self) -> Option<UserId> {
        match self {
            Self::Account(user) => Some(*user),
            Self::Leaver { offboarding, .. } => Some(offboarding.user),
            Self::Members { .. } => None,
        }
    }

    /// Returns the removals from groups that have not been made yet.
    pub fn removals(&self, policy: &Policy) -> Vec<RemoveMember> {
        match self {
            Self::Account(_) => Vec::new(),
            Self::Leaver { offboarding, .. } => {
                let user = offboarding.user;
                groups_to_leave(policy, user).map(|group| RemoveMember { group, user }).collect()
            }
            Self::Members { group, users } => {
                let members = users.iter().filter(|user| policy.is_member(*group, **user));
                members.map(|user| RemoveMember { group: *group, user: *user }).collect()
            }
        }
    }
}

impl Decide for LockOut {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        if let Self::Leaver { offboarding, .. } = self {
            // A deletion counts as a suspension, so the permission to suspend is enough.
            let suspension = OffboardUser { account: AccountEnd::Suspend, ..offboarding.clone() };
            suspension.require_may_send(policy, ctx)?;
        }
        let mut staged = StagedPolicy::new(policy);
        if let Some(user) = self.account() {
            suspend(&mut staged, user, ctx)?;
        }
        if let Self::Leaver { offboarding, ends_credentials: true } = self
            && staged.policy().user(offboarding.user).is_some_and(|user| !user.is_active())
        {
            offboarding.end_ways_in(&mut staged, ctx)?;
        }
        remove_members(&mut staged, self.removals(policy), ctx)?;
        Ok(CommandEvents::new(staged.events))
    }
}

fn suspend(staged: &mut StagedPolicy, user: UserId, ctx: &mut Context<'_>) -> Result<(), Refusal> {
    let policy = staged.policy();
    let status = policy.user(user).map(|account| account.status);
    // An old log can't record a second suspension yet, and that must not hold up the removals.
    if policy.has_old_format() && matches!(status, Some(UserStatus::Suspended | UserStatus::AwaitingDeletion))
    {
        return Ok(());
    }
    if status != Some(UserStatus::Invited) {
        return staged.decide_next_unless_refused(&SuspendUser { user }.into(), u64::MAX, ctx);
    }
    // An invited account can't be suspended. Ending its sessions ends its links, which are its only way in.
    if require_may_suspend(policy, ctx, user).is_ok() {
        staged.add(vec![CredentialSessionsEnded { user }.into()], ctx)?;
    }
    Ok(())
}

/// Each removal gets the budget that it would have alone, so no removal fails because of the others.
fn remove_members(
    staged: &mut StagedPolicy,
    mut removals: Vec<RemoveMember>,
    ctx: &mut Context<'_>,
) -> Result<(), Refusal> {
    // Remove the caller last, because the group may give them the permission for the other removals.
    removals.sort_by_key(|removal| Some(removal.user) == ctx.caller.user());
    let last_step = work::steps_taken() + Allowance::of(staged.policy(), ctx.caller, ctx.now).command_steps();
    let events_max = staged.events.len() + BATCH_COMMANDS_MAX;
    for removal in removals.into_iter().map(Command::from) {
        if work::steps_taken() > last_step || staged.events.len() >= events_max {
            break;
        }
        let steps = steps_for(staged.policy(), &removal, ctx);
        staged.decide_next_unless_refused(&removal, steps, ctx)?;
    }
    Ok(())
}
