//! The rules of built-in groups. They take only allows on objects, are never eligible or approvers, and can't be
//! changed: their members follow from the accounts.

use crate::{
    Context, Guard,
    core_catalog::parse_constant,
    delegation::not_held_refusal,
    refusal::{Code, Refusal},
};
use charter_events::{
    CorePermission, Effect, Event, GrantIssued, GroupBuiltInCreated, GroupId, Reach, Scope, Subject,
};
use charter_policy::{BuiltInGroup, Policy, RequiredDuration};

/// Returns the subject, if it is a built-in group.
pub(crate) fn built_in_subject(policy: &Policy, subject: Subject) -> Option<BuiltInGroup> {
    match subject {
        Subject::Group(group) => policy.built_in_group(group),
        Subject::User(_) => None,
    }
}

/// Refuses a built-in group. `what` says what can't be done with it.
pub(crate) fn require_not_built_in(
    policy: &Policy,
    group: GroupId,
    field: &str,
    what: &str,
) -> Result<(), Refusal> {
    match policy.built_in_group(group) {
        Some(group) => Err(refusal(&group, field, what)),
        None => Ok(()),
    }
}

/// Checks a grant to a built-in group, beyond what every grant needs. Returns the event of its first use, if this is
/// that.
pub(crate) fn prepare_grant(
    policy: &Policy,
    ctx: &Context<'_>,
    grant: &GrantIssued,
    group: &BuiltInGroup,
) -> Result<Option<Event>, Refusal> {
    ctx.guard(Guard::BuiltInGroupTakesAllows, || {
        if grant.effect == Effect::Deny {
            return Err(refusal(group, "effect", "can't be given a deny: turn inheritance off instead"));
        }
        if grant.scope == Scope::Global {
            return Err(refusal(
                group,
                "scope",
                "can't be given a platform-wide grant: name an object or a folder",
            ));
        }
        Ok(())
    })?;
    let is_part_of_sharing =
        policy.integration_of_scope(grant.scope).is_some_and(|it| it.acts_for.contains(&GroupId::ALL_PEOPLE));
    if group.id == GroupId::ALL_PEOPLE && !is_part_of_sharing {
        ctx.guard(Guard::ShareWithAllPeople, || require_may_share_with_all(policy, ctx, grant))?;
    }
    first_use(policy, group.id)
}

/// This asks the policy itself: in the other guards, an integration's folder stands for the platform.
fn require_may_share_with_all(
    policy: &Policy,
    ctx: &Context<'_>,
    grant: &GrantIssued,
) -> Result<(), Refusal> {
    let required = [CorePermission::GrantManage.into()];
    let duration = RequiredDuration::Until(grant.expires_at);
    policy.require_held(ctx.caller, &required, Scope::Global, Reach::ALL, duration, ctx.now).map_err(
        |missing| {
            let detail = format!(
                "to share with all people you need `{}` platform-wide: ask an administrator to share it",
                CorePermission::GrantManage
            );
            Refusal {
                field: Some("subject".to_owned()),
                ..not_held_refusal(&missing).advise_not_held(detail)
            }
        },
    )
}

/// Returns the event that has to precede the first use of a built-in group.
/// `None` for one that is in the log, and for any other group.
pub(crate) fn first_use(policy: &Policy, id: GroupId) -> Result<Option<Event>, Refusal> {
    let Some(group) = policy.built_in_group(id).filter(|_| policy.group(id).is_none()) else {
        return Ok(None);
    };
    Ok(Some(GroupBuiltInCreated::new(group.id, parse_constant(&group.name)?).into()))
}

fn refusal(group: &BuiltInGroup, field: &str, what: &str) -> Refusal {
    let detail = format!("the built-in group `{}` {what}", group.reference);
    Refusal::for_field(Code::BuiltInGroup, field, detail)
}
