//! Logs failures and faults, without repeating a message for every attempt.

use crate::{error::Error, metrics, part::Part, report::Fault};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    time::{Duration, Instant},
};

const REPEAT_AFTER: Duration = Duration::from_secs(60);
/// How many faults of one job are logged.
const LOGGED_MAX: usize = 10;

/// The messages of the failures that were logged in the last minute.
#[derive(Default)]
pub(super) struct Failures(BTreeMap<String, Instant>);

impl Failures {
    pub(super) fn note(&mut self, error: &Error) {
        metrics::count_failure(error.side());
        self.warn(&error.to_string());
    }

    pub(super) fn warn(&mut self, message: &str) {
        self.0.retain(|_, logged_at| logged_at.elapsed() < REPEAT_AFTER);
        if !self.0.contains_key(message) {
            tracing::warn!("{message}");
            self.0.insert(message.to_owned(), Instant::now());
        }
    }
}

/// The faults that each job had when it last ran.
#[derive(Default)]
pub(super) struct Faults {
    by_job: BTreeMap<BTreeSet<Part>, Known>,
    pass: u64,
}

struct Known {
    count: usize,
    hash: u64,
    pass: u64,
}

impl Faults {
    pub(super) fn replace(&mut self, parts: &BTreeSet<Part>, faults: &[Fault]) {
        let earlier = self.by_job.remove(parts);
        if faults.is_empty() && earlier.is_none() {
            return;
        }
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(faults);
        if earlier.is_none_or(|known| known.hash != hash) {
            log(faults);
        }
        if !faults.is_empty() {
            let count = faults.iter().filter(|fault| fault.concerns_access()).count();
            self.by_job.insert(parts.clone(), Known { count, hash, pass: self.pass });
        }
        self.publish();
    }

    pub(super) const fn begin_pass(&mut self) {
        self.pass += 1;
    }

    /// Forgets the faults that the pass has not met again.
    pub(super) fn end_pass(&mut self) -> usize {
        self.by_job.retain(|_, known| known.pass == self.pass);
        self.publish()
    }

    fn publish(&self) -> usize {
        let count = self.by_job.values().map(|known| known.count).sum();
        metrics::set_refusals(count);
        count
    }
}

fn log(faults: &[Fault]) {
    if faults.len() > LOGGED_MAX {
        tracing::warn!(
            "{} rows are invalid or refused, and only the first {LOGGED_MAX} follow",
            faults.len()
        );
    }
    for fault in faults.iter().take(LOGGED_MAX) {
        tracing::warn!("{fault}");
    }
}
