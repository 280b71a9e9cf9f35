//! Deactivates an account and schedules its erasure. It can be restored until then.
//!
//! Refusals: `forbidden` without `core.user.delete`; `not_found`; `invalid_time` for a time that has passed; `not_held`
//! or `outlives_holder` for a time before the minimum period ends, unless the caller is a permanent administrator or
//! the user's integration; `invalid_state`; `owns_objects`, with the objects that the caller may see; `not_held` for a
//! present or future administrator, unless the caller is one; `last_administrator`.

use super::{find_user, invalid_state, require_may_change};
use crate::{
    CommandEvents, Context, Guard,
    authorize::{can_see, require_global},
    command::Decide,
    delegation::require_administrator,
    refusal::{Code, Refusal},
};
use charter_events::{
    CorePermission, CredentialSessionsEnded, ObjectId, Timestamp, UserDeletionScheduled, UserId,
};
use charter_policy::{Policy, RequiredDuration, UserStatus};

/// Deactivates an account and schedules its erasure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScheduleDeletion {
    /// The user to delete.
    pub user: UserId,
    /// The earliest time of the erasure.
    pub erase_at: Timestamp,
}

/// The largest number of objects that a refusal lists.
const LISTED_OBJECTS_MAX: usize = 20;
/// The largest number of objects that are checked to find those to list.
const CHECKED_OBJECTS_MAX: usize = 1_000;

impl Decide for ScheduleDeletion {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserDelete)?;
        let user = find_user(policy, self.user)?;
        require_may_change(policy, ctx, user.id)?;
        if self.erase_at <= ctx.now {
            return Err(Refusal::for_field(Code::InvalidTime, "erase_at", "this time has already passed"));
        }
        // Require an administrator to shorten the grace period, because an erasure can't be reverted. An integration is
        // exempt: it reaches only its own users, whose accounts are copies of the application's.
        let is_early = self.erase_at < ctx.now.saturating_add_micros(ctx.limits.deletion_grace_micros_min);
        if is_early && policy.integration_served_by(ctx.caller).is_none() {
            ctx.guard(Guard::DeletionGracePeriod, || {
                require_administrator(policy, ctx, RequiredDuration::Until(None))
            })?;
        }
        match user.status {
            UserStatus::Active | UserStatus::Invited | UserStatus::Suspended => {}
            UserStatus::AwaitingDeletion if user.erase_at == Some(self.erase_at) => {
                return Ok(CommandEvents::unchanged());
            }
            UserStatus::AwaitingDeletion | UserStatus::Erased => return Err(invalid_state(&user)),
        }
        ctx.guard(Guard::OwnsNoObjects, || require_owns_nothing(policy, ctx, user.id))?;
        // End all sessions, so that no old session works again if the account is restored.
        Ok(CommandEvents::new(vec![
            UserDeletionScheduled { user: user.id, erase_at: self.erase_at }.into(),
            CredentialSessionsEnded { user: user.id }.into(),
        ]))
    }
}

/// Objects must be transferred or deleted first, so that none is lost unexpectedly with an account.
pub(crate) fn require_owns_nothing(policy: &Policy, ctx: &Context<'_>, user: UserId) -> Result<(), Refusal> {
    if policy.owned_objects(user).next().is_none() {
        return Ok(());
    }
    let readable = |id: &ObjectId| policy.object(*id).is_some_and(|object| can_see(policy, ctx, &object));
    let owned = policy.owned_objects(user).take(CHECKED_OBJECTS_MAX).filter(readable);
    let mut objects: Vec<_> = owned.take(LISTED_OBJECTS_MAX + 1).collect();
    let more = objects.len() > LISTED_OBJECTS_MAX;
    objects.truncate(LISTED_OBJECTS_MAX);
    let refusal = Refusal::for_field(
        Code::OwnsObjects,
        "user",
        "the user still owns objects: transfer or delete them first, or an administrator can offboard the user with a \
         successor",
    );
    Err(Refusal { objects, more, ..refusal })
}
