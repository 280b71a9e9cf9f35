//! The newest event that a server has seen, in a file of its data folder. Snapshots are rare, and tables in a database
//! are lost together with its log. So after a crash and a failover, nothing else may show how long the log was.

use super::files::unless_missing;
use charter_control::ControlPlane;
use charter_events::{Hash, Head, LogId, Offset, Timestamp};
use charter_store::snapshot_files::make_dir;
use serde::{Deserialize, Serialize};
use std::{
    fs::{self, OpenOptions},
    io::{self, Write},
    path::{Path, PathBuf},
    time::Duration,
};

pub(super) const HEAD_FILE: &str = "head.json";
/// The file always has this size, which fits into one sector. So it is overwritten whole, also on a full disk.
const HEAD_FILE_BYTES: usize = 256;
/// The shortest time between two writes.
const WRITE_INTERVAL_MIN: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
pub(super) struct SeenHead {
    pub(super) log_id: LogId,
    pub(super) offset: Offset,
    pub(super) hash: Hash,
    pub(super) recorded_at: Timestamp,
}

pub(super) fn read_head_file(folder: &Path) -> io::Result<Option<SeenHead>> {
    let bytes = unless_missing(fs::read(folder.join(HEAD_FILE)))?;
    // It is empty if its server was killed while it created the file.
    Ok(bytes.filter(|bytes| !bytes.is_empty()).map(|bytes| serde_json::from_slice(&bytes)).transpose()?)
}

/// Returns the newest event that the server of a data folder has seen.
///
/// # Errors
/// If `head.json` exists, but can't be read.
pub fn head_in_folder(folder: &Path) -> io::Result<Option<Head>> {
    let seen = read_head_file(folder)?;
    Ok(seen.map(|SeenHead { log_id, offset, hash, recorded_at }| Head { log_id, offset, hash, recorded_at }))
}

/// Writes the published head whenever it changes, and once more when the server stops.
pub(crate) async fn keep_head_file(control: ControlPlane, folder: PathBuf) {
    let mut versions = control.versions();
    let mut written = None;
    let mut is_failing = false;
    loop {
        let is_last = control.stop_signal().is_cancelled();
        versions.mark_unchanged();
        let head = control.head();
        if written != Some(head) {
            let folder = folder.clone();
            let result = tokio::task::spawn_blocking(move || write(&folder, head)).await;
            match result.unwrap_or_else(|error| Err(io::Error::other(error))) {
                Ok(()) => written = Some(head),
                Err(_) if is_failing => {}
                Err(error) => {
                    tracing::warn!(%error, "`{HEAD_FILE}` can't be written: lost events may go unnoticed")
                }
            }
            is_failing = written != Some(head);
        }
        if is_last {
            return;
        }
        let next_write = async {
            tokio::time::sleep(WRITE_INTERVAL_MIN).await;
            // The sender lives as long as the control plane.
            if !is_failing && versions.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        };
        control.stop_signal().run_until_cancelled(next_write).await;
    }
}

fn write(folder: &Path, head: Head) -> io::Result<()> {
    let Head { log_id, offset, hash, recorded_at } = head;
    let text = serde_json::to_string(&SeenHead { log_id, offset, hash, recorded_at })?;
    make_dir(folder)?;
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.open(folder.join(HEAD_FILE))?;
    file.write_all(format!("{text:width$}\n", width = HEAD_FILE_BYTES - 1).as_bytes())?;
    file.sync_data()
}
