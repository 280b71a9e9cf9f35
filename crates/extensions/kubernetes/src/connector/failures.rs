//! Logs a failure when it begins and when it ends, however often it is met.

use std::collections::BTreeMap;

/// The last error of each thing that is failing.
#[derive(Default)]
pub(super) struct Failures(BTreeMap<String, String>);

impl Failures {
    pub(super) fn replace(&mut self, current: BTreeMap<String, String>) {
        for (what, error) in &current {
            if self.0.remove(what).as_ref() != Some(error) {
                tracing::warn!(with = what, error, "there is a problem");
            }
        }
        for what in self.0.keys() {
            tracing::info!(with = what, "the problem is over");
        }
        self.0 = current;
    }

    /// For when nothing is known about the others.
    pub(super) fn add(&mut self, what: &str, error: String) {
        let mut current = self.0.clone();
        current.insert(what.to_owned(), error);
        self.replace(current);
    }
}
