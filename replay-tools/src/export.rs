//! Exports a log as lines of JSON, either in Charter's own format (see [`ndjson`](crate::ndjson)), which can be
//! imported again, or in a format for other tools.

use crate::{
    Progress, ToolError, export_cloudevents, export_ocsf,
    line_format::{LineFormat, damaged, event_json, write_json},
    ndjson::{FORMAT, Header},
};
use charter_events::{Head, Offset, StoredEvent};
use charter_store::{FaultKind, LogStore, Pages, as_of::LostTime, chain::Verifier};
use std::io::Write;

/// The format of the lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Format {
    /// Charter's own format. It can be imported, because it contains payloads exactly as they were hashed.
    #[default]
    Charter,
    /// CloudEvents 1.0 in JSON, with the same content as the messages on the stream.
    CloudEvents,
    /// Open Cybersecurity Schema Framework, version [`OCSF_VERSION`](export_ocsf::OCSF_VERSION).
    Ocsf,
}

/// Exports the log up to its current head and verifies the chain, so that a damaged log is not exported as a valid one.
///
/// # Errors
/// [`ToolError::Store`] with the first invalid offset, [`ToolError::File`].
pub async fn export(
    log: &dyn LogStore,
    out: &mut (dyn Write + Send),
    progress: impl FnMut(Progress) + Send,
) -> Result<Head, ToolError> {
    export_as(Format::Charter, log, &[], out, progress).await
}

/// Like [`export`], in any format. Only Charter's own format has a place for `lost_times`.
///
/// # Errors
/// As [`export`]; [`ToolError::Fold`] if the format needs the meaning of an event that this build can't read.
pub async fn export_as(
    format: Format,
    log: &dyn LogStore,
    lost_times: &[LostTime],
    out: &mut (dyn Write + Send),
    progress: impl FnMut(Progress) + Send,
) -> Result<Head, ToolError> {
    let head = log.head().await?;
    match format {
        Format::Charter => {
            let format = FORMAT.to_owned();
            let log_id = head.log_id;
            let lost_times = lost_times.to_vec();
            let first = Header { format, log_id, head: head.offset, head_hash: head.hash, lost_times };
            write_json(out, &first)?;
            out.write_all(b"\n")?;
            lines(log, head, &mut CharterLines, out, progress).await?;
        }
        Format::CloudEvents => {
            lines(log, head, &mut export_cloudevents::Lines::new(head.log_id), out, progress).await?;
        }
        Format::Ocsf => lines(log, head, &mut export_ocsf::Lines::new(head.log_id), out, progress).await?,
    }
    out.flush()?;
    Ok(head)
}

async fn lines(
    log: &dyn LogStore,
    head: Head,
    line: &mut dyn LineFormat,
    out: &mut (dyn Write + Send),
    mut progress: impl FnMut(Progress) + Send,
) -> Result<(), ToolError> {
    let mut verifier = Verifier::from_start(head.log_id);
    let mut pages = Pages::new(log, Offset::ZERO, head.offset);
    while verifier.head().offset < head.offset {
        let Some(page) = pages.next().await? else {
            let missing = verifier.head().offset.plus(1).unwrap_or(Offset::MAX);
            return Err(damaged(missing, FaultKind::Missing));
        };
        for event in &page {
            verifier.next(event).map_err(charter_store::StoreError::from)?;
            line.write(event, out)?;
            out.write_all(b"\n")?;
        }
        progress(Progress { at: verifier.head().offset, end: head.offset });
    }
    if verifier.head().hash != head.hash {
        return Err(damaged(head.offset, FaultKind::HeadMismatch));
    }
    Ok(())
}

/// Charter's own format.
struct CharterLines;

impl LineFormat for CharterLines {
    fn write(&mut self, event: &StoredEvent, out: &mut (dyn Write + Send)) -> Result<(), ToolError> {
        write_json(out, &event_json(event)?)
    }
}
