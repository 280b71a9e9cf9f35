//! Converts values to columns: ids, times, offsets, subjects and actors. These texts are part of the
//! tables' interface, and are the same as in the API.

use crate::{projection::ApplyError, rows::Value};
use charter_events::{Actor, Offset, Scope, Subject, Timestamp, unicode::search_key};
use uuid::Uuid;

/// The id of the whole platform in a column that holds an object's id.
pub(crate) const PLATFORM: Uuid = Uuid::nil();

/// Returns a time, in microseconds since 1970 UTC.
pub(crate) const fn timestamp(time: Timestamp) -> Value {
    Value::Int(time.as_micros())
}

/// Returns an offset.
pub(crate) fn offset(offset: Offset) -> Value {
    // No offset is larger than `Offset::MAX`, which is `i64::MAX`.
    Value::Int(i64::try_from(offset.get()).unwrap_or(i64::MAX))
}

/// Returns a count, or a position in an order.
pub(crate) fn count(count: impl TryInto<i64>) -> Value {
    Value::Int(count.try_into().unwrap_or(i64::MAX))
}

/// Appends a text as it is searched: in lower case and, if that differs, once more without accents.
pub(crate) fn push_searchable(out: &mut String, text: &str) {
    if text.is_ascii() {
        let start = out.len();
        out.push_str(text);
        out.get_mut(start..).into_iter().for_each(str::make_ascii_lowercase);
        return;
    }
    let lower = text.to_lowercase();
    let key = search_key(text);
    out.push_str(&key);
    if lower != key {
        out.push('\n');
        out.push_str(&lower);
    }
}

/// Joins several texts into one to search in.
pub(crate) fn search_text<'a>(texts: impl IntoIterator<Item = &'a str>) -> Value {
    let mut all = String::new();
    for (index, text) in texts.into_iter().enumerate() {
        if index > 0 {
            all.push('\n');
        }
        push_searchable(&mut all, text);
    }
    Value::owned_text(all)
}

/// Returns the kind of a subject, and its id.
pub(crate) const fn subject(subject: Subject) -> (&'static str, Uuid) {
    match subject {
        Subject::User(user) => ("user", user.as_uuid()),
        Subject::Group(group) => ("group", group.as_uuid()),
    }
}

/// Returns a scope as an id: [`PLATFORM`] for the whole platform.
pub(crate) const fn scope(scope: Scope) -> Uuid {
    match scope {
        Scope::Global => PLATFORM,
        Scope::Object(object) => object.as_uuid(),
    }
}

/// Returns the kind of an actor, the id if it is a user, and the name if it is a module.
pub(crate) fn actor(actor: &Actor) -> [Value; 3] {
    let (kind, id, module) = match actor {
        Actor::User(user) => ("user", Some(user), None),
        Actor::Service(user) => ("service", Some(user), None),
        Actor::Module(module) => ("module", None, Some(module)),
        Actor::System => ("system", None, None),
    };
    [
        Value::text(kind),
        Value::maybe(id, |id| Value::Uuid(id.as_uuid())),
        Value::maybe(module, |module| Value::text(module.as_str())),
    ]
}

/// The error for an event about something that does not exist.
pub(crate) fn missing(kind: &str, id: impl std::fmt::Display) -> ApplyError {
    ApplyError { why: format!("{kind} `{id}` does not exist") }
}

#[cfg(test)]
mod tests {

    use charter_events::{Affects, ChildTypes, Effect, RoleScope, SeededRole, UserKind, Via};
    use serde_json::json;

    /// Returns the text that serde writes, which is the one in the API.
    fn written(value: &serde_json::Value) -> &str {
        value.as_str().unwrap()
    }

    #[test]
    fn column_values_match_the_api() {
        for one in [Via::Api, Via::Cli, Via::Module, Via::Import, Via::System] {
            assert_eq!(one.as_str(), written(&json!(one)));
        }
        for one in [UserKind::Person, UserKind::Service] {
            assert_eq!(one.as_str(), written(&json!(one)));
        }
        for one in [RoleScope::Global, RoleScope::Object, RoleScope::Both] {
            assert_eq!(one.as_str(), written(&json!(one)));
        }
        for one in [SeededRole::Administrator, SeededRole::Owner, SeededRole::Viewer, SeededRole::Operator] {
            assert_eq!(one.as_str(), written(&json!(one)));
        }
        for one in [Effect::Allow, Effect::Deny] {
            assert_eq!(one.as_str(), written(&json!(one)));
        }
        for one in [
            Affects::All,
            Affects::SelfOnly,
            Affects::ChildrenOnly,
            Affects::SelfAndDirectChildren,
            Affects::DirectChildrenOnly,
        ] {
            assert_eq!(one.as_str(), written(&json!(one)));
        }
        for one in [ChildTypes::All, ChildTypes::Objects, ChildTypes::Containers] {
            assert_eq!(one.as_str(), written(&json!(one)));
        }
    }
}
