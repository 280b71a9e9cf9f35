//! Notices about responses, printed once a run: that data may be outdated, and which version it is from.

use crate::output::to_stderr;
use charter_client::Metadata;
use std::sync::atomic::{AtomicBool, Ordering};

/// The notices that were printed already.
#[derive(Debug, Default)]
pub(super) struct Notices {
    stale: AtomicBool,
    stale_applications: AtomicBool,
    as_of: AtomicBool,
}

impl Notices {
    /// Prints the notices of a response, unless they were printed before.
    pub(super) fn print(&self, metadata: &Metadata) {
        if let Some(seconds) = metadata.stale_seconds
            && !self.stale.swap(true, Ordering::Relaxed)
        {
            to_stderr(&format!("The server can't reach its database. This answer is {seconds} seconds old."));
        }
        if let Some(names) = &metadata.stale_applications
            && !self.stale_applications.swap(true, Ordering::Relaxed)
        {
            to_stderr(&format!(
                "These applications have stale data, so answers about them may be outdated: {names}."
            ));
        }
        if let (Some(version), Some(time)) = (metadata.policy_version, &metadata.as_of_time)
            && !self.as_of.swap(true, Ordering::Relaxed)
        {
            to_stderr(&format!("As of version {version}, {time}."));
        }
        // Every change has its own number.
        if let Some(count) = metadata.credentials_ended {
            to_stderr(&format!(
                "Tokens and passwords ended by this change: {count}. Other users may know them, and would \
                 have gained or kept access by them."
            ));
        }
    }
}
