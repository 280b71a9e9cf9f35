//! Lets a trusted user replace a former administrator as the keeper of the accounts which that administrator only
//! created or invited. No credential ends, and the caller's own account may be among the accounts.
//!
//! Refusals: `forbidden` without `core.user.edit`; `not_trusted`; `empty`; `limit_exceeded`; `not_found`;
//! `invalid_state` for an account that [can't be accepted](is_acceptable).

use crate::{
    Code, CommandEvents, Context, Guard, Refusal,
    authorize::require_global,
    command::Decide,
    rules::privilege::{is_link_usable, is_trusted_caller, not_trusted},
    users::{find_existing_user, find_user},
};
use charter_events::{CorePermission, KeeperReplaced, Timestamp, UserId};
use charter_policy::Policy;
use std::collections::BTreeSet;

/// The most accounts of one acceptance.
pub const ACCEPTED_ACCOUNTS_MAX: usize = 1_000;

/// Makes the caller the keeper of some accounts, in place of a former administrator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AcceptAccounts {
    /// The former administrator.
    pub keeper: UserId,
    /// The accounts. An account that the former administrator does not keep is skipped.
    pub accounts: Vec<UserId>,
}

impl Decide for AcceptAccounts {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserEdit)?;
        if ctx.is_guard_enabled(Guard::TrustedToAccept) && !is_trusted_caller(policy, ctx) {
            return Err(not_trusted(ctx, "to accept accounts"));
        }
        if self.accounts.is_empty() {
            return Err(Refusal::for_field(Code::Empty, "accounts", "name at least one account"));
        }
        if self.accounts.len() > ACCEPTED_ACCOUNTS_MAX {
            return Err(Refusal::limit("accounts", "accounts at once", ACCEPTED_ACCOUNTS_MAX));
        }
        let keeper = find_user(policy, self.keeper)?.id;
        let accounts: BTreeSet<UserId> = self.accounts.iter().copied().collect();
        let mut events = Vec::new();
        for user in accounts {
            find_existing_user(policy, user)?;
            if !policy.keepers(user, ctx.now).contains(&keeper) {
                continue;
            }
            ctx.guard(Guard::OnlyCreatedAccepted, || {
                let Some(reason) = obstacle(policy, keeper, user, ctx.now) else { return Ok(()) };
                let detail = format!("the account {user} can't be accepted, because {reason}");
                Err(Refusal::for_field(Code::InvalidState, "accounts", detail))
            })?;
            events.push(KeeperReplaced { user, keeper }.into());
        }
        Ok(CommandEvents::new(events))
    }
}

/// Whether a trusted user can accept an account from its keeper: the keeper is no longer trusted, has only created or
/// invited the account as an administrator, and made no password, link or token that still works.
pub fn is_acceptable(policy: &Policy, keeper: UserId, account: UserId, now: Timestamp) -> bool {
    obstacle(policy, keeper, account, now).is_none()
}

fn obstacle(policy: &Policy, keeper: UserId, account: UserId, now: Timestamp) -> Option<&'static str> {
    if !policy.has_only_created(keeper, account) {
        return Some("its keeper did more than create or invite it as an administrator: hand it over");
    }
    if policy.is_trusted(keeper, now) {
        return Some("its keeper is still trusted: offboard or demote them first");
    }
    // An invitation that was sent by e-mail outlasts its maker's account, so count every link of an inactive account.
    let is_active = policy.user(account).is_some_and(|user| user.is_active());
    let has_link = policy.links_made_by(account) == Some(keeper)
        && (!is_active || is_link_usable(policy, account, true, now));
    let has_token = policy
        .tokens_of(account)
        .any(|token| token.made_by == Some(keeper) && token.expires_at.is_none_or(|end| now < end));
    let has_password = policy.password_set_by(account) == Some(keeper);
    (has_link || has_token || has_password)
        .then_some("a password, link or token from its keeper may still work: end that credential first")
}
