//! Deletes old versions. It is safe beside deploys and beside other collections.

use crate::{
    app::App,
    error::{Error, Result},
    format::names::VersionId,
};
use chrono::{DateTime, Utc};
use std::collections::BTreeSet;

/// Which versions stay beside the current one.
#[derive(Debug, Clone, Copy)]
pub struct Retention {
    /// How many rollbacks in a row stay possible.
    pub previous_versions: usize,
    /// Directories with an object that was written later stay, because a deploy may be writing them.
    pub written_before: DateTime<Utc>,
}

/// What a collection did.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Collection {
    pub deleted: Vec<VersionId>,
    /// Whether it stopped early, because a deploy or a rollback changed `current`.
    pub was_interrupted: bool,
}

impl App {
    /// Deletes the versions that the retention does not keep. Versions that a node runs stay too, and so do those that
    /// a rollback to the current one has left: a deploy may be writing their directories again.
    pub async fn collect(&self, retention: Retention) -> Result<Collection> {
        let mut collection = Collection::default();
        let Some(current) = self.current().await? else { return Ok(collection) };
        for id in self.not_kept(&current.version, retention).await? {
            let mut entries = self.bucket().list(&self.key(&id)).await?;
            // A deploy may have begun to write it again since it was chosen.
            if entries.iter().any(|entry| entry.written_at >= retention.written_before) {
                continue;
            }
            if self.current().await?.as_ref() != Some(&current) {
                collection.was_interrupted = true;
                break;
            }
            // The manifest goes first, so that no node loads a directory that is half deleted. One that was not listed
            // is being deployed right now.
            entries.sort_by_key(|entry| entry.name != "manifest");
            for entry in entries {
                self.bucket().delete(&self.key(format!("{id}/{}", entry.name))).await?;
            }
            collection.deleted.push(id);
        }
        Ok(collection)
    }

    /// Returns the versions that [`App::collect`] would delete now.
    pub async fn collectable(&self, retention: Retention) -> Result<Vec<VersionId>> {
        let Some(current) = self.current().await? else { return Ok(Vec::new()) };
        self.not_kept(&current.version, retention).await
    }

    async fn not_kept(&self, current: &VersionId, retention: Retention) -> Result<Vec<VersionId>> {
        let mut kept = self.lineage(current, retention.previous_versions).await?;
        let mut others = Vec::new();
        kept.extend(self.heartbeats().await?.into_iter().filter_map(|(_, heartbeat, _)| heartbeat.version));
        for version in self.stored_versions().await? {
            let is_kept = kept.contains(&version.id) || version.written_at >= retention.written_before;
            if !is_kept && self.previous(&version.id).await?.as_ref() != Some(current) {
                others.push(version.id);
            }
        }
        Ok(others)
    }

    /// Returns a version and those before it. A manifest that can't be read is an error, or they would all be deleted.
    async fn lineage(&self, newest: &VersionId, previous_versions: usize) -> Result<BTreeSet<VersionId>> {
        let mut lineage = BTreeSet::from([newest.clone()]);
        let mut next = self.manifest(newest).await?.previous;
        while let Some(id) = next.take().filter(|_| lineage.len() <= previous_versions) {
            match self.manifest(&id).await {
                Err(Error::NoSuchVersion(_)) => {}
                manifest => {
                    // Early writers reused directories, so their lineage can be a cycle.
                    let is_new = lineage.insert(id);
                    next = manifest?.previous.filter(|_| is_new);
                }
            }
        }
        Ok(lineage)
    }

    async fn previous(&self, id: &VersionId) -> Result<Option<VersionId>> {
        match self.manifest(id).await {
            Err(Error::NoSuchVersion(_) | Error::Damaged { .. }) => Ok(None),
            manifest => Ok(manifest?.previous),
        }
    }
}
