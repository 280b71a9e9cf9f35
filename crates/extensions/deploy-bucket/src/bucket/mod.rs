//! A bucket with conditional writes: a folder, or S3 and compatible servers.

mod checksums;
mod folder;
mod large_objects;
mod listings;
mod probe;
mod s3;
mod transport;

use crate::{
    error::{Error, Result, invalid, shown},
    format::values::Values,
};
use bytes::Bytes;
use checksums::WithoutChecksums;
use chrono::{DateTime, Utc};
use futures_util::{StreamExt, TryStreamExt, stream::BoxStream};
use object_store::{
    ObjectStore, ObjectStoreExt, PutMode, PutOptions, PutResult, UpdateVersion, local::LocalFileSystem,
    path::Path as Key,
};
use std::{
    fmt,
    path::{Path, PathBuf},
    sync::Arc,
};
use transport::{Refused, WasAttempted};

const CREATE_TRIES_MAX: usize = 3;
const MESSAGE_CHARS_MAX: usize = 300;
/// A listing that begins with this many entries in order is taken to be sorted. They fit in its first page.
const SORTED_ENTRIES_MIN: usize = 500;

/// A bucket. `Display` writes its address, which has no credentials.
#[derive(Clone)]
pub struct Bucket {
    store: Arc<dyn ObjectStore>,
    without_checksums: Option<WithoutChecksums>,
    address: String,
    /// `object_store` has no conditional write for folders.
    folder: Option<PathBuf>,
    may_list_in_order: bool,
}

/// An object as it was read.
pub struct Object {
    pub bytes: Bytes,
    /// What a write can be conditioned on.
    pub revision: Revision,
}

/// One state of an object. Equal content is the same revision, so an object that is replaced needs a counter in it.
#[derive(Clone)]
pub struct Revision {
    e_tag: Option<String>,
    bytes: Bytes,
}

/// An object in a listing.
#[derive(Debug, Clone)]
pub struct Entry {
    /// Its key, without the listed prefix.
    pub name: String,
    /// When it was written, by the bucket's clock.
    pub written_at: DateTime<Utc>,
    pub bytes: u64,
}

impl fmt::Display for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.address)
    }
}

impl fmt::Debug for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Bucket").field(&self.address).finish()
    }
}

impl Bucket {
    /// Opens a folder, which is created if it is missing, or `s3://NAME[/PREFIX][?endpoint=URL&region=REGION]`.
    /// The `AWS_…` variables come from `credentials`, or else from the environment. It sends no request.
    ///
    /// # Errors
    /// Fails on another kind of address, on a folder that can't be created, and without credentials.
    pub fn open(address: &str, credentials: Option<&Values>) -> Result<Self> {
        let path = match address.split_once("://") {
            Some(("s3", rest)) => return Self::open_s3(rest, credentials, s3::Purpose::Deploys),
            Some(("file", path)) => path,
            None if !address.is_empty() => address,
            _ => return invalid("a bucket is a folder, or s3://NAME[/PREFIX][?endpoint=URL&region=REGION]"),
        };
        let unusable =
            |error: &dyn fmt::Display| Error::Invalid(format!("`{path}` can't be a bucket: {error}"));
        let folder = std::fs::create_dir_all(path).and_then(|()| Path::new(path).canonicalize());
        let folder = folder.map_err(|error| unusable(&error))?;
        let store = LocalFileSystem::new_with_prefix(&folder).map_err(|error| unusable(&error))?;
        let store = Arc::new(store.with_fsync(true).with_automatic_cleanup(true));
        Ok(Self {
            store,
            without_checksums: None,
            address: folder.display().to_string(),
            folder: Some(folder),
            may_list_in_order: false,
        })
    }

    /// Opens an `s3://` address like [`Self::open`]. Uploads have checksums if the bucket takes them, and a failed
    /// request is repeated for up to three minutes.
    ///
    /// # Errors
    /// Fails on another kind of address, and without credentials.
    pub fn open_for_backups(address: &str) -> Result<Self> {
        match address.strip_prefix("s3://") {
            Some(rest) => Self::open_s3(rest, None, s3::Purpose::Backups),
            None => invalid("backups are kept in a folder, or at an address that begins with `s3://`"),
        }
    }

    fn open_s3(location: &str, credentials: Option<&Values>, purpose: s3::Purpose) -> Result<Self> {
        let clients = s3::open(location, credentials, purpose)?;
        Ok(Self {
            store: clients.usual,
            without_checksums: clients.without_checksums.map(WithoutChecksums::new),
            address: format!("s3://{location}"),
            folder: None,
            may_list_in_order: !s3::is_directory_bucket(location),
        })
    }

    /// Returns the canonical path, if the bucket is a folder.
    pub fn folder(&self) -> Option<&Path> {
        self.folder.as_deref()
    }

    /// Reads an object, if it exists.
    ///
    /// # Errors
    /// Fails in an outage, and on an object beyond `bytes_max`, which is not read.
    pub async fn get(&self, key: &str, bytes_max: usize) -> Result<Option<Object>> {
        let found = match self.store.get(&parse_key(key)?).await {
            Err(object_store::Error::NotFound { .. }) => return self.require_folder().map(|()| None),
            found => found.map_err(failure_of)?,
        };
        if found.meta.size > bytes_max as u64 {
            return Err(Error::damaged(key, format!("it has more than {bytes_max} bytes")));
        }
        let e_tag = found.meta.e_tag.clone();
        let bytes = found.bytes().await.map_err(failure_of)?;
        Ok(Some(Object { bytes: bytes.clone(), revision: Revision { e_tag, bytes } }))
    }

    /// Returns whether an object exists.
    ///
    /// # Errors
    /// Fails in an outage.
    pub async fn contains(&self, key: &str) -> Result<bool> {
        match self.store.head(&parse_key(key)?).await {
            Err(object_store::Error::NotFound { .. }) => self.require_folder().map(|()| false),
            found => found.map(|_| true).map_err(failure_of),
        }
    }

    /// Writes an object, whatever was there.
    ///
    /// # Errors
    /// Fails in an outage.
    pub async fn put(&self, key: &str, bytes: Bytes) -> Result<()> {
        self.require_folder()?;
        self.put_object(&parse_key(key)?, bytes, PutOptions::default()).await.map(drop).map_err(failure_of)
    }

    /// Writes an object unless it exists.
    ///
    /// # Errors
    /// Fails in an outage.
    pub async fn put_if_absent(&self, key: &str, bytes: Bytes) -> Result<()> {
        self.require_folder()?;
        for _ in 0..CREATE_TRIES_MAX {
            match self.put_object(&parse_key(key)?, bytes.clone(), PutMode::Create.into()).await {
                // S3 also says this while another write of the key is under way, which may yet fail.
                Err(object_store::Error::AlreadyExists { .. }) if !self.contains(key).await? => {}
                Ok(_) | Err(object_store::Error::AlreadyExists { .. }) => return Ok(()),
                Err(error) => return Err(failure_of(error)),
            }
        }
        Err(Error::Unavailable(format!("`{key}` could not be created")))
    }

    /// Writes an object only if it is still as it was read, or still absent. Returns its new revision.
    ///
    /// # Errors
    /// [`Error::Conflict`] if the object holds something else, and [`Error::Throttled`] if it is written too often.
    /// After [`Error::Unavailable`] the outcome is unknown.
    pub async fn replace(&self, key: &str, expected: Option<&Revision>, bytes: Bytes) -> Result<Revision> {
        self.require_folder()?;
        let failure = match self.write_if(key, expected, bytes.clone()).await {
            Ok(e_tag) => return Ok(Revision { e_tag, bytes }),
            Err(Error::Throttled) => return Err(Error::Throttled),
            Err(failure) => failure,
        };
        // If only the response was lost, the client has repeated the write, and that was refused because of itself.
        match self.get(key, bytes.len()).await {
            Ok(Some(found)) if found.bytes == bytes => Ok(found.revision),
            Ok(_) | Err(Error::Damaged { .. }) => Err(failure),
            Err(outage) => Err(outage),
        }
    }

    async fn write_if(&self, key: &str, expected: Option<&Revision>, bytes: Bytes) -> Result<Option<String>> {
        let key = parse_key(key)?;
        if let Some(folder) = &self.folder {
            let expected = expected.map(|revision| revision.bytes.clone());
            return folder::replace(folder.join(key.as_ref()), expected, bytes).await.map(|()| None);
        }
        let mode = expected.map_or(PutMode::Create, |revision| {
            PutMode::Update(UpdateVersion { e_tag: revision.e_tag.clone(), version: None })
        });
        let mut options = PutOptions::from(mode);
        options.extensions.insert(WasAttempted::default());
        match self.put_object(&key, bytes, options).await {
            Ok(written) => Ok(written.e_tag),
            Err(object_store::Error::Precondition { .. } | object_store::Error::AlreadyExists { .. }) => {
                Err(Error::Conflict)
            }
            Err(error) => Err(failure_of(error)),
        }
    }

    async fn put_object(
        &self,
        key: &Key,
        bytes: Bytes,
        options: PutOptions,
    ) -> object_store::Result<PutResult> {
        let bytes = &bytes;
        let options = &options;
        self.with_accepted_client(|store| async move {
            store.put_opts(key, bytes.clone().into(), options.clone()).await
        })
        .await
    }

    /// Copies an object inside the bucket.
    ///
    /// # Errors
    /// Fails in an outage, and if the source is missing.
    pub async fn copy(&self, from: &str, to: &str) -> Result<()> {
        self.require_folder()?;
        if self.folder.is_some() {
            // Copy the bytes. `object_store` would make a hard link, which keeps the old modification time, so garbage
            // collection could delete the copy.
            let source = self.get(from, usize::MAX).await?;
            return self.put(to, source.ok_or_else(|| Error::damaged(from, "it is missing"))?.bytes).await;
        }
        self.store.copy(&parse_key(from)?, &parse_key(to)?).await.map_err(|error| match error {
            object_store::Error::NotFound { .. } => Error::damaged(from, "it is missing"),
            error => failure_of(error),
        })
    }

    /// Deletes an object, if it exists.
    ///
    /// # Errors
    /// Fails in an outage.
    pub async fn delete(&self, key: &str) -> Result<()> {
        match self.store.delete(&parse_key(key)?).await {
            Err(object_store::Error::NotFound { .. }) => self.require_folder(),
            Err(error @ object_store::Error::PermissionDenied { .. }) => {
                Err(denied("s3:DeleteObject", &error))
            }
            deleted => deleted.map_err(failure_of),
        }
    }

    /// Returns all objects below a prefix, sorted by name.
    ///
    /// # Errors
    /// Fails in an outage.
    pub async fn list(&self, prefix: &str) -> Result<Vec<Entry>> {
        self.list_before(prefix, "\u{10ffff}").await
    }

    /// Returns the objects below a prefix whose names sort before `end`.
    ///
    /// # Errors
    /// Fails in an outage.
    pub async fn list_before(&self, prefix: &str, end: &str) -> Result<Vec<Entry>> {
        self.require_folder()?;
        let mut listing = self.entries(&parse_key(prefix)?);
        let mut entries = Vec::new();
        let mut is_sorted = self.may_list_in_order;
        while let Some(entry) = listing.try_next().await? {
            is_sorted &= entries.last().is_none_or(|last: &Entry| last.name <= entry.name);
            if is_sorted && entries.len() >= SORTED_ENTRIES_MIN && entry.name.as_str() >= end {
                break;
            }
            entries.push(entry);
        }
        entries.retain(|entry| entry.name.as_str() < end);
        entries.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(entries)
    }

    fn entries(&self, prefix: &Key) -> BoxStream<'static, Result<Entry>> {
        let depth = prefix.parts().count();
        let entry = move |object: object_store::ObjectMeta| Entry {
            name: object.location.parts().skip(depth).collect::<Key>().into(),
            written_at: object.last_modified,
            bytes: object.size,
        };
        self.store.list(Some(prefix)).map_ok(entry).map_err(failure_of).boxed()
    }

    /// A folder that is gone is an outage, and not an empty bucket.
    fn require_folder(&self) -> Result<()> {
        match &self.folder {
            Some(folder) if !folder.is_dir() => Err(Error::Unavailable("its folder is missing".into())),
            _ => Ok(()),
        }
    }
}

/// Takes a key as it is. `Key::from` would escape characters, so that a listed name would not be the object's key.
fn parse_key(key: &str) -> Result<Key> {
    Key::parse(key).or_else(|_| invalid(format!("{} is not the key of an object", shown(key))))
}

fn failure_of(error: object_store::Error) -> Error {
    match Refused::behind(&error) {
        Some(Refused::NoSuchBucket) => Error::NoSuchBucket,
        Some(Refused::Archived) => Error::Archived,
        Some(Refused::TooManyRequests { after_other_failure: false }) => Error::Throttled,
        _ if matches!(error, object_store::Error::PermissionDenied { .. }) => denied("s3:ListBucket", &error),
        _ => unavailable(error),
    }
}

fn denied(action: &str, error: &object_store::Error) -> Error {
    unavailable(format!("check the credentials, and their policy, which needs {action} too: {error}"))
}

fn unavailable(error: impl fmt::Display) -> Error {
    // The body of an S3 error can repeat the request with its token, so only its code is kept.
    let text = error.to_string();
    let (before_body, body) = text.split_once('<').unwrap_or((&text, ""));
    let code = transport::error_code(body).unwrap_or_default();
    // These codes say nothing without their message, which names the header or the feature and no credential.
    let needs_message = matches!(code, "InvalidArgument" | "InvalidRequest" | "NotImplemented");
    let message = body.split_once("<Message>").and_then(|(_, rest)| rest.split('<').next());
    match message.filter(|_| needs_message) {
        Some(message) => {
            let start: String =
                message.chars().filter(|it| !it.is_control()).take(MESSAGE_CHARS_MAX).collect();
            Error::Unavailable(format!("{before_body}{code}: {start}"))
        }
        None => Error::Unavailable(format!("{before_body}{code}")),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn error_keeps_only_the_code_of_a_body() {
        let body = "<?xml?><Error><Code>ExpiredToken</Code><Token-0>secret</Token-0></Error>";
        let error = super::unavailable(format!("400 Bad Request: {body}"));
        assert_eq!(error.to_string(), "the bucket is unavailable: 400 Bad Request: ExpiredToken");
    }
}
