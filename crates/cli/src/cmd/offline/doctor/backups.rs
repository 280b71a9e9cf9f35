//! Checks that the place of the backups works, and says up to which time its files can restore the installation.

use super::protection::Protection;
use crate::{
    cmd::shared::{place_verdict::PlaceVerdict, times::now, values::counted},
    exit::error_chain,
};
use charter_events::{LogId, Timestamp};
use charter_policy::Policy;
use charter_replay_tools::backup::{BackupError, Coverage, Encryption, Examiner, KeptBackup, Place};
use charter_server::{
    ServerError, TAKE_OVER_ADVICE,
    backup::{Interval, PlaceArgs},
    store::StoreLocation,
    wrapping::WrappingArgs,
};
use charter_store::{Store, restored::is_copy};

const AGE_SECONDS_MAX: u32 = 2 * 86_400;

/// The server's settings, which only its configuration can show.
#[derive(Debug, clap::Args)]
pub(super) struct BackupArgs {
    #[command(flatten)]
    place: PlaceArgs,
    #[command(flatten)]
    wrapping: WrappingArgs,
    /// How often the server takes a backup, as for `serve`
    #[arg(long, env = "CHARTER_BACKUP_EVERY", value_name = "LENGTH")]
    backup_every: Option<Interval>,
}

impl BackupArgs {
    pub(super) async fn examine(
        &self,
        location: &StoreLocation,
        store: &dyn Store,
        policy: Option<&Policy>,
    ) -> Result<Vec<Protection>, String> {
        let missing_choice =
            self.place.missing_choice(location, &self.wrapping).map(|(_, error)| with_hints(error));
        let Some(place) = self.place.place(location, &self.wrapping).map_err(with_hints)? else {
            return missing_choice.map_or_else(|| Ok(vec![without_place(policy)]), Err);
        };
        if self.place.leaves_data_folder(location)
            && is_copy(store).await.map_err(|error| error_chain(&error))?
        {
            return Err(format!("this store is a restored copy, and is not backed up: {TAKE_OVER_ADVICE}"));
        }
        let files = place.place();
        if !place.is_missing_folder() {
            files.probe().await.map_err(|error| error_chain(&error))?;
        }
        let log_id = store.head().await.map_err(|error| error_chain(&error))?.log_id;
        let coverage =
            Examiner::default().coverage(&files, store, now()).await.map_err(|error| error_chain(&error))?;
        if let Some(segment) = &coverage.foreign_segment {
            return Err(format!("no new events are backed up: {}", BackupError::Diverged(segment.clone())));
        }
        let verdict = PlaceVerdict::of(&files, log_id).await;
        if verdict.has_fault() {
            let causes = verdict.bad_files().iter().map(|file| format!("; {}", file.why));
            return Err(format!("{verdict}{}", causes.collect::<String>()));
        }
        let mut found = vec![self.age(&files, &coverage, policy)?];
        let passed_over =
            verdict.bad_files().iter().map(|it| format!("a restore would pass over a file: {}", it.why));
        let old_key_files = files.old_key_files(log_id).await.map_err(|error| error_chain(&error))?;
        let old_key_files = old_key_files
            .iter()
            .map(|name| format!("delete the old key file `{name}`: it keeps the keys of erased users"));
        let others = coverage
            .other_logs
            .iter()
            .map(|other| format!("`{files}` also has backups of another installation, log {other}"));
        let unencrypted = unencrypted_files(&files, log_id).await.map_err(|error| error_chain(&error))?;
        let advice = passed_over.chain(old_key_files).chain(others).chain(unencrypted).chain(missing_choice);
        found.extend(advice.map(Protection::Recommended));
        Ok(found)
    }

    /// Missing or old backups are a fault, unless the schedule is off, or the installation is not set up yet.
    fn age(&self, place: &Place, coverage: &Coverage, policy: Option<&Policy>) -> Result<Protection, String> {
        let is_recent = |time: Timestamp| time.plus_seconds(AGE_SECONDS_MAX) > now();
        let lack = match coverage.restorable_until() {
            Some(time) if is_recent(time) => {
                return Ok(Protection::InPlace(format!(
                    "`{place}` can restore the installation as of {time}"
                )));
            }
            Some(time) => format!("`{place}` has nothing newer than {time}"),
            None if !coverage.backups.is_empty() && !coverage.has_key_file => {
                format!("the backups in `{place}` lack their key file")
            }
            None => format!("`{place}` has no backup of this installation"),
        };
        if self.backup_every == Some(Interval::Never) {
            Ok(Protection::Recommended(format!("{lack}: remove `--backup-every none`")))
        } else if policy.is_some_and(|policy| policy.users().next().is_none()) {
            Ok(Protection::Recommended(format!("{lack}: backups begin with the first administrator")))
        } else {
            Err(format!("{lack}: start a server with these settings, and read its log"))
        }
    }
}

/// Without a place, only the log says that a backup was taken, and not whether that backup still exists.
fn without_place(policy: Option<&Policy>) -> Protection {
    Protection::Recommended(match policy.and_then(Policy::last_backup_at) {
        Some(time) => format!("the log records a backup at {time}, but `--backups` is `none`"),
        None => "`--backups` is `none`, so Charter takes no backup".to_owned(),
    })
}

/// Lists the files from before the wrapping key, which still reveal their secrets.
async fn unencrypted_files(place: &Place, log_id: LogId) -> Result<Option<String>, BackupError> {
    if !place.wrapping().wraps() {
        return Ok(None);
    }
    let backups = place.installation(log_id).await?.backups;
    let is_plain = |backup: &&KeptBackup| backup.made_at.is_some() && backup.encryption == Encryption::None;
    let mut names: Vec<String> = backups.iter().filter(is_plain).map(|backup| backup.name.clone()).collect();
    names.extend(place.unencrypted_secret_files(log_id).await?);
    Ok((!names.is_empty()).then(|| {
        format!(
            "the wrapping key does not protect {} from before it or from a server of 0.6.0: `{}`. Delete such a whole \
             backup once you have a newer one. A server replaces the other files",
            counted(names.len(), "file"),
            names.join("`, `")
        )
    }))
}

fn with_hints(error: ServerError) -> String {
    [error.message, error.hints.join("; ")].join(": ").trim_end_matches(": ").to_owned()
}
