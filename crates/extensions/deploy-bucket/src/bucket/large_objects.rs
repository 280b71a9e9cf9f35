//! Copies objects that don't fit into memory between a bucket and a file. These calls block on the file.

use super::{Bucket, denied, failure_of, parse_key, unavailable};
use crate::error::{Error, Result};
use bytes::Bytes;
use object_store::{MultipartUpload, ObjectStore, ObjectStoreExt, PutOptions, path::Path as Key};
use std::{
    io::{Read, Write},
    sync::Arc,
};

/// S3 takes 10,000 parts, so the largest object has 312 GiB.
pub(super) const PART_BYTES: u64 = 32 << 20;
const PARTS_REMAIN: &str = "the parts of an unfinished upload remain";

impl Bucket {
    /// Writes an object, in parts if it is large. It appears only when it is complete.
    ///
    /// # Errors
    /// Fails in an outage, and if the source can't be read.
    pub async fn upload(&self, key: &str, source: &mut (dyn Read + Send)) -> Result<()> {
        let key = parse_key(key)?;
        let first_part = Bytes::from(read_part(source)?);
        if (first_part.len() as u64) < PART_BYTES {
            let written = self.put_object(&key, first_part, PutOptions::default()).await;
            return written.map(drop).map_err(upload_failure);
        }
        let begun = self.with_accepted_client(|store| begin_upload(store, &key, first_part.clone())).await;
        drop(first_part);
        let mut upload = begun.map_err(upload_failure)?;
        let Err(failure) = finish_upload(upload.as_mut(), source).await else { return Ok(()) };
        match upload.abort().await {
            Ok(()) => Err(failure),
            Err(_) => Err(unavailable(format!("{PARTS_REMAIN}, after: {failure}"))),
        }
    }

    /// Reads an object up to its end or up to `bytes_max`, if it exists. One request reads it, so that an object that
    /// is being replaced is either the old or the new object.
    ///
    /// # Errors
    /// Fails in an outage.
    pub async fn get_start(&self, key: &str, bytes_max: u64) -> Result<Option<Vec<u8>>> {
        let key = parse_key(key)?;
        let error = match self.store.get_range(&key, 0..bytes_max).await {
            Ok(bytes) => return Ok(Some(bytes.into())),
            Err(object_store::Error::NotFound { .. }) => return self.require_folder().map(|()| None),
            Err(error @ object_store::Error::PermissionDenied { .. }) => {
                return Err(denied("s3:GetObject and s3:ListBucket", &error));
            }
            Err(error) => error,
        };
        // S3 refuses every range of an empty object, and some services mishandle a range beyond an object's end.
        match self.store.get(&key).await {
            Ok(found) if found.meta.size <= bytes_max => {
                Ok(Some(found.bytes().await.map_err(failure_of)?.into()))
            }
            _ => Err(failure_of(error)),
        }
    }

    /// Reads an object in parts, so that no request meets the time limit.
    ///
    /// # Errors
    /// Fails in an outage, if the object is missing, and if the target can't be written.
    pub async fn download(&self, key: &str, target: &mut (dyn Write + Send)) -> Result<()> {
        let key = parse_key(key)?;
        let size = self.store.head(&key).await.map_err(failure_of)?.size;
        for start in (0..size).step_by(PART_BYTES as usize) {
            let part =
                self.store.get_range(&key, start..size.min(start + PART_BYTES)).await.map_err(failure_of)?;
            target
                .write_all(&part)
                .map_err(|error| unavailable(format!("the local copy failed: {error}")))?;
        }
        Ok(())
    }
}

/// Sends the first part too, because a bucket may refuse a checksum only when a part has it.
async fn begin_upload(
    store: Arc<dyn ObjectStore>,
    key: &Key,
    first_part: Bytes,
) -> object_store::Result<Box<dyn MultipartUpload>> {
    let mut upload = store.put_multipart(key).await?;
    let Err(failure) = upload.put_part(first_part.into()).await else { return Ok(upload) };
    match upload.abort().await {
        Ok(()) => Err(failure),
        Err(_) => {
            let source = format!("{PARTS_REMAIN}, after: {failure}").into();
            Err(object_store::Error::Generic { store: "S3", source })
        }
    }
}

async fn finish_upload(upload: &mut dyn MultipartUpload, source: &mut (dyn Read + Send)) -> Result<()> {
    let mut part = read_part(source)?;
    while !part.is_empty() {
        upload.put_part(part.into()).await.map_err(upload_failure)?;
        part = read_part(source)?;
    }
    upload.complete().await.map(drop).map_err(upload_failure)
}

fn read_part(source: &mut (dyn Read + Send)) -> Result<Vec<u8>> {
    let mut part = Vec::new();
    let read = source.take(PART_BYTES).read_to_end(&mut part);
    read.map_err(|error| unavailable(format!("the local copy failed: {error}")))?;
    Ok(part)
}

fn upload_failure(error: object_store::Error) -> Error {
    match error {
        object_store::Error::PermissionDenied { .. } => denied("s3:PutObject", &error),
        error => failure_of(error),
    }
}
