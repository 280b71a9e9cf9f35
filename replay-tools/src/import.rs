//! Imports an exported log into a store; see [`ndjson`](crate::ndjson) for the format. The events keep their offsets,
//! times and hashes, so the result is the same log. The whole file is verified before anything is written, because a
//! server would continue an incomplete log with another history.

use crate::{
    Progress, ToolError,
    ndjson::{FORMAT, Header, LINE_BYTES_MAX},
};
use charter_events::{EventJson, Hash, Head, LogId, Offset, StoredEvent};
use charter_store::{
    Batch, LogStore, MemoryStore,
    as_of::LostTime,
    chain::{self, Verifier},
};
use std::io::{BufRead, BufReader, Read, Seek, SeekFrom};

/// How many events are written to the store at once.
const BATCH_EVENTS: usize = 5_000;
/// A transaction is committed at the end of the command that reaches this many events.
const COMMIT_EVENTS: usize = 20_000;

/// A file that was verified completely: every hash and link is valid, and it ends at the head that its header names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checked {
    head: Head,
    lost_times: Vec<LostTime>,
}

impl Checked {
    /// Returns the head of the log in the file.
    pub const fn head(&self) -> Head {
        self.head
    }

    /// Returns the accepted losses that the file names. They belong beside the log, so [`import`] does not write them.
    pub fn lost_times(&self) -> &[LostTime] {
        &self.lost_times
    }
}

/// An export that was read into memory.
#[derive(Debug)]
pub struct LoadedExport {
    pub log: MemoryStore,
    pub lost_times: Vec<LostTime>,
}

/// Verifies a whole file. Nothing is written.
///
/// # Errors
/// [`ToolError::Line`], [`ToolError::Chain`] with the first invalid line; [`ToolError::File`].
pub fn check(
    input: &mut (dyn BufRead + Send),
    mut progress: impl FnMut(Progress) + Send,
) -> Result<Checked, ToolError> {
    let mut file = FileReader::begin(input)?;
    while file.next()?.is_some() {
        file.report_progress(&mut progress);
    }
    Ok(Checked { head: file.verifier.head(), lost_times: file.lost_times })
}

/// Imports a file that was [checked](check) into a store that is empty or contains the beginning of the same log. The
/// import continues after the store's head, so an interrupted import can simply be repeated. An empty store takes over
/// the log's id. The file is read again from its beginning.
///
/// If the file and the store don't match, nothing is changed. If the store fails or the file changes during the import,
/// committed events remain.
///
/// # Errors
/// [`ToolError::OtherLog`] if the store contains another log; [`ToolError::Line`], [`ToolError::Chain`] if the file has
/// changed since the check; [`ToolError::Store`], [`ToolError::File`].
pub async fn import<F: Read + Seek + Send + ?Sized>(
    log: &dyn LogStore,
    file: &mut F,
    checked: &Checked,
    progress: impl FnMut(Progress) + Send,
) -> Result<Head, ToolError> {
    file.seek(SeekFrom::Start(0))?;
    let mut input = BufReader::new(&mut *file);
    let mut reading = FileReader::begin(&mut input)?;
    if reading.end != (checked.head.offset, checked.head.hash) {
        return Err(reading.lines.wrong("the file differs from the one that was checked"));
    }
    write_log(log, &mut reading, progress).await
}

/// Reads a file into memory, and verifies all of it.
///
/// # Errors
/// [`ToolError::Line`], [`ToolError::Chain`] with the first invalid line; [`ToolError::Store`], [`ToolError::File`].
pub async fn load(
    input: &mut (dyn BufRead + Send),
    progress: impl FnMut(Progress) + Send,
) -> Result<LoadedExport, ToolError> {
    let log = MemoryStore::default();
    let mut file = FileReader::begin(input)?;
    write_log(&log, &mut file, progress).await?;
    Ok(LoadedExport { log, lost_times: file.lost_times })
}

async fn write_log(
    log: &dyn LogStore,
    file: &mut FileReader<'_>,
    progress: impl FnMut(Progress) + Send,
) -> Result<Head, ToolError> {
    let store_head = log.head().await?;
    let start = match_log_id(log, store_head, file.empty()).await?;
    let done = write_all(log, start, file, progress).await;
    // A store without events of the log must not keep its id: a server would start another history under it.
    if done.is_err() && log.head().await.is_ok_and(|head| head.offset == Offset::ZERO) {
        drop(log.adopt_log_id(store_head.log_id).await);
    }
    done
}

async fn write_all(
    log: &dyn LogStore,
    start: Head,
    file: &mut FileReader<'_>,
    mut progress: impl FnMut(Progress) + Send,
) -> Result<Head, ToolError> {
    let mut done = start.offset == Offset::ZERO;
    while let Some(event) = file.next()? {
        if done {
            write_from(log, event, file).await?;
            file.report_progress(&mut progress);
            continue;
        }
        done = event.offset == start.offset;
        if done && event.hash != start.hash {
            return Err(ToolError::OtherLog(format!(
                "the store holds another event at offset {}",
                event.offset
            )));
        }
    }
    let head = file.verifier.head();
    if done {
        return Ok(head);
    }
    Err(ToolError::OtherLog(format!(
        "the store ends at offset {}, beyond this file, which ends at {}",
        start.offset, head.offset
    )))
}

/// Writes this event and the following ones in one transaction, until there are enough or the file ends. A transaction
/// never ends within a command.
async fn write_from(
    log: &dyn LogStore,
    event: StoredEvent,
    file: &mut FileReader<'_>,
) -> Result<(), ToolError> {
    let mut append = log.append().await?;
    let mut written = 0;
    let mut events = vec![event];
    loop {
        let between = !file.verifier.within_command();
        if events.len() >= BATCH_EVENTS || between && written + events.len() >= COMMIT_EVENTS {
            written += events.len();
            append.write(&Batch { events: std::mem::take(&mut events), ..Batch::default() }).await?;
        }
        if between && written >= COMMIT_EVENTS {
            break;
        }
        let Some(event) = file.next()? else { break };
        events.push(event);
    }
    append.write(&Batch { events, ..Batch::default() }).await?;
    append.commit().await?;
    Ok(())
}

async fn match_log_id(log: &dyn LogStore, store_head: Head, empty: Head) -> Result<Head, ToolError> {
    if store_head.log_id == empty.log_id {
        return Ok(store_head);
    }
    if store_head.offset != Offset::ZERO {
        return Err(ToolError::OtherLog(format!(
            "the file is of log {}, the store holds {}",
            empty.log_id, store_head.log_id
        )));
    }
    log.adopt_log_id(empty.log_id).await?;
    Ok(log.head().await?)
}

/// Reads events from a file. Verifies the hash and link of each event, and that the file ends at the head that its
/// header names.
struct FileReader<'a> {
    lines: Lines<'a>,
    log_id: LogId,
    end: (Offset, Hash),
    lost_times: Vec<LostTime>,
    verifier: Verifier,
}

impl<'a> FileReader<'a> {
    fn begin(input: &'a mut (dyn BufRead + Send)) -> Result<Self, ToolError> {
        let mut lines = Lines { input, text: String::new(), line: 0 };
        let Header { log_id, head, head_hash, lost_times, .. } = lines.first()?;
        Ok(Self { lines, log_id, end: (head, head_hash), lost_times, verifier: Verifier::from_start(log_id) })
    }

    /// Returns the head of the empty log.
    const fn empty(&self) -> Head {
        chain::empty(self.log_id)
    }

    fn next(&mut self) -> Result<Option<StoredEvent>, ToolError> {
        let Some(event) = self.lines.event()? else {
            self.check_end()?;
            return Ok(None);
        };
        let checked = self.verifier.next(&event);
        checked.map_err(|fault| ToolError::Chain { line: self.lines.line, fault })?;
        Ok(Some(event))
    }

    fn check_end(&self) -> Result<(), ToolError> {
        let head = self.verifier.head();
        let (end, hash) = self.end;
        let why = if head.offset < end {
            format!("the file was cut here: it ends at offset {}, not at {end} as it says", head.offset)
        } else if head.offset > end {
            format!("the file ends at offset {}, not at {end} as it says", head.offset)
        } else if head.hash != hash {
            "the last event is not the one that the first line names".to_owned()
        } else if self.verifier.within_command() {
            format!("the file ends at offset {end}, within a command")
        } else {
            return Ok(());
        };
        Err(self.lines.wrong(why))
    }

    fn report_progress(&self, progress: &mut impl FnMut(Progress)) {
        progress(Progress { at: self.verifier.head().offset, end: self.end.0 });
    }
}

struct Lines<'a> {
    input: &'a mut (dyn BufRead + Send),
    text: String,
    line: u64,
}

impl Lines<'_> {
    fn first(&mut self) -> Result<Header, ToolError> {
        self.read()?;
        let first: Header = serde_json::from_str(&self.text)
            .map_err(|_| self.wrong("it is not the first line of an exported log"))?;
        if first.format == FORMAT {
            Ok(first)
        } else {
            Err(self.wrong("its format is not known to this build"))
        }
    }

    fn event(&mut self) -> Result<Option<StoredEvent>, ToolError> {
        if !self.read()? {
            return Ok(None);
        }
        let line: EventJson<'_> = serde_json::from_str(&self.text).map_err(|error| {
            if error.is_eof() && !self.text.ends_with('\n') {
                return self.wrong("the file was cut within this line");
            }
            self.wrong(format!("it is not an event: {error}"))
        })?;
        Ok(Some(line.into_event()))
    }

    /// Reads the next line; false at the end.
    fn read(&mut self) -> Result<bool, ToolError> {
        self.text.clear();
        let max = u64::try_from(LINE_BYTES_MAX).unwrap_or(u64::MAX);
        let bytes = (&mut *self.input).take(max).read_line(&mut self.text)?;
        if bytes > 0 {
            self.line = self.line.saturating_add(1);
        }
        if bytes >= LINE_BYTES_MAX {
            return Err(self.wrong(format!("it is longer than {LINE_BYTES_MAX} bytes")));
        }
        Ok(bytes > 0)
    }

    fn wrong(&self, why: impl Into<String>) -> ToolError {
        ToolError::Line { line: self.line.max(1), why: why.into() }
    }
}
