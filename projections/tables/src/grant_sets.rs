//! `grant_sets`: one row for each existing grant. The grants of a subject are stored together.

use crate::{
    changes::Changes,
    column_values::{self, missing},
    grants::{
        AFFECTS, CHILD_TYPES, EFFECT, EXPIRES_AT, GrantContent, GrantDetails, NOT_BEFORE, ROLE_ID, SCOPE_ID,
        SUBJECT_ID, SUBJECT_KIND,
    },
    projection::{ApplyError, Projection, RecordedEvent},
    rows::{
        Column,
        Kind::{Int, Text, Uuid},
        Row, Spec, TableSpec, Value,
    },
};
use charter_events::{
    Actor, Area, GrantEvent, GrantId, GrantIssued, GrantKeysRemoved, Offset, PermissionKey, Timestamp,
};
use charter_policy::Policy;

/// The projection of all grants by subject.
#[derive(Debug, Clone, Copy)]
pub struct GrantSets;

/// The tables of [`GrantSets`].
pub static GRANT_SETS: Spec = Spec {
    name: "grant_sets",
    about: "The grants.",
    version: 1,
    tables: &[TableSpec {
        name: "grants",
        about: "A grant that has not been revoked, ended or recorded as expired.",
        columns: COLUMNS,
        key: KEY_COLUMNS,
        // `access_entries` serves the lookups by scope. With `position`, the new grants of a role share their pages.
        indexes: &[&["grant_id"], &["role_id", "position"], &["expires_at"]],
    }],
};

/// The index of the only table.
const GRANTS: usize = 0;
const KEY_COLUMNS: usize = 3;

const COLUMNS: &[Column] = &[
    SUBJECT_KIND,
    SUBJECT_ID,
    Column::new("grant_id", Uuid, "The id of the grant."),
    SCOPE_ID,
    ROLE_ID,
    Column::maybe("permissions", Text, "The permission keys, as a sorted JSON list; null for a role."),
    EFFECT,
    NOT_BEFORE,
    EXPIRES_AT,
    AFFECTS,
    CHILD_TYPES,
    Column::new("issued_at", Int, "When the grant was issued."),
    Column::new("issued_by_kind", Text, "The kind of the issuer: `user`, `service`, `module` or `system`."),
    Column::maybe("issued_by_id", Uuid, "The id of the user who issued the grant."),
    Column::maybe("issued_by_module", Text, "The namespace of the module that issued the grant."),
    Column::new("changed_at", Int, "The offset of the last event that changed this row."),
    Column::new("position", Int, "The position in the order of issuing, from 0. Never reused."),
];

/// Who issued a grant and when, and its position.
struct Origin<'a> {
    issued_at: Timestamp,
    issued_by: &'a Actor,
    changed_at: Offset,
    position: u64,
}

impl Projection for GrantSets {
    fn spec(&self) -> &'static Spec {
        &GRANT_SETS
    }

    fn apply(
        &self,
        before: &Policy,
        recorded: RecordedEvent<'_>,
        out: &mut Changes,
    ) -> Result<(), ApplyError> {
        match recorded.event.area() {
            Area::Grant(GrantEvent::Issued(e)) => {
                issued(before, recorded, e, out);
                Ok(())
            }
            Area::Grant(GrantEvent::Revoked(e)) => grant_removed(before, e.grant, out),
            Area::Grant(GrantEvent::Ended(e)) => grant_removed(before, e.grant, out),
            Area::Grant(GrantEvent::Expired(e)) => grant_removed(before, e.grant, out),
            Area::Grant(GrantEvent::KeysRemoved(e)) => keys_removed(before, recorded, e, out),
            // Whatever else ends or changes a grant causes a separate event about the grant.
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

fn issued(before: &Policy, recorded: RecordedEvent<'_>, e: &GrantIssued, out: &mut Changes) {
    let stored = recorded.stored;
    let origin = Origin {
        issued_at: stored.recorded_at,
        issued_by: &stored.command.actor,
        changed_at: stored.offset,
        position: before.grant_count() as u64,
    };
    out.insert(GRANTS, KEY_COLUMNS, row(&GrantDetails::issued(e), &origin));
}

fn keys_removed(
    before: &Policy,
    recorded: RecordedEvent<'_>,
    e: &GrantKeysRemoved,
    out: &mut Changes,
) -> Result<(), ApplyError> {
    let view = before.grant(e.grant).ok_or_else(|| missing("grant", e.grant))?;
    let origin = Origin {
        issued_at: view.issued_at,
        issued_by: view.issued_by,
        changed_at: recorded.stored.offset,
        position: view.position.get(),
    };
    out.put(
        GRANTS,
        KEY_COLUMNS,
        row(&GrantDetails::existing(before, e.grant)?.without_keys(&e.keys), &origin),
    );
    Ok(())
}

fn grant_removed(before: &Policy, id: GrantId, out: &mut Changes) -> Result<(), ApplyError> {
    let view = before.grant(id).ok_or_else(|| missing("grant", id))?;
    let (kind, subject) = column_values::subject(view.subject);
    out.delete(GRANTS, vec![Value::text(kind), Value::Uuid(subject), Value::Uuid(id.as_uuid())]);
    Ok(())
}

fn row(grant: &GrantDetails, origin: &Origin<'_>) -> Row {
    let (kind, subject) = column_values::subject(grant.subject);
    let (role, keys) = match &grant.content {
        GrantContent::Role(role) => (Value::Uuid(role.as_uuid()), Value::Null),
        GrantContent::Keys(keys) => {
            let keys: Vec<_> = keys.iter().map(PermissionKey::as_str).collect();
            (Value::Null, Value::text(serde_json::Value::from(keys).to_string()))
        }
    };
    let mut row = Row::with_capacity(COLUMNS.len());
    row.extend([
        Value::text(kind),
        Value::Uuid(subject),
        Value::Uuid(grant.id.as_uuid()),
        Value::Uuid(column_values::scope(grant.scope)),
        role,
        keys,
    ]);
    row.extend(grant.values());
    row.push(column_values::timestamp(origin.issued_at));
    row.extend(column_values::actor(origin.issued_by));
    row.push(column_values::offset(origin.changed_at));
    row.push(column_values::count(origin.position));
    row
}
