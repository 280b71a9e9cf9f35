//! Transfers an object to another owner. One command ends the old owner's grant, issues the new one, and ends the
//! denies on the object that apply to the new owner.
//!
//! Refusals: `forbidden` without `core.object.transfer` on the object; `not_found`; `stale`; `not_held` or
//! `outlives_holder` unless the caller permanently holds `*` on the object and everything below it; `invalid_state`
//! unless the new owner is active.
//!
//! No limit of grants applies, because an object has only one owner's grant. Otherwise a leaver could block their
//! offboarding by filling the successor's limit on one object.

use super::owner_grant;
use crate::{
    CommandEvents, Context, Guard, advice_for_missing,
    authorize::{object_with_permission, require_unchanged},
    command::Decide,
    delegation::require_content_held,
    refusal::{Code, Refusal},
};
use charter_events::{
    CorePermission, Effect, EndedBy, Event, GrantEnded, ObjectId, ObjectTransferred, Pattern, Reach, Scope,
    Subject, UserId,
};
use charter_policy::{GrantView, ObjectView, Policy, RequiredDuration};

/// Transfers an object to another owner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransferObject {
    /// The object to transfer.
    pub object: ObjectId,
    /// The new owner.
    pub owner: UserId,
}

impl Decide for TransferObject {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let object =
            object_with_permission(policy, ctx, "object", self.object, CorePermission::ObjectTransfer)?;
        require_unchanged(ctx, object.changed_at)?;
        if object.owner == Some(self.owner) && !has_temporary_owner(policy, &object) {
            return Ok(CommandEvents::unchanged());
        }
        let scope = Scope::Object(object.id);
        ctx.guard(Guard::HoldToTransfer, || {
            require_content_held(
                policy,
                ctx,
                &[Pattern::all()],
                scope,
                Reach::ALL,
                RequiredDuration::Until(None),
            )
            .map_err(|refusal| {
                let advice = advice_for_missing(CorePermission::ObjectTransfer.as_str()).unwrap_or_default();
                refusal.advise_not_held(format!("you can't transfer this object: {advice}"))
            })
        })?;
        self.require_new_owner(policy, ctx)?;
        let by = EndedBy::Transfer(object.id);
        let denies = policy
            .grants_at_for(scope, Subject::User(self.owner))
            .filter(|grant| grant.effect == Effect::Deny && ctx.is_guard_enabled(Guard::DeniesOnNewOwnerEnd));
        let ended: Vec<GrantView<'_>> =
            object.owner_grant.and_then(|id| policy.grant(id)).into_iter().chain(denies).collect();
        let mut events: Vec<Event> =
            ended.iter().map(|grant| GrantEnded { grant: grant.id, by: by.clone() }.into()).collect();
        events.push(ObjectTransferred { object: object.id, owner: self.owner }.into());
        events.push(owner_grant(policy, ctx, object.id, self.owner)?.into());
        Ok(CommandEvents::new(events))
    }
}

/// Whether the grant of an object's owner has an end, or has ended. A transfer to that owner then makes it last.
fn has_temporary_owner(policy: &Policy, object: &ObjectView<'_>) -> bool {
    let grant = object.owner_grant.and_then(|id| policy.grant(id));
    object.owner.is_some_and(|owner| policy.integration_of_service(owner).is_none())
        && grant.is_none_or(|grant| grant.expires_at.is_some())
}

impl TransferObject {
    /// This check runs only for callers who hold every permission on the object, so that others learn nothing about
    /// users.
    fn require_new_owner(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        let owner = policy.user(self.owner).ok_or_else(|| Refusal::not_found("owner"))?;
        ctx.guard(Guard::NewOwnerActive, || {
            if owner.is_active() {
                return Ok(());
            }
            // The message omits the account's exact status, because the caller may not be allowed to read users.
            Err(Refusal::for_field(Code::InvalidState, "owner", "the new owner's account is not active"))
        })
    }
}
