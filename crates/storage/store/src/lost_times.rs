//! Keeps the losses that operators have accepted beside the log, so that every server and every backup knows them.

use crate::{
    as_of::LostTime,
    error::StoreError,
    records::{Record, RecordKind, RecordQuery, RecordValue},
    secrets::{SecretStore, SecretWrite},
};
use charter_events::{Offset, Timestamp};
use uuid::Uuid;

/// Returns the record of a loss. Its id holds the version and the start, so all servers that saw the loss write the
/// same record. The record's own time is the end of the loss.
pub fn to_record(lost: &LostTime) -> Record {
    Record {
        kind: RecordKind::LostTime,
        id: Uuid::from_u64_pair(lost.version.get(), lost.from.as_micros().cast_unsigned()),
        user: None,
        created_at: lost.to,
        expires_at: None,
        value: RecordValue::new(Vec::new()),
    }
}

/// Returns `None` for a record that is not of a loss.
pub fn from_record(record: &Record) -> Option<LostTime> {
    let (version, from) = (record.kind == RecordKind::LostTime).then(|| record.id.as_u64_pair())?;
    Some(LostTime {
        version: Offset::new(version)?,
        from: Timestamp::from_micros(from.cast_signed())?,
        to: record.created_at,
    })
}

/// Records losses. A loss that is already recorded is replaced.
///
/// # Errors
/// If a record can't be written.
pub async fn write(store: &dyn SecretStore, times: &[LostTime]) -> Result<(), StoreError> {
    for lost in times {
        store.write_secrets(&[SecretWrite::PutRecord(to_record(lost))]).await?;
    }
    Ok(())
}

/// Returns all recorded losses.
///
/// # Errors
/// If the records can't be read.
pub async fn read(store: &dyn SecretStore) -> Result<Vec<LostTime>, StoreError> {
    let mut query = RecordQuery::of_kind(RecordKind::LostTime);
    let mut times = Vec::new();
    loop {
        let page = store.records(query).await?;
        times.extend(page.iter().filter_map(from_record));
        if page.len() < query.rows_max() {
            return Ok(times);
        }
        query.before = page.last().map(|record| record.id);
    }
}
