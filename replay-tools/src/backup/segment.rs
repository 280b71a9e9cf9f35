//! The name and the format of a segment: a part of the log as lines of JSON, compressed with gzip. A segment has only
//! events, and only whole commands.

use super::{
    BackupError, ListedFile,
    format::{COMPRESSION_LEVEL, LineReader, LineWriter},
    kept::{HASH_DIGITS, split_name},
};
use charter_events::{EventJson, Hash, Head, LogId, Offset, StoredEvent, Timestamp};
use charter_store::chain::{self, Verifier};
use flate2::{Compression, bufread::GzDecoder, write::GzEncoder};
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, BufReader, Read};

const FORMAT: &str = "charter-segment.v1";
/// A segment ends with the command that reaches this number of events.
pub(super) const FULL_EVENTS: usize = 20_000;
/// The most bytes that are decompressed. Only a single huge command can come near this size.
const TEXT_BYTES_MAX: u64 = 2 << 30;

/// A segment in a folder or a bucket, as its name describes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeptSegment {
    pub name: String,
    pub log_id: LogId,
    /// The timeline of the server that wrote the segment.
    pub timeline: u32,
    pub first: Offset,
    pub last: Offset,
    pub bytes: u64,
    hash_digits: String,
}

impl KeptSegment {
    /// Returns `None` for a name that Charter does not give to segments.
    pub(super) fn listed(file: &ListedFile) -> Option<Self> {
        let (log_id, rest) = split_name(&file.name, ".segment")?;
        let mut parts = rest.strip_prefix('t')?.splitn(4, '-');
        let timeline = parts.next()?.parse().ok()?;
        let first = Offset::new(parts.next()?.parse().ok()?).filter(|first| *first > Offset::ZERO)?;
        let last = Offset::new(parts.next()?.parse().ok()?).filter(|last| *last >= first)?;
        let hash_digits = parts.next().filter(|digits| digits.len() == HASH_DIGITS)?.to_owned();
        Some(Self { name: file.name.clone(), log_id, timeline, first, last, bytes: file.bytes, hash_digits })
    }

    /// Whether its last event has this hash.
    pub fn ends_with(&self, hash: Hash) -> bool {
        hash.to_string().starts_with(&self.hash_digits)
    }

    /// Returns the offset before its first event.
    pub(super) fn previous(&self) -> Offset {
        Offset::new(self.first.get().saturating_sub(1)).unwrap_or_default()
    }
}

/// The content of a segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Segment {
    pub timeline: u32,
    /// The head of the log before the first event.
    pub previous: Head,
    pub last: Head,
    pub events: Vec<StoredEvent>,
}

/// A segment that is ready to be stored.
#[derive(Debug, Clone)]
pub struct SegmentFile {
    pub name: String,
    pub bytes: Vec<u8>,
}

/// The first line. It has no time of its own, so two servers that write the same events write the same file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SegmentHeader {
    format: String,
    log_id: LogId,
    timeline: u32,
    /// `None` at the beginning of the log.
    previous: Option<Position>,
    last: Position,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Position {
    offset: Offset,
    hash: Hash,
    recorded_at: Timestamp,
}

impl SegmentHeader {
    /// Reads the first line from the beginning of a file.
    pub(super) fn read(start: &[u8]) -> Result<Self, BackupError> {
        let mut text = BufReader::new(GzDecoder::new(start));
        LineReader::new(&mut text).header(&[FORMAT], |header: &Self| &header.format)
    }

    pub(super) fn file_name(&self) -> String {
        let Self { log_id, timeline, last, .. } = self;
        let first = self.previous().offset.get().saturating_add(1);
        let hash: String = last.hash.to_string().chars().take(HASH_DIGITS).collect();
        format!("charter-{log_id}-t{timeline:04}-{first:020}-{:020}-{hash}.segment", last.offset.get())
    }

    fn previous(&self) -> Head {
        self.previous.map_or(chain::empty(self.log_id), |position| self.head_at(position))
    }

    pub(super) const fn last(&self) -> Head {
        self.head_at(self.last)
    }

    const fn head_at(&self, Position { offset, hash, recorded_at }: Position) -> Head {
        Head { log_id: self.log_id, offset, hash, recorded_at }
    }
}

/// Compresses the events that follow a head. The caller has verified them.
///
/// # Errors
/// [`BackupError::File`] without events, or if a payload is not one line of JSON.
pub fn write_segment(
    timeline: u32,
    previous: Head,
    events: &[StoredEvent],
) -> Result<SegmentFile, BackupError> {
    let last = events.last().ok_or_else(|| io::Error::other("a segment needs an event"))?;
    let Head { log_id, offset, hash, recorded_at } = previous;
    let header = SegmentHeader {
        format: FORMAT.to_owned(),
        log_id,
        timeline,
        previous: (offset > Offset::ZERO).then_some(Position { offset, hash, recorded_at }),
        last: Position { offset: last.offset, hash: last.hash, recorded_at: last.recorded_at },
    };
    let mut text = io::BufWriter::new(GzEncoder::new(Vec::new(), Compression::new(COMPRESSION_LEVEL)));
    let mut lines = LineWriter::new(&mut text);
    lines.line(&header)?;
    for event in events {
        lines.row(&EventJson::new(event).map_err(io::Error::from)?)?;
    }
    if lines.end()?.bytes >= TEXT_BYTES_MAX {
        return Err(io::Error::other(format!("a segment would have more than {TEXT_BYTES_MAX} bytes")).into());
    }
    let bytes = text.into_inner().map_err(io::IntoInnerError::into_error)?.finish()?;
    Ok(SegmentFile { name: header.file_name(), bytes })
}

/// Reads a segment, and checks that it is complete, unchanged, and one chain of whole commands.
///
/// # Errors
/// [`BackupError::Line`], [`BackupError::Chain`]; [`BackupError::File`] if something follows the segment.
pub fn read_segment(file: &[u8]) -> Result<Segment, BackupError> {
    let mut unread = file;
    let segment = read_lines(&mut LineReader::new(&mut BufReader::new(
        GzDecoder::new(&mut unread).take(TEXT_BYTES_MAX),
    )))?;
    if !unread.is_empty() {
        return Err(io::Error::other("something follows the compressed lines").into());
    }
    Ok(segment)
}

fn read_lines(lines: &mut LineReader<impl BufRead>) -> Result<Segment, BackupError> {
    let header = lines.header(&[FORMAT], |header: &SegmentHeader| &header.format)?;
    if header.previous.is_some_and(|previous| previous.offset == Offset::ZERO) {
        return Err(lines.wrong("it names an event before the first event"));
    }
    let mut verifier = Verifier::between_commands(header.previous());
    let mut events = Vec::new();
    while verifier.head().offset < header.last.offset {
        if events.len() >= FULL_EVENTS && !verifier.within_command() {
            return Err(lines.wrong(format!("a command begins after {FULL_EVENTS} events")));
        }
        let event = lines.event()?;
        verifier.next(&event).map_err(|fault| lines.chain_error(fault))?;
        events.push(event);
    }
    if events.is_empty() || verifier.head() != header.last() || verifier.within_command() {
        return Err(lines.wrong("the events do not end with a whole command where the first line says"));
    }
    lines.read_end()?;
    Ok(Segment { timeline: header.timeline, previous: header.previous(), last: header.last(), events })
}
