//! Delegation: callers can't grant, take over or take away permissions that they do not hold over the whole reach and
//! duration. The policy defines what holding means; this module defines who must hold what.

use crate::{
    Context, Guard,
    advice::{ASK_A_HOLDER, ASK_A_LASTING_HOLDER},
    authorize::require_unrestricted_token,
    refusal::{Code, Refusal},
};
use charter_events::{
    CeilingSet, CorePermission, Effect, GroupId, ObjectId, Pattern, PermissionKey, Reach, RoleId, Scope,
    Subject, Timestamp, UserId,
};
use charter_policy::{
    Caller, ContentView, GrantView, Integration, MissingPermissions, Policy, RequiredDuration,
    potential_grants,
};

/// Requires the caller to hold permissions that they use themselves, over a reach and for a duration.
pub(crate) fn require_held(
    policy: &Policy,
    ctx: &Context<'_>,
    permissions: &[Pattern],
    scope: Scope,
    reach: Reach,
    duration: RequiredDuration,
) -> Result<(), Refusal> {
    let scope = scope_of_holding(policy, ctx, permissions, scope);
    policy
        .require_held(ctx.caller, permissions, scope, reach, duration, ctx.now)
        .map_err(|missing| not_held_refusal(&missing))
}

/// Requires the caller to hold permissions that they give or take away. [`Policy::require_content_held`] explains the
/// difference.
pub(crate) fn require_content_held(
    policy: &Policy,
    ctx: &Context<'_>,
    content: &[Pattern],
    scope: Scope,
    reach: Reach,
    duration: RequiredDuration,
) -> Result<(), Refusal> {
    let scope = scope_of_holding(policy, ctx, content, scope);
    policy
        .require_content_held(ctx.caller, content, scope, reach, duration, ctx.now)
        .map_err(|missing| not_held_refusal(&missing))
}

/// When an integration needs its own permissions platform-wide, for example to create a role, they are checked on its
/// folder instead. Its roles and accounts have an effect only in that folder.
fn scope_of_holding(policy: &Policy, ctx: &Context<'_>, content: &[Pattern], scope: Scope) -> Scope {
    let is_own = |integration: &&Integration| {
        content
            .iter()
            .all(|item| integration.covers(item.as_str()) || Integration::manages_with(item.as_str()))
    };
    match policy.integration_served_by(ctx.caller).filter(is_own) {
        Some(integration) if scope == Scope::Global => Scope::Object(integration.folder),
        _ => scope,
    }
}

/// Requires the caller to hold what a grant allows or denies, over the reach of that grant.
pub(crate) fn require_grant_held(
    policy: &Policy,
    ctx: &Context<'_>,
    grant: &GrantView<'_>,
    duration: RequiredDuration,
) -> Result<(), Refusal> {
    require_content_held(policy, ctx, &content(policy, grant), grant.scope, grant.reach, duration)
}

/// Returns the grants of a group, without those on objects if the caller holds whatever these may give.
pub(crate) fn group_grants_to_check<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    group: GroupId,
) -> Box<dyn Iterator<Item = GrantView<'p>> + 'p> {
    let subject = Subject::Group(group);
    if policy.holds_any_content(ctx.caller, ctx.now) || policy.holds_folder_of_group(ctx.caller, group) {
        Box::new(policy.grants_at_for(Scope::Global, subject))
    } else {
        Box::new(policy.grants_of(subject))
    }
}

/// Requires the caller to hold the content of some grants of a group. Allows must be held for the given duration,
/// denies permanently, because lifting a deny widens access.
pub(crate) fn require_group_grants_held<'p>(
    policy: &Policy,
    ctx: &Context<'_>,
    grants: impl Iterator<Item = GrantView<'p>>,
    allows: RequiredDuration,
) -> Result<(), Refusal> {
    for grant in grants.filter(|grant| !grant.has_ended(ctx.now)) {
        let duration = match grant.effect {
            Effect::Allow => allows,
            Effect::Deny => RequiredDuration::Until(None),
        };
        // If the group belongs to a home, check the caller's permissions on the home instead of the grant's scope.
        // Sharing with such a group means trusting the home's managers, even on objects that don't inherit.
        let grant = match home_of_subject(policy, grant.subject) {
            Some(home) => GrantView { scope: Scope::Object(home), reach: Reach::ALL, ..grant },
            None => grant,
        };
        require_grant_held(policy, ctx, &grant, duration).map_err(|refusal| {
            refusal.describe_not_held("this group has permissions that you don't have yourself")
        })?;
    }
    Ok(())
}

/// Requires the caller to permanently hold the content of every unexpired allow grant of a user and their groups. A
/// caller who could sign in as that user must already have the same permissions.
pub(crate) fn require_holds_all_of_user(
    policy: &Policy,
    ctx: &Context<'_>,
    user: UserId,
) -> Result<(), Refusal> {
    require_holds_each_of_user(policy, ctx, user, |_| None)
}

/// Like [`require_holds_all_of_user`], with a time until which each grant has to be held.
pub(crate) fn require_holds_each_of_user(
    policy: &Policy,
    ctx: &Context<'_>,
    user: UserId,
    until: impl Fn(&GrantView<'_>) -> Option<Timestamp>,
) -> Result<(), Refusal> {
    for grant in reachable_grants(policy, user) {
        if grant.effect == Effect::Allow && !grant.has_ended(ctx.now) {
            require_grant_held(policy, ctx, &grant, RequiredDuration::Until(until(&grant))).map_err(
                |refusal| refusal.describe_not_held("this user has permissions that you don't have yourself"),
            )?;
        }
    }
    let exceptions = policy.joined_groups_of(user).flat_map(|group| policy.ceilings_excepting(group));
    ctx.guard(Guard::HoldExceptionsOfUser, || {
        require_capped_held(policy, ctx, exceptions, "a ceiling excepts this user")
    })
}

/// Requires what it takes to free an account from some ceilings: as for lifting a deny, the caller permanently holds
/// the permissions of each ceiling on its whole scope. If it caps all permissions, they may share everything there.
pub(crate) fn require_capped_held(
    policy: &Policy,
    ctx: &Context<'_>,
    ceilings: impl Iterator<Item = CeilingSet>,
    situation: &str,
) -> Result<(), Refusal> {
    for ceiling in ceilings {
        let needed = match &ceiling.permissions {
            Some(keys) => items(keys),
            None => vec![CorePermission::GrantManage.into()],
        };
        // Call `Policy::require_held` directly. This file's `require_held` would accept an integration's permissions on
        // its own folder for a platform-wide ceiling.
        let held = policy.require_held(
            ctx.caller,
            &needed,
            ceiling.scope,
            Reach::ALL,
            RequiredDuration::Until(None),
            ctx.now,
        );
        held.map_err(|missing| {
            not_held_refusal(&missing)
                .describe_not_held(format!("{situation}, and you don't have the permissions that it caps"))
        })?;
    }
    Ok(())
}

/// Requires the caller to have a platform-wide permission for as long as the way into an account lasts that they open
/// with it. Even an account without permissions passes a gateway's route for all who are signed in.
pub(crate) fn require_lasting_way_in(
    policy: &Policy,
    ctx: &Context<'_>,
    permission: CorePermission,
    until: Option<Timestamp>,
) -> Result<(), Refusal> {
    ctx.guard(Guard::LastingWayIn, || {
        let duration = RequiredDuration::Until(until);
        require_held(policy, ctx, &[permission.into()], Scope::Global, Reach::ALL, duration).map_err(
            |refusal| {
                let detail = format!(
                    "this way of signing in to the account would last longer than you have `{permission}`"
                );
                if refusal.code == Code::OutlivesHolder { Refusal { detail, ..refusal } } else { refusal }
            },
        )
    })
}

/// Requires an administrator, either now or permanently.
pub(crate) fn require_administrator(
    policy: &Policy,
    ctx: &Context<'_>,
    duration: RequiredDuration,
) -> Result<(), Refusal> {
    require_held(policy, ctx, &[Pattern::all()], Scope::Global, Reach::ALL, duration).map_err(|refusal| {
        let detail = match refusal.code {
            Code::OutlivesHolder => "only a permanent administrator can do this",
            _ => "only an administrator can do this",
        };
        Refusal { detail: detail.to_owned(), ..refusal }
    })
}

/// Returns every grant of a user and the groups that they were added to. Those of a built-in group don't count: a user
/// who creates an account reaches them anyway, and sharing with all people must not stop a help desk.
pub(crate) fn effective_grants(policy: &Policy, user: UserId) -> impl Iterator<Item = GrantView<'_>> {
    let own = policy.grants_of(Subject::User(user));
    own.chain(policy.joined_groups_of(user).flat_map(|group| policy.grants_of(Subject::Group(group))))
}

/// Returns all that a credential of a user leads to.
pub(crate) fn reachable_grants(policy: &Policy, user: UserId) -> impl Iterator<Item = GrantView<'_>> {
    effective_grants(policy, user)
        .chain(policy.subjects_of(user).flat_map(|subject| policy.potential_grants_of(subject)))
}

/// Returns the grants of a role, and those that its eligibilities are as good as.
pub(crate) fn uses_of_role(policy: &Policy, role: RoleId) -> impl Iterator<Item = GrantView<'_>> {
    policy.grants_of_role(role).chain(policy.eligibilities_naming(role.as_uuid()).flat_map(potential_grants))
}

/// Returns the grants on a scope, and those that its eligibilities are as good as.
pub(crate) fn uses_of_scope(policy: &Policy, scope: Scope) -> impl Iterator<Item = GrantView<'_>> {
    policy.grants_at(scope).chain(policy.eligibilities_at(scope).flat_map(potential_grants))
}

/// Returns what a grant allows or denies, as patterns.
pub(crate) fn content(policy: &Policy, grant: &GrantView<'_>) -> Vec<Pattern> {
    #[cfg(feature = "mutants")]
    crate::guard::EXAMINED_GRANTS.set(crate::guard::EXAMINED_GRANTS.get() + 1);
    match &grant.content {
        ContentView::Role(role) => {
            policy.role(*role).map(|role| role.permissions.to_vec()).unwrap_or_default()
        }
        ContentView::Keys(keys) => keys.iter().map(|key| Pattern::from((*key).clone())).collect(),
    }
}

/// Returns the keys as patterns.
pub(crate) fn items<'a>(keys: impl IntoIterator<Item = &'a PermissionKey>) -> Vec<Pattern> {
    keys.into_iter().map(|key| Pattern::from(key.clone())).collect()
}

pub(crate) fn not_held_refusal(missing: &MissingPermissions) -> Refusal {
    let (code, detail) = if missing.held_now {
        (
            Code::OutlivesHolder,
            format!(
                "you have these permissions for a shorter time than this would last. {ASK_A_LASTING_HOLDER}"
            ),
        )
    } else {
        (Code::NotHeld, format!("this needs permissions that you don't have yourself. {ASK_A_HOLDER}"))
    };
    let mut refusal = Refusal::new(code, detail);
    refusal.missing = missing.items.iter().map(ToString::to_string).collect();
    refusal.more = missing.more;
    refusal
}

pub(crate) fn require_administrator_or_integration(
    policy: &Policy,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    match ctx.caller {
        // Refuse modules explicitly. A module passes every check of held permissions, but is not an administrator.
        Caller::Module(_) => Err(Refusal::new(Code::NotHeld, "only an administrator can do this")),
        caller if policy.integration_served_by(caller).is_some() => require_unrestricted_token(ctx),
        _ => require_administrator(policy, ctx, RequiredDuration::Until(None)),
    }
}

pub(crate) fn home_of_subject(policy: &Policy, subject: Subject) -> Option<ObjectId> {
    match subject {
        Subject::Group(group) => policy.home_of_group(group),
        Subject::User(_) => None,
    }
}
