//! Snapshots: a policy as bytes, so that a start does not have to fold the whole log.
//!
//! This is the only module that uses bincode. Since bincode is unmaintained (RUSTSEC-2025-0141), it is pinned and its
//! data is behind a format tag. A snapshot that can't be read is rebuilt from the log; it is never the only copy of
//! anything. Only primary data is written, in order of dense indexes. Loading rebuilds every other index.
//!
//! After the tag comes a block with everything but objects and grants, and then the indexes of the existing objects and
//! of the existing grants. Five lists follow: the ids of those objects, the ids of those grants, the ids of deleted
//! objects, the objects, and the grants. The lists are written and read block by block, so that they are never in
//! memory beside the policy. What comes first is indexed on other threads while the rest is read.

mod blocks;
mod escalation_record;
mod escalations;
mod gaps;
mod grant_record;
mod read;
mod read_lists;
mod records;
mod write;

use crate::{Policy, SnapshotError};
use blocks::{BlockReader, BlockWriter};
use grant_record::GrantRecord;
use read_lists::Lists;
use records::Head;
use std::io::{Read, Write};

const DUPLICATE_ID: SnapshotError = SnapshotError::Contradiction("an id occurs twice");
const UNKNOWN_REFERENCE: SnapshotError = SnapshotError::Contradiction("a reference leads nowhere");

/// Somewhat more than usual records take.
const USER_BYTES: usize = 512;
const OBJECT_BYTES: usize = 128;
const GRANT_BYTES: usize = 64;

fn codec_error(error: impl std::fmt::Display) -> SnapshotError {
    SnapshotError::Codec(error.to_string())
}

/// Runs two functions that share nothing at the same time: the first on a new thread, the second on this one.
fn in_parallel<A: Send, B>(
    first: impl FnOnce() -> Result<A, SnapshotError> + Send,
    second: impl FnOnce() -> Result<B, SnapshotError>,
) -> Result<(A, B), SnapshotError> {
    std::thread::scope(|scope| {
        let first = std::thread::Builder::new().spawn_scoped(scope, first).map_err(codec_error)?;
        let second = second();
        Ok((first.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?, second?))
    })
}

impl Policy {
    /// The format of the bytes below. It changes with every change to a record of this module; [`crate::CODE_VERSION`]
    /// covers the features. A snapshot of another format is not read; the log is folded instead.
    pub const SNAPSHOT_FORMAT: u16 = 21;

    /// Returns the policy as bytes.
    ///
    /// # Errors
    /// [`SnapshotError::Codec`] when a value can't be encoded.
    pub fn to_snapshot(&self) -> Result<Vec<u8>, SnapshotError> {
        // Preallocate the estimated size, because growing the buffer would copy it and briefly double its memory.
        let mut bytes = Vec::with_capacity(
            self.users.ids.len() * USER_BYTES
                + self.objects.ids.count() * OBJECT_BYTES
                + self.objects.deleted_ids.len() * size_of::<u128>()
                + self.grants.ids.count() * GRANT_BYTES,
        );
        self.write_snapshot(&mut bytes)?;
        Ok(bytes)
    }

    /// Writes the bytes of [`Policy::to_snapshot`] in large pieces, without holding them all.
    ///
    /// # Errors
    /// [`SnapshotError::Codec`] when a value can't be encoded or the writer fails.
    pub fn write_snapshot(&self, mut writer: impl Write) -> Result<(), SnapshotError> {
        self.write_blocks(&mut writer)
    }

    fn write_blocks(&self, writer: &mut dyn Write) -> Result<(), SnapshotError> {
        writer.write_all(&Self::SNAPSHOT_FORMAT.to_le_bytes()).map_err(codec_error)?;
        let mut blocks = BlockWriter::new(writer);
        blocks.block(&Head::of(self))?;
        blocks.block(&gaps::Indexes::of(&self.objects.ids))?;
        blocks.block(&gaps::Indexes::of(&self.grants.ids))?;
        for ids in [&self.objects.ids, &self.grants.ids] {
            blocks.list_with(write::ids(ids), |id, bytes| bytes.extend_from_slice(&id.to_le_bytes()))?;
        }
        gaps::write_deleted_ids(&mut blocks, &self.objects.deleted_ids)?;
        blocks.list(write::objects(self))?;
        blocks.list_with(write::grants(self), GrantRecord::append_to)
    }

    /// Reads a policy from bytes. Dense indexes, and so positions, stay the same.
    ///
    /// # Errors
    /// [`SnapshotError`]; fold the log instead.
    pub fn from_snapshot(bytes: &[u8]) -> Result<Self, SnapshotError> {
        Self::read_snapshot(bytes)
    }

    /// Does the same as [`Policy::from_snapshot`] with all bytes of a reader, without holding them all. Not every kind
    /// of damage is noticed, so the caller verifies a checksum before using the policy.
    ///
    /// # Errors
    /// [`SnapshotError`]; fold the log instead.
    pub fn read_snapshot(mut reader: impl Read) -> Result<Self, SnapshotError> {
        Self::read_blocks(&mut reader)
    }

    fn read_blocks(reader: &mut dyn Read) -> Result<Self, SnapshotError> {
        let mut tag = [0; 2];
        reader.read_exact(&mut tag).map_err(codec_error)?;
        let found = u16::from_le_bytes(tag);
        if found != Self::SNAPSHOT_FORMAT {
            return Err(SnapshotError::Format { found, expected: Self::SNAPSHOT_FORMAT });
        }
        let mut blocks = BlockReader::new(reader);
        let head = blocks.bytes()?;
        let (mut policy, lists) =
            in_parallel(move || blocks::decode::<Head>(&head)?.into_policy(), || Lists::read(&mut blocks))?;
        blocks.end()?;
        lists.add_to(&mut policy)?;
        Ok(policy)
    }
}
