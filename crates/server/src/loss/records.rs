//! The folder `lost` in a data folder: a loss that waits for the operator, and each accepted one with its evidence.

use super::{
    Loss,
    evidence::{Evidence, Source, entries},
    files::unless_missing,
};
use crate::{
    error::{Result, ResultExt, ServerError},
    store::store_failure,
};
use charter_control::{Clock, SystemClock};
use charter_events::{LogId, Offset, Timestamp};
use charter_replace_file::{Access, replace_file};
use charter_store::{
    Store,
    as_of::{LostTime, last_complete_command},
    lost_times,
    snapshot_files::make_dir,
};
use serde::{Deserialize, Serialize};
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

const PENDING_FILE: &str = "pending.json";
const AGREEMENT_FILE: &str = "accepted.json";
/// The files that belong to an SQLite database. The database comes last, so that an interrupted move is repeated.
const SQLITE_ENDINGS: [&str; 3] = ["-wal", "-shm", ""];

/// The records of losses in a data folder.
pub struct Records {
    data: PathBuf,
}

/// What an operator has agreed to.
#[derive(Serialize, Deserialize)]
struct Agreement {
    log_id: LogId,
    first: Offset,
    last: Offset,
    accepted_at: Timestamp,
    by_restore: bool,
    reason: Option<String>,
    evidence: Vec<Evidence>,
}

impl Records {
    pub fn new(data: &Path) -> Self {
        Self { data: data.to_owned() }
    }

    fn folder(&self) -> PathBuf {
        self.data.join("lost")
    }

    fn pending_file(&self) -> PathBuf {
        self.folder().join(PENDING_FILE)
    }

    /// Stores the evidence of a loss, so that it still counts when a file is deleted or NATS is unreachable.
    pub(crate) fn remember(&self, loss: &Loss) -> Result<()> {
        let file = self.pending_file();
        write_durably(&self.folder(), &file, &loss.evidence)
            .context(format_args!("write `{}`", file.display()))
    }

    /// Whether a loss that was remembered still waits for the operator.
    pub(crate) fn is_pending(&self) -> bool {
        self.pending_file().exists()
    }

    /// Forgets the remembered loss, because it is accepted or its events are back.
    pub fn forget_pending(&self) -> Result<()> {
        if !self.is_pending() {
            return Ok(());
        }
        let file = self.pending_file();
        unless_missing(fs::remove_file(&file)).map(drop).context(format_args!("remove `{}`", file.display()))
    }

    /// Returns the evidence that was remembered.
    pub(super) fn pending(&self, unread: &mut Vec<String>) -> Result<Vec<Evidence>> {
        let file = self.pending_file();
        match unless_missing(fs::read(&file)) {
            Ok(None) => Ok(Vec::new()),
            Ok(Some(bytes)) => serde_json::from_slice(&bytes).map_err(|error| {
                ServerError::new(format!(
                    "`{}` records lost events, and can't be read: {error}",
                    file.display()
                ))
                .hint(
                    "the server's log says which events it found lost: remove the file to continue \
                     without it",
                )
            }),
            Err(error) if self.is_pending() => Err(error).context(format_args!("read `{}`", file.display())),
            Err(error) => {
                unread.push(format!("`{}`: {error}", self.folder().display()));
                Ok(Vec::new())
            }
        }
    }

    /// Returns the evidence of all accepted losses.
    pub(super) fn accepted(&self, unread: &mut Vec<String>) -> Vec<Evidence> {
        self.agreements(unread).into_iter().flat_map(|agreement| agreement.evidence).collect()
    }

    /// Returns the times whose events a log has lost without a restore. Each lasts from the last surviving command
    /// until the loss was accepted, or until another server continued the log.
    pub async fn lost_times(&self, log: &dyn Store, unread: &mut Vec<String>) -> Result<Vec<LostTime>> {
        let head = log.head().await.map_err(|error| store_failure(&error))?;
        let mut times = lost_times::read(log).await.map_err(|error| store_failure(&error))?;
        for Agreement { log_id, first, accepted_at, by_restore, .. } in self.agreements(unread) {
            let surviving = Offset::new(first.get().saturating_sub(1)).unwrap_or_default();
            if by_restore || log_id != head.log_id || surviving > head.offset {
                continue;
            }
            let before = last_complete_command(log, &head, surviving).await;
            let Some(before) = before.map_err(|error| store_failure(&error))? else { continue };
            let next = log.read(before.offset, 1).await.map_err(|error| store_failure(&error))?;
            let to = next.first().map_or(accepted_at, |event| event.recorded_at.min(accepted_at));
            let from = before.recorded_at;
            match times.iter_mut().find(|known| known.version == before.offset && known.from == from) {
                Some(known) => known.to = known.to.max(to),
                None if from < to => times.push(LostTime { version: before.offset, from, to }),
                None => {}
            }
        }
        Ok(times)
    }

    /// Like [`Self::lost_times`], and copies this folder's losses into the store, for other servers and for backups.
    pub(crate) async fn share_lost_times(&self, store: &dyn Store) -> Result<Vec<LostTime>> {
        // The search for lost events has already reported the records that can't be read.
        let times = self.lost_times(store, &mut Vec::new()).await?;
        lost_times::write(store, &times).await.map_err(|error| store_failure(&error))?;
        Ok(times)
    }

    fn agreements(&self, unread: &mut Vec<String>) -> Vec<Agreement> {
        let mut agreements = Vec::new();
        for file in entries(&self.folder(), unread).iter().map(|folder| folder.join(AGREEMENT_FILE)) {
            match read_agreement(&file) {
                Ok(agreement) => agreements.extend(agreement),
                Err(error) => unread.push(format!("`{}`: {error}", file.display())),
            }
        }
        agreements
    }

    /// Moves the files that show a loss to where no server replaces them, and records the agreement. Returns that
    /// folder. If this is interrupted, the loss still waits, and the next attempt uses the same folder.
    pub fn accept(&self, loss: &Loss, reason: Option<String>) -> Result<PathBuf> {
        self.remember(loss)?;
        let hash = loss.evidence.last().map(|one| one.hash.to_string()).unwrap_or_default();
        let kept = self.folder().join(format!("{}-{hash:.8}", loss.last));
        for one in &loss.evidence {
            self.move_file(one, &kept).context(format_args!(
                "move {} to `{}`",
                one.name(),
                kept.display()
            ))?;
        }
        let agreement = Agreement {
            log_id: loss.log_id,
            first: loss.first,
            last: loss.last,
            accepted_at: SystemClock.now(),
            by_restore: loss.is_by_restore,
            reason,
            evidence: loss.evidence.clone(),
        };
        let file = kept.join(AGREEMENT_FILE);
        write_durably(&kept, &file, &agreement).context(format_args!("write `{}`", file.display()))?;
        self.forget_pending()?;
        Ok(kept)
    }

    fn move_file(&self, evidence: &Evidence, kept: &Path) -> io::Result<()> {
        let Some(file) = &evidence.file else { return Ok(()) };
        make_dir(kept.join(file).parent().unwrap_or(kept))?;
        let endings: &[&str] = if evidence.source == Source::Tables { &SQLITE_ENDINGS } else { &[""] };
        for ending in endings {
            let mut name = file.clone().into_os_string();
            name.push(ending);
            unless_missing(move_across_devices(&self.data.join(&name), &kept.join(&name)))?;
        }
        Ok(())
    }
}

/// Moves a file, also out of a folder that is a separate mount.
fn move_across_devices(from: &Path, to: &Path) -> io::Result<()> {
    match fs::rename(from, to) {
        Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {
            fs::copy(from, to)?;
            File::open(to)?.sync_all()?;
            fs::remove_file(from)
        }
        moved => moved,
    }
}

fn read_agreement(file: &Path) -> io::Result<Option<Agreement>> {
    Ok(unless_missing(fs::read(file))?.map(|bytes| serde_json::from_slice(&bytes)).transpose()?)
}

/// Replaces a file in a folder, whole or not at all.
fn write_durably(folder: &Path, file: &Path, content: &impl Serialize) -> io::Result<()> {
    make_dir(folder)?;
    replace_file(file, &serde_json::to_vec_pretty(content)?, Access::OwnerOnly)
}
