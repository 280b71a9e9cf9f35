//! What can still be done after a repair was refused, so that the refusal leaves as little access as possible.

use super::{dry_run::Differing, order::suspension};
use crate::{
    item::{Item, Kind, text},
    names::substitute_username,
    report::Outcome,
};
use serde_json::{Value, json};

/// Returns the repairs to try in place of a refused repair, best first.
pub(super) fn lesser_repairs(refused: &Differing) -> Vec<Item> {
    match (refused.item.kind, refused.item.is_removal) {
        (Kind::Object, false) => of_object(refused),
        (Kind::User, false) => of_user(&refused.item).into_iter().collect(),
        (Kind::User, true) if refused.changes_absence() => vec![suspension(&refused.item).item],
        (Kind::Deny, false) => of_deny(&refused.item),
        // The container may be a plain object, which was written before the tables were read.
        (Kind::Customer, true) if !refused.changes_absence() => {
            vec![Item::removal(Kind::Object, &refused.item.terms())]
        }
        _ => Vec::new(),
    }
}

/// Whether the refusal of a repair can leave access that the tables don't give. A refused deny has a substitute of its
/// own.
pub(super) fn leaves_access(refused: &Differing) -> bool {
    let item = &refused.item;
    let is_changed = refused.outcome == Outcome::Changed;
    match (item.kind, item.is_removal) {
        (Kind::User | Kind::Customer | Kind::CustomerMember | Kind::GroupMember | Kind::Allow, true) => true,
        (Kind::User, false) => refused.changes("active") && !item.is_active_user(),
        (Kind::Allow, false) => is_changed,
        (Kind::Object, false) => {
            let is_private = item.terms().get("inherits") == Some(&false.into());
            refused.changes("parent")
                || refused.changes("owner")
                || (is_private && (!is_changed || refused.changes("inherits")))
        }
        _ => false,
    }
}

/// The username may be taken. A substitute also frees the user's earlier name, so two users can swap their names.
fn of_user(user: &Item) -> Option<Item> {
    let mut terms = user.terms();
    let substitute = substitute_username(text(&terms, "username")?, &user.external_id());
    terms.insert("username".to_owned(), substitute.into());
    Some(user.with_terms(&terms))
}

/// A former owner must lose the object even if the new owner is refused. An object that can't move becomes private, so
/// that the grants on its former parent no longer reach it.
fn of_object(refused: &Differing) -> Vec<Item> {
    let mut lesser = Vec::new();
    let mut terms = refused.item.terms();
    let is_new = refused.outcome == Outcome::Created;
    if terms.get("owner").is_some_and(Value::is_string) && (is_new || refused.changes("owner")) {
        terms.insert("owner".to_owned(), Value::Null);
        lesser.push(refused.item.with_terms(&terms));
    }
    // Without that column, no later repair would make the object inherit again.
    let cant_move = refused.changes("parent") && lesser.is_empty() && terms.contains_key("inherits");
    if cant_move {
        terms.insert("inherits".to_owned(), false.into());
    }
    terms.retain(|member, value| match member.as_str() {
        "type" | "external_id" => true,
        "owner" => value.is_null() && refused.changes("owner"),
        "inherits" => *value == false && (cant_move || refused.changes("inherits")),
        _ => false,
    });
    if terms.len() > 2 {
        lesser.push(refused.item.with_terms(&terms));
    }
    lesser
}

/// One unknown permission must not keep the row's other permissions from being denied.
fn of_deny(deny: &Item) -> Vec<Item> {
    let mut terms = deny.terms();
    let Some(Value::Array(permissions)) = terms.remove("permissions") else { return Vec::new() };
    if permissions.len() < 2 {
        return Vec::new();
    }
    let alone = |permission: Value| {
        terms.insert("permissions".to_owned(), json!([permission]));
        deny.with_terms(&terms)
    };
    permissions.into_iter().map(alone).collect()
}
