//! What has seen an event of a log, and how that is read.

use super::{
    files::unless_missing,
    head_file::{HEAD_FILE, read_head_file},
};
use crate::{
    error::{Result, ServerError, error_chain},
    store::StoreLocation,
};
use charter_events::{Hash, LogId, Offset, Timestamp};
use charter_store::{BoxError, Store, StoreError, snapshot_files::SnapshotFiles};
use charter_transparency::{Checkpoint, NOTE_BYTES_MAX, SignedNote};
use serde::{Deserialize, Serialize};
use std::{
    fs::{self, File},
    io::Read,
    path::{Path, PathBuf},
};

/// The folder in a data folder in which operators put signed checkpoints.
const CHECKPOINTS: &str = "checkpoints";
const SNAPSHOTS: &str = "snapshots";
const TABLES_FILE: &str = "tables.db";

/// Proof that a log had a certain event. It is ordered by offset.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Evidence {
    pub(super) offset: Offset,
    pub(super) log_id: LogId,
    /// The hash of the event. For a checkpoint, the root of the tree up to it.
    pub(super) hash: Hash,
    pub(super) source: Source,
    /// The file, relative to the data folder. `None` for the stream, and for tables in a database.
    pub(super) file: Option<PathBuf>,
    /// When the event was recorded, if the source says so.
    pub(super) recorded_at: Option<Timestamp>,
    /// The first offset at which the source differs from the log, if it has earlier events to compare.
    pub(super) differs_from: Option<Offset>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Source {
    HeadFile,
    Snapshot,
    Tables,
    Checkpoint,
    Stream,
}

impl Evidence {
    pub(super) const fn new(source: Source, log_id: LogId, offset: Offset, hash: Hash) -> Self {
        Self { offset, log_id, hash, source, file: None, recorded_at: None, differs_from: None }
    }

    fn in_file(self, file: impl Into<PathBuf>) -> Self {
        Self { file: Some(file.into()), ..self }
    }

    pub(super) fn name(&self) -> String {
        match (&self.file, self.source) {
            (Some(file), _) => format!("`{}`", file.display()),
            (None, Source::Stream) => "the stream".to_owned(),
            (None, _) => "the tables".to_owned(),
        }
    }

    /// Whether this is among the evidence that an operator has agreed to. Files never are: an agreement moves them.
    pub(super) fn is_among(&self, accepted: &[Self]) -> bool {
        let is_same = |other: &Self| other.source == self.source && other.hash == self.hash;
        self.file.is_none() && accepted.iter().any(is_same)
    }
}

/// Returns what servers have written into the data folder.
pub(super) fn of_own_files(location: &StoreLocation, unread: &mut Vec<String>) -> Vec<Evidence> {
    let folder = location.data_folder();
    let mut found = Vec::new();
    match read_head_file(folder) {
        Ok(None) => {}
        Ok(Some(head)) => {
            let seen =
                Evidence::new(Source::HeadFile, head.log_id, head.offset, head.hash).in_file(HEAD_FILE);
            found.push(Evidence { recorded_at: Some(head.recorded_at), ..seen });
        }
        Err(error) => unread.push(format!("`{HEAD_FILE}`: {error}")),
    }
    for (path, header) in SnapshotFiles::new(folder.join(SNAPSHOTS)).headers() {
        let file = Path::new(SNAPSHOTS).join(path.file_name().unwrap_or_default());
        found.push(Evidence::new(Source::Snapshot, header.log_id, header.offset, header.hash).in_file(file));
    }
    if !location.is_shared() {
        match charter_store_sqlite::tables_checkpoint(folder) {
            Ok(None) => {}
            Ok(Some(at)) => {
                found.push(Evidence::new(Source::Tables, at.log_id, at.offset, at.hash).in_file(TABLES_FILE));
            }
            Err(error) => unread.push(format!("`{TABLES_FILE}`: {}", error_chain(&error))),
        }
    }
    found.retain(|one| one.offset > Offset::ZERO);
    found
}

/// Returns how far the active tables of a database are.
pub(super) async fn of_tables_in_database(store: &dyn Store, unread: &mut Vec<String>) -> Option<Evidence> {
    let generations = match store.generations().await {
        Ok(generations) => generations,
        Err(StoreError::Refused(_)) => return None,
        Err(error) => {
            unread.push(format!("the tables: {}", error_chain(&error)));
            return None;
        }
    };
    let at =
        generations.iter().filter(|one| one.active).map(|one| one.checkpoint).max_by_key(|at| at.offset)?;
    (at.offset > Offset::ZERO).then(|| Evidence::new(Source::Tables, at.log_id, at.offset, at.hash))
}

/// Returns the signed checkpoints that an operator has put into the data folder. They are trusted like its other files,
/// so their signatures are not checked. A file that is no checkpoint is an error, because it was meant to be one.
pub(super) fn of_checkpoints(folder: &Path, unread: &mut Vec<String>) -> Result<Vec<Evidence>> {
    let mut found = Vec::new();
    for path in entries(&folder.join(CHECKPOINTS), unread) {
        let name = path.file_name().unwrap_or_default();
        // Such as the links that Kubernetes keeps beside the files of a mounted volume.
        if name.as_encoded_bytes().starts_with(b".") {
            continue;
        }
        let checkpoint = read_checkpoint(&path).map_err(|error| {
            ServerError::new(format!(
                "`{}` is no checkpoint: {}",
                path.display(),
                error_chain(error.as_ref())
            ))
            .hint("replace it with the output of `charter audit log checkpoint`, or remove it")
        })?;
        found.push(checkpoint.in_file(Path::new(CHECKPOINTS).join(name)));
    }
    Ok(found)
}

fn read_checkpoint(path: &Path) -> Result<Evidence, BoxError> {
    let mut text = String::new();
    File::open(path)?.take(NOTE_BYTES_MAX as u64 + 1).read_to_string(&mut text)?;
    let checkpoint = Checkpoint::from_note(&text.parse::<SignedNote>()?)?;
    let log_id = checkpoint.origin.strip_prefix("charter/").and_then(|id| id.parse::<LogId>().ok());
    let log_id = log_id.ok_or("it names no log of Charter")?;
    let offset = checkpoint.head().filter(|head| *head > Offset::ZERO);
    let offset = offset.ok_or("no log has its size")?;
    Ok(Evidence::new(Source::Checkpoint, log_id, offset, checkpoint.root))
}

/// Lists a folder that may be missing.
pub(super) fn entries(folder: &Path, unread: &mut Vec<String>) -> Vec<PathBuf> {
    let listed = fs::read_dir(folder).and_then(|all| all.map(|entry| Ok(entry?.path())).collect());
    match unless_missing(listed) {
        Ok(paths) => paths.unwrap_or_default(),
        Err(error) => {
            unread.push(format!("`{}`: {error}", folder.display()));
            Vec::new()
        }
    }
}
