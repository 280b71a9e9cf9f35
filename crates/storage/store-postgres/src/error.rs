//! Maps PostgreSQL's errors to those of the ports, and decides after which errors a connection is still usable.

use crate::SecretUrl;
use charter_events::Offset;
use charter_store::{Fault, FaultKind, StoreError};
use sqlx::postgres::{PgDatabaseError, PgSeverity};
use std::{io, time::Duration};

// SQLSTATE codes: https://www.postgresql.org/docs/current/errcodes-appendix.html
const DISK_FULL: &str = "53100";
pub(crate) const INSUFFICIENT_PRIVILEGE: &str = "42501";
pub(crate) const TOO_MANY_CONNECTIONS: &str = "53300";
/// One of Charter's triggers refused the statement.
const RAISED: &str = "P0001";
/// A prepared statement that no longer matches its tables, or does not exist. A new connection prepares it again.
const STALE_STATEMENTS: [&str; 2] = ["0A000", "26000"];
/// The server is no longer the primary, or its provider has stopped writes. A new connection may be able to write.
const READ_ONLY: &str = "25006";

/// Maps the error of a failed statement; `what` names the action.
pub(crate) fn map(what: &'static str, error: sqlx::Error) -> StoreError {
    match &error {
        sqlx::Error::ColumnDecode { .. } | sqlx::Error::Decode(_) | sqlx::Error::RowNotFound => {
            damaged(format!("{what}: {error}"))
        }
        _ => match code(&error).map(|code| (code, code.get(..2).unwrap_or_default())) {
            Some((DISK_FULL, _)) => StoreError::Full,
            Some((READ_ONLY, _)) => StoreError::unavailable(
                what,
                "the database is read-only: its disk may be nearly full, or it is a standby",
            ),
            // Data exceptions, broken constraints, limits of the program.
            Some((RAISED, _) | (_, "22" | "23" | "54")) => {
                StoreError::Refused(format!("{what}: {}", first_line(&error)))
            }
            Some(("XX001" | "XX002", _)) => damaged(format!("{what}: {}", first_line(&error))),
            Some(_) => StoreError::unavailable(what, first_line(&error)),
            None => StoreError::unavailable(what, error),
        },
    }
}

/// The first line of the error's message, without details and source position.
pub(crate) fn first_line(error: &sqlx::Error) -> String {
    let message = match error.as_database_error() {
        Some(error) => error.message().to_owned(),
        None => error.to_string(),
    };
    message.lines().next().unwrap_or_default().to_owned()
}

/// The first line of the message and of its detail, which names the objects that prevent the action.
pub(crate) fn with_detail(error: &sqlx::Error) -> String {
    let message = first_line(error);
    match postgres(error).and_then(PgDatabaseError::detail).and_then(|detail| detail.lines().next()) {
        Some(detail) => format!("{message}: {detail}"),
        None => message,
    }
}

/// Makes the error for damage that can't be assigned to one event.
pub(crate) fn damaged(why: impl Into<String>) -> StoreError {
    Fault::new(Offset::ZERO, FaultKind::File(why.into())).into()
}

/// Returns PostgreSQL's error code, if the error comes from the server.
pub(crate) fn code(error: &sqlx::Error) -> Option<&str> {
    Some(postgres(error)?.code())
}

/// Whether the connection is unusable after this error.
pub(crate) fn breaks_connection(error: &sqlx::Error) -> bool {
    let Some(error) = postgres(error) else {
        return !matches!(
            error,
            sqlx::Error::RowNotFound
                | sqlx::Error::ColumnDecode { .. }
                | sqlx::Error::Decode(_)
                | sqlx::Error::Encode(_)
        );
    };
    let code = error.code();
    let fatal = matches!(error.severity(), PgSeverity::Fatal | PgSeverity::Panic);
    // Class 57P: the server is shutting down.
    fatal || code.starts_with("57P") || code == READ_ONLY || STALE_STATEMENTS.contains(&code)
}

/// Whether the database has said that it rolled the statement back. The end of a session may also follow a commit.
pub(crate) fn is_rollback(error: &sqlx::Error) -> bool {
    postgres(error).is_some_and(|error| error.severity() == PgSeverity::Error)
}

fn postgres(error: &sqlx::Error) -> Option<&PgDatabaseError> {
    error.as_database_error()?.try_downcast_ref()
}

/// Runs a future with a time limit. After a timeout its connection is unusable.
pub(crate) async fn within<T>(
    limit: Duration,
    work: impl Future<Output = Result<T, sqlx::Error>>,
) -> Result<T, sqlx::Error> {
    tokio::time::timeout(limit, work).await.unwrap_or_else(|_| {
        let why = format!("no answer from the database within {} s", limit.as_secs());
        Err(sqlx::Error::Io(io::Error::new(io::ErrorKind::TimedOut, why)))
    })
}

/// Makes the error for a database that can't be opened.
pub(crate) fn not_a_store(url: &SecretUrl, why: impl Into<String>) -> StoreError {
    StoreError::NotAStore { place: url.to_string(), why: why.into(), source: None }
}
