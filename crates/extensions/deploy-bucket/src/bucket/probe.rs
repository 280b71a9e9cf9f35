//! Finds out whether a bucket obeys conditions. Some servers accept the headers and write all the same, and then two
//! deploys both win, and two nodes both own an actor.

use super::Bucket;
use crate::error::{Error, Result};
use std::hash::{BuildHasher, RandomState};

impl Bucket {
    /// Tries conditional writes on a new object below `prefix`, and deletes it. A folder needs no probe, because its
    /// conditions are this crate's.
    ///
    /// # Errors
    /// [`Error::IgnoresConditions`] names what the bucket did. After an outage nothing is known.
    pub async fn probe_conditional_writes(&self, prefix: &str) -> Result<()> {
        if self.folder.is_some() {
            return Ok(());
        }
        // The keys of a hasher are random enough to keep probes apart.
        let key = format!("{prefix}/.probe-{:016x}", RandomState::new().hash_one(()));
        let probed = self.try_conditions(&key).await;
        if matches!(probed, Err(Error::Unavailable(_))) {
            return probed;
        }
        let deleted = self.delete(&key).await;
        probed.and(deleted)
    }

    async fn try_conditions(&self, key: &str) -> Result<()> {
        let created = self.replace(key, None, "1".into()).await;
        let first = require_written(created, "it refused `If-None-Match: *` for a new object")?;
        let created_again = self.replace(key, None, "2".into()).await;
        require_refused(created_again, "it accepted `If-None-Match: *` for an object that exists")?;
        let replaced = self.replace(key, Some(&first), "3".into()).await;
        require_written(replaced, "it refused `If-Match` with the current ETag")?;
        let replaced_again = self.replace(key, Some(&first), "4".into()).await;
        require_refused(replaced_again, "it accepted `If-Match` with an outdated ETag")
    }
}

fn require_written<T>(written: Result<T>, fault: &'static str) -> Result<T> {
    match written {
        Err(Error::Conflict) => Err(Error::IgnoresConditions(fault)),
        other => other,
    }
}

fn require_refused<T>(written: Result<T>, fault: &'static str) -> Result<()> {
    match written {
        Ok(_) => Err(Error::IgnoresConditions(fault)),
        Err(Error::Conflict) => Ok(()),
        Err(error) => Err(error),
    }
}
