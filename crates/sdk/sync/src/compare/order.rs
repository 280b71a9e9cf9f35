//! The order of repairs. The server makes the repairs of one page visible at once. Where there are more, each page
//! leaves no access that neither the earlier nor the later state of the tables gives.

use super::dry_run::{Differing, PAGE_ITEMS};
use crate::{
    item::{Item, Kind, terms_of},
    report::Outcome,
};
use serde_json::{Value, json};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    SuspendOrCreateUsers,
    Customers,
    Groups,
    RevokeAllows,
    RemoveMembers,
    ActivateUsers,
    /// An owner must be a member, so members come this early where that exposes nothing.
    EarlyMembers,
    Objects,
    Denies,
    Members,
    Allows,
    LiftDenies,
    DeleteGroups,
    DeleteObjects,
    DeleteCustomers,
}

/// Returns the repairs in their order. `is_all_new` says that Charter has none of their containers yet.
pub(super) fn in_order(differing: Vec<Differing>, is_all_new: bool) -> Vec<Differing> {
    let members =
        if is_all_new || differing.len() <= PAGE_ITEMS { Step::EarlyMembers } else { Step::Members };
    let mut repairs: Vec<Differing> = differing.into_iter().flat_map(with_suspension).collect();
    repairs.sort_by_cached_key(|repair| step_of(repair, members));
    repairs
}

/// Whether a repair gives a suspended or deleted user their access back.
pub(super) fn activates_user(repair: &Differing) -> bool {
    repair.changes("active") && repair.item.is_active_user()
}

/// Returns the repair that only suspends the user of an item. It also restores a user who awaits deletion.
pub(super) fn suspension(user: &Item) -> Differing {
    let item = user.with_terms(&terms_of(json!({"external_id": user.external_id(), "active": false})));
    Differing { item, outcome: Outcome::Changed, changed: Vec::new() }
}

fn step_of(repair: &Differing, members: Step) -> Step {
    match (repair.item.kind, repair.item.is_removal) {
        (Kind::User, _) if activates_user(repair) => Step::ActivateUsers,
        (Kind::User, _) => Step::SuspendOrCreateUsers,
        (Kind::Customer, false) => Step::Customers,
        (Kind::Group, false) => Step::Groups,
        (Kind::Allow, true) => Step::RevokeAllows,
        (Kind::CustomerMember | Kind::GroupMember, true) => Step::RemoveMembers,
        (Kind::Object, false) => Step::Objects,
        (Kind::Deny, false) => Step::Denies,
        (Kind::CustomerMember | Kind::GroupMember, false) => members,
        (Kind::Allow, false) => Step::Allows,
        (Kind::Deny, true) => Step::LiftDenies,
        (Kind::Group, true) => Step::DeleteGroups,
        (Kind::Object, true) => Step::DeleteObjects,
        (Kind::Customer, true) => Step::DeleteCustomers,
    }
}

/// Puts a suspension of its own before a repair of a user that must end their access. The suspension then holds even if
/// the rest is refused, for example because the user's new username is taken.
fn with_suspension(repair: Differing) -> Vec<Differing> {
    let item = &repair.item;
    let is_suspension_with_more =
        || repair.changed.len() > 1 && repair.changes("active") && !activates_user(&repair);
    if item.kind != Kind::User || !(item.is_removal || is_suspension_with_more()) {
        return vec![repair];
    }
    vec![suspension(item), repair]
}

/// Returns what can still be done for an object whose repair was refused, best first. A former owner must lose the
/// object even if the new owner is refused, and the object must become private even if it can't move.
pub(super) fn lesser_repairs(refused: &Differing) -> Vec<Item> {
    if refused.item.kind != Kind::Object || refused.item.is_removal {
        return Vec::new();
    }
    let mut lesser = Vec::new();
    let mut terms = refused.item.terms();
    let is_new = refused.outcome == Outcome::Created;
    if terms.get("owner").is_some_and(Value::is_string) && (is_new || refused.changes("owner")) {
        terms.insert("owner".to_owned(), Value::Null);
        lesser.push(refused.item.with_terms(&terms));
    }
    terms.retain(|member, value| match member.as_str() {
        "type" | "external_id" => true,
        "owner" => value.is_null() && refused.changes("owner"),
        "inherits" => *value == false && refused.changes("inherits"),
        _ => false,
    });
    if terms.len() > 2 {
        lesser.push(refused.item.with_terms(&terms));
    }
    lesser
}
