//! Writes a backup. The log is read up to its head at the start, and the data beside it afterwards. If servers are
//! running, that data may be newer than the log, but never older.

use super::{
    BackupError, Encoding, ProgressCallback,
    format::{BACKUP, COMPRESSION_LEVEL, FileDigest, Header, LineWriter, Row},
    stored_bytes::Digesting,
};
use crate::{Progress, secrets::Hex};
use charter_events::{EventJson, Hash, Head, Offset, Timestamp};
use charter_store::{
    EXPORT_ROWS_MAX, Fault, FaultKind, Pages, RecordKind, RecordQuery, Store, chain::Verifier,
};
use flate2::{Compression, write::GzEncoder};
use std::io::{self, BufWriter, Write};

pub(super) const WARNING: &str = "keys of the installation and password hashes: keep secret";
/// The records that the secrets file has too.
pub(super) const LASTING_RECORDS: [RecordKind; 7] = [
    RecordKind::Factor,
    RecordKind::Spent,
    RecordKind::Key,
    RecordKind::LostTime,
    RecordKind::KnownErasure,
    RecordKind::ImportListing,
    RecordKind::LostRecords,
];
/// The records that only a whole backup has. Like events, they have ids in place of names, and are not encrypted. A
/// period of decisions says which blocks are complete, so it is read before them.
const ACTIVITY_RECORDS: [RecordKind; 4] =
    [RecordKind::DecisionPeriod, RecordKind::Decisions, RecordKind::SignIn, RecordKind::DroppedSignIns];

/// A backup that was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Written {
    /// The head of the log in the backup.
    pub head: Head,
    /// SHA-256 of the file.
    pub digest: Hash,
    /// The file's size, in bytes.
    pub bytes: u64,
}

/// Writes a backup up to the log's current head and verifies the chain, so that a damaged log is not backed up as a
/// valid one.
///
/// # Errors
/// [`BackupError::Store`] with the first invalid offset, [`BackupError::File`], [`BackupError::Cancelled`].
pub async fn write(
    store: &dyn Store,
    made_at: Timestamp,
    is_scheduled: bool,
    encoding: &Encoding,
    out: &mut (dyn Write + Send),
    progress: ProgressCallback<'_>,
) -> Result<Written, BackupError> {
    let head = store.head().await?;
    let is_compressed = matches!(encoding, Encoding::Compressed(_));
    let [plain_format, compressed_format] = BACKUP;
    let header = Header {
        format: if is_compressed { compressed_format } else { plain_format }.to_owned(),
        warning: WARNING.to_owned(),
        log_id: head.log_id,
        head: head.offset,
        head_hash: head.hash,
        made_at,
        is_scheduled: is_scheduled && is_compressed,
        key_check: encoding.key_check()?,
    };
    let mut file = Digesting::new(out);
    if is_compressed {
        let mut text = BufWriter::new(GzEncoder::new(&mut file, Compression::new(COMPRESSION_LEVEL)));
        write_lines(store, &head, &header, encoding, &mut text, progress).await?;
        text.into_inner().map_err(io::IntoInnerError::into_error)?.finish()?.flush()?;
    } else {
        write_lines(store, &head, &header, encoding, &mut file, progress).await?;
    }
    let FileDigest { digest, bytes } = file.result();
    Ok(Written { head, digest, bytes })
}

async fn write_lines(
    store: &dyn Store,
    head: &Head,
    header: &Header,
    encoding: &Encoding,
    out: &mut (dyn Write + Send),
    progress: ProgressCallback<'_>,
) -> Result<(), BackupError> {
    let mut lines = LineWriter::new(out);
    lines.line(header)?;
    events(store, head, &mut lines, progress).await?;
    let keys = store.installation_secrets().await?;
    let signing_key = keys.signing_key.as_ref().map(|key| Hex::new(key.expose()));
    lines
        .secret_row(&Row::Installation { tag_key: Hex::new(keys.tag_key.expose()), signing_key }, encoding)?;
    passwords(store, &mut lines, encoding).await?;
    for kind in LASTING_RECORDS {
        // An auditor without the wrapping key must still learn which times the log does not cover.
        let encoding = if kind == RecordKind::LostTime { &Encoding::Plain } else { encoding };
        records(store, kind, &mut lines, encoding).await?;
    }
    // Release 0.6.0 does not know these records, and would take the file for damaged.
    if matches!(encoding, Encoding::Compressed(_)) {
        for kind in [RecordKind::InactiveIssuer, RecordKind::SyncReport] {
            records(store, kind, &mut lines, encoding).await?;
        }
    }
    for kind in ACTIVITY_RECORDS {
        records(store, kind, &mut lines, &Encoding::Plain).await?;
    }
    lines.end().map(drop)
}

async fn events(
    store: &dyn Store,
    head: &Head,
    lines: &mut LineWriter<'_>,
    progress: ProgressCallback<'_>,
) -> Result<(), BackupError> {
    let mut verifier = Verifier::from_start(head.log_id);
    let mut pages = Pages::new(store, Offset::ZERO, head.offset);
    while verifier.head().offset < head.offset {
        let Some(page) = pages.next().await? else {
            let missing = verifier.head().offset.plus(1).unwrap_or(Offset::MAX);
            return Err(damaged(missing, FaultKind::Missing));
        };
        for event in &page {
            verifier.next(event).map_err(charter_store::StoreError::from)?;
            let unreadable =
                |e: serde_json::Error| damaged(event.offset, FaultKind::Unreadable(e.to_string()));
            lines.row(&EventJson::new(event).map_err(unreadable)?)?;
        }
        if !progress(Progress { at: verifier.head().offset, end: head.offset }) {
            return Err(BackupError::Cancelled);
        }
    }
    if verifier.head().hash != head.hash {
        return Err(damaged(head.offset, FaultKind::HeadMismatch));
    }
    Ok(())
}

pub(super) fn damaged(offset: Offset, what: FaultKind) -> BackupError {
    BackupError::Store(Fault::new(offset, what).into())
}

async fn passwords(
    store: &dyn Store,
    lines: &mut LineWriter<'_>,
    encoding: &Encoding,
) -> Result<(), BackupError> {
    let mut after = None;
    loop {
        let page = store.passwords_after(after, EXPORT_ROWS_MAX).await?;
        let Some((last, _)) = page.last() else { return Ok(()) };
        after = Some(*last);
        for (user, hash) in page {
            lines.secret_row(&Row::Password { user, hash: hash.expose().to_owned() }, encoding)?;
        }
    }
}

async fn records(
    store: &dyn Store,
    kind: RecordKind,
    lines: &mut LineWriter<'_>,
    encoding: &Encoding,
) -> Result<(), BackupError> {
    let mut query = RecordQuery::of_kind(kind);
    loop {
        let page = store.records(query).await?;
        let Some(last) = page.last() else { return Ok(()) };
        query.before = Some(last.id);
        for record in page {
            lines.secret_row(&Row::Record(record.into()), encoding)?;
        }
    }
}
