//! Converts what lists show to lines of an import: users and groups in JSON, and grants in JSON or CSV. Only members
//! that are known to be derived are dropped: an unknown one may be a mistyped `expires_at`.

use crate::cmd::shared::row_words::scope_name;
use charter_api_types::{RoleRef, ScopeRef, SubjectRef};
use charter_import_files::list_items;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

type Members = Map<String, Value>;

pub(super) fn user(user: &mut Members) -> Result<(), String> {
    rename(user, "name", "display_name")?;
    // An erased user has no name. Their line is passed over.
    if user.get("status").is_some_and(|status| status == "erased")
        && let Some(id) = user.remove("id")
    {
        user.insert("username".to_owned(), id);
    }
    if user.contains_key("changed_at") {
        remove(
            user,
            &["id", "changed_at", "created_at", "erase_at", "has_password", "identity", "groups", "set_by"],
        );
        remove(user, &["last_sign_in"]);
    }
    if user.contains_key("status") {
        remove(user, &["administrator", "has_left"]);
    }
    keywords(user, &["kind", "status"]);
    Ok(())
}

pub(super) fn group(group: &mut Members) -> Result<(), String> {
    // A list has the number of members, not their names.
    if group.get("members").is_some_and(Value::is_number) {
        remove(group, &["members", "id", "external_id", "created_by_caller", "changed_at"]);
    }
    rename(group, "group", "slug")
}

pub(super) fn grant(grant: &mut Members) -> Result<(), String> {
    remove(grant, &["incomplete"]);
    if grant.get("subject").is_some_and(Value::is_object) {
        grant_from_json(grant)?;
    } else {
        grant_from_csv(grant)?;
    }
    if grant.get("scope").is_some_and(|scope| scope.is_null() || scope == "") {
        return Err("scope: it is empty; write `global` for the whole platform".to_owned());
    }
    // A merged cell in a list of denies is empty from its second line on.
    if grant.get("effect").is_some_and(|effect| effect.is_null() || effect == "") {
        return Err("effect: it is empty; write `allow` or `deny`".to_owned());
    }
    keywords(grant, &["effect", "affects", "child_types"]);
    for member in ["not_before", "expires_at"] {
        if let Some(Value::String(time)) = grant.get_mut(member) {
            *time = rfc_3339(time);
        }
    }
    Ok(())
}

fn grant_from_json(grant: &mut Members) -> Result<(), String> {
    fn described<T: DeserializeOwned>(grant: &Members, member: &str) -> Result<T, String> {
        T::deserialize(grant.get(member).unwrap_or(&Value::Null))
            .map_err(|error| format!("{member}: {error}"))
    }
    let subject: SubjectRef = described(grant, "subject")?;
    let scope: ScopeRef = described(grant, "scope")?;
    let role: Option<RoleRef> = described(grant, "role")?;
    grant.insert("subject".to_owned(), subject.to_string().into());
    grant.insert("scope".to_owned(), scope_name(&scope).into());
    grant.insert("role".to_owned(), role.map(|role| role.slug).into());
    remove(grant, &["id", "live", "active", "owner_grant", "issued_at", "issued_by", "changed_at"]);
    Ok(())
}

fn grant_from_csv(grant: &mut Members) -> Result<(), String> {
    let start = grant.remove("begins").filter(|start| !start.is_null() && start != "");
    // Without its start, such a grant would begin at once. Stored files of releases up to 0.6.0 call the column `live`.
    if grant.remove("active").or_else(|| grant.remove("live")).is_some_and(|active| active != "yes") {
        let start = start
            .ok_or("the grant is not active, and the list lacks its start: use `charter export grants`")?;
        insert(grant, "not_before", start)?;
    }
    remove(grant, &["grant", "user_id", "group_id", "role_id", "object_id", "issued", "issued_by_id"]);
    if let Some(Value::String(what)) = grant.remove("what") {
        match what.strip_prefix("role ") {
            Some(role) => insert(grant, "role", role.into())?,
            None => insert(grant, "permissions", list_items(&what))?,
        }
    }
    if let Some(Value::String(reach)) = grant.remove("reach") {
        for (member, value) in ["affects", "child_types"].into_iter().zip(reach.splitn(2, ", ")) {
            insert(grant, member, value.into())?;
        }
    }
    [("to", "subject"), ("on", "scope"), ("until", "expires_at")]
        .into_iter()
        .try_for_each(|(listed, member)| rename(grant, listed, member))
}

/// Accepts a space for `T`, and an offset without its colon. A time without a zone stays invalid.
fn rfc_3339(time: &str) -> String {
    let mut text = time.to_owned();
    if text.get(10..11) == Some(" ") {
        text.replace_range(10..11, "T");
    }
    if let [.., b'+' | b'-', b'0'..=b'9', b'0'..=b'9', b'0'..=b'9', b'0'..=b'9'] = text.as_bytes()
        && text.contains('T')
    {
        text.insert(text.len() - 2, ':');
    }
    text
}

/// Spreadsheets capitalise words by themselves.
fn keywords(members: &mut Members, names: &[&str]) {
    for name in names {
        if let Some(Value::String(word)) = members.get_mut(*name) {
            *word = word.to_ascii_lowercase().replace(['-', ' '], "_");
        }
    }
}

fn rename(members: &mut Members, from: &str, to: &str) -> Result<(), String> {
    members.remove(from).map_or(Ok(()), |value| insert(members, to, value))
}

fn insert(members: &mut Members, name: &str, value: Value) -> Result<(), String> {
    members.insert(name.to_owned(), value).map_or(Ok(()), |_| Err(format!("`{name}` is given twice")))
}

fn remove(members: &mut Members, names: &[&str]) {
    members.retain(|name, _| !names.contains(&name.as_str()));
}
