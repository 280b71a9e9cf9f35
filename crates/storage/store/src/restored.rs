//! What a restore notes beside the log: whether the store is only a copy, and which sign-ins and decisions it lacks.

use crate::{
    as_of::{LostTime, event_at},
    error::StoreError,
    records::{Record, RecordKind, RecordValue},
    secrets::{SecretStore, SecretWrite},
};
use charter_events::{Offset, Timestamp};
use uuid::Uuid;

fn note(kind: RecordKind, id: Uuid, created_at: Timestamp) -> SecretWrite {
    let value = RecordValue::new(Vec::new());
    SecretWrite::PutRecord(Record { kind, id, user: None, created_at, expires_at: None, value })
}

/// Marks a store as a copy. No backup has the mark.
pub fn mark_as_copy(now: Timestamp) -> SecretWrite {
    note(RecordKind::CopyMark, Uuid::nil(), now)
}

/// Whether the store was restored without replacing its installation.
///
/// # Errors
/// If the records can't be read.
pub async fn is_copy(store: &dyn SecretStore) -> Result<bool, StoreError> {
    Ok(store.record(RecordKind::CopyMark, Uuid::nil()).await?.is_some())
}

/// Notes that the store is the installation from now on.
///
/// # Errors
/// If the records can't be written.
pub async fn remove_copy_mark(store: &dyn SecretStore) -> Result<(), StoreError> {
    store.write_secrets(&[SecretWrite::RemoveRecord { kind: RecordKind::CopyMark, id: Uuid::nil() }]).await
}

/// Notes that the restore with this command id has brought back the sign-ins and decisions up to a time.
pub fn note_records_until(restore: Uuid, time: Timestamp) -> SecretWrite {
    note(RecordKind::LostRecords, restore, time)
}

/// Returns the time whose sign-ins and decisions the restore at an offset has lost. An earlier release did not note
/// which records it restored, so its restore may have lost all records since the first event.
///
/// # Errors
/// If the log or the records can't be read.
pub async fn lost_records(store: &dyn crate::Store, restore: Offset) -> Result<LostTime, StoreError> {
    let event = event_at(store, restore).await?;
    let from = match store.record(RecordKind::LostRecords, event.command.command_id.as_uuid()).await? {
        Some(note) => note.created_at,
        None => store.read(Offset::ZERO, 1).await?.first().map_or(event.recorded_at, |it| it.recorded_at),
    };
    Ok(LostTime { version: restore, from, to: event.recorded_at })
}
