//! The bytes of a whole backup as they are stored: their digest, and the text in them.

use super::format::FileDigest;
use charter_events::Hash;
use flate2::bufread::MultiGzDecoder;
use sha2::{Digest, Sha256};
use std::io::{self, BufRead, BufReader, Read, Write};

const GZIP_START: u8 = 0x1f;

/// Counts and digests the bytes that are read or written.
pub(super) struct Digesting<T> {
    file: T,
    digest: Sha256,
    bytes: u64,
}

impl<T> Digesting<T> {
    pub(super) fn new(file: T) -> Self {
        Self { file, digest: Sha256::new(), bytes: 0 }
    }

    pub(super) fn result(&self) -> FileDigest {
        FileDigest { digest: Hash::new(self.digest.clone().finalize().into()), bytes: self.bytes }
    }

    fn count(&mut self, buffer: &[u8], length: usize) -> usize {
        self.digest.update(buffer.get(..length).unwrap_or_default());
        self.bytes = self.bytes.saturating_add(length as u64);
        length
    }
}

impl<T: Read> Read for Digesting<T> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.file.read(buffer)?;
        Ok(self.count(buffer, length))
    }
}

impl<T: Write> Write for Digesting<T> {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        let length = self.file.write(buffer)?;
        Ok(self.count(buffer, length))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

type Stored<'a> = BufReader<Digesting<&'a mut (dyn Read + Send)>>;

/// The lines of a whole backup. Version 1 is not compressed.
pub(super) enum BackupText<'a> {
    Plain(Stored<'a>),
    Compressed(Box<MultiGzDecoder<Stored<'a>>>),
}

impl<'a> BackupText<'a> {
    pub(super) fn open(file: &'a mut (dyn Read + Send)) -> io::Result<BufReader<Self>> {
        let mut stored = BufReader::new(Digesting::new(file));
        Ok(BufReader::new(match stored.fill_buf()?.first() {
            Some(&GZIP_START) => Self::Compressed(Box::new(MultiGzDecoder::new(stored))),
            _ => Self::Plain(stored),
        }))
    }

    /// Returns the digest and the size of the file, once the text was read to its end.
    pub(super) fn file_digest(&self) -> FileDigest {
        match self {
            Self::Plain(stored) => stored.get_ref().result(),
            Self::Compressed(decoder) => decoder.get_ref().get_ref().result(),
        }
    }
}

impl Read for BackupText<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::Plain(stored) => stored.read(buffer),
            Self::Compressed(decoder) => decoder.read(buffer),
        }
    }
}
