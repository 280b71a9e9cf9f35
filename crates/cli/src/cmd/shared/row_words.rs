//! Words the resources of the API for the cells of tables.

use crate::{
    client::typed,
    exit::Outcome,
    output::{text_of, with_members, word_of},
};
use charter_api_types::{
    AuditEntry, AuditResource, Ceiling, DecisionReason, EffectivePermission, Grant, Keeper, ObjectRow,
    RoleRef, ScopeRef, SubjectKind, User, UserAccess,
};
use charter_events::{Actor, Affects, ChildTypes, PermissionKey};
use serde_json::{Value, json};

/// The most items of a list that a table shows.
const ITEMS_SHOWN_MAX: usize = 3;
/// The most characters of a value that a table shows.
const CHARACTERS_SHOWN_MAX: usize = 48;

/// Names a scope: `global`, `type:external_id`, or a note that the caller may not see it.
pub(crate) fn scope_name(scope: &ScopeRef) -> String {
    match scope {
        ScopeRef::Global => "global".to_owned(),
        ScopeRef::Object { object } => object.to_string(),
        ScopeRef::Hidden => "(not shown)".to_owned(),
    }
}

/// Says what a grant gives. Returns `None` if its role is deleted.
pub(crate) fn content_name(role: Option<&RoleRef>, permissions: Option<&[PermissionKey]>) -> Option<String> {
    role.map(|role| format!("role {}", role.slug)).or_else(|| permissions.map(word_of))
}

/// Says how far a grant reaches, unless it reaches everything.
pub(crate) fn reach_name(affects: Affects, child_types: ChildTypes) -> Option<String> {
    match (affects, child_types) {
        (Affects::All, ChildTypes::All) => None,
        (_, ChildTypes::All) => Some(word_of(affects)),
        _ => Some(format!("{}, {}", word_of(affects), word_of(child_types))),
    }
}

pub(super) fn ceiling_in_words(row: &Value) -> Outcome<Value> {
    let Ceiling { slug, scope, summary, .. } = typed(row)?;
    Ok(json!({"slug": slug, "on": scope_name(&scope), "summary": summary}))
}

pub(super) fn with_hidden_parent(row: &Value) -> Outcome<Value> {
    let object: ObjectRow = typed(row)?;
    Ok(with_members(row, object.parent_hidden.then(|| ("parent_hidden", "(not shown)".into()))))
}

pub(super) fn user_in_words(row: &Value) -> Outcome<Value> {
    Ok(with_members(row, lists_of_user(typed(row)?)))
}

/// Only a list with details has groups. There, a missing sign-in must not read as "never".
pub(super) fn account_in_words(row: &Value) -> Outcome<Value> {
    let user: User = typed(row)?;
    let is_unknown = user.groups.is_some() && user.last_sign_in.is_none();
    Ok(with_members(row, lists_of_user(user).chain(is_unknown.then(|| ("last_sign_in", "not known".into())))))
}

fn lists_of_user(user: User) -> impl Iterator<Item = (&'static str, Value)> {
    let keeper =
        |Keeper { user, trusted }| if trusted { user.to_string() } else { format!("{user} (not trusted)") };
    let groups = user.groups.map(|groups| ("groups", groups.into_iter().map(|group| group.slug).collect()));
    groups
        .into_iter()
        .chain(user.keepers.map(|keepers| ("keepers", keepers.into_iter().map(keeper).collect())))
}

pub(crate) fn grant_in_words(row: &Value) -> Outcome<Value> {
    let grant: Grant = typed(row)?;
    Ok(json!({
        "id": grant.id,
        "effect": grant.effect,
        "to": Some(grant.subject.to_string()).filter(|name| !name.is_empty()),
        "what": content_name(grant.role.as_ref(), grant.permissions.as_deref()),
        "on": scope_name(&grant.scope),
        "reach": reach_name(grant.affects, grant.child_types),
        "active": grant.active,
        "issued_by": issuer_name(&grant.issued_by),
        "given_by": grant.origin.map(|origin| origin.to_string()),
        "added_by": grant.membership.map(|origin| origin.to_string()),
        "not_before": grant.not_before,
        "expires_at": grant.expires_at,
        "owner_grant": grant.owner_grant,
        "issued_at": grant.issued_at,
    }))
}

fn issuer_name(issuer: &Actor) -> String {
    match issuer {
        Actor::User(id) | Actor::Service(id) => id.to_string(),
        Actor::Module(name) => name.to_string(),
        Actor::System => "system".to_owned(),
    }
}

pub(super) fn holder_in_words(row: &Value) -> Outcome<Value> {
    let holder: UserAccess = typed(row)?;
    let through = holder.through.iter().map(|group| group.slug.as_str()).collect::<Vec<_>>().join(", ");
    let wildcard = if holder.by_wildcard { "platform-wide wildcard" } else { "administrator" };
    let how = match (holder.reason_code == DecisionReason::Administrator, through.is_empty()) {
        (true, _) if holder.by_escalation => format!("{wildcard} by escalation"),
        (false, _) if holder.by_escalation => "escalation".to_owned(),
        (true, true) => wildcard.to_owned(),
        (true, false) => format!("{wildcard} through {through}"),
        (false, true) => "own grant".to_owned(),
        (false, false) => format!("through {through}"),
    };
    Ok(with_members(row, [("how", how.into())]))
}

pub(super) fn effective_in_words(row: &Value) -> Outcome<Value> {
    let it: EffectivePermission = typed(row)?;
    Ok(json!({"permission": it.permission, "state": state_name(&it), "from": source_name(&it)}))
}

pub(crate) fn state_name(permission: &EffectivePermission) -> String {
    word_of(permission.state).replace('_', " ")
}

/// Says what allows or denies a permission.
pub(crate) fn source_name(permission: &EffectivePermission) -> Option<String> {
    if permission.reason_code == DecisionReason::Administrator {
        return Some(
            if permission.by_escalation { "administrator by escalation" } else { "administrator" }.to_owned(),
        );
    }
    let source = match permission.subject {
        _ if permission.by_escalation => "escalation",
        Some(SubjectKind::Group) => "a group's grant",
        Some(SubjectKind::User) | None => "own grant",
    };
    Some(format!("{source} at {}", scope_name(permission.scope.as_ref()?)))
}

/// The parts of an entry of the history, in words.
pub(crate) struct EntryWords {
    pub(crate) who: String,
    pub(crate) on: Option<String>,
    pub(crate) change: Option<String>,
}

impl EntryWords {
    pub(crate) fn of(entry: &AuditEntry) -> Self {
        let actor = &entry.actor;
        let module = || actor.module.as_ref().map(|name| format!("module:{name}"));
        let who = actor
            .user
            .as_ref()
            .map(ToString::to_string)
            .or_else(module)
            .unwrap_or_else(|| actor.kind.clone());
        let through = actor.through.as_ref().map(|name| format!(", through {name}")).unwrap_or_default();
        let name = |it: &AuditResource| {
            word_of(it.reference.as_ref().or(it.name.as_ref()).unwrap_or(&it.id.to_string()))
        };
        let about = [
            entry.user.as_ref().map(|user| format!("user:{user}")),
            entry.group.as_ref().map(|group| format!("group:{}", name(group))),
            entry.role.as_ref().map(|role| format!("role {}", name(role))),
            entry.object.as_ref().map(name),
        ];
        let on: Vec<String> = about.into_iter().flatten().collect();
        Self {
            who: who + &through,
            on: (!on.is_empty()).then(|| on.join(", ")),
            change: change_in_words(entry),
        }
    }
}

pub(super) fn audit_in_words(row: &Value) -> Outcome<Value> {
    let EntryWords { who, on, change } = EntryWords::of(&typed(row)?);
    Ok(with_members(row, [("who", who.into()), ("on", on.into()), ("change", change.into())]))
}

/// The values before and after a change have no type in the API, because each kind of event has its own.
fn change_in_words(entry: &AuditEntry) -> Option<String> {
    let [old, new] = [&entry.old, &entry.new].map(|side| side.as_ref().and_then(Value::as_object));
    let summary = new.and_then(|new| new.get("summary")).filter(|summary| !summary.is_null());
    summary.map(text_of).or_else(|| match (old.map(members_in_words), new.map(members_in_words)) {
        (Some(old), Some(new)) => Some(format!("{old} -> {new}")),
        (Some(old), None) => Some(format!("was {old}")),
        (None, new) => new,
    })
}

fn members_in_words(members: &serde_json::Map<String, Value>) -> String {
    let parts = members.iter().map(|(member, value)| {
        let name = value.get("username").or_else(|| value.get("id")).unwrap_or(value);
        let kind = value.get("kind").map(|kind| format!("{} ", text_of(kind))).unwrap_or_default();
        format!("{member}={kind}{}", shorten(name))
    });
    parts.collect::<Vec<_>>().join(" ")
}

/// Shortens a value to what identifies it. The other formats show all of it.
fn shorten(value: &Value) -> String {
    let text = match value {
        Value::Array(items) if items.len() > ITEMS_SHOWN_MAX => {
            let shown: Vec<_> = items.iter().take(ITEMS_SHOWN_MAX).map(shorten).collect();
            return format!("{} and {} more", shown.join(", "), items.len() - ITEMS_SHOWN_MAX);
        }
        Value::Array(items) if !items.is_empty() => {
            return items.iter().map(shorten).collect::<Vec<_>>().join(", ");
        }
        value => text_of(value),
    };
    match text.char_indices().nth(CHARACTERS_SHOWN_MAX) {
        Some((end, _)) => format!("{}…", text.get(..end).unwrap_or_default()),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_values_of_a_change_are_shortened() {
        let members = json!({"added": ["a.b.c", "a.b.d", "a.b.e", "a.b.f", "a.b.g"], "digest": "7".repeat(64), "none": []});
        let expected = format!("added=a.b.c, a.b.d, a.b.e and 2 more digest={}… none=-", "7".repeat(48));
        assert_eq!(members_in_words(members.as_object().unwrap()), expected);
    }
}
