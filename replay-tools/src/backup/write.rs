//! Writes a backup. The log is read up to its head at the start, and the data beside it afterwards. If servers are
//! running, that data may be newer than the log, but never older.

use super::{
    BackupError, ProgressCallback,
    format::{BACKUP, Header, LineWriter, Row},
};
use crate::{Progress, secrets::Hex};
use charter_events::{EventJson, Hash, Head, Offset, Timestamp};
use charter_store::{
    EXPORT_ROWS_MAX, Fault, FaultKind, Pages, RecordKind, RecordQuery, Store, chain::Verifier,
};
use std::io::Write;

pub(super) const WARNING: &str = "keys of the installation and password hashes: keep secret";
/// Challenges last only minutes. Sign-ins and decisions are left out unless the operator asks for them, because a
/// backup keeps them beyond their stated time.
pub(super) const RECORDS_BACKED_UP: [RecordKind; 6] = [
    RecordKind::Factor,
    RecordKind::Spent,
    RecordKind::Key,
    RecordKind::LostTime,
    RecordKind::KnownErasure,
    RecordKind::ImportListing,
];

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
    out: &mut (dyn Write + Send),
    progress: ProgressCallback<'_>,
) -> Result<Written, BackupError> {
    write_with(store, made_at, &[], out, progress).await
}

pub(super) async fn write_with(
    store: &dyn Store,
    made_at: Timestamp,
    further_records: &[RecordKind],
    out: &mut (dyn Write + Send),
    progress: ProgressCallback<'_>,
) -> Result<Written, BackupError> {
    let head = store.head().await?;
    let mut lines = LineWriter::new(out);
    lines.line(&Header {
        format: BACKUP.to_owned(),
        warning: WARNING.to_owned(),
        log_id: head.log_id,
        head: head.offset,
        head_hash: head.hash,
        made_at,
    })?;
    events(store, &head, &mut lines, progress).await?;
    let keys = store.installation_secrets().await?;
    let signing_key = keys.signing_key.as_ref().map(|key| Hex::new(key.expose()));
    lines.row(&Row::Installation { tag_key: Hex::new(keys.tag_key.expose()), signing_key })?;
    passwords(store, &mut lines).await?;
    for &kind in RECORDS_BACKED_UP.iter().chain(further_records) {
        records(store, kind, &mut lines).await?;
    }
    let file_digest = lines.end()?;
    Ok(Written { head, digest: file_digest.digest, bytes: file_digest.bytes })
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

async fn passwords(store: &dyn Store, lines: &mut LineWriter<'_>) -> Result<(), BackupError> {
    let mut after = None;
    loop {
        let page = store.passwords_after(after, EXPORT_ROWS_MAX).await?;
        let Some((last, _)) = page.last() else { return Ok(()) };
        after = Some(*last);
        for (user, hash) in page {
            lines.row(&Row::Password { user, hash: hash.expose().to_owned() })?;
        }
    }
}

async fn records(store: &dyn Store, kind: RecordKind, lines: &mut LineWriter<'_>) -> Result<(), BackupError> {
    let mut query = RecordQuery::of_kind(kind);
    loop {
        let page = store.records(query).await?;
        let Some(last) = page.last() else { return Ok(()) };
        query.before = Some(last.id);
        for record in page {
            lines.row(&Row::Record(record.into()))?;
        }
    }
}
