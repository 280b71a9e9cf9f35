//! One app in a bucket: where its objects are, and reading them with every digest checked.

use crate::{
    bucket::{Bucket, Revision},
    deploy::COMPONENT_BYTES_MAX,
    difference::{Difference, Side},
    error::{Error, Result},
    format::{
        current::Current,
        manifest::{MANIFEST_BYTES_MAX, Manifest},
        names::{AppName, ClassName, Digest, NodeId, VersionId},
        values::{VALUES_BYTES_MAX, Values},
    },
    heartbeat::{HEARTBEAT_BYTES_MAX, Heartbeat},
};
use bytes::Bytes;
use chrono::{DateTime, Utc};
use futures_util::{StreamExt, TryStreamExt, stream};
use std::{collections::BTreeMap, fmt, str::FromStr};

const CURRENT_BYTES_MAX: usize = 256;
const READS_AT_ONCE_MAX: usize = 16;

/// One app in a bucket. Its methods fail with [`Error::Unavailable`] in an outage, and with [`Error::Damaged`] on an
/// object that is not what it has to be.
#[derive(Debug, Clone)]
pub struct App {
    bucket: Bucket,
    name: AppName,
}

/// A whole version, with every digest checked. `Debug` shows no values.
#[derive(Clone)]
pub struct Version {
    pub manifest: Manifest,
    /// The component of each class.
    pub components: BTreeMap<ClassName, Bytes>,
    /// The configuration of each class that has any.
    pub values: BTreeMap<ClassName, Values>,
}

impl fmt::Debug for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Version").field("manifest", &self.manifest).field("values", &self.values).finish()
    }
}

/// The directory of a version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredVersion {
    pub id: VersionId,
    /// When its newest object was written.
    pub written_at: DateTime<Utc>,
    /// Whether it has a manifest. Without one, it is being written or being deleted.
    pub has_manifest: bool,
}

impl App {
    /// Refers to an app, which need not exist yet.
    pub fn new(bucket: Bucket, name: AppName) -> Self {
        Self { bucket, name }
    }

    pub fn bucket(&self) -> &Bucket {
        &self.bucket
    }

    pub fn name(&self) -> &AppName {
        &self.name
    }

    pub(crate) fn key(&self, rest: impl fmt::Display) -> String {
        format!("apps/{}/{rest}", self.name)
    }

    pub(crate) fn manifest_key(&self, id: &VersionId) -> String {
        self.key(format_args!("{id}/manifest"))
    }

    pub(crate) fn component_key(&self, id: &VersionId, class: &ClassName) -> String {
        self.key(format_args!("{id}/{class}.wasm"))
    }

    pub(crate) fn config_key(&self, id: &VersionId, class: &ClassName) -> String {
        self.key(format_args!("{id}/{class}.config"))
    }

    /// Returns the key of a node's heartbeat.
    pub fn heartbeat_key(&self, node: &NodeId) -> String {
        format!("nodes/{}/{node}", self.name)
    }

    /// Reads `current`. There is none before the first deploy.
    pub async fn current(&self) -> Result<Option<Current>> {
        Ok(self.current_with_revision().await?.map(|(current, _)| current))
    }

    pub(crate) async fn current_with_revision(&self) -> Result<Option<(Current, Revision)>> {
        let key = self.key("current");
        let Some(object) = self.bucket.get(&key, CURRENT_BYTES_MAX).await? else { return Ok(None) };
        Ok(Some((parse(&key, &object.bytes)?, object.revision)))
    }

    /// Reads a manifest, and checks it against the version's id. Fails with [`Error::NoSuchVersion`] if there is none.
    pub async fn manifest(&self, id: &VersionId) -> Result<Manifest> {
        let key = self.manifest_key(id);
        let object = self.bucket.get(&key, MANIFEST_BYTES_MAX).await?;
        let manifest: Manifest =
            parse(&key, &object.ok_or_else(|| Error::NoSuchVersion(id.to_string()))?.bytes)?;
        if !manifest.has_id(id) {
            return Err(Error::damaged(&key, "its content does not match the id of its version"));
        }
        Ok(manifest)
    }

    /// Reads a whole version.
    pub async fn load(&self, id: &VersionId) -> Result<Version> {
        let manifest = self.manifest(id).await?;
        let mut components = BTreeMap::new();
        for (name, class) in &manifest.classes {
            components.insert(name.clone(), self.component(id, name, &class.component).await?);
        }
        Ok(Version { values: self.values(id, &manifest).await?, manifest, components })
    }

    /// Reads the component of one class.
    pub async fn component(&self, id: &VersionId, class: &ClassName, digest: &Digest) -> Result<Bytes> {
        self.get_checked(&self.component_key(id, class), digest, COMPONENT_BYTES_MAX).await
    }

    /// Reads the configuration of all classes that have any.
    pub async fn values(&self, id: &VersionId, manifest: &Manifest) -> Result<BTreeMap<ClassName, Values>> {
        let mut all = BTreeMap::new();
        for (name, class) in &manifest.classes {
            if let Some(digest) = &class.config {
                all.insert(name.clone(), self.values_of_class(id, name, digest).await?);
            }
        }
        Ok(all)
    }

    pub(crate) async fn values_of_class(
        &self,
        id: &VersionId,
        class: &ClassName,
        digest: &Digest,
    ) -> Result<Values> {
        let key = self.config_key(id, class);
        let bytes = self.get_checked(&key, digest, VALUES_BYTES_MAX).await?;
        Values::from_canonical(&bytes).map_err(|error| Error::damaged(&key, error))
    }

    async fn get_checked(&self, key: &str, digest: &Digest, bytes_max: usize) -> Result<Bytes> {
        match self.bucket.get(key, bytes_max).await? {
            None => Err(Error::damaged(key, "it is missing")),
            Some(object) if Digest::of(&object.bytes) == *digest => Ok(object.bytes),
            Some(_) => Err(Error::damaged(key, "its digest is not the one in the manifest")),
        }
    }

    /// Compares two versions. Without `before`, everything in `after` is new.
    pub async fn compare(&self, before: Option<&VersionId>, after: &VersionId) -> Result<Vec<Difference>> {
        let (mut old, mut old_values) = Default::default();
        if let Some(before) = before {
            old = self.manifest(before).await?;
            old_values = self.values(before, &old).await?;
        }
        let new = self.manifest(after).await?;
        let new_values = self.values(after, &new).await?;
        Ok(Difference::between(
            Side { manifest: &old, values: &old_values },
            Side { manifest: &new, values: &new_values },
        ))
    }

    /// Lists the directories of versions, by id.
    pub async fn stored_versions(&self) -> Result<Vec<StoredVersion>> {
        let mut versions = BTreeMap::new();
        for entry in self.bucket.list(&self.key("")).await? {
            let Some((Ok(id), file)) =
                entry.name.split_once('/').map(|(id, file)| (VersionId::from_str(id), file))
            else {
                continue;
            };
            let empty = StoredVersion { id: id.clone(), written_at: entry.written_at, has_manifest: false };
            let version = versions.entry(id).or_insert(empty);
            version.written_at = version.written_at.max(entry.written_at);
            version.has_manifest |= file == "manifest";
        }
        Ok(versions.into_values().collect())
    }

    /// Reads the heartbeat of a node. A node without one has stopped, or has lost its lease.
    pub async fn heartbeat(&self, node: &NodeId) -> Result<Option<Heartbeat>> {
        let key = self.heartbeat_key(node);
        let object = self.bucket.get(&key, HEARTBEAT_BYTES_MAX).await?;
        object
            .map(|object| serde_json::from_slice(&object.bytes).map_err(|error| Error::damaged(&key, error)))
            .transpose()
    }

    /// Reads the heartbeats of all nodes, each with the time when it was written. Objects that are none are left out.
    pub async fn heartbeats(&self) -> Result<Vec<(NodeId, Heartbeat, DateTime<Utc>)>> {
        let entries = self.bucket.list(&format!("nodes/{}", self.name)).await?;
        let nodes: Vec<(NodeId, _)> = entries
            .into_iter()
            .filter_map(|entry| Some((entry.name.parse().ok()?, entry.written_at)))
            .collect();
        let reads = stream::iter(nodes).map(|(node, written_at)| async move {
            match self.heartbeat(&node).await {
                Err(Error::Damaged { .. }) => Ok(None),
                read => read.map(|found| found.map(|heartbeat| (node, heartbeat, written_at))),
            }
        });
        let found: Vec<_> = reads.buffered(READS_AT_ONCE_MAX).try_collect().await?;
        Ok(found.into_iter().flatten().collect())
    }
}

fn parse<T: FromStr<Err = Error>>(key: &str, bytes: &[u8]) -> Result<T> {
    let text = std::str::from_utf8(bytes).map_err(|_| Error::damaged(key, "it is not UTF-8"))?;
    text.parse().map_err(|error| Error::damaged(key, error))
}
