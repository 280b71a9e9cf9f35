//! The bytes of a snapshot in memory. Must not know what they mean.

use std::{
    collections::VecDeque,
    fmt,
    io::{self, BufRead, Read},
};

/// The body of a snapshot, in blocks. Reading consumes it and frees one block after another, so the state that is built
/// from it takes the place of its bytes in memory.
#[derive(Clone, Default)]
pub struct SnapshotBody {
    /// None of them is empty.
    blocks: VecDeque<Vec<u8>>,
    /// How many bytes of the first block were read; fewer than it has.
    consumed: usize,
}

impl SnapshotBody {
    /// Adds bytes at the end.
    pub(crate) fn push(&mut self, block: Vec<u8>) {
        if !block.is_empty() {
            self.blocks.push_back(block);
        }
    }

    /// The bytes that were not read yet, in order.
    pub(crate) fn blocks(&self) -> impl Iterator<Item = &[u8]> {
        let mut skipped = self.consumed;
        self.blocks.iter().map(move |block| block.get(std::mem::take(&mut skipped)..).unwrap_or_default())
    }

    /// How many bytes were not read yet.
    pub(crate) fn len(&self) -> usize {
        self.blocks().map(<[u8]>::len).sum()
    }

    /// Copies the bytes that were not read yet.
    pub fn to_vec(&self) -> Vec<u8> {
        self.blocks().collect::<Vec<_>>().concat()
    }
}

impl From<Vec<u8>> for SnapshotBody {
    fn from(bytes: Vec<u8>) -> Self {
        let mut body = Self::default();
        body.push(bytes);
        body
    }
}

impl BufRead for SnapshotBody {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        Ok(self.blocks().next().unwrap_or_default())
    }

    fn consume(&mut self, bytes: usize) {
        self.consumed = self.consumed.saturating_add(bytes);
        if self.blocks.front().is_none_or(|block| self.consumed >= block.len()) {
            self.blocks.pop_front();
            self.consumed = 0;
        }
    }
}

impl Read for SnapshotBody {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let bytes = self.fill_buf()?.read(into)?;
        self.consume(bytes);
        Ok(bytes)
    }
}

impl PartialEq for SnapshotBody {
    fn eq(&self, other: &Self) -> bool {
        self.blocks().flatten().eq(other.blocks().flatten())
    }
}

impl Eq for SnapshotBody {}

impl fmt::Debug for SnapshotBody {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reading_frees_each_block_at_its_end() {
        let mut body = SnapshotBody::default();
        for block in ["abc", "", "de", "fgh"] {
            body.push(block.into());
        }

        let mut read = [0; 6];
        body.read_exact(&mut read).unwrap();

        assert_eq!(&read, b"abcdef");
        assert_eq!(body.blocks.len(), 1);
        assert_eq!(body, b"gh".to_vec().into());
        assert_eq!(body.read(&mut read).unwrap(), 2);
        assert_eq!(body.read(&mut read).unwrap(), 0);
    }
}
