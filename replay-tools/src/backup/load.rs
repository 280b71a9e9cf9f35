//! Reads the log of a backup into memory for the tools that only read. Unlike a restore, it adds no event.

use super::{
    BackupError, Contents, ProgressCallback,
    format::BACKUP,
    read::{BackupReader, Entry},
};
use charter_store::{Batch, Key32, LogStore, MemoryStore, as_of::LostTime, lost_times};
use std::io::{self, BufRead};

pub struct LoadedBackup {
    pub log: MemoryStore,
    pub contents: Contents,
    /// The key by which a user is found from their name.
    pub tag_key: Option<Key32>,
    /// The losses that operators had accepted.
    pub lost_times: Vec<LostTime>,
}

/// Whether the input begins as a backup does. Nothing is consumed.
///
/// # Errors
/// If the input can't be read.
pub fn is_backup(input: &mut (dyn BufRead + Send)) -> io::Result<bool> {
    Ok(input.fill_buf()?.starts_with(format!("{{\"format\":\"{BACKUP}\"").as_bytes()))
}

/// Checks a backup, and returns its log.
///
/// # Errors
/// As [`check`](super::check).
pub async fn load(
    input: &mut (dyn BufRead + Send),
    progress: ProgressCallback<'_>,
) -> Result<LoadedBackup, BackupError> {
    let mut file = BackupReader::begin(input)?;
    let mut events = Vec::new();
    let mut tag_key = None;
    let mut lost = Vec::new();
    let log = MemoryStore::default();
    log.adopt_log_id(file.empty().log_id).await?;
    let mut append = log.append().await?;
    while let Some(entry) = file.next()? {
        file.report_progress(&entry, progress)?;
        match entry {
            Entry::Event(event) => events.push(event),
            Entry::Installation { tag_key: key, .. } => tag_key = Some(Key32::new(key.bytes())),
            Entry::Record(record) => lost.extend(lost_times::from_record(&record)),
            Entry::Password { .. } => {}
        }
        if !events.is_empty() && file.between_commands() {
            append.write(&Batch { events: std::mem::take(&mut events), ..Batch::default() }).await?;
        }
    }
    append.commit().await?;
    Ok(LoadedBackup { log, contents: file.contents()?, tag_key, lost_times: lost })
}
