//! What the connections that read the tables share.

use crate::{
    database::{CounterRow, Failure},
    error::Error,
    file::Query,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

/// How long a query that has found its table locked fails without being sent.
const LOCK_LASTS: Duration = Duration::from_secs(1);

pub(crate) struct Reading {
    pub(crate) counter_row: CounterRow,
    /// The counter that each snapshot must have reached. It is 0 for a preview.
    expected_counter: AtomicU64,
    /// When each query has last found its table locked, so that jobs don't each wait again.
    locked_at: Mutex<BTreeMap<Arc<str>, Instant>>,
    /// The object types whose query has the column `owner`.
    types_with_owners: Mutex<BTreeSet<String>>,
}

impl Reading {
    pub(crate) fn new(counter_row: CounterRow) -> Self {
        Self {
            counter_row,
            expected_counter: AtomicU64::new(0),
            locked_at: Mutex::default(),
            types_with_owners: Mutex::default(),
        }
    }

    pub(crate) fn expect_counter(&self, counter: u64) {
        self.expected_counter.store(counter, Ordering::SeqCst);
    }

    pub(super) fn expected_counter(&self) -> Option<u64> {
        Some(self.expected_counter.load(Ordering::SeqCst)).filter(|counter| *counter > 0)
    }

    pub(crate) fn types_with_owners(&self) -> Vec<String> {
        self.types_with_owners.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned().collect()
    }

    pub(super) fn note_owners(&self, object_type: &str) {
        self.types_with_owners.lock().unwrap_or_else(PoisonError::into_inner).insert(object_type.to_owned());
    }

    /// Returns the error for a failure of a query. `refused` makes the error for a refusal by the database.
    pub(super) fn error_of(
        &self,
        query: &Query,
        failure: Failure,
        refused: fn(String, String) -> Error,
    ) -> Error {
        match failure {
            Failure::Statement(cause) => refused(query.name.to_string(), cause),
            Failure::Connection(cause) => Error::Database(cause),
            Failure::Locked(_) => {
                let mut locked_at = self.locked_at.lock().unwrap_or_else(PoisonError::into_inner);
                locked_at.insert(Arc::clone(&query.name), Instant::now());
                Error::TableLocked { query: query.name.to_string() }
            }
        }
    }

    pub(super) fn require_free(&self, query: &Query) -> Result<(), Error> {
        match self.locked_at.lock().unwrap_or_else(PoisonError::into_inner).get(&query.name) {
            Some(at) if at.elapsed() < LOCK_LASTS => {
                Err(Error::TableLocked { query: query.name.to_string() })
            }
            _ => Ok(()),
        }
    }
}
