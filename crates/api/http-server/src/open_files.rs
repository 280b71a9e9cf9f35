//! Raises the limit of open files. Shells and systemd set it to 1,024, which is less than a server's connections.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Raises the soft limit as far as needed and allowed, and warns if that is not enough.
pub fn raise_open_files_limit(needed: u64) {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current.is_none_or(|current| current >= needed) {
        return;
    }
    let limit = maximum.map_or(needed, |maximum| maximum.min(needed));
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: Some(limit), maximum }) {
        tracing::warn!(%error, "the limit of open files can't be raised: set it to {needed}");
    } else if limit < needed {
        tracing::warn!(limit, "the hard limit of open files is low: set it to {needed}");
    }
}
