//! Checks whether the caller may send a command for a target: the required permission, the visibility of the target,
//! and the version that the caller last saw.
//!
//! Two rules prevent refusals from revealing what exists. On global collections the permission is checked before any
//! look-up. An object that the caller may not see is reported like a missing one.

use crate::{
    Context, Guard, advice_for_missing,
    refusal::{Code, Refusal},
};
use charter_events::{CorePermission, ObjectId, Offset, Pattern, PermissionKey, Scope};
use charter_policy::{AccessControl, AccessError, Integration, ObjectView, Policy};

/// Requires a permission of `core` on the platform.
pub(crate) fn require_global(
    policy: &Policy,
    ctx: &Context<'_>,
    permission: CorePermission,
) -> Result<(), Refusal> {
    // An integration needs no grant to manage its own resources, so check only that its token allows the permission.
    // The `confinement` module has already checked that the command concerns only those resources.
    if policy.integration_served_by(ctx.caller).is_some() && Integration::manages_with(permission.as_str()) {
        return require_token_permission(ctx, permission.key());
    }
    require_permission(policy, ctx, permission.key(), Scope::Global)
}

/// Whether the caller has a permission of `core` on the platform, for texts that reveal more to such callers.
pub(crate) fn has_global(policy: &Policy, ctx: &Context<'_>, permission: CorePermission) -> bool {
    check_permission(policy, ctx, permission.key(), Scope::Global).is_ok()
}

/// Whether the caller has a permission on a scope, for what such callers may know.
pub(crate) fn has_permission(policy: &Policy, ctx: &Context<'_>, key: &PermissionKey, scope: Scope) -> bool {
    check_permission(policy, ctx, key, scope).is_ok()
}

/// Requires a permission on a scope.
pub(crate) fn require_permission(
    policy: &Policy,
    ctx: &Context<'_>,
    key: &PermissionKey,
    scope: Scope,
) -> Result<(), Refusal> {
    ctx.guard(Guard::CommandPermission, || check_permission(policy, ctx, key, scope))
}

fn check_permission(
    policy: &Policy,
    ctx: &Context<'_>,
    key: &PermissionKey,
    scope: Scope,
) -> Result<(), Refusal> {
    policy.at(ctx.now).require(ctx.caller, key, scope).map_err(|error| to_refusal(&error, key, scope))
}

fn to_refusal(error: &AccessError, key: &PermissionKey, scope: Scope) -> Refusal {
    match error {
        AccessError::TokenTooNarrow { .. } => token_too_narrow(key.as_str()),
        // `Unavailable` can't occur here, because a command is always decided against a policy in memory.
        AccessError::Forbidden { .. } | AccessError::UnknownPermission(_) | AccessError::Unavailable(_) => {
            needs_permission(key, scope)
        }
    }
}

/// Creates the refusal for a permission that the caller lacks on a scope.
pub(crate) fn needs_permission(key: &PermissionKey, scope: Scope) -> Refusal {
    let (place, usual_advice) = match scope {
        Scope::Global => ("platform-wide", "ask an administrator for it"),
        Scope::Object(_) => ("on this object", "ask its owner or an administrator for it"),
    };
    let advice = advice_for_missing(key.as_str()).unwrap_or(usual_advice);
    let detail = format!("you need the permission `{key}` {place}: {advice}");
    Refusal::new(Code::Forbidden, detail).missing(key.as_str())
}

pub(crate) fn token_too_narrow(item: &str) -> Refusal {
    let detail = format!("this token is limited to permissions that do not include `{item}`");
    Refusal::new(Code::TokenTooNarrow, detail).missing(item)
}

/// Returns the object, if the caller has a permission of `core` on it.
///
/// The token permissions are checked first, because that refusal is the same for existing and missing objects.
pub(crate) fn object_with_permission<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    field: &str,
    id: ObjectId,
    permission: CorePermission,
) -> Result<ObjectView<'p>, Refusal> {
    require_token_permission(ctx, permission.key())?;
    let object = policy.object(id).ok_or_else(|| Refusal::not_found(field))?;
    require_on_object(policy, ctx, field, &object, permission.key())?;
    Ok(object)
}

/// Returns the object, if the caller has the manage permission of its type.
pub(crate) fn object_to_manage<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    id: ObjectId,
) -> Result<ObjectView<'p>, Refusal> {
    let object = policy.object(id).ok_or_else(|| Refusal::not_found("object"))?;
    let key = type_definition(policy, &object)?.manage.clone();
    require_on_object(policy, ctx, "object", &object, &key)?;
    Ok(object)
}

/// Returns the definition of an object's type.
pub(crate) fn type_definition<'p>(
    policy: &'p Policy,
    object: &ObjectView<'_>,
) -> Result<&'p charter_events::ObjectTypeDefinition, Refusal> {
    match policy.object_type(object.object_type.as_str()) {
        Some(known) => Ok(known.definition),
        None => Err(Refusal::not_found("object")),
    }
}

/// Requires a permission on an object. The refusal is 403 if the caller may see the object, and 404 otherwise.
pub(crate) fn require_on_object(
    policy: &Policy,
    ctx: &Context<'_>,
    field: &str,
    object: &ObjectView<'_>,
    key: &PermissionKey,
) -> Result<(), Refusal> {
    match require_permission(policy, ctx, key, Scope::Object(object.id)) {
        Err(_) if ctx.is_guard_enabled(Guard::HideExistence) && !can_see(policy, ctx, object) => {
            Err(Refusal::not_found(field))
        }
        answer => answer,
    }
}

/// Whether the caller may see that an object exists. This needs the read permission of its type or `core.decision.read`
/// on it.
pub(crate) fn can_see(policy: &Policy, ctx: &Context<'_>, object: &ObjectView<'_>) -> bool {
    let scope = Scope::Object(object.id);
    let allowed = |key: &PermissionKey| check_permission(policy, ctx, key, scope).is_ok();
    type_definition(policy, object).is_ok_and(|keys| allowed(&keys.read))
        || allowed(CorePermission::DecisionRead.key())
}

/// Requires that the token permissions of the caller, if any, contain a key.
pub(crate) fn require_token_permission(ctx: &Context<'_>, key: &PermissionKey) -> Result<(), Refusal> {
    if ctx.caller.token_allows(key) { Ok(()) } else { Err(token_too_narrow(key.as_str())) }
}

/// Requires that the target has not changed since the caller last saw it.
pub(crate) fn require_unchanged(ctx: &Context<'_>, changed_at: Offset) -> Result<(), Refusal> {
    ctx.guard(Guard::IfMatch, || match ctx.if_match {
        Some(seen) if seen != changed_at => Err(Refusal::new(
            Code::Stale,
            format!(
                "it has changed since version {seen}, and is now at version {changed_at}: read it again first"
            ),
        )),
        _ => Ok(()),
    })
}

/// Requires that the control plane itself sends the command.
pub(crate) fn require_system(ctx: &Context<'_>) -> Result<(), Refusal> {
    ctx.guard(Guard::SystemOnly, || match ctx.caller {
        charter_policy::Caller::System => Ok(()),
        _ => Err(Refusal::new(Code::SystemOnly, "only the server itself can do this")),
    })
}

/// Requires that the caller's token, if any, has all permissions of its user. Changing one's own credentials needs no
/// other permission, but a limited token must not extend itself.
pub(crate) fn require_unrestricted_token(ctx: &Context<'_>) -> Result<(), Refusal> {
    ctx.guard(Guard::WithinTokenPermissions, || match ctx.caller.token_permissions() {
        Some(permissions) if !permissions.contains(&Pattern::all()) => Err(token_too_narrow("*")),
        _ => Ok(()),
    })
}
