//! Changes rows: first the checkpoint by compare-and-set, then the rows in the order of their keys.

use super::{Failure, Tables, checkpoint_moved, generations, values};
use charter_store::{
    Checkpoint, GenerationRef, StoreError,
    background::Priority,
    table_checks::check_changes,
    tables_sql::{self, Dialect},
};
use charter_tables::{Action, Change, Changes, TableSpec, ValueRef};
use rusqlite::{CachedStatement, Connection, ErrorCode, params};

const WHAT: &str = "changing rows";

const MOVE: &str = "UPDATE generations SET at_offset = ?, hash = ? WHERE projection = ? AND number = ? \
                    AND log_id = ? AND at_offset = ? AND hash = ?";

pub(super) async fn change(
    tables: &Tables,
    target: GenerationRef,
    from: Checkpoint,
    to: Checkpoint,
    changes: &Changes,
) -> Result<(), StoreError> {
    let mut priority = Priority::for_items(changes.len());
    let changes = changes.clone();
    // Tables without indexes are still being filled, so no one reads them.
    if priority == Priority::Low && !generations::is_indexed(tables, target).await? {
        priority = Priority::Paced;
    }
    // This needs no connection, so another generation is written meanwhile.
    let merged = priority.spawn(move || check_changes(target.spec, &changes).map(|()| changes.merged()));
    let changes = merged.await.map_err(|e| StoreError::unavailable(WHAT, e))??;
    if to.log_id != from.log_id || to.offset < from.offset {
        return Err(StoreError::Refused("a checkpoint can't go back".into()));
    }
    let work = move |connection: &Connection| {
        move_checkpoint(connection, target, from, to)?;
        for (at, table) in target.spec.tables.iter().enumerate() {
            let changes = changes.iter().filter(|change| change.table == at);
            write_rows(connection, table, target.number, changes).map_err(|e| row_failure(table, e))?;
        }
        Ok(())
    };
    tables.write(WHAT, priority, work).await
}

fn move_checkpoint(
    connection: &Connection,
    target: GenerationRef,
    from: Checkpoint,
    to: Checkpoint,
) -> Result<(), Failure> {
    let moved = connection.prepare_cached(MOVE)?.execute(params![
        values::offset(to.offset),
        to.hash.as_bytes(),
        target.spec.name,
        target.number,
        from.log_id.as_uuid().as_bytes(),
        values::offset(from.offset),
        from.hash.as_bytes(),
    ])?;
    if moved == 1 { Ok(()) } else { Err(checkpoint_moved(target.spec.name)) }
}

fn write_rows<'a>(
    connection: &Connection,
    table: &TableSpec,
    number: u32,
    changes: impl Iterator<Item = Change<'a>>,
) -> rusqlite::Result<()> {
    let mut put: Option<RowStatement<'_, 'a>> = None;
    let mut delete: Option<RowStatement<'_, 'a>> = None;
    for change in changes {
        let is_deletion = change.action == Action::Delete;
        let statement = match if is_deletion { &mut delete } else { &mut put } {
            Some(statement) => statement,
            unprepared => {
                let text = if is_deletion { tables_sql::delete_rows } else { tables_sql::put_rows };
                unprepared.insert(RowStatement::new(connection, &text(Dialect::Sqlite, table, number))?)
            }
        };
        statement.execute(change)?;
    }
    Ok(())
}

/// A statement that is executed for one row after the other.
struct RowStatement<'connection, 'values> {
    statement: CachedStatement<'connection>,
    /// The values of the last row. SQLite keeps them, and neighbouring rows have many in common.
    bound: Vec<Option<ValueRef<'values>>>,
}

impl<'connection, 'values> RowStatement<'connection, 'values> {
    fn new(connection: &'connection Connection, text: &str) -> rusqlite::Result<Self> {
        let statement = connection.prepare_cached(text)?;
        Ok(Self { bound: vec![None; statement.parameter_count()], statement })
    }

    fn execute(&mut self, change: Change<'values>) -> rusqlite::Result<()> {
        for ((value, bound), parameter) in change.values.iter().zip(&mut self.bound).zip(1..) {
            if *bound != Some(value) {
                values::bind(&mut self.statement, parameter, value)?;
                *bound = Some(value);
            }
        }
        self.statement.raw_execute().map(drop)
    }
}

/// The database would refuse some values again on every retry.
fn row_failure(table: &TableSpec, error: rusqlite::Error) -> Failure {
    match error.sqlite_error_code() {
        Some(ErrorCode::ConstraintViolation | ErrorCode::TooBig) => {
            StoreError::Row { table: table.name.to_owned(), why: format!("{WHAT}: {error}") }.into()
        }
        _ => error.into(),
    }
}
