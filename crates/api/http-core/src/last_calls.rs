//! The last check and the last refusal of each integration, so that a developer sees their first call arrive. They are
//! only in this server's memory, whether or not decisions are recorded.

use charter_api_types::LastRefusal;
use charter_events::{PermissionKey, Scope, Timestamp, UserId};
use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard, PoisonError},
};

/// A refusal that follows another so soon is probably its consequence, and the first refusal explains more.
const CONSEQUENCE_SECONDS: u32 = 1;

/// A check that was answered.
#[derive(Debug, Clone)]
pub struct Check {
    /// When it arrived.
    pub at: Timestamp,
    /// `None` for a user that does not exist.
    pub user: Option<UserId>,
    /// What was asked for.
    pub permission: PermissionKey,
    /// Where it was asked for.
    pub scope: Scope,
    /// The answer.
    pub allowed: bool,
}

/// What is remembered of one integration.
#[derive(Debug, Clone, Default)]
pub struct Calls {
    /// Its last check.
    pub check: Option<Check>,
    /// A refusal after that check.
    pub refusal: Option<LastRefusal>,
}

/// What is remembered of all integrations.
pub struct LastCalls {
    /// When the server started.
    pub since: Timestamp,
    by_service: Mutex<BTreeMap<UserId, Calls>>,
}

impl LastCalls {
    pub(crate) fn new(since: Timestamp) -> Self {
        Self { since, by_service: Mutex::default() }
    }

    /// Returns the calls of the integration that has this service.
    pub fn of(&self, service: UserId) -> Calls {
        self.lock().get(&service).cloned().unwrap_or_default()
    }

    pub(crate) fn remember_check(&self, service: UserId, check: Check) {
        self.lock().insert(service, Calls { check: Some(check), refusal: None });
    }

    pub(crate) fn remember_refusal(&self, service: UserId, refusal: LastRefusal) {
        let mut by_service = self.lock();
        let last = &mut by_service.entry(service).or_default().refusal;
        if last.as_ref().is_none_or(|last| last.at.plus_seconds(CONSEQUENCE_SECONDS) < refusal.at) {
            *last = Some(refusal);
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<UserId, Calls>> {
        self.by_service.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
