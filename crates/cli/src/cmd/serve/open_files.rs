//! Raises the limit of open files. Shells and systemd set it to 1,024, which is less than a server's connections.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The connections, and as many again for the store, NATS and files. macOS allows no more than 10,240.
const NEEDED: u64 = 2 * charter_http::CONNECTIONS_MAX as u64;

/// Raises the soft limit as far as needed and allowed, and warns if that is not enough.
pub(super) fn raise_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current.is_none_or(|current| current >= NEEDED) {
        return;
    }
    let limit = maximum.map_or(NEEDED, |maximum| maximum.min(NEEDED));
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: Some(limit), maximum }) {
        tracing::warn!(%error, "the limit of open files can't be raised: set it to {NEEDED}");
    } else if limit < NEEDED {
        tracing::warn!(limit, "the hard limit of open files is low: set it to {NEEDED}");
    }
}
