//! Verifies an exported log line by line, as strictly as a log in a store. A line that differs from the export in any
//! byte is invalid, even if its meaning is the same.

use crate::{
    Progress, ToolError, VerifyError,
    checkpoint_check::{CheckpointVerifier, ReplacedKey},
    ndjson::{FORMAT, Header, LINE_BYTES_MAX},
    replay,
    verify::VerifiedLog,
};
use charter_events::{EventJson, Head, Offset, StoredEvent};
use charter_policy::Policy;
use charter_store::{Fault, FaultKind, chain::Verifier, verify::ScanResult};
use charter_transparency::Checkpoint;
use std::io::{BufRead, Read};

/// How many events are read between two reports of progress.
const PROGRESS_EVERY: u64 = 1_000;

/// The state between two lines of a file. Use a copy to try a line.
#[derive(Debug, Clone)]
pub struct FileState {
    first: Header,
    verifier: Verifier,
}

impl FileState {
    /// Parses the header. Each line is passed with its line break.
    ///
    /// # Errors
    /// The fault, at offset 0.
    pub fn first(line: &[u8]) -> Result<Self, Fault> {
        let bad = |why: &str| Fault::new(Offset::ZERO, FaultKind::Unreadable(why.to_owned()));
        let first: Header = text_of(line)
            .and_then(|text| serde_json::from_str(text).ok())
            .ok_or_else(|| bad("the first line is not that of an exported log"))?;
        if first.format != FORMAT {
            return Err(bad("the first line names a format that this build does not know"));
        }
        if !is_as_exported(&first, line) {
            return Err(bad("the first line is not as it was exported"));
        }
        let verifier = Verifier::from_start(first.log_id);
        Ok(Self { first, verifier })
    }

    /// Returns the head after the lines that were read.
    pub const fn head(&self) -> Head {
        self.verifier.head()
    }

    /// Verifies the next line and returns its event.
    ///
    /// # Errors
    /// The fault, at the expected offset. The state remains unchanged.
    pub fn line(&mut self, line: &[u8]) -> Result<StoredEvent, Fault> {
        let next = after(self.head().offset);
        let bad = |what| Err(Fault::new(next, what));
        let unreadable = |why: String| bad(FaultKind::Unreadable(why));
        if next > self.first.head {
            return bad(FaultKind::BeyondHead);
        }
        let Some(text) = text_of(line) else {
            return unreadable("its line is not whole text".to_owned());
        };
        let event = match serde_json::from_str::<EventJson<'_>>(text) {
            Ok(event) => event.into_event(),
            Err(error) => return unreadable(error.to_string()),
        };
        // The hash is checked first, because its error says more than a difference in formatting.
        let mut verifier = self.verifier.clone();
        verifier.next(&event)?;
        let as_written = EventJson::new(&event).is_ok_and(|json| is_as_exported(&json, line));
        if !as_written {
            return unreadable("its line is not as it was exported".to_owned());
        }
        self.verifier = verifier;
        Ok(event)
    }

    /// Checks that the file ends at the head that its header names.
    ///
    /// # Errors
    /// The fault.
    pub fn end(&self) -> Result<Head, Fault> {
        let head = self.head();
        if head.offset < self.first.head || self.verifier.within_command() {
            return Err(Fault::new(after(head.offset), FaultKind::Missing));
        }
        if head.hash != self.first.head_hash {
            return Err(Fault::new(head.offset, FaultKind::HeadMismatch));
        }
        Ok(head)
    }
}

fn after(offset: Offset) -> Offset {
    offset.plus(1).unwrap_or(Offset::MAX)
}

/// Returns a line without its line break.
fn text_of(line: &[u8]) -> Option<&str> {
    std::str::from_utf8(line.strip_suffix(b"\n")?).ok()
}

fn is_as_exported(value: &impl serde::Serialize, line: &[u8]) -> bool {
    serde_json::to_vec(value).is_ok_and(|written| line.strip_suffix(b"\n") == Some(written.as_slice()))
}

/// Verifies every line of an exported log, compares it with checkpoints, and applies each event. The caller has to
/// verify the signatures of the checkpoints.
///
/// # Errors
/// [`ToolError::Chain`] with the first invalid offset and its line; [`ToolError::Fold`], [`ToolError::OtherLog`],
/// [`ToolError::File`]; [`VerifyError::Cut`], [`VerifyError::Rewritten`].
pub fn verify_file(
    input: &mut dyn BufRead,
    checkpoints: &[Checkpoint],
    mut progress: impl FnMut(Progress),
) -> Result<VerifiedLog, VerifyError> {
    let mut lines = Lines { input, line: Vec::new(), number: 0 };
    lines.read()?;
    let mut state = FileState::first(&lines.line).map_err(|fault| lines.bad(fault))?;
    let mut verifier = CheckpointVerifier::new(state.first.log_id, checkpoints)?;
    let mut policy = Some(Policy::new());
    let mut events = 0_u64;
    let mut fold_error = None;
    let mut replaced_keys = Vec::new();
    while lines.read()? {
        let event = state.line(&lines.line).map_err(|fault| lines.bad(fault))?;
        verifier.event(&event);
        replaced_keys.extend(ReplacedKey::by(&event));
        // An invalid later line matters more than an event that this build can't apply.
        if let Some(Err(error)) = policy.as_mut().map(|policy| replay::apply(policy, &event)) {
            policy = None;
            fold_error = Some(ToolError::from(error));
        }
        events = events.saturating_add(1);
        if events.is_multiple_of(PROGRESS_EVERY) {
            progress(Progress { at: event.offset, end: state.first.head });
        }
    }
    let head = state.end().map_err(|fault| lines.bad(fault))?;
    progress(Progress { at: head.offset, end: head.offset });
    let root = verifier.end()?;
    match (policy, fold_error) {
        (_, Some(error)) => Err(error.into()),
        (policy, None) => {
            let policy = policy.unwrap_or_default();
            let scanned = ScanResult { events, head };
            Ok(VerifiedLog {
                scanned,
                root,
                digest: policy.digest(),
                recorded_at: policy.recorded_at(),
                replaced_keys,
            })
        }
    }
}

struct Lines<'a> {
    input: &'a mut dyn BufRead,
    line: Vec<u8>,
    number: u64,
}

impl Lines<'_> {
    /// Reads the next line; `false` at the end. A line that is too long is truncated, and therefore invalid.
    fn read(&mut self) -> Result<bool, ToolError> {
        self.line.clear();
        let max = u64::try_from(LINE_BYTES_MAX).unwrap_or(u64::MAX);
        let bytes = (&mut *self.input).take(max).read_until(b'\n', &mut self.line)?;
        self.number = self.number.saturating_add(1);
        Ok(bytes > 0)
    }

    fn bad(&self, fault: Fault) -> ToolError {
        ToolError::Chain { line: self.number, fault }
    }
}
