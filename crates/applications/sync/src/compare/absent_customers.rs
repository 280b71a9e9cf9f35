//! A customer whose row has vanished keeps its objects, groups and denies, because the tables may only have a mistake.
//! It loses its members and its allows, and is deleted when the server says that its time is up.

use super::{
    dry_run::{Differing, Found},
    order::shutting_out,
};
use crate::item::{Item, Kind};

/// Takes the deletions in an absent customer out of the repairs, unless the customer itself is to be deleted now.
///
/// No user has access in such a customer, so its denies need no substitute. The deletion waits while rows of denies
/// name the customer, because a deny in an unknown container would suspend its users everywhere.
pub(super) fn spare(found: &mut Found, customer: &str) {
    let is_inside = |item: &Item| item.container.as_deref() == Some(customer);
    let has_denies = found.invalid.failed_denies.extract_if(.., |deny| is_inside(deny)).count() > 0;
    let is_deletion = |it: &Differing| it.item.kind == Kind::Customer && !it.changes_absence();
    if !has_denies && found.differing.iter().any(|it| is_inside(&it.item) && is_deletion(it)) {
        return;
    }
    let spared = |it: Differing| match it.item.kind {
        _ if !is_inside(&it.item) => Some(it),
        Kind::CustomerMember => shutting_out(&it),
        Kind::Object | Kind::Group | Kind::Deny => None,
        _ => (!is_deletion(&it)).then_some(it),
    };
    found.differing = std::mem::take(&mut found.differing).into_iter().filter_map(spared).collect();
}
