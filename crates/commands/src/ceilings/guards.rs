//! Who may change a ceiling, or what lies under it. A refusal never names the ceiling, which its caller may not see.

use crate::{
    Code, Context, Guard, Refusal,
    delegation::{require_administrator, require_administrator_or_integration, require_held},
};
use charter_events::{CeilingSet, GroupId, ObjectId, Pattern, Reach, Scope};
use charter_policy::{ObjectView, Policy, RequiredDuration};

/// Requires a permanent administrator, or an integration that acts as itself.
pub(super) fn require_may_set_ceilings(policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
    ctx.guard(Guard::AdministratorForCeiling, || require_administrator_or_integration(policy, ctx))
}

pub(super) fn require_may_change(
    policy: &Policy,
    ctx: &Context<'_>,
    ceiling: &CeilingSet,
) -> Result<(), Refusal> {
    ctx.guard(Guard::AdministratorForCeiling, || require_maker_if_integration(policy, ctx, ceiling))
}

fn require_maker_if_integration(
    policy: &Policy,
    ctx: &Context<'_>,
    ceiling: &CeilingSet,
) -> Result<(), Refusal> {
    match policy.integration_served_by(ctx.caller) {
        Some(integration) if ceiling.integration != Some(integration.service) => {
            let detail = "an administrator set this ceiling, so only an administrator can change it";
            Err(Refusal::new(Code::IntegrationBoundary, detail))
        }
        _ => Ok(()),
    }
}

/// Judges a move. A ceiling holds whatever inherits, so it does not matter whether the object inherits.
pub(crate) fn require_may_cross_ceilings(
    policy: &Policy,
    ctx: &Context<'_>,
    object: &ObjectView<'_>,
    new_parent: Option<ObjectId>,
) -> Result<(), Refusal> {
    let from = object.parent.map_or(Scope::Global, Scope::Object);
    let to = new_parent.map_or(Scope::Global, Scope::Object);
    let only_over =
        |here, there| policy.ceilings_reaching(here).filter(move |it| !policy.is_within(there, it.scope));
    for left in only_over(from, to) {
        ctx.guard(Guard::AdministratorToMoveOut, || {
            require_administrator_or_integration(policy, ctx)?;
            require_maker_if_integration(policy, ctx, &left)
        })
        .map_err(|refusal| Refusal {
            detail: "only a permanent administrator can move an object out from under this ceiling"
                .to_owned(),
            ..refusal
        })?;
    }
    if only_over(to, from).next().is_none() {
        return Ok(());
    }
    ctx.guard(Guard::HoldToMoveUnderCeiling, || {
        let detail =
            "a ceiling on the new folder takes access from others, so you need all permissions on the object";
        require_held(
            policy,
            ctx,
            &[Pattern::all()],
            Scope::Object(object.id),
            Reach::ALL,
            RequiredDuration::Now,
        )
        .map_err(|refusal| refusal.describe_not_held(detail))
    })
}

/// Judges a rename or a deletion that frees an object's external id. Gateways know the object by that id, so a capped
/// user who gave the id to an object elsewhere would have moved the object out from under the ceiling. An application
/// chooses its ids itself, so its callers are exempt.
pub(crate) fn require_may_free_external_id(
    policy: &Policy,
    ctx: &Context<'_>,
    object: &ObjectView<'_>,
) -> Result<(), Refusal> {
    let is_capped =
        |user| policy.is_under_folder_ceiling(user, object.id) && !policy.holds_everything(user, ctx.now);
    if object.external_id.is_none()
        || policy.integration_of_caller(ctx.caller).is_some()
        || !ctx.caller.user().is_some_and(is_capped)
    {
        return Ok(());
    }
    let detail = "a ceiling applies to you here, so you can't delete this object or change its external id: ask \
                  a permanent administrator";
    ctx.guard(Guard::AdministratorToFreeName, || {
        require_administrator(policy, ctx, RequiredDuration::Until(None))
    })
    .map_err(|refusal| Refusal { detail: detail.to_owned(), ..refusal })
}

/// Requires that a folder which is to be deleted has no ceiling.
pub(crate) fn require_no_ceiling_on(policy: &Policy, folder: ObjectId) -> Result<(), Refusal> {
    if policy.ceilings_at(Scope::Object(folder)).next().is_some() {
        return Err(Refusal::for_field(
            Code::InUse,
            "object",
            "the folder has a ceiling: remove the ceiling first",
        ));
    }
    Ok(())
}

/// Requires that no ceiling names a group which is to be deleted.
pub(crate) fn require_no_ceiling_naming(policy: &Policy, group: GroupId) -> Result<(), Refusal> {
    if policy.ceilings_binding(group).chain(policy.ceilings_excepting(group)).next().is_some() {
        let detail = "a ceiling names this group: change or remove the ceiling first";
        return Err(Refusal::for_field(Code::InUse, "group", detail));
    }
    Ok(())
}
