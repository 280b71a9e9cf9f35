//! The order of repairs. The server makes the repairs of one page visible at once. Where there are more, each page
//! leaves no access that neither the earlier nor the later state of the tables gives.

use super::dry_run::{Differing, PAGE_ITEMS};
use crate::{
    item::{Item, Kind, terms_of, text},
    report::Outcome,
};
use serde_json::json;
use std::collections::BTreeSet;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    SuspendOrCreateUsers,
    Customers,
    Groups,
    /// A user leaves the members before they leave a group that restricts them.
    ShutOut,
    RevokeAllows,
    RemoveMembers,
    ActivateUsers,
    /// An owner must be a member, so members come this early where that exposes nothing.
    EarlyMembers,
    Objects,
    /// The removal of a customer's member ends their shares there, so it waits until the moved objects have left.
    ClearMembers,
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
    let has_moves = differing.iter().any(is_move);
    let mut repairs: Vec<Differing> = differing.into_iter().flat_map(with_suspension).collect();
    let mut removals = Step::RemoveMembers;
    if has_moves {
        let shut_out: Vec<Differing> = repairs.iter().filter_map(shutting_out).collect();
        repairs.extend(shut_out);
        removals = Step::ClearMembers;
    }
    repairs.sort_by_cached_key(|repair| step_of(repair, members, removals));
    repairs
}

pub(super) fn is_move(repair: &Differing) -> bool {
    repair.item.kind == Kind::Object && repair.changes("parent")
}

/// For the removal of a customer's member, returns the repair that only takes the user out of the customer's members.
/// That ends all their access there, but keeps their shares and objects.
pub(super) fn shutting_out(repair: &Differing) -> Option<Differing> {
    if repair.item.kind != Kind::CustomerMember || !repair.item.is_removal {
        return None;
    }
    let terms = repair.item.terms();
    Some(leaving_members(text(&terms, "customer")?, text(&terms, "user")?))
}

/// Returns the repair that takes a user out of the members of a customer, which is given as `<type>:<id>`.
pub(super) fn leaving_members(customer: &str, user: &str) -> Differing {
    let terms = terms_of(json!({"group": format!("{customer}/members"), "user": user}));
    Differing {
        item: Item::removal(Kind::GroupMember, &terms),
        outcome: Outcome::Removed,
        changed: Vec::new(),
    }
}

pub(super) fn is_shutting_out(item: &Item) -> bool {
    item.kind == Kind::GroupMember
        && item.is_removal
        && item.subject().is_some_and(|it| it.ends_with("/members"))
}

/// Takes out the repairs that lift a deny while another deny with the same subject or scope is still to be made. The
/// other deny may be the same row after an edit, and Charter may refuse it. Returns whether there were such repairs.
pub(super) fn postpone_lifts(differing: &mut Vec<Differing>) -> bool {
    let denies = || differing.iter().map(|it| &it.item).filter(|it| it.kind == Kind::Deny);
    let new_denies = || denies().filter(|it| !it.is_removal);
    let subjects: BTreeSet<String> = new_denies().filter_map(Item::subject).collect();
    let scopes: BTreeSet<Box<str>> = new_denies().filter_map(|it| it.place.clone()).collect();
    let stays = |item: &Item| {
        item.kind == Kind::Deny
            && item.is_removal
            && (item.subject().is_some_and(|it| subjects.contains(&it))
                || item.place.as_ref().is_some_and(|it| scopes.contains(it)))
    };
    // The deletion of a group would end its deny too.
    let denied: BTreeSet<String> = denies().filter(|it| stays(it)).filter_map(Item::subject).collect();
    let groups = differing.iter().map(|it| &it.item).filter(|it| it.kind == Kind::Group && it.is_removal);
    let kept_groups: BTreeSet<String> =
        groups.filter_map(Item::subject).filter(|it| denied.contains(it)).collect();
    let is_of_kept_group = |item: &Item| {
        matches!(item.kind, Kind::Group | Kind::GroupMember)
            && item.is_removal
            && item.subject().is_some_and(|it| kept_groups.contains(&it))
    };
    differing.extract_if(.., |it| stays(&it.item) || is_of_kept_group(&it.item)).count() > 0
}

/// Whether a repair gives a suspended or deleted user their access back.
pub(super) fn activates_user(repair: &Differing) -> bool {
    repair.changes("active") && repair.item.is_active_user()
}

/// Returns the repair that only suspends the user of an item. It also restores an absent or deleted user.
pub(super) fn suspension(user: &Item) -> Differing {
    let item = user.with_terms(&terms_of(json!({"external_id": user.external_id(), "active": false})));
    Differing { item, outcome: Outcome::Changed, changed: Vec::new() }
}

fn step_of(repair: &Differing, members: Step, removals: Step) -> Step {
    match (repair.item.kind, repair.item.is_removal) {
        (Kind::User, _) if activates_user(repair) => Step::ActivateUsers,
        (Kind::User, _) => Step::SuspendOrCreateUsers,
        (Kind::Customer, false) => Step::Customers,
        (Kind::Group, false) => Step::Groups,
        (Kind::Allow, true) => Step::RevokeAllows,
        (Kind::CustomerMember, true) => removals,
        (Kind::GroupMember, true) if is_shutting_out(&repair.item) => Step::ShutOut,
        (Kind::GroupMember, true) => Step::RemoveMembers,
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
    if item.kind != Kind::User || !is_suspension_with_more() {
        return vec![repair];
    }
    vec![suspension(item), repair]
}
