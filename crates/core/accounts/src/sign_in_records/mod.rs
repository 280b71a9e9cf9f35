//! The records of sign-ins, and where they wait until they are written.

pub(crate) mod entry;
pub(crate) mod pending;

use pending::Pending;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// What this server has not written yet.
#[derive(Default)]
pub(crate) struct SignInHistory {
    pending: Mutex<Pending>,
    pub(crate) writing: tokio::sync::Mutex<()>,
}

impl SignInHistory {
    pub(crate) fn pending(&self) -> MutexGuard<'_, Pending> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
