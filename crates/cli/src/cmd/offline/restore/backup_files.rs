//! Finds and verifies the backup to begin with, its key file, and the place that may have later events.

use super::args::Args;
use crate::{
    app::App,
    cmd::host::backup::{open_verified, read_keys_file, verify_open},
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_events::LogId;
use charter_replay_tools::{
    backup::{BackupError, Installation, KeptBackup, Place, UserKeys, Verified},
    roll_forward::{Kept, choose_backup},
};
use std::{fs::File, path::Path};

pub(super) struct BackupFiles {
    pub(super) name: String,
    pub(super) file: File,
    pub(super) verified: Verified,
    pub(super) keys: Option<UserKeys>,
    /// The configured place, if it has backups or segments of this installation.
    pub(super) place: Option<FilesInPlace>,
    /// Why the configured place could not be read, although the backup could.
    pub(super) place_failure: Option<String>,
    /// Why the key file beside the backup could not be opened.
    missing_keys: Option<Failure>,
}

pub(super) struct FilesInPlace {
    pub(super) place: Place,
    pub(super) installation: Installation,
}

impl BackupFiles {
    pub(super) async fn open(app: &App, args: &Args) -> Outcome<Self> {
        let is_bare_name =
            |path: &Path| KeptBackup::named(&path.to_string_lossy(), None).is_some() && !path.exists();
        let is_log_id = |path: &Path| path.to_string_lossy().parse::<LogId>().is_ok() && !path.exists();
        let mut backup = match args.file.as_deref().filter(|path| !is_bare_name(path) && !is_log_id(path)) {
            Some(path) => Self::at_path(app, args, path).await?,
            None => Self::from_place(app, args).await?,
        };
        if let Some(path) = &args.keys {
            backup.keys = Some(read_keys_file(path)?);
        }
        let log_id = backup.log_id();
        if let Some(keys) = backup.keys.as_ref().filter(|keys| keys.log_id != log_id) {
            let error = BackupError::OtherKeys { keys: keys.log_id, backup: log_id };
            return Err(Failure::new(Exit::Conflict, error_chain(&error)));
        }
        Ok(backup)
    }

    pub(super) const fn log_id(&self) -> LogId {
        self.verified.contents.head.log_id
    }

    async fn at_path(app: &App, args: &Args, path: &Path) -> Outcome<Self> {
        let (file, verified) = open_verified(app, path)?;
        let name = path.display().to_string();
        let mut backup =
            Self { name, file, verified, keys: None, place: None, place_failure: None, missing_keys: None };
        let Some(place) = args.place.place(&args.store.location()?)?.map(|it| it.place()) else {
            return Ok(backup);
        };
        match place.installation(backup.log_id()).await {
            Ok(installation) if installation.backups.is_empty() && installation.segments.is_empty() => {}
            Ok(installation) => backup.place = Some(FilesInPlace { place, installation }),
            Err(error) if args.take_over || args.until.is_some() => {
                return Err(
                    unreadable(&error).hint("if the place of the backups is lost, add `--backups none`")
                );
            }
            Err(error) => backup.place_failure = Some(error_chain(&error)),
        }
        Ok(backup)
    }

    async fn from_place(app: &App, args: &Args) -> Outcome<Self> {
        let place = args.place.required_place(&args.store.location()?)?.place();
        let given = args.file.as_deref().map(Path::to_string_lossy);
        let installation = choose_installation(&place, given.as_deref()).await?;
        let chosen =
            match installation.backups.iter().find(|backup| Some(backup.name.as_str()) == given.as_deref()) {
                Some(named) => Some(named),
                None => choose_backup(&place, &installation, &args.goal())
                    .await
                    .map_err(|error| unreadable(&error))?,
            };
        let first_segment = installation.segments.first().map(|segment| &segment.name);
        let name = chosen.map(|backup| &backup.name).or(first_segment).cloned().unwrap_or_default();
        let mut file = match chosen {
            Some(backup) => place.open_backup(backup).await.map_err(|error| unreadable(&error))?,
            None => beginning_of_segments(&place, &installation).await?,
        };
        let verified = verify_open(app, &mut file, Path::new(&name))?;
        let mut backup =
            Self { name, file, verified, keys: None, place: None, place_failure: None, missing_keys: None };
        if args.keys.is_none() {
            let log_id = installation.log_id;
            let found = place.keys(log_id).await;
            match found
                .and_then(|keys| keys.ok_or_else(|| BackupError::Missing(place.key_file_address(log_id))))
            {
                Ok(keys) => backup.keys = Some(keys),
                Err(error) => backup.missing_keys = Some(unreadable(&error)),
            }
        }
        backup.place = Some(FilesInPlace { place, installation });
        Ok(backup)
    }

    /// A restore without keys loses all names for good, so it must not happen by accident.
    pub(super) fn require_keys(&mut self, args: &Args) -> Outcome<()> {
        if let Some(failure) = self.missing_keys.take() {
            return Err(failure
                .hint("name the key file with `--keys`")
                .hint("if it is lost, give the backup as a path: users then have no names"));
        }
        let option = match args.kept() {
            Kept::Nothing => return Ok(()),
            Kept::Passwords => "--keep-passwords",
            Kept::Credentials => "--keep-credentials",
        };
        if self.keys.is_none() {
            return Err(
                Failure::usage(format!("`{option}` needs the key file")).hint("name it with `--keys`")
            );
        }
        Ok(())
    }
}

/// `given` is the name of a backup, or the id of a log.
async fn choose_installation(place: &Place, given: Option<&str>) -> Outcome<Installation> {
    let mut installations = place.list().await.map_err(|error| unreadable(&error))?;
    if let Some(given) = given {
        installations.retain(|it| {
            it.log_id.to_string() == given || it.backups.iter().any(|backup| backup.name == given)
        });
    }
    if installations.len() > 1 {
        let failure = Failure::usage(format!(
            "`{place}` has backups of several installations: name the log to restore"
        ));
        let described =
            installations.iter().map(|it| format!("`{}` has {} events", it.log_id, it.last_offset()));
        return Err(described.fold(failure, Failure::hint));
    }
    installations.pop().ok_or_else(|| {
        let what = if given.is_some() { "no backup of that name" } else { "no backup" };
        Failure::error(format!("`{place}` has {what}")).hint("give the path of the backup file")
    })
}

async fn beginning_of_segments(place: &Place, installation: &Installation) -> Outcome<File> {
    let log_id = installation.log_id;
    if installation.segments.is_empty() {
        return Err(Failure::error(format!(
            "`{place}` has no backup of the current history that is old enough"
        ))
        .hint("`charter system backup ls` shows the backups"));
    }
    let secrets = place.secrets(log_id).await;
    let secrets = secrets
        .and_then(|found| found.ok_or_else(|| BackupError::Missing(place.secrets_file_address(log_id))));
    let secrets = secrets.map_err(|error| {
        unreadable(&error).hint("without a whole backup, only this file has the installation's keys")
    })?;
    place.first_backup(installation, &secrets).await.map_err(|error| unreadable(&error))
}

pub(super) fn unreadable(error: &BackupError) -> Failure {
    Failure::error(format!("nothing was changed: {}", error_chain(error)))
}
