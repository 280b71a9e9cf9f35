//! `access_index`: who has access to what, and by which grant. The entries of a scope are stored together: one for each
//! granted role, or one for each granted key. Joined with `role_permissions` and `group_members` it shows who has a
//! permission on a scope.

use crate::{
    changes::Changes,
    column_values,
    grants::{
        AFFECTS, CHILD_TYPES, EFFECT, EXPIRES_AT, GrantContent, GrantDetails, NOT_BEFORE, ROLE_ID, SCOPE_ID,
        SUBJECT_ID, SUBJECT_KIND,
    },
    projection::{ApplyError, Projection, RecordedEvent},
    rows::{
        Column,
        Kind::{Text, Uuid},
        Row, Spec, TableSpec, Value,
    },
};
use charter_events::{Area, GrantEvent, GrantId, GrantKeysRemoved};
use charter_policy::Policy;

/// The projection of all access by scope.
#[derive(Debug, Clone, Copy)]
pub struct AccessIndex;

/// The tables of [`AccessIndex`].
pub static ACCESS_INDEX: Spec = Spec {
    name: "access_index",
    about: "The permissions that each subject was granted on each scope.",
    version: 1,
    tables: &[TableSpec {
        name: "access_entries",
        about: "The role, or one permission key, of a grant in `grants`.",
        columns: COLUMNS,
        key: KEY_COLUMNS,
        // Each index costs every command time. `grants` serves the lookups by grant, by role and by subject.
        indexes: &[&["permission", "scope_id"]],
    }],
};

/// The index of the only table.
const ACCESS_ENTRIES: usize = 0;
const KEY_COLUMNS: usize = 3;

const COLUMNS: &[Column] = &[
    SCOPE_ID,
    Column::new("grant_id", Uuid, "The id of the grant."),
    Column::new("gives", Text, "The permission key, or `role:` and the id of the role."),
    Column::sparse("permission", Text, "The permission key; null for a role."),
    ROLE_ID,
    SUBJECT_KIND,
    SUBJECT_ID,
    EFFECT,
    NOT_BEFORE,
    EXPIRES_AT,
    AFFECTS,
    CHILD_TYPES,
];

impl Projection for AccessIndex {
    fn spec(&self) -> &'static Spec {
        &ACCESS_INDEX
    }

    fn apply(
        &self,
        before: &Policy,
        recorded: RecordedEvent<'_>,
        out: &mut Changes,
    ) -> Result<(), ApplyError> {
        match recorded.event.area() {
            Area::Grant(GrantEvent::Issued(e)) => {
                rows(&GrantDetails::issued(e))
                    .into_iter()
                    .for_each(|row| out.insert(ACCESS_ENTRIES, KEY_COLUMNS, row));
                Ok(())
            }
            Area::Grant(GrantEvent::Revoked(e)) => grant_removed(before, e.grant, out),
            Area::Grant(GrantEvent::Ended(e)) => grant_removed(before, e.grant, out),
            Area::Grant(GrantEvent::Expired(e)) => grant_removed(before, e.grant, out),
            Area::Grant(GrantEvent::KeysRemoved(e)) => keys_removed(before, e, out),
            // The permissions of roles and the members of groups are joined from other tables, so these events change
            // nothing here.
            Area::Installation(_)
            | Area::Catalog(_)
            | Area::Role(_)
            | Area::Group(_)
            | Area::Object(_)
            | Area::User(_)
            | Area::Credential(_)
            | Area::Escalation(_)
            | Area::Feature(_)
            | Area::Ceiling(_)
            | Area::History(_)
            | Area::Operations(_) => Ok(()),
        }
    }
}

fn grant_removed(before: &Policy, id: GrantId, out: &mut Changes) -> Result<(), ApplyError> {
    for row in rows(&GrantDetails::existing(before, id)?) {
        out.delete(ACCESS_ENTRIES, key_of(row));
    }
    Ok(())
}

fn keys_removed(before: &Policy, e: &GrantKeysRemoved, out: &mut Changes) -> Result<(), ApplyError> {
    let mut grant = GrantDetails::existing(before, e.grant)?;
    if let GrantContent::Keys(keys) = &mut grant.content {
        keys.retain(|key| e.keys.contains(key));
    }
    for row in rows(&grant) {
        out.delete(ACCESS_ENTRIES, key_of(row));
    }
    Ok(())
}

fn key_of(mut row: Row) -> Row {
    row.truncate(KEY_COLUMNS);
    row
}

fn rows(grant: &GrantDetails) -> Vec<Row> {
    match &grant.content {
        GrantContent::Role(role) => {
            let content =
                Value::Text(["role:", role.as_uuid().hyphenated().encode_lower(&mut [0; 36])].concat());
            vec![row(grant, [content, Value::Null, Value::Uuid(role.as_uuid())])]
        }
        GrantContent::Keys(keys) => {
            let key = |key: &charter_events::PermissionKey| Value::text(key.as_str());
            keys.iter()
                .map(|permission| row(grant, [key(permission), key(permission), Value::Null]))
                .collect()
        }
    }
}

fn row(grant: &GrantDetails, content: [Value; 3]) -> Row {
    let (kind, subject) = column_values::subject(grant.subject);
    let mut row = Row::with_capacity(COLUMNS.len());
    row.extend([Value::Uuid(column_values::scope(grant.scope)), Value::Uuid(grant.id.as_uuid())]);
    row.extend(content);
    row.push(Value::text(kind));
    row.push(Value::Uuid(subject));
    row.extend(grant.values());
    row
}
