//! Reads the log of a backup into memory for the tools that only read. Unlike a restore, it adds no event.

use super::{
    BackupError, Contents, ProgressCallback,
    format::{BACKUP, LineReader},
    read::{BackupReader, Entry},
    stored_bytes::BackupText,
};
use charter_store::{Batch, Key32, LogStore, MemoryStore, WrappingKeys, as_of::LostTime, lost_times};
use std::io::{self, BufRead};

pub struct LoadedBackup {
    pub log: MemoryStore,
    pub contents: Contents,
    /// The key by which a user is found from their name, unless it needs another wrapping key.
    pub tag_key: Option<Key32>,
    /// The losses that operators had accepted.
    pub lost_times: Vec<LostTime>,
}

/// Whether the input begins as a backup does. Nothing is consumed.
///
/// # Errors
/// If the input can't be read.
pub fn is_backup(input: &mut (dyn BufRead + Send)) -> io::Result<bool> {
    let mut start = input.fill_buf()?;
    Ok(LineReader::new(BackupText::open(&mut start)?).first(&BACKUP).is_ok())
}

/// Checks a backup, and returns its log.
///
/// # Errors
/// As [`check`](super::check).
pub async fn load(
    input: &mut (dyn BufRead + Send),
    wrapping: &WrappingKeys,
    progress: ProgressCallback<'_>,
) -> Result<LoadedBackup, BackupError> {
    let mut file = BackupReader::begin(input, wrapping)?;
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
            Entry::Password { .. } | Entry::Encrypted => {}
        }
        if !events.is_empty() && file.between_commands() {
            append.write(&Batch { events: std::mem::take(&mut events), ..Batch::default() }).await?;
        }
    }
    append.commit().await?;
    Ok(LoadedBackup { log, contents: file.contents()?, tag_key, lost_times: lost })
}
