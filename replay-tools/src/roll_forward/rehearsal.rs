//! Says what a restore from only the place would lack, by doing all that the restore does before it writes. So the
//! doctor and the listing can't disagree with a restore.

use super::{Goal, Recovery, RecoveryError, Sources, choose_backup, start_of_segments};
use crate::backup::{BackupError, BadFiles, Place};
use charter_events::{LogId, Timestamp};

/// Returns `None` if the place has no file of this log.
///
/// # Errors
/// If the restore would be refused.
pub async fn rehearse(
    place: &Place,
    log_id: LogId,
    now: Timestamp,
) -> Result<Option<Recovery>, RecoveryError> {
    let goal = Goal::default();
    let installation = place.installation(log_id).await?;
    let mut bad = BadFiles::default();
    let start = match choose_backup(place, &installation, &goal, &mut bad, &mut |_| true).await? {
        Some(start) => Some(start),
        None => start_of_segments(place, &installation).await?,
    };
    let Some(mut start) = start else {
        let Some(backup) = installation.backups.last() else { return Ok(None) };
        let why = bad
            .files
            .first()
            .map_or_else(|| format!("`{}` is of another history", backup.name), |it| it.why.clone());
        return Err(BackupError::NoUsableBackup(why).into());
    };
    // A server may have merged segments while the backup was verified.
    let installation = place.installation(log_id).await?;
    let mut sources = Sources::new(start.verified, &std::env::temp_dir())?;
    sources.read_key_file(place, &goal).await?;
    sources.read_place(place, &installation, bad).await?;
    sources.read_later_backups(place, &installation).await?;
    sources.recover(&mut start.file, &goal, now).map(Some)
}
