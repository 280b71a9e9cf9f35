//! Snapshots: a policy as bytes, so that a start does not have to fold the whole log.
//!
//! This is the only module that uses bincode. Since bincode is unmaintained (RUSTSEC-2025-0141), it is pinned and its
//! data is behind a format tag. A snapshot that can't be read is rebuilt from the log; it is never the only copy of
//! anything. Only primary data is written, in order of dense indexes. Loading rebuilds every other index, by the same
//! code as the fold.

mod escalations;
mod read;
mod records;
mod write;

use crate::{Policy, SnapshotError};
use records::SnapshotBody;

const TAG_BYTES: usize = 2;

fn config() -> impl bincode::config::Config {
    bincode::config::standard()
}

fn codec_error(error: &dyn std::fmt::Display) -> SnapshotError {
    SnapshotError::Codec(error.to_string())
}

impl Policy {
    /// The format of the bytes below. It changes with every change to a record. A snapshot of another format is not
    /// read; the log is folded instead.
    pub const SNAPSHOT_FORMAT: u16 = 8;

    /// Writes the policy as bytes.
    ///
    /// # Errors
    /// [`SnapshotError::Codec`] when a value can't be encoded.
    pub fn to_snapshot(&self) -> Result<Vec<u8>, SnapshotError> {
        let mut bytes = Self::SNAPSHOT_FORMAT.to_le_bytes().to_vec();
        bincode::serde::encode_into_std_write(SnapshotBody::of(self), &mut bytes, config())
            .map_err(|error| codec_error(&error))?;
        Ok(bytes)
    }

    /// Reads a policy from bytes. Dense indexes, and so positions, stay the same.
    ///
    /// # Errors
    /// [`SnapshotError`]; fold the log instead.
    pub fn from_snapshot(bytes: &[u8]) -> Result<Self, SnapshotError> {
        let Some((tag, body)) = bytes.split_first_chunk::<TAG_BYTES>() else {
            return Err(SnapshotError::Codec("it is cut off".to_owned()));
        };
        let found = u16::from_le_bytes(*tag);
        if found != Self::SNAPSHOT_FORMAT {
            return Err(SnapshotError::Format { found, expected: Self::SNAPSHOT_FORMAT });
        }
        let (body, read): (SnapshotBody, usize) =
            bincode::serde::decode_from_slice(body, config()).map_err(|error| codec_error(&error))?;
        if read + TAG_BYTES != bytes.len() {
            return Err(SnapshotError::Codec("there is more after its end".to_owned()));
        }
        body.into_policy()
    }
}
