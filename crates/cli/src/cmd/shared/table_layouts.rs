//! How each kind of resource is shown in tables, and by which name other commands take it.

use super::values::is_true;
use crate::output::{TableLayout, as_sent, column, csv_of_report, text_of};
use serde_json::{Value, json};
use std::borrow::Cow;

pub(crate) const USER: TableLayout = TableLayout {
    columns: &[
        column("USERNAME", "/username /id"),
        column("NAME", "/display_name"),
        column("LOGIN NAME", "/login_name").if_set(),
        column("APPLICATION", "/integration").if_set(),
        column("KIND", "/kind"),
        column("STATUS", "/status"),
        column("HAS LEFT", "/has_left").if_set(),
        column("ADMINISTRATOR", "/administrator"),
    ],
    name: "/username /id",
    view: user_in_words,
};

/// Users in a list that may have their groups and their last sign-in.
pub(crate) const ACCOUNT: TableLayout = TableLayout {
    columns: &[
        column("USERNAME", "/username /id"),
        column("NAME", "/display_name"),
        column("LOGIN NAME", "/login_name").if_set(),
        column("APPLICATION", "/integration").if_set(),
        column("KIND", "/kind"),
        column("STATUS", "/status"),
        column("HAS LEFT", "/has_left").if_set(),
        column("ADMINISTRATOR", "/administrator"),
        column("GROUPS", "/groups").if_set(),
        column("LAST SIGN-IN", "/last_sign_in").if_set(),
        csv_of_report("accounts"),
    ],
    view: account_in_words,
    ..USER
};

/// A user's identity at a provider.
pub(crate) const IDENTITY: TableLayout = TableLayout {
    columns: &[column("ISSUER", "/issuer"), column("SUBJECT", "/subject")],
    name: "/subject",
    view: as_sent,
};

/// References to users.
pub(crate) const USER_REF: TableLayout = TableLayout {
    columns: &[column("USERNAME", "/username /id"), column("NAME", "/display_name")],
    name: "/username /id",
    view: as_sent,
};

pub(crate) const ROLE: TableLayout = TableLayout {
    columns: &[
        column("ROLE", "/slug"),
        column("NAME", "/name"),
        column("SCOPE", "/scope"),
        column("PERMISSIONS", "/permissions"),
        csv_of_report("roles"),
    ],
    name: "/slug",
    view: as_sent,
};

pub(crate) const CEILING: TableLayout = TableLayout {
    columns: &[column("CEILING", "/slug"), column("ON", "/on"), column("SAYS", "/summary")],
    name: "/slug",
    view: ceiling_in_words,
};

fn ceiling_in_words(row: &Value) -> Cow<'_, Value> {
    Cow::Owned(
        json!({"slug": row.get("slug"), "on": grant_in_words(row).get("on"), "summary": row.get("summary")}),
    )
}

pub(crate) const GROUP: TableLayout = TableLayout {
    columns: &[
        column("GROUP", "/slug"),
        column("NAME", "/name"),
        column("MEMBERS", "/members"),
        csv_of_report("groups"),
    ],
    name: "/slug",
    view: as_sent,
};

/// References to groups.
pub(crate) const GROUP_REF: TableLayout = TableLayout {
    columns: &[column("GROUP", "/slug"), column("NAME", "/name")],
    name: "/slug",
    view: as_sent,
};

pub(crate) const OBJECT: TableLayout = TableLayout {
    columns: &[
        column("OBJECT", "/type+/external_id"),
        column("NAME", "/name"),
        column("IN", "/parent/type+/parent/external_id /parent_hidden"),
        column("OWNER", "/owner/username /owner/id"),
        column("INHERITS", "/inherits"),
    ],
    name: "/type+/external_id",
    view: with_hidden_parent,
};

/// References to objects.
pub(crate) const OBJECT_REF: TableLayout = TableLayout {
    columns: &[column("OBJECT", "/type+/external_id"), column("NAME", "/name")],
    name: "/type+/external_id",
    view: as_sent,
};

/// Users who gained or lost permissions. Several permissions share one row.
pub(crate) const CHANGE: TableLayout = TableLayout {
    columns: &[
        column("USER", "/user"),
        column("CHANGE", "/change"),
        column("WHERE", "/place"),
        column("BECAUSE", "/because"),
        column("WHAT", "/permissions"),
    ],
    name: "/user",
    view: as_sent,
};

pub(crate) const GRANT: TableLayout = TableLayout {
    columns: &[
        column("GRANT", "/id"),
        column("EFFECT", "/effect"),
        column("TO", "/to"),
        column("WHAT", "/what"),
        column("ON", "/on"),
        column("REACH", "/reach"),
        column("FROM", "/not_before").if_set(),
        column("UNTIL", "/expires_at"),
        column("ACTIVE", "/active"),
        column("GIVEN BY", "/given_by").if_set(),
        column("ADDED TO THE GROUP BY", "/added_by").if_set(),
        csv_of_report("grants"),
    ],
    name: "/id",
    view: grant_in_words,
};

pub(crate) const PERMISSION: TableLayout = TableLayout {
    columns: &[
        column("PERMISSION", "/key"),
        column("ON", "/object_types"),
        column("DESCRIPTION", "/description"),
        column("DEPRECATED", "/deprecated"),
    ],
    name: "/key",
    view: as_sent,
};

pub(crate) const OBJECT_TYPE: TableLayout = TableLayout {
    columns: &[
        column("TYPE", "/name"),
        column("NAMESPACE", "/namespace"),
        column("READ", "/read"),
        column("CREATE", "/create"),
        column("MANAGE", "/manage"),
    ],
    name: "/name",
    view: as_sent,
};

pub(crate) const TOKEN: TableLayout = TableLayout {
    columns: &[
        column("TOKEN", "/id"),
        column("NAME", "/name"),
        column("ISSUED", "/issued_at"),
        column("UNTIL", "/expires_at"),
        column("PERMISSIONS", "/permissions"),
        column("MADE BY", "/made_by/username"),
        column("SECRET LOST", "/secret_lost").if_set(),
    ],
    name: "/id",
    view: as_sent,
};

pub(crate) const SESSION: TableLayout = TableLayout {
    columns: &[
        column("SESSION", "/id"),
        column("CURRENT", "/current"),
        column("LAST USED", "/last_used"),
        column("UNTIL", "/expires_at"),
        column("BEGAN BY", "/began_by"),
        column("FROM", "/address"),
    ],
    name: "/id",
    view: as_sent,
};

/// Users who have a permission.
pub(crate) const ALLOWED_USER: TableLayout = TableLayout {
    columns: &[column("USER", "/user/username /user/id"), column("HOW", "/how")],
    name: "/user/username /user/id",
    view: holder_in_words,
};

/// The permissions of a user.
pub(crate) const EFFECTIVE: TableLayout = TableLayout {
    columns: &[column("PERMISSION", "/permission"), column("STATE", "/state"), column("FROM", "/from")],
    name: "/permission",
    view: effective_in_words,
};

pub(crate) const EVENT: TableLayout = TableLayout {
    columns: &[
        column("OFFSET", "/offset"),
        column("RECORDED", "/recorded_at"),
        column("TYPE", "/type"),
        column("ACTOR", "/actor/kind"),
        column("VIA", "/via"),
        column("REASON", "/reason"),
    ],
    name: "/offset",
    view: as_sent,
};

/// Entries of the audit history.
pub(crate) const AUDIT: TableLayout = TableLayout {
    columns: &[
        column("OFFSET", "/offset"),
        column("RECORDED", "/recorded_at").exact(),
        column("WHO", "/who"),
        column("WHAT", "/type"),
        column("ON", "/on"),
        column("CHANGE", "/change"),
        column("REASON", "/reason"),
        column("MOVEMENT", "/movement/kind").if_set(),
        column("ACCESS ENDED", "/movement/access_ended_at").if_set(),
        csv_of_report("history"),
    ],
    name: "/offset",
    view: audit_in_words,
};

/// Names a scope: `global`, `type:external_id`, or a note that the caller may not see it.
pub(crate) fn scope_name(scope: &Value) -> String {
    match scope.get("kind").and_then(Value::as_str) {
        Some("global") => "global".to_owned(),
        Some("object") => OBJECT_REF.name_of(scope.get("object").unwrap_or(&Value::Null)),
        _ => "(not shown)".to_owned(),
    }
}

/// The most items of a list that a table shows.
const ITEMS_SHOWN_MAX: usize = 3;
/// The most characters of a value that a table shows.
const CHARACTERS_SHOWN_MAX: usize = 48;

pub(crate) fn set(row: &mut Value, member: &str, value: Value) {
    if let Some(members) = row.as_object_mut() {
        members.insert(member.to_owned(), value);
    }
}

fn with_hidden_parent(row: &Value) -> Cow<'_, Value> {
    let mut row = Cow::Borrowed(row);
    if is_true(&row, "parent_hidden") {
        set(row.to_mut(), "parent_hidden", "(not shown)".into());
    }
    row
}

fn user_in_words(row: &Value) -> Cow<'_, Value> {
    let mut shown = Cow::Borrowed(row);
    if let Some(groups) = row.get("groups").and_then(Value::as_array) {
        set(shown.to_mut(), "groups", groups.iter().filter_map(|group| group.get("slug").cloned()).collect());
    }
    if let Some(keepers) = row.get("keepers").and_then(Value::as_array) {
        set(shown.to_mut(), "keepers", keepers.iter().filter_map(keeper_in_words).collect());
    }
    shown
}

/// Only a list with details has groups. There, a missing sign-in must not read as "never".
fn account_in_words(row: &Value) -> Cow<'_, Value> {
    let mut shown = user_in_words(row);
    if row.get("groups").is_some() && row.get("last_sign_in").is_none() {
        set(shown.to_mut(), "last_sign_in", "not known".into());
    }
    shown
}

fn keeper_in_words(keeper: &Value) -> Option<String> {
    let name = text_of(keeper.pointer("/user/username").or_else(|| keeper.pointer("/user/id"))?);
    let is_trusted = keeper.get("trusted") == Some(&Value::Bool(true));
    Some(if is_trusted { name } else { format!("{name} (not trusted)") })
}

pub(crate) fn grant_in_words(row: &Value) -> Cow<'_, Value> {
    let text = |at: &str| row.pointer(at).filter(|v| !v.is_null()).map(text_of);
    let user = text("/subject/user/username")
        .or_else(|| text("/subject/user/id"))
        .map(|name| format!("user:{name}"));
    let to = user.or_else(|| text("/subject/group/slug").map(|slug| format!("group:{slug}")));
    let role = text("/role/slug").map(|slug| format!("role {slug}"));
    let reach = match (text("/affects").as_deref(), text("/child_types").as_deref()) {
        (None | Some("all"), None | Some("all")) => None,
        (affects, child_types) => Some(
            [affects, child_types.filter(|c| *c != "all")]
                .into_iter()
                .flatten()
                .collect::<Vec<_>>()
                .join(", "),
        ),
    };
    let mut view = json!({
        "id": row.get("id"),
        "effect": row.get("effect"),
        "to": to,
        "what": role.or_else(|| text("/permissions")),
        "on": scope_name(row.get("scope").unwrap_or(&Value::Null)),
        "reach": reach,
        "active": row.get("active"),
        "issued_by": text("/issued_by/id").or_else(|| text("/issued_by/kind")),
        "given_by": origin_in_words(row.get("origin")),
        "added_by": origin_in_words(row.get("membership")),
    });
    for member in ["not_before", "expires_at", "owner_grant", "issued_at"] {
        set(&mut view, member, row.get(member).cloned().unwrap_or(Value::Null));
    }
    Cow::Owned(view)
}

pub(crate) fn origin_in_words(origin: Option<&Value>) -> Option<String> {
    serde_json::from_value::<charter_api_types::Origin>(origin?.clone()).ok().map(|origin| origin.to_string())
}

fn holder_in_words(row: &Value) -> Cow<'_, Value> {
    let through: Vec<String> = row
        .get("through")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(|g| g.get("slug").map(text_of))
        .collect();
    let wildcard = if is_true(row, "by_wildcard") { "platform-wide wildcard" } else { "administrator" };
    let how = match (row.get("reason_code").and_then(Value::as_str), through.is_empty()) {
        (Some("administrator"), _) if is_true(row, "by_escalation") => format!("{wildcard} by escalation"),
        _ if is_true(row, "by_escalation") => "escalation".to_owned(),
        (Some("administrator"), true) => wildcard.to_owned(),
        (Some("administrator"), false) => format!("{wildcard} through {}", through.join(", ")),
        (_, true) => "own grant".to_owned(),
        (_, false) => format!("through {}", through.join(", ")),
    };
    let mut row = row.clone();
    set(&mut row, "how", how.into());
    Cow::Owned(row)
}

pub(crate) fn effective_in_words(row: &Value) -> Cow<'_, Value> {
    let text = |member: &str| row.get(member).and_then(Value::as_str);
    let from = match (text("reason_code"), row.get("scope"), text("subject")) {
        (Some("administrator"), ..) if is_true(row, "by_escalation") => {
            Some("administrator by escalation".to_owned())
        }
        (Some("administrator"), ..) => Some("administrator".to_owned()),
        (_, Some(scope), _) if is_true(row, "by_escalation") => {
            Some(format!("escalation at {}", scope_name(scope)))
        }
        (_, Some(scope), Some("group")) => Some(format!("a group's grant at {}", scope_name(scope))),
        (_, Some(scope), _) if !scope.is_null() => Some(format!("own grant at {}", scope_name(scope))),
        _ => None,
    };
    let state = match text("state") {
        Some("not_set") => "not set",
        Some(other) => other,
        None => "-",
    };
    Cow::Owned(json!({"permission": row.get("permission"), "state": state, "from": from}))
}

fn audit_in_words(row: &Value) -> Cow<'_, Value> {
    let text = |at: &str| row.pointer(at).filter(|v| !v.is_null()).map(text_of);
    let who = text("/actor/user/username")
        .or_else(|| text("/actor/user/id"))
        .or_else(|| text("/actor/module").map(|name| format!("module:{name}")))
        .or_else(|| text("/actor/kind"));
    let who = match text("/actor/through") {
        Some(integration) => who.map(|user| format!("{user}, through {integration}")),
        None => who,
    };
    let user = text("/user/username").or_else(|| text("/user/id")).map(|name| format!("user:{name}"));
    let resource = |kind: &str| {
        let at = |member: &str| text(&format!("/{kind}/{member}"));
        at("reference").or_else(|| at("name")).or_else(|| at("id"))
    };
    let about = [
        user,
        resource("group").map(|name| format!("group:{name}")),
        resource("role").map(|name| format!("role {name}")),
        resource("object"),
    ];
    let on: Vec<String> = about.into_iter().flatten().collect();
    let side = |at: &str| row.get(at).and_then(Value::as_object).map(members_in_words);
    let change = text("/new/summary").or_else(|| match (side("old"), side("new")) {
        (Some(old), Some(new)) => Some(format!("{old} -> {new}")),
        (Some(old), None) => Some(format!("was {old}")),
        (None, new) => new,
    });
    let mut row = row.clone();
    set(&mut row, "who", who.into());
    set(&mut row, "on", (!on.is_empty()).then(|| on.join(", ")).into());
    set(&mut row, "change", change.into());
    Cow::Owned(row)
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
    fn audit_table_shortens_long_values() {
        let digest = "7".repeat(64);
        let row = json!({"offset": 7, "recorded_at": "2026-03-01T12:00:00Z", "type": "role.permissions_changed",
            "actor": {"kind": "user", "user": {"username": "ada"}}, "role": {"name": "ops"}, "reason": null,
            "old": {"digest": digest}, "new": {"added": ["a.b.c", "a.b.d", "a.b.e", "a.b.f", "a.b.g"], "none": []}});
        let change = format!("digest={}… -> added=a.b.c, a.b.d, a.b.e and 2 more none=-", "7".repeat(48));
        assert_eq!(
            AUDIT.cells(&row),
            ["7", "2026-03-01T12:00:00Z", "ada", "role.permissions_changed", "role ops", &change, "-"]
        );
    }
}
