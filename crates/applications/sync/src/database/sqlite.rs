//! SQLite. Its calls block, so each call tells the runtime to move other tasks to another thread.

use super::{Cell, Column, Failure, KeyForm};
use rusqlite::{Connection, ErrorCode, OpenFlags, config::DbConfig, types::ValueRef};
use std::{path::Path, time::Duration};
use tokio::task::block_in_place;

/// How long a statement waits for the application's transaction.
const BUSY_TIMEOUT: Duration = Duration::from_secs(10);

impl From<rusqlite::Error> for Failure {
    fn from(error: rusqlite::Error) -> Self {
        // SQLite gives its most general code to a mistake in a statement.
        match error {
            rusqlite::Error::SqlInputError { msg, .. } => Self::Statement(msg),
            _ if error.sqlite_error_code().is_none_or(|code| code == ErrorCode::Unknown) => {
                Self::Statement(error.to_string())
            }
            _ => Self::Connection(error.to_string()),
        }
    }
}

/// Opens an existing database. A mistyped path must not create an empty database.
pub(super) fn open(path: &Path) -> Result<Connection, Failure> {
    let connection = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_WRITE)?;
    connection.busy_timeout(BUSY_TIMEOUT)?;
    // Otherwise SQLite takes a mistyped column in double quotes for a text.
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DML, false)?;
    Ok(connection)
}

pub(super) fn rows(
    connection: &mut Connection,
    sql: &str,
    each: &mut (dyn FnMut(Vec<Cell>) + Send),
) -> Result<(), Failure> {
    block_in_place(|| {
        let mut statement = connection.prepare(sql)?;
        let count = statement.column_count();
        let mut rows = statement.query([])?;
        while let Some(row) = rows.next()? {
            each((0..count).map(|index| row.get_ref(index).map(cell)).collect::<Result<_, _>>()?);
        }
        Ok(())
    })
}

pub(super) fn columns(connection: &mut Connection, sql: &str) -> Result<Vec<Column>, Failure> {
    block_in_place(|| {
        let statement = connection.prepare(sql)?;
        let column = |name: &str| Column { name: name.to_owned(), form: KeyForm::Any, is_padded: false };
        Ok(statement.column_names().map(column).collect())
    })
}

fn cell(value: ValueRef<'_>) -> Cell {
    match value {
        ValueRef::Null => None,
        ValueRef::Integer(number) => Some(number.to_string().into_bytes()),
        ValueRef::Real(number) => Some(number.to_string().into_bytes()),
        ValueRef::Text(bytes) | ValueRef::Blob(bytes) => Some(bytes.to_vec()),
    }
}
