//! Maps SQLite's errors to those of the ports.

use charter_events::Offset;
use charter_store::{BoxError, Fault, FaultKind, StoreError};
use rusqlite::Error;

// Primary result codes, the low byte of the extended ones: https://www.sqlite.org/rescode.html
const CONSTRAINT: i32 = 19;
const CORRUPT: i32 = 11;
const FULL: i32 = 13;
pub(crate) const NOT_A_DATABASE: i32 = 26;
const READ_ONLY: i32 = 8;
const TOO_BIG: i32 = 18;
/// SQLite can't create its `-shm` file.
const READ_ONLY_FOLDER: i32 = 1544;
/// The read-only codes that mean a failed recovery, not a store that was opened for reading.
const READ_ONLY_RECOVERY: [i32; 3] = [264, 520, 1288];

pub(crate) const OPENING: &str = "opening the database";

/// Maps the error of a failed statement; `what` names the action.
pub(crate) fn map(what: &'static str, error: Error) -> StoreError {
    if let Some(code) = code(&error) {
        return by_code(what, code, error.into());
    }
    match error {
        // The tables are strict, so only a damaged file has such values.
        Error::InvalidColumnType(..)
        | Error::FromSqlConversionFailure(..)
        | Error::Utf8Error(..)
        | Error::QueryReturnedNoRows => damaged(format!("{what}: {error}")),
        _ => StoreError::unavailable(what, error),
    }
}

fn by_code(what: &'static str, code: i32, error: BoxError) -> StoreError {
    match code & 0xff {
        FULL => StoreError::Full,
        READ_ONLY if code == READ_ONLY_FOLDER => {
            StoreError::unavailable(what, "the data folder can't be written: copy it to one that can")
        }
        CORRUPT | NOT_A_DATABASE => damaged(format!("{what}: {error}")),
        READ_ONLY if !READ_ONLY_RECOVERY.contains(&code) => StoreError::ReadOnly,
        CONSTRAINT | TOO_BIG => StoreError::Refused(format!("{what}: {error}")),
        _ => StoreError::unavailable(what, error),
    }
}

/// Makes the error for damage that can't be assigned to one event.
pub(crate) fn damaged(why: impl Into<String>) -> StoreError {
    Fault::new(Offset::ZERO, FaultKind::File(why.into())).into()
}

/// Returns SQLite's extended result code.
pub(crate) fn code(error: &Error) -> Option<i32> {
    error.sqlite_error().map(|failure| failure.extended_code)
}
