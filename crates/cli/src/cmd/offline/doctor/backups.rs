//! Checks that the place of the backups works, and says up to which time its files can restore the installation.

use super::protection::Protection;
use crate::{cmd::shared::times::now, exit::error_chain};
use charter_events::Timestamp;
use charter_policy::Policy;
use charter_replay_tools::backup::Examiner;
use charter_server::backup::BackupPlace;
use charter_store::Store;

const AGE_SECONDS_MAX: u32 = 2 * 86_400;
const ADVICE: &str = "set `--backup-every 1d`";

/// Without a place, only the log says that a backup was taken, and not whether that backup still exists.
pub(super) async fn examine(
    place: Option<&BackupPlace>,
    store: &dyn Store,
    policy: Option<&Policy>,
) -> Result<Vec<Protection>, String> {
    let Some(place) = place else {
        let unchecked = |time| {
            format!("the log records a backup at {time}, but no `--backups` says where to look for it")
        };
        let detail = policy.and_then(Policy::last_backup_at).map(unchecked);
        return Ok(vec![Protection::Recommended(
            detail.unwrap_or_else(|| format!("`--backups` names no place: set it, and {ADVICE}")),
        )]);
    };
    let files = place.place();
    if !place.is_missing_folder() {
        files.probe().await.map_err(|error| error_chain(&error))?;
    }
    let coverage =
        Examiner::default().coverage(&files, store, now()).await.map_err(|error| error_chain(&error))?;
    if let Some(fault) = coverage.fault() {
        return Err(fault);
    }
    let is_recent = |time: Timestamp| time.plus_seconds(AGE_SECONDS_MAX) > now();
    let mut found = vec![match coverage.restorable_until() {
        Some(time) if is_recent(time) => {
            Protection::InPlace(format!("`{place}` can restore the installation as of {time}"))
        }
        Some(time) => Protection::Recommended(format!("`{place}` has nothing newer than {time}: {ADVICE}")),
        None if !coverage.backups.is_empty() && !coverage.has_key_file => {
            Protection::Recommended(format!("the backups in `{place}` lack their key file: take a backup"))
        }
        None => Protection::Recommended(format!("`{place}` has no backup of this installation: {ADVICE}")),
    }];
    if !coverage.restorable.is_complete() {
        found.push(Protection::Recommended(format!("{}: take a backup", coverage.restorable)));
    }
    let bad_files = coverage.restorable.bad_files.iter();
    found.extend(
        bad_files
            .map(|file| Protection::Recommended(format!("a restore would pass over a file: {}", file.why))),
    );
    let log_id = store.head().await.map_err(|error| error_chain(&error))?.log_id;
    for name in files.old_key_files(log_id).await.map_err(|error| error_chain(&error))? {
        found.push(Protection::Recommended(format!(
            "delete the old key file `{name}`: it keeps the keys of erased users"
        )));
    }
    let others = coverage.other_logs.iter();
    found.extend(others.map(|log_id| {
        Protection::Recommended(format!("`{place}` also has backups of another installation, log {log_id}"))
    }));
    Ok(found)
}
