//! Asks for `core.group.*` and `core.role.*` in the right place: on the home of a group or role, or else platform-wide.
//! A group or role that is hidden from the caller takes the same steps as a missing one, and so gets the same refusal.

use crate::{
    Code, Context, Refusal,
    authorize::{object_with_permission, require_global, require_permission},
    delegation::home_of_subject,
};
use charter_events::{
    CeilingSet, CorePermission, Effect, GroupId, ObjectId, Reach, RoleId, Scope, Slug, SlugInHome, Timestamp,
};
use charter_policy::{Caller, GrantView, Policy, RequiredDuration};

/// The most groups that belong to one folder.
pub const GROUPS_PER_HOME_MAX: usize = 1_000;
/// The most roles that belong to one folder.
pub const ROLES_PER_HOME_MAX: usize = 100;

pub(crate) fn require_for_group(
    policy: &Policy,
    ctx: &Context<'_>,
    group: GroupId,
    permission: CorePermission,
) -> Result<(), Refusal> {
    if policy.is_group_hidden(ctx.caller, group, ctx.now) {
        require_global(policy, ctx, permission)?;
        return Err(Refusal::not_found("group"));
    }
    require_at(policy, ctx, policy.scope_of_group(group), permission)
}

pub(crate) fn require_for_role(
    policy: &Policy,
    ctx: &Context<'_>,
    role: RoleId,
    permission: CorePermission,
) -> Result<(), Refusal> {
    if policy.is_role_hidden(ctx.caller, role, ctx.now) {
        require_global(policy, ctx, permission)?;
        return Err(Refusal::not_found("role"));
    }
    require_at(policy, ctx, policy.scope_of_role(role), permission)
}

fn require_at(
    policy: &Policy,
    ctx: &Context<'_>,
    scope: Scope,
    permission: CorePermission,
) -> Result<(), Refusal> {
    match scope {
        Scope::Global => require_global(policy, ctx, permission),
        Scope::Object(_) => require_permission(policy, ctx, permission.key(), scope),
    }
}

/// Requires that the caller may create a group or role with this slug, and returns its home. In a home that also takes
/// the permission to read, because the refusal of a taken slug shows what exists.
pub(crate) fn require_may_create(
    policy: &Policy,
    ctx: &Context<'_>,
    slug: &Slug,
    create_key: CorePermission,
    read_key: CorePermission,
) -> Result<Option<ObjectId>, Refusal> {
    let Some(slug) = SlugInHome::parse(slug.as_str()) else {
        return require_global(policy, ctx, create_key).map(|()| None);
    };
    slug.to_slug().map_err(|fault| Refusal::for_field(Code::ReservedName, "slug", fault.to_string()))?;
    object_with_permission(policy, ctx, "home", slug.home, create_key)?;
    require_at(policy, ctx, Scope::Object(slug.home), read_key)?;
    if !policy.is_home(slug.home) {
        let detail = "this folder has no groups and roles of its own: ask an administrator to make it a home";
        return Err(Refusal::for_field(Code::InvalidState, "slug", detail));
    }
    Ok(Some(slug.home))
}

/// Whether a caller may revoke a grant because it is an allow to a group of a home that they manage, below that home.
pub fn may_revoke_as_manager(
    policy: &Policy,
    caller: &Caller,
    grant: &GrantView<'_>,
    now: Timestamp,
) -> bool {
    home_of_subject(policy, grant.subject)
        .is_some_and(|home| is_share_below(grant, home) && manages_shares_in(policy, caller, home, now))
}

/// Whether a grant to a group of a home is an allow further down. Such a group has no grants outside its home.
pub(crate) fn is_share_below(grant: &GrantView<'_>, home: ObjectId) -> bool {
    grant.effect == Effect::Allow && grant.scope != Scope::Object(home)
}

/// Whether a home is a customer's: a ceiling shuts out all but the members of some groups, one of which is its own.
pub(crate) fn is_customer(policy: &Policy, home: ObjectId) -> bool {
    policy.is_home(home)
        && policy.ceilings_at(Scope::Object(home)).any(|ceiling| makes_customer(policy, &ceiling))
}

pub(crate) fn makes_customer(policy: &Policy, ceiling: &CeilingSet) -> bool {
    let is_own = |group: &GroupId| {
        policy.home_of_group(*group).is_some_and(|home| ceiling.scope == Scope::Object(home))
    };
    ceiling.permissions.is_none() && ceiling.binds.is_none() && ceiling.excepts.iter().any(is_own)
}

pub(crate) fn manages_shares_in(policy: &Policy, caller: &Caller, home: ObjectId, now: Timestamp) -> bool {
    let needed = [CorePermission::GrantManage.into(), CorePermission::GroupManage.into()];
    policy
        .require_held(caller, &needed, Scope::Object(home), Reach::ALL, RequiredDuration::Until(None), now)
        .is_ok()
}
