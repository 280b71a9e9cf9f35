//! Changes rows: first the checkpoint by compare-and-set, which blocks other workers on this generation, then all rows.
//! Many new rows are copied, which is several times as fast; the others are passed with an array for each column.

use super::{STEP, Tables, checkpoint_moved, commit, copy, values};
use crate::{
    error::{self, within},
    statement::{Statement, integer},
};
use charter_store::{
    Checkpoint, GenerationRef, StoreError,
    background::Priority,
    table_checks::check_changes,
    tables_sql::{self, Dialect},
};
use charter_tables::{Action, Changes, TableSpec, Values};
use sqlx::PgConnection;

const WHAT: &str = "changing rows";

/// PostgreSQL's `unique_violation`.
const DUPLICATE_KEY: &str = "23505";

/// Fewer new rows are not worth the further round trip of `COPY`.
const COPIED_ROWS_MIN: usize = 64;
/// The most rows in one statement.
const ROWS_MAX: usize = 5_000;
/// A statement ends after the row that exceeds this total of bytes.
const BYTES_MAX: usize = 4 * 1024 * 1024;

const MOVE: &str = "UPDATE tables.generations SET at_offset = $1, hash = $2 WHERE projection = $3 AND number = $4 \
                    AND log_id = $5 AND at_offset = $6 AND hash = $7";

/// Rows of one table, ready to be sent.
enum Write {
    Statement(Statement),
    Copy { text: String, data: Vec<u8> },
}

/// Why a transaction was rolled back.
enum Failure {
    /// A row that was copied as a new one exists.
    RowExists(StoreError),
    Other(StoreError),
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Self {
        Self::Other(error)
    }
}

pub(super) async fn change(
    tables: &Tables,
    target: GenerationRef,
    from: Checkpoint,
    to: Checkpoint,
    changes: &Changes,
) -> Result<(), StoreError> {
    let mut done = attempt(tables, target, from, to, changes, COPIED_ROWS_MIN).await;
    if matches!(done, Err(Failure::RowExists(_))) {
        done = attempt(tables, target, from, to, changes, usize::MAX).await;
    }
    done.map_err(|(Failure::RowExists(error) | Failure::Other(error))| error)
}

async fn attempt(
    tables: &Tables,
    target: GenerationRef,
    from: Checkpoint,
    to: Checkpoint,
    changes: &Changes,
    copied_rows_min: usize,
) -> Result<(), Failure> {
    // The rows are encoded before the transaction begins, so that it never waits for a thread of low priority.
    let priority = Priority::for_items(changes.len());
    let changes = changes.clone();
    let writes = priority.spawn(move || encode(target, changes, copied_rows_min));
    let writes = writes.await.map_err(|e| StoreError::unavailable(WHAT, e))??;
    if to.log_id != from.log_id || to.offset < from.offset {
        return Err(StoreError::Refused("a checkpoint can't go back".into()).into());
    }
    let mut transaction = tables.begin(WHAT).await?;
    let statement = Statement::new(MOVE)
        .with(integer(to.offset.get())?)?
        .with(to.hash.as_bytes().as_slice())?
        .with(target.spec.name)?
        .with(i64::from(target.number))?
        .with(from.log_id.as_uuid())?
        .with(integer(from.offset.get())?)?
        .with(from.hash.as_bytes().as_slice())?;
    let done = within(STEP, statement.execute(&mut transaction.connection)).await;
    if done.map_err(|e| tables.failed(WHAT, e))? != 1 {
        return Err(checkpoint_moved(target.spec.name).into());
    }
    for (table, write) in writes {
        let done = within(STEP, send(&mut transaction.connection, write)).await;
        done.map_err(|error| failure(tables, table, error))?;
    }
    Ok(commit(transaction, WHAT).await?)
}

/// Checks and encodes the changes. The new rows of a table are copied if they are at least `copied_rows_min`.
fn encode(
    target: GenerationRef,
    changes: Changes,
    copied_rows_min: usize,
) -> Result<Vec<(&'static TableSpec, Write)>, StoreError> {
    check_changes(target.spec, &changes)?;
    let changes = changes.merged();
    let mut writes = Vec::new();
    for (at, table) in target.spec.tables.iter().enumerate() {
        let rows = |action: Action| -> Vec<Values<'_>> {
            let wanted = changes.iter().filter(|change| change.table == at && change.action == action);
            wanted.map(|change| change.values).collect()
        };
        let deleted = rows(Action::Delete);
        let mut put = rows(Action::Put);
        let mut new = rows(Action::Insert);
        if new.len() < copied_rows_min {
            put.append(&mut new);
        }
        for keys in chunks(&deleted) {
            let text = tables_sql::delete_rows(Dialect::Postgres, table, target.number);
            let statement =
                values::with_columns(Statement::generated(text, true), table.key_columns(), keys)?;
            writes.push((table, Write::Statement(statement)));
        }
        for rows in chunks(&put) {
            let text = tables_sql::put_rows(Dialect::Postgres, table, target.number);
            let statement = values::with_columns(Statement::generated(text, true), table.columns, rows)?;
            writes.push((table, Write::Statement(statement)));
        }
        for rows in chunks(&new) {
            let text = tables_sql::copy_rows(table, target.number);
            writes.push((table, Write::Copy { text, data: copy::encode(table.columns.len(), rows) }));
        }
    }
    Ok(writes)
}

async fn send(connection: &mut PgConnection, write: Write) -> Result<u64, sqlx::Error> {
    match write {
        Write::Statement(statement) => statement.execute(connection).await,
        Write::Copy { text, data } => {
            let mut copy = connection.copy_in_raw(&text).await?;
            copy.send(data).await?;
            copy.finish().await
        }
    }
}

fn failure(tables: &Tables, table: &TableSpec, error: sqlx::Error) -> Failure {
    let row_exists = error::code(&error) == Some(DUPLICATE_KEY);
    let error = match tables.failed(WHAT, error) {
        // The database would refuse these values again on every retry.
        StoreError::Refused(why) => StoreError::Row { table: table.name.to_owned(), why },
        other => other,
    };
    if row_exists { Failure::RowExists(error) } else { Failure::Other(error) }
}

/// Splits the rows into the chunks of the statements.
fn chunks<'a, 'b>(rows: &'a [Values<'b>]) -> impl Iterator<Item = &'a [Values<'b>]> {
    let mut rest = rows;
    std::iter::from_fn(move || {
        let mut bytes = 0_usize;
        let fits = |row: &&Values<'_>| {
            let fits_chunk = bytes <= BYTES_MAX;
            bytes = bytes.saturating_add(values::size(**row));
            fits_chunk
        };
        let size = rest.iter().take(ROWS_MAX).take_while(fits).count();
        let (chunk, later) = rest.split_at(size);
        rest = later;
        (size > 0).then_some(chunk)
    })
}
