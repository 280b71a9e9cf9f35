//! Rewrites the ways in which providers take access away into the forms of RFC 7644. A provider whose message is
//! refused usually gives up, and the leaver would keep their access.

use super::Operation;
use crate::{filter::ResourceType, user_update::PatchOp};
use serde_json::{Value, json};

/// Returns the operations that an operation stands for.
pub(crate) fn standard(kind: ResourceType, mut operation: Operation) -> Vec<Operation> {
    if kind == ResourceType::Group && operation.name == "members" {
        return of_members(operation);
    }
    let is_single_valued = operation.part.is_some()
        || ["active", "username", "displayname", "externalid"].contains(&operation.name.as_str());
    if let PatchOp::Add(value) | PatchOp::Replace(value) = &mut operation.op
        && is_single_valued
    {
        *value = unwrapped(&operation.name, value.take());
    }
    vec![operation]
}

/// Entra ID has sent a single value as `[{"$ref": null, "value": "False"}]`, and others send `{"active": false}`.
fn unwrapped(name: &str, value: Value) -> Value {
    let only = match &value {
        Value::Array(items) if items.len() == 1 => items.first().unwrap_or(&value),
        _ => &value,
    };
    let inner = member(only, "value").or_else(|| member(only, name)).unwrap_or(only);
    if inner.is_object() || inner.is_array() { value } else { inner.clone() }
}

fn member<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    object.as_object()?.iter().find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

fn of_members(Operation { name, filter, part, op }: Operation) -> Vec<Operation> {
    let is_nothing = |value: &Value| value.is_null() || value.as_array().is_some_and(Vec::is_empty);
    let op = match op {
        // Replacing the selected members by nothing removes them.
        PatchOp::Replace(value) if filter.is_some() && is_nothing(&value) => PatchOp::Remove,
        op => op,
    };
    let removes_named = matches!(op, PatchOp::RemoveValues(_)) || (op == PatchOp::Remove && filter.is_some());
    // A member without its `value` is no member.
    let part = part.filter(|part| !(removes_named && part == "value"));
    let with = |op| Operation { name: name.clone(), filter: filter.clone(), part: part.clone(), op };
    match op {
        PatchOp::RemoveValues(value) => vec![with(PatchOp::RemoveValues(entries(value).into()))],
        PatchOp::Add(value) | PatchOp::Replace(value) if entries(value.clone()).iter().any(is_deletion) => {
            let (leavers, joiners): (Vec<_>, Vec<_>) = entries(value).into_iter().partition(is_deletion);
            vec![with(PatchOp::Add(joiners.into())), with(PatchOp::RemoveValues(leavers.into()))]
        }
        op => vec![with(op)],
    }
}

/// SCIM 1.1 marks a member to remove with `"operation": "delete"`, in a list that otherwise adds members.
fn is_deletion(entry: &Value) -> bool {
    member(entry, "operation").and_then(Value::as_str).is_some_and(|word| word.eq_ignore_ascii_case("delete"))
}

/// Returns a list of members, which may be wrapped in `{"members": …}`, and may have bare ids, ids in capitals,
/// or only `$ref`.
fn entries(value: Value) -> Vec<Value> {
    let list = member(&value, "members").cloned().unwrap_or(value);
    let with_value = |entry: Value| {
        let written = member(&entry, "value").or_else(|| member(&entry, "$ref")).unwrap_or(&entry);
        let is_user =
            member(&entry, "type").and_then(Value::as_str).is_none_or(|it| it.eq_ignore_ascii_case("user"));
        let named = written.as_str().filter(|_| is_user).and_then(|text| text.rsplit('/').next());
        let id = named.and_then(|id| uuid::Uuid::try_parse(id.trim()).ok());
        id.map_or_else(
            || entry.clone(),
            |id| json!({"value": id.to_string(), "operation": member(&entry, "operation")}),
        )
    };
    crate::json_object::into_list(list).into_iter().map(with_value).collect()
}
