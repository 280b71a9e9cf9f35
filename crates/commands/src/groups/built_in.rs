//! The rules of built-in groups. They take only allows on objects, are never eligible or approvers, and can't be
//! changed: their members follow from the accounts.

use crate::{
    Context, Guard,
    authorize::core_key,
    core_catalog::parse_constant,
    delegation::require_held,
    refusal::{Code, Refusal},
};
use charter_events::{Effect, Event, GrantIssued, GroupBuiltInCreated, GroupId, Reach, Scope, Subject};
use charter_policy::{BuiltInGroup, Policy, RequiredDuration};

/// The permission that a grant to all people needs platform-wide. Every owner has it on their own objects.
const SHARE_WITH_ALL: &str = "core.grant.manage";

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

/// Checks a grant to a built-in group, beyond what every grant needs. Returns the event that has to precede the
/// group's first grant, at which followers of earlier builds stop.
pub(crate) fn prepare_grant(
    policy: &Policy,
    ctx: &Context<'_>,
    grant: &GrantIssued,
    group: &BuiltInGroup,
) -> Result<Option<Event>, Refusal> {
    ctx.guard(Guard::BuiltInGroupTakesAllows, || {
        if grant.effect == Effect::Deny {
            return Err(refusal(group, "effect", "takes no deny: turn inheritance off instead"));
        }
        if grant.scope == Scope::Global {
            return Err(refusal(group, "scope", "takes no platform-wide grant: name an object or a folder"));
        }
        Ok(())
    })?;
    ctx.guard(Guard::ShareWithAllPeople, || {
        let required = [core_key(SHARE_WITH_ALL)?.into()];
        let duration = RequiredDuration::Until(grant.expires_at);
        require_held(policy, ctx, &required, Scope::Global, Reach::ALL, duration).map_err(|refusal| {
            let detail = format!("to share with all people you need `{SHARE_WITH_ALL}` platform-wide");
            Refusal { field: Some("subject".to_owned()), ..refusal.describe_not_held(detail) }
        })
    })?;
    if policy.group(group.id).is_some() {
        return Ok(None);
    }
    Ok(Some(GroupBuiltInCreated { group: group.id, name: parse_constant(&group.name)? }.into()))
}

fn refusal(group: &BuiltInGroup, field: &str, what: &str) -> Refusal {
    let detail = format!("the built-in group `{}` {what}", group.reference);
    Refusal::for_field(Code::BuiltInGroup, field, detail)
}
