//! Copies objects that don't fit into memory between a bucket and a file. These calls block on the file.

use super::{Bucket, failure_of, parse_key, unavailable};
use crate::error::Result;
use object_store::{MultipartUpload, ObjectStoreExt};
use std::io::{Read, Write};

/// S3 takes 10,000 parts, so the largest object has 312 GiB.
const PART_BYTES: u64 = 32 << 20;

impl Bucket {
    /// Writes an object in parts. It appears only when it is complete.
    ///
    /// # Errors
    /// Fails in an outage, and if the source can't be read.
    pub async fn upload(&self, key: &str, source: &mut (dyn Read + Send)) -> Result<()> {
        let mut upload = self.store.put_multipart(&parse_key(key)?).await.map_err(failure_of)?;
        let Err(failure) = upload_parts(upload.as_mut(), source).await else { return Ok(()) };
        match upload.abort().await {
            Ok(()) => Err(failure),
            Err(_) => Err(unavailable(format!("the parts of an unfinished upload remain, after: {failure}"))),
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

async fn upload_parts(upload: &mut dyn MultipartUpload, source: &mut (dyn Read + Send)) -> Result<()> {
    loop {
        let mut part = Vec::new();
        let read = (&mut *source).take(PART_BYTES).read_to_end(&mut part);
        if read.map_err(|error| unavailable(format!("the local copy failed: {error}")))? == 0 {
            return upload.complete().await.map(drop).map_err(failure_of);
        }
        upload.put_part(part.into()).await.map_err(failure_of)?;
    }
}
