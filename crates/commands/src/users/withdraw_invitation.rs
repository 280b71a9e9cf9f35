//! Withdraws an invitation that was not accepted. The account is erased at once and its names become free. Nothing is
//! lost, so no restore period is needed.
//!
//! Refusals: `forbidden` without `core.user.delete`; `not_found`; `invalid_state` unless the user is invited; `in_use`
//! if the account has grants or memberships: they must be revoked first, or the account deleted like any other.

use super::{find_user, invalid_state};
use crate::{
    CommandEvents, Context,
    authorize::require_global,
    command::Decide,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, Subject, UserErased, UserId};
use charter_policy::{Policy, UserStatus};

/// Withdraws an invitation that was not accepted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WithdrawInvitation {
    /// The invited account.
    pub user: UserId,
}

impl Decide for WithdrawInvitation {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserDelete)?;
        let user = find_user(policy, self.user)?;
        if user.status != UserStatus::Invited {
            return Err(invalid_state(&user));
        }
        let is_in_use = policy.grant_count_of(Subject::User(user.id)) > 0
            || policy.groups_of(user.id).next().is_some()
            || policy.tokens_of(user.id).next().is_some()
            || policy.owned_objects(user.id).next().is_some();
        if is_in_use {
            let detail =
                "the invited user already has grants or groups: remove those first, or delete the user";
            return Err(Refusal::for_field(Code::InUse, "user", detail));
        }
        Ok(CommandEvents::single(UserErased { user: user.id }))
    }
}
