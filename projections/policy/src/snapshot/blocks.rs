//! The framing of a snapshot. A block is its length in four bytes and one encoded value. A list is a row of blocks with
//! some records each, and ends with one that has none. Must not know what the values are.

use super::codec_error;
use crate::SnapshotError;
use serde::{Deserialize, Serialize};
use std::io::{Read, Write};

/// The number of records in a block of a list: few enough to stay in the processor's cache.
const BLOCK_RECORDS: usize = 4_096;
/// So many decoded records fit into the processor's fastest cache.
const DECODED_AT_ONCE: usize = 128;
/// The size of the largest block. It also limits what a damaged length can make the decoder allocate.
const BLOCK_BYTES_MAX: usize = (1 << 31) - 1;
/// The same limit for blocks up to this size. The decoder takes it only as a constant, and allocates a text before it
/// sees that the block is shorter.
const SMALL_BLOCK_BYTES_MAX: usize = 1 << 24;

fn config<const BYTES_MAX: usize>() -> impl bincode::config::Config {
    bincode::config::standard().with_fixed_int_encoding().with_limit::<BYTES_MAX>()
}

/// Decodes the value of a block.
pub(super) fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, SnapshotError> {
    let decoded = if bytes.len() <= SMALL_BLOCK_BYTES_MAX {
        bincode::serde::borrow_decode_from_slice(bytes, config::<SMALL_BLOCK_BYTES_MAX>())
    } else {
        bincode::serde::borrow_decode_from_slice(bytes, config::<BLOCK_BYTES_MAX>())
    };
    let (value, read) = decoded.map_err(codec_error)?;
    if read != bytes.len() {
        return Err(codec_error("a block is longer than its value"));
    }
    Ok(value)
}

/// Removes the first bytes and returns them; `None` if there are too few.
#[inline]
pub(super) fn take_bytes<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (first, rest) = bytes.split_first_chunk()?;
    *bytes = rest;
    Some(*first)
}

pub(super) struct BlockWriter<'a> {
    writer: &'a mut dyn Write,
    buffer: Vec<u8>,
}

impl<'a> BlockWriter<'a> {
    pub(super) fn new(writer: &'a mut dyn Write) -> Self {
        Self { writer, buffer: Vec::new() }
    }

    pub(super) fn block(&mut self, value: &impl Serialize) -> Result<(), SnapshotError> {
        self.buffer.clear();
        bincode::serde::encode_into_std_write(value, &mut self.buffer, config::<BLOCK_BYTES_MAX>())
            .map_err(codec_error)?;
        self.write_buffer()
    }

    /// Writes the same as [`Self::list`], for records that `append` encodes.
    pub(super) fn list_with<T>(
        &mut self,
        mut records: impl Iterator<Item = T>,
        append: impl Fn(&T, &mut Vec<u8>),
    ) -> Result<(), SnapshotError> {
        loop {
            let mut count = 0_u64;
            self.buffer.clear();
            self.buffer.extend(count.to_le_bytes());
            for record in records.by_ref().take(BLOCK_RECORDS) {
                append(&record, &mut self.buffer);
                count += 1;
            }
            self.buffer.splice(..size_of::<u64>(), count.to_le_bytes());
            self.write_buffer()?;
            if count == 0 {
                return Ok(());
            }
        }
    }

    fn write_buffer(&mut self) -> Result<(), SnapshotError> {
        if self.buffer.len() > BLOCK_BYTES_MAX {
            return Err(codec_error("a block would be larger than 2 GiB"));
        }
        self.writer.write_all(&(self.buffer.len() as u32).to_le_bytes()).map_err(codec_error)?;
        self.writer.write_all(&self.buffer).map_err(codec_error)
    }

    pub(super) fn list(
        &mut self,
        mut records: impl Iterator<Item = impl Serialize>,
    ) -> Result<(), SnapshotError> {
        let mut some = Vec::new();
        loop {
            some.clear();
            some.extend(records.by_ref().take(BLOCK_RECORDS));
            self.block(&some)?;
            if some.is_empty() {
                return Ok(());
            }
        }
    }
}

pub(super) struct BlockReader<'a> {
    reader: &'a mut dyn Read,
    buffer: Vec<u8>,
}

impl<'a> BlockReader<'a> {
    pub(super) fn new(reader: &'a mut dyn Read) -> Self {
        Self { reader, buffer: Vec::new() }
    }

    /// Returns the next block without decoding it.
    pub(super) fn bytes(&mut self) -> Result<Vec<u8>, SnapshotError> {
        self.fill_buffer()?;
        Ok(std::mem::take(&mut self.buffer))
    }

    /// Returns the next records of a list; `None` at its end.
    pub(super) fn records<'b, T: Deserialize<'b>>(&'b mut self) -> Result<Option<Vec<T>>, SnapshotError> {
        self.fill_buffer()?;
        let records: Vec<T> = decode(&self.buffer)?;
        Ok((!records.is_empty()).then_some(records))
    }

    /// Reads a whole list of records that `take` decodes, and hands them to `add`, a few at a time.
    pub(super) fn list_with<T>(
        &mut self,
        take: impl Fn(&mut &[u8]) -> Option<T>,
        mut add: impl FnMut(&[T]),
    ) -> Result<(), SnapshotError> {
        let damaged = || codec_error("a record is cut off or invalid");
        let mut records = Vec::with_capacity(DECODED_AT_ONCE);
        loop {
            self.fill_buffer()?;
            let mut rest = self.buffer.as_slice();
            let count = take_bytes(&mut rest).map(u64::from_le_bytes).ok_or_else(damaged)?;
            for _ in 0..count {
                if records.len() == DECODED_AT_ONCE {
                    add(&records);
                    records.clear();
                }
                records.push(take(&mut rest).ok_or_else(damaged)?);
            }
            if !rest.is_empty() {
                return Err(codec_error("a block is longer than its records"));
            }
            if count == 0 {
                add(&records);
                return Ok(());
            }
        }
    }

    /// Checks that nothing follows.
    pub(super) fn end(mut self) -> Result<(), SnapshotError> {
        if self.read_at_most(1)? > 0 {
            return Err(codec_error("there is more after its end"));
        }
        Ok(())
    }

    fn fill_buffer(&mut self) -> Result<(), SnapshotError> {
        let mut length = [0; 4];
        self.reader.read_exact(&mut length).map_err(codec_error)?;
        let length = u32::from_le_bytes(length);
        if self.read_at_most(length)? < length as usize {
            return Err(codec_error("it is cut off"));
        }
        Ok(())
    }

    /// Replaces the buffer's bytes. Beyond a small block it grows only as bytes arrive, whatever a damaged length says.
    fn read_at_most(&mut self, length: u32) -> Result<usize, SnapshotError> {
        self.buffer.clear();
        self.buffer.reserve_exact((length as usize).min(SMALL_BLOCK_BYTES_MAX));
        Read::take(&mut *self.reader, u64::from(length)).read_to_end(&mut self.buffer).map_err(codec_error)
    }
}
