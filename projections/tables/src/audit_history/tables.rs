//! The table of `audit_history` and its columns.

use crate::rows::{
    Column,
    Kind::{Int, Text, Uuid},
    TableSpec,
};

/// The index of the only table.
pub(super) const AUDIT_ENTRIES: usize = 0;
pub(super) const KEY_COLUMNS: usize = 1;

pub(super) const TABLES: &[TableSpec] = &[TableSpec {
    name: "audit_entries",
    about: "One event.",
    columns: &[
        Column::new("event_offset", Int, "The offset of the event."),
        Column::new("command_id", Uuid, "The id of the command that the event is part of."),
        Column::new("command_index", Int, "The index of the event in its command, from 0."),
        Column::new("recorded_at", Int, "When the event was recorded."),
        Column::new("event_type", Text, "The event type, such as `grant.issued`."),
        Column::new("actor_kind", Text, "The kind of the actor: `user`, `service`, `module` or `system`."),
        Column::maybe("actor_id", Uuid, "The id of the user who made the change."),
        Column::maybe("actor_module", Text, "The namespace of the module that made the change."),
        Column::sparse(
            "asked_by_id",
            Uuid,
            "The id of the user who made or requested the change, such as a rebuild or a backup by the system.",
        ),
        Column::new("via", Text, "The source of the command: `api`, `cli`, `module`, `import` or `system`."),
        Column::maybe("request_id", Text, "The id of the request."),
        Column::maybe("reason", Text, "The reason that the actor gave."),
        Column::sparse("user_id", Uuid, "The id of the affected user, group member, subject or owner."),
        Column::sparse("group_id", Uuid, "The id of the affected group or subject."),
        Column::sparse("role_id", Uuid, "The id of the affected or granted role."),
        Column::sparse("grant_id", Uuid, "The id of the affected grant."),
        Column::sparse(
            "object_id",
            Uuid,
            "The id of the affected object, or of the object that a grant is on.",
        ),
        Column::maybe("scope", Text, "The scope of a grant: `global` or `object`."),
        Column::maybe(
            "names",
            Text,
            "The names of the role, group and object at that time, as JSON. Names of users are not stored.",
        ),
        Column::maybe("old_value", Text, "The values before the change, as JSON."),
        Column::maybe("new_value", Text, "The values after the change, as JSON."),
        Column::new(
            "search",
            Text,
            "What searches use, in lower case, with and without accents: type, names, permission keys and reason.",
        ),
        Column::sparse(
            "home_id",
            Uuid,
            "The id of the nearest home of the object, group or role at that time.",
        ),
        Column::maybe("undoes", Int, "The first offset of the command that this command undid."),
        Column::maybe("acl_set", Text, "The set of access control lists that this command applied."),
    ],
    key: KEY_COLUMNS,
    // An index that ends with the offset gives the pages of the history in their order.
    indexes: &[
        &["recorded_at"],
        &["event_type", "event_offset"],
        &["asked_by_id", "event_offset"],
        &["user_id", "event_offset"],
        &["group_id", "event_offset"],
        &["role_id"],
        &["grant_id"],
        &["object_id", "event_offset"],
        &["home_id", "event_offset"],
        &["command_id"],
    ],
}];
