//! Whether this copy does its job, as `/healthz` and the metric `charter_sync_healthy` report it.

use std::{
    collections::BTreeMap,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

/// A failure that ends sooner is no reason to alert. The server is asked every five seconds.
const SIGN_COUNTS_FOR: Duration = Duration::from_secs(10);

static LAST_SIGNS: Mutex<BTreeMap<Sign, Instant>> = Mutex::new(BTreeMap::new());

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sign {
    /// The copy has read the marks, no comparison is failing, and no trigger is missing.
    Working,
    ServerAnswers,
    /// The copy has found that another copy has the lock.
    Waiting,
}

pub(crate) fn note(sign: Sign) {
    LAST_SIGNS.lock().unwrap_or_else(PoisonError::into_inner).insert(sign, Instant::now());
}

pub(crate) fn is_healthy() -> bool {
    let signs = LAST_SIGNS.lock().unwrap_or_else(PoisonError::into_inner);
    let is_recent = |sign| signs.get(&sign).is_some_and(|at| at.elapsed() < SIGN_COUNTS_FOR);
    is_recent(Sign::Waiting) || (is_recent(Sign::Working) && is_recent(Sign::ServerAnswers))
}
