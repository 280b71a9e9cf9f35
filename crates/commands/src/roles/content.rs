//! Validates the permissions of a role.

use crate::{
    Context, Guard,
    refusal::{Code, Refusal},
};
use charter_events::Pattern;
use charter_policy::Policy;

/// The detail of a refusal to add permissions that the caller does not hold.
pub(super) const ADDED_NOT_HELD: &str = "you can add to a role only permissions that you have yourself";

/// Returns the permissions in byte order and without duplicates. Every permission key must be registered and not
/// deprecated. A wildcard may match no key yet.
pub(super) fn valid_items(
    policy: &Policy,
    ctx: &Context<'_>,
    field: &str,
    items: &[Pattern],
) -> Result<Vec<Pattern>, Refusal> {
    require_item_limit(ctx, field, items.len())?;
    let mut valid = items.to_vec();
    valid.sort();
    valid.dedup();
    for item in valid.iter().filter(|item| !item.is_wildcard()) {
        let Some(known) = policy.permission(item.as_str()) else {
            let detail = format!("the catalog has no permission `{item}`");
            return Err(Refusal::for_field(Code::UnknownPermission, field, detail));
        };
        require_not_deprecated(ctx, field, known)?;
    }
    Ok(valid)
}

/// A deprecated key still counts in checks, but it can't be granted again.
pub(crate) fn require_not_deprecated(
    ctx: &Context<'_>,
    field: &str,
    known: charter_policy::PermissionView<'_>,
) -> Result<(), Refusal> {
    ctx.guard(Guard::NotDeprecated, || {
        if known.deprecated {
            let detail = format!("permission `{}` is deprecated and can't be granted any more", known.key);
            return Err(Refusal::for_field(Code::DeprecatedPermission, field, detail));
        }
        Ok(())
    })
}

pub(super) fn require_item_limit(ctx: &Context<'_>, field: &str, items: usize) -> Result<(), Refusal> {
    let maximum = ctx.limits.role_content_items;
    if items > maximum { Err(Refusal::limit(field, "permissions in one role", maximum)) } else { Ok(()) }
}
