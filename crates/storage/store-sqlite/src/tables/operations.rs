//! Long-running operations.

use super::{Tables, values};
use charter_events::Timestamp;
use charter_store::{
    OPERATIONS_KEPT, Operation, OperationState, StoreError,
    background::{Priority, Urgency},
};
use rusqlite::{Connection, Row, params, types::Type};
use uuid::Uuid;

const NOTING: &str = "storing an operation";
const READING: &str = "reading the operations";

/// An operation that is no longer running is not set to running again.
const PUT: &str = "INSERT INTO operations AS o \
     (id, kind, target, state, detail, done, total, asked_by, started_at, updated_at) \
     VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (id) DO UPDATE SET kind = excluded.kind, \
     target = excluded.target, state = excluded.state, detail = excluded.detail, done = excluded.done, \
     total = excluded.total, asked_by = excluded.asked_by, started_at = excluded.started_at, \
     updated_at = excluded.updated_at WHERE o.state = 'running' OR excluded.state <> 'running'";
const DELETE_OLD: &str = "DELETE FROM operations WHERE id IN (SELECT id FROM operations \
                    WHERE state <> 'running' ORDER BY started_at DESC, id DESC LIMIT -1 OFFSET ?)";
const RUNNING: &str = "SELECT id FROM operations WHERE state = 'running'";
const TURN: &str = "UPDATE operations SET state = ?, updated_at = ? WHERE id = ? AND state = ?";
const ALL: &str = "SELECT id, kind, target, state, detail, done, total, asked_by, started_at, updated_at \
                   FROM operations ORDER BY started_at DESC, id DESC";

pub(super) async fn put(tables: &Tables, operation: &Operation) -> Result<(), StoreError> {
    operation.check()?;
    let operation = operation.clone();
    tables.write(NOTING, Priority::Normal, move |connection| Ok(store(connection, &operation)?)).await
}

pub(super) async fn begin(
    tables: &Tables,
    operation: &Operation,
    running: &[Uuid],
) -> Result<bool, StoreError> {
    operation.check()?;
    let operation = operation.clone();
    let seen = running.to_vec();
    let work = move |connection: &Connection| {
        let mut statement = connection.prepare_cached(RUNNING)?;
        let running = statement.query_map([], |row| row.get(0).map(Uuid::from_bytes))?;
        if running.collect::<Result<Vec<_>, _>>()?.iter().any(|id| !seen.contains(id)) {
            return Ok(false);
        }
        store(connection, &operation)?;
        Ok(true)
    };
    // The user who requested the operation waits for this.
    let _urgency = Urgency::begin();
    tables.write(NOTING, Priority::Normal, work).await
}

/// Stores an operation and deletes the oldest finished ones.
fn store(connection: &Connection, operation: &Operation) -> rusqlite::Result<()> {
    let number = |number: u64| i64::try_from(number).unwrap_or(i64::MAX);
    connection.prepare_cached(PUT)?.execute(params![
        operation.id.as_bytes(),
        operation.kind,
        operation.target,
        operation.state.as_str(),
        operation.detail,
        number(operation.done),
        number(operation.total),
        operation.requested_by.map(Uuid::into_bytes),
        operation.started_at.as_micros(),
        operation.updated_at.as_micros(),
    ])?;
    let retained = i64::try_from(OPERATIONS_KEPT).unwrap_or(i64::MAX);
    connection.prepare_cached(DELETE_OLD)?.execute([retained]).map(drop)
}

pub(super) async fn change_state(
    tables: &Tables,
    id: Uuid,
    from: OperationState,
    to: OperationState,
    now: Timestamp,
) -> Result<bool, StoreError> {
    let work = move |connection: &Connection| {
        Ok(connection.execute(TURN, params![to.as_str(), now.as_micros(), id.as_bytes(), from.as_str()])? > 0)
    };
    // The user who cancels or resumes the operation waits for this.
    let _urgency = Urgency::begin();
    tables.write(NOTING, Priority::Normal, work).await
}

pub(super) async fn all(tables: &Tables) -> Result<Vec<Operation>, StoreError> {
    tables.read_metadata(READING, ALL, operation).await
}

fn operation(row: &Row<'_>) -> rusqlite::Result<Operation> {
    let number = |at| values::checked(row, at, |number| u64::try_from(number).ok());
    let time = |at| values::checked(row, at, Timestamp::from_micros);
    let unknown_state =
        || rusqlite::Error::FromSqlConversionFailure(3, Type::Text, "an unknown state".into());
    Ok(Operation {
        id: Uuid::from_bytes(row.get(0)?),
        kind: row.get(1)?,
        target: row.get(2)?,
        state: OperationState::parse(&row.get::<_, String>(3)?).ok_or_else(unknown_state)?,
        detail: row.get(4)?,
        done: number(5)?,
        total: number(6)?,
        requested_by: row.get::<_, Option<[u8; 16]>>(7)?.map(Uuid::from_bytes),
        started_at: time(8)?,
        updated_at: time(9)?,
    })
}
