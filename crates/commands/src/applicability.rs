//! Checks whether a role or key can be granted on a scope at all, independently of the caller.

use crate::{
    Context, Guard,
    refusal::{Code, Refusal},
    roles::require_not_deprecated,
};
use charter_events::{PermissionKey, Scope, SeededRole, names::ANY_TYPE};
use charter_policy::{ObjectView, Policy, RoleView};

/// A role can be assigned only on the scopes that it allows. The role `owner` is assigned only when an object is
/// created or transferred.
pub(crate) fn require_role_applicable(
    ctx: &Context<'_>,
    role: &RoleView<'_>,
    scope: Scope,
) -> Result<(), Refusal> {
    ctx.guard(Guard::OwnerRoleNotGiven, || {
        if role.seeded == Some(SeededRole::Owner) {
            let detail = "the role `owner` can't be granted: transfer the object instead";
            return Err(Refusal::for_field(Code::OwnerGrant, "role", detail));
        }
        Ok(())
    })?;
    ctx.guard(Guard::RoleScope, || {
        if role.scope.allows(scope) {
            return Ok(());
        }
        let scope_text = if scope == Scope::Global { "platform-wide" } else { "on an object" };
        Err(Refusal::for_field(
            Code::RoleScope,
            "role",
            format!("the role `{}` can't be granted {scope_text}", role.slug),
        ))
    })
}

/// Whether a command may name deprecated keys. Only a command that gives new access may not.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Deprecated {
    Accepted,
    Refused,
}

/// Requires that each key is registered and fits the type of the object. A folder accepts keys of all types, because
/// its grants also apply to its content.
pub(crate) fn require_keys_applicable(
    policy: &Policy,
    ctx: &Context<'_>,
    keys: &[PermissionKey],
    object: Option<&ObjectView<'_>>,
    deprecated: Deprecated,
) -> Result<(), Refusal> {
    for key in keys {
        let Some(known) = policy.permission(key.as_str()) else {
            let detail = format!("the catalog has no permission `{key}`");
            return Err(Refusal::for_field(Code::UnknownPermission, "keys", detail));
        };
        if deprecated == Deprecated::Refused {
            require_not_deprecated(ctx, "keys", known)?;
        }
        let Some(object) = object else { continue };
        ctx.guard(Guard::PermissionFitsType, || {
            let types = known.object_types;
            let listed = || types.iter().any(|name| name.as_str() == ANY_TYPE || name == object.object_type);
            if types.is_empty() {
                let detail =
                    format!("permission `{key}` can only be granted platform-wide, not on an object");
                return Err(Refusal::for_field(Code::TypeMismatch, "keys", detail));
            }
            if !object.is_container() && !listed() {
                let detail =
                    format!("permission `{key}` does not apply to objects of type `{}`", object.object_type);
                return Err(Refusal::for_field(Code::TypeMismatch, "keys", detail));
            }
            Ok(())
        })?;
    }
    Ok(())
}
