//! Keeps the later events of all sources in temporary files. Memory grows only with the number of breaks in their
//! chains. The events that get restored are read from here too, so a source can't change them after the proof.

use super::chains::{Chains, Link, Path, Piece, Run, back};
use charter_events::{EventJson, Hash, Head, Offset, StoredEvent};
use charter_store::chain;
use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, Read, Seek, SeekFrom, Write},
};

/// An intact source adds one run, and each missing or forged event adds at most two more.
const RUNS_MAX: usize = 5_000;
/// An entry of the index has an event's computed hash, and the position and length of its JSON.
const ENTRY_BYTES: usize = 48;
const BUFFER_BYTES: usize = 256 * 1024;

/// A temporary file that only grows. Its end stays in memory until there is enough to write.
struct Tape {
    file: File,
    written: u64,
    buffer: Vec<u8>,
}

impl Tape {
    fn new(folder: &std::path::Path) -> io::Result<Self> {
        let file = tempfile::tempfile_in(folder).or_else(|_| tempfile::tempfile())?;
        Ok(Self { file, written: 0, buffer: Vec::new() })
    }

    const fn end(&self) -> u64 {
        self.written + self.buffer.len() as u64
    }

    fn push(&mut self, item: &[u8]) -> io::Result<()> {
        self.buffer.extend_from_slice(item);
        if self.buffer.len() >= BUFFER_BYTES {
            self.file.seek(SeekFrom::Start(self.written))?;
            self.file.write_all(&self.buffer)?;
            self.written = self.end();
            self.buffer.clear();
        }
        Ok(())
    }

    /// Reads an item that was pushed. An item is either in the file or in the buffer.
    fn read(&self, position: u64, item: &mut [u8]) -> io::Result<()> {
        if let Some(in_buffer) = position.checked_sub(self.written) {
            let mut buffer = io::Cursor::new(&self.buffer);
            buffer.set_position(in_buffer);
            return buffer.read_exact(item);
        }
        let mut file = &self.file;
        file.seek(SeekFrom::Start(position))?;
        file.read_exact(item)
    }
}

struct Entry {
    hash: Hash,
    position: u64,
    length: u64,
}

pub(super) struct Spool {
    base: Head,
    pub(super) hashes_in_backup: BTreeMap<Offset, Hash>,
    runs: Vec<Run>,
    events: Tape,
    index: Tape,
}

impl Spool {
    pub(super) fn new(base: Head, folder: &std::path::Path) -> io::Result<Self> {
        Ok(Self {
            base,
            hashes_in_backup: BTreeMap::from([(base.offset, base.hash)]),
            runs: Vec::new(),
            events: Tape::new(folder)?,
            index: Tape::new(folder)?,
        })
    }

    /// Adds an event that follows the backup. An event whose payload is not JSON stays missing.
    pub(super) fn push(&mut self, event: &StoredEvent) -> io::Result<()> {
        let Ok(json) = EventJson::new(event) else { return Ok(()) };
        let json = serde_json::to_vec(&json)?;
        // The hash is computed, because a changed event may still state the hash of the true event.
        let link = Link { offset: event.offset, hash: chain::hash(self.base.log_id, event) };
        let previous = Link { offset: back(event.offset, 1), hash: event.prev_hash };
        if let Some(run) = self.runs.last_mut().filter(|run| run.last == previous) {
            run.last = link;
            run.latest = run.latest.max(event.recorded_at);
        } else if self.runs.len() < RUNS_MAX {
            let start = self.index.end() / ENTRY_BYTES as u64;
            self.runs.push(Run { previous, last: link, latest: event.recorded_at, start });
        } else {
            return Err(io::Error::other(format!("the later events break off more than {RUNS_MAX} times")));
        }
        let mut entry = link.hash.as_bytes().to_vec();
        entry.extend(self.events.end().to_be_bytes());
        entry.extend((json.len() as u64).to_be_bytes());
        self.index.push(&entry)?;
        self.events.push(&json)
    }

    fn entry(&self, run: &Run, offset: u64) -> io::Result<Entry> {
        let number = run.start + (offset - run.previous.offset.get() - 1);
        let mut bytes = [0; ENTRY_BYTES];
        self.index.read(number * ENTRY_BYTES as u64, &mut bytes)?;
        let mut rest = bytes.as_slice();
        Ok(Entry {
            hash: Hash::new(take(&mut rest)?),
            position: u64::from_be_bytes(take(&mut rest)?),
            length: u64::from_be_bytes(take(&mut rest)?),
        })
    }

    fn event(&self, entry: &Entry) -> io::Result<StoredEvent> {
        let mut json = vec![0; usize::try_from(entry.length).map_err(io::Error::other)?];
        self.events.read(entry.position, &mut json)?;
        Ok(serde_json::from_slice::<EventJson<'_>>(&json)?.into_event())
    }

    fn entries(&self, pieces: &[Piece]) -> impl DoubleEndedIterator<Item = io::Result<Entry>> {
        pieces.iter().flat_map(move |piece| {
            (piece.after.get() + 1..=piece.last.get()).map(move |offset| self.entry(&piece.run, offset))
        })
    }

    /// Reads events as their sources had them.
    pub(super) fn as_found(&self, pieces: &[Piece]) -> impl Iterator<Item = io::Result<StoredEvent>> {
        self.entries(pieces).map(move |entry| self.event(&entry?))
    }

    /// Reads the events of a path with their computed hashes. The path proves those, even if a stated hash is damaged.
    pub(super) fn along(&self, path: &Path) -> impl DoubleEndedIterator<Item = io::Result<StoredEvent>> {
        self.entries(&path.pieces).map(move |entry| {
            let entry = entry?;
            Ok(StoredEvent { hash: entry.hash, ..self.event(&entry)? })
        })
    }
}

fn take<const BYTES: usize>(input: &mut &[u8]) -> io::Result<[u8; BYTES]> {
    let mut bytes = [0; BYTES];
    input.read_exact(&mut bytes)?;
    Ok(bytes)
}

impl Chains for Spool {
    fn base(&self) -> Link {
        self.base.into()
    }

    fn runs(&self) -> &[Run] {
        &self.runs
    }

    fn hash_in_run(&self, run: &Run, offset: Offset) -> io::Result<Hash> {
        Ok(self.entry(run, offset.get())?.hash)
    }

    fn hash_in_backup(&self, offset: Offset) -> Option<Hash> {
        self.hashes_in_backup.get(&offset).copied()
    }
}
