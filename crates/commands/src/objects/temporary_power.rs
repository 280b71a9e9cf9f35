//! Keeps escalations and temporary administrators from creating objects, because a creator is the permanent owner. In a
//! customer, the grant of an owner with temporary access ends with that access.

use crate::{
    Context, Guard, delegation::require_held, homes::management::is_customer, refusal::Refusal,
    staging::apply_events,
};
use charter_events::{
    Actor, Affects, Event, GrantId, GrantRevoked, ObjectId, PermissionKey, Reach, Scope, Timestamp, UserId,
};
use charter_policy::{Policy, RequiredDuration};

/// Requires the permission to create permanently, if the caller may have it from an escalation or from a temporary
/// administrator. For all other callers, a timed grant is enough.
pub(super) fn require_no_temporary_power(
    policy: &Policy,
    ctx: &Context<'_>,
    create: &PermissionKey,
    parent: Option<ObjectId>,
) -> Result<(), Refusal> {
    let Some(creator) = ctx.caller.user() else { return Ok(()) };
    let scope = parent.map_or(Scope::Global, Scope::Object);
    let may_be_temporary = is_temporary_administrator(policy, creator, ctx.now)
        || policy.escalations_behind(creator, ctx.now).next().is_some()
        || depends_on_passed_on_grants(policy, ctx, creator, create, scope)?;
    if !may_be_temporary {
        return Ok(());
    }
    let reach = Reach { affects: Affects::SelfOnly, ..Reach::ALL };
    let detail = "you would own the object permanently, but your permission to create it is temporary";
    require_held(policy, ctx, &[create.clone().into()], scope, reach, RequiredDuration::Until(None))
        .map_err(|refusal| Refusal { detail: detail.to_owned(), ..refusal })
}

/// Returns when the owner's grant on a new object ends. In a customer, that is when the creator's right to create is
/// due to end, so that a supporter keeps no way into the customer's data.
pub(super) fn end_of_ownership(
    policy: &Policy,
    ctx: &Context<'_>,
    create: &PermissionKey,
    parent: Option<ObjectId>,
) -> Option<Timestamp> {
    let parent = parent.filter(|_| ctx.is_guard_enabled(Guard::OwnershipEndsWithSupport))?;
    policy.homes_around(parent).find(|home| is_customer(policy, *home))?;
    policy.permission_ends_at(ctx.caller, create, Scope::Object(parent), ctx.now)
}

fn is_temporary_administrator(policy: &Policy, user: UserId, now: Timestamp) -> bool {
    policy.is_administrator(user, now) && !policy.holds_everything(user, now)
}

/// Whether the creator would lose the permission without the grants that [may be passed on](may_be_passed_on).
///
/// A decision names only the grants of the scope that decides. So those grants are revoked in a copy of the policy, and
/// the evaluator is asked again, until another grant allows the permission or no grant does.
fn depends_on_passed_on_grants(
    policy: &Policy,
    ctx: &Context<'_>,
    creator: UserId,
    create: &PermissionKey,
    scope: Scope,
) -> Result<bool, Refusal> {
    let mut staged: Option<Policy> = None;
    loop {
        let decision = staged.as_ref().unwrap_or(policy).check(creator, create, scope, ctx.now);
        if !decision.allowed() {
            // A caller who is not allowed from the start has the permission without a grant, as an integration does.
            return Ok(staged.is_some());
        }
        let is_passed_on = |grant: &GrantId| may_be_passed_on(policy, *grant, creator, ctx.now);
        if decision.grants.is_empty() || !decision.grants.iter().all(is_passed_on) {
            return Ok(false);
        }
        let revocations: Vec<Event> =
            decision.grants.iter().map(|grant| GrantRevoked { grant: *grant }.into()).collect();
        apply_events(staged.get_or_insert_with(|| policy.clone()), &revocations, ctx)?;
    }
}

/// Whether a timed grant may pass on a temporary administrator's power. A grant that the creator issued always counts,
/// because they can give up the administrator's role before they use the grant.
fn may_be_passed_on(policy: &Policy, grant: GrantId, creator: UserId, now: Timestamp) -> bool {
    let Some(grant) = policy.grant(grant) else { return false };
    let (Actor::User(issuer) | Actor::Service(issuer)) = *grant.issued_by else { return false };
    grant.expires_at.is_some() && (issuer == creator || is_temporary_administrator(policy, issuer, now))
}
