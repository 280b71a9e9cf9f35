//! Notices about responses, printed once a run: that data may be outdated, and which version it is from.

use crate::output::to_stderr;
use reqwest::Response;
use std::sync::atomic::{AtomicBool, Ordering};

/// The header of a response that may be outdated: the number of seconds the server has been without its database.
const POLICY_STALE: &str = "policy-stale";
/// The header with the policy version of a response.
const POLICY_VERSION: &str = "policy-version";
/// The header of a historical response: the time it was evaluated for.
const AS_OF_TIME: &str = "as-of-time";
/// The header with the number of tokens and passwords that a change ended.
const CREDENTIALS_ENDED: &str = "credentials-ended";

/// The notices that were printed already.
#[derive(Debug, Default)]
pub(super) struct Notices {
    stale: AtomicBool,
    as_of: AtomicBool,
}

impl Notices {
    /// Prints the notices of a response, unless they were printed before.
    pub(super) fn print(&self, response: &Response) {
        let text = |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok());
        if let Some(seconds) = text(POLICY_STALE)
            && !self.stale.swap(true, Ordering::Relaxed)
        {
            to_stderr(&format!("The server can't reach its database. This answer is {seconds} seconds old."));
        }
        if let (Some(version), Some(time)) = (text(POLICY_VERSION), text(AS_OF_TIME))
            && !self.as_of.swap(true, Ordering::Relaxed)
        {
            to_stderr(&format!("As of version {version}, {time}."));
        }
        // Every change has its own number.
        if let Some(count) = text(CREDENTIALS_ENDED) {
            to_stderr(&format!(
                "Tokens and passwords ended by this change: {count}. Other users may know them, and would \
                 have gained or kept access by them."
            ));
        }
    }
}
