//! Finds and verifies the backup to begin with, its key file, and the place that may have later events.

use super::{args::Args, questions};
use crate::{
    app::App,
    cmd::host::backup::{open_verified, verify_open, while_verifying},
    exit::{Failure, Outcome, error_chain},
};
use charter_events::LogId;
use charter_replay_tools::{
    backup::{BackupError, BadFiles, Installation, KeptBackup, Place, Verified},
    roll_forward::{Kept, Start, choose_backup, start_of_segments},
};
use std::{fs::File, path::Path};

pub(super) struct BackupFiles {
    pub(super) name: String,
    pub(super) file: File,
    pub(super) verified: Verified,
    /// Whether the backup was found in the place, and so has its key file beside it.
    pub(super) is_from_place: bool,
    /// The newer backups that were passed over.
    pub(super) bad_files: BadFiles,
    /// The configured place, if it has backups or segments of this installation.
    pub(super) place: Option<FilesInPlace>,
    /// Why the configured place could not be read, although the backup could.
    pub(super) place_failure: Option<String>,
}

pub(super) struct FilesInPlace {
    pub(super) place: Place,
    pub(super) installation: Installation,
}

impl BackupFiles {
    pub(super) async fn open(app: &App, args: &Args) -> Outcome<Self> {
        let Some(path) = args.file.as_deref() else { return Self::from_place(app, args, None).await };
        match name_in_place(path) {
            Some(name) => Self::from_place(app, args, Some(&name)).await,
            None => Self::at_path(app, args, path).await,
        }
    }

    fn new(start: Start) -> Self {
        let Start { name, file, verified } = start;
        Self {
            name,
            file,
            verified,
            is_from_place: false,
            bad_files: BadFiles::default(),
            place: None,
            place_failure: None,
        }
    }

    pub(super) const fn log_id(&self) -> LogId {
        self.verified.contents.head.log_id
    }

    async fn at_path(app: &App, args: &Args, path: &Path) -> Outcome<Self> {
        let (file, verified) = open_verified(app, path, &args.wrapping.keys()?)?;
        require_wrapping_key(args, verified.encryption.require_key("the backup"))?;
        let mut backup = Self::new(Start { name: path.display().to_string(), file, verified });
        let Some(place) = args.backup_place()?.map(|it| it.place()) else {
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

    async fn from_place(app: &App, args: &Args, given: Option<&str>) -> Outcome<Self> {
        let place = args.place.required_place(&args.store.location()?, &args.wrapping)?.place();
        let installation = choose_installation(app, args, &place, given).await?;
        // Without the key, each backup would be passed over, and the cause be named last.
        require_wrapping_key(args, place.keys(installation.log_id).await.map(drop))?;
        let mut bad_files = BadFiles::default();
        let start = match installation.backups.iter().find(|backup| Some(backup.name.as_str()) == given) {
            Some(named) => {
                let mut file = place.open_backup(named).await.map_err(|error| unreadable(&error))?;
                require_wrapping_key(args, named.encryption.require_key("the backup"))?;
                let verified = verify_open(app, &mut file, Path::new(&named.name), place.wrapping())?;
                Start { name: named.name.clone(), file, verified }
            }
            None => {
                let goal = args.goal();
                let choosing = while_verifying(app, async |progress| {
                    choose_backup(&place, &installation, &goal, &mut bad_files, progress).await
                });
                match choosing.await.map_err(|error| unreadable(&error))? {
                    Some(start) => start,
                    None => beginning_of_segments(&place, &installation).await.map_err(|failure| {
                        bad_files.files.iter().map(|file| file.why.clone()).fold(failure, Failure::hint)
                    })?,
                }
            }
        };
        // A server may have merged segments while the backup was verified.
        let installation =
            place.installation(installation.log_id).await.map_err(|error| unreadable(&error))?;
        Ok(Self {
            is_from_place: true,
            bad_files,
            place: Some(FilesInPlace { place, installation }),
            ..Self::new(start)
        })
    }

    pub(super) const fn has_key_file(&self, args: &Args) -> bool {
        self.is_from_place || args.keys.is_some()
    }

    pub(super) fn require_keys(&self, args: &Args) -> Outcome<()> {
        let option = match args.kept() {
            Kept::Nothing => return Ok(()),
            Kept::Passwords => "--keep-passwords",
            Kept::Credentials => "--keep-credentials",
        };
        if !self.has_key_file(args) {
            return Err(
                Failure::usage(format!("`{option}` needs the key file")).hint("name it with `--keys`")
            );
        }
        Ok(())
    }
}

/// Returns the name of a backup or the id of a log, unless the argument is the path of a file. The address that a
/// backup in a bucket was reported with counts as its name.
fn name_in_place(argument: &Path) -> Option<String> {
    let text = argument.to_string_lossy();
    let name = if text.contains("://") { text.split('?').next()?.rsplit('/').next()? } else { &text };
    let is_name = KeptBackup::named(name, None).is_some() || name.parse::<LogId>().is_ok();
    (is_name && !argument.exists()).then(|| name.to_owned())
}

/// Fails only if a file needs another wrapping key. Its other faults are reported when it is used.
fn require_wrapping_key(args: &Args, read: Result<(), BackupError>) -> Outcome<()> {
    match read {
        Err(error @ BackupError::OtherWrappingKey(_)) if !args.lost_wrapping_key => Err(unreadable(&error)
            .hint("if the key is lost, `--lost-wrapping-key` restores the events without names and secrets")),
        _ => Ok(()),
    }
}

/// `given` is the name of a backup, or the id of a log.
async fn choose_installation(
    app: &App,
    args: &Args,
    place: &Place,
    given: Option<&str>,
) -> Outcome<Installation> {
    let mut installations = place.list().await.map_err(|error| unreadable(&error))?;
    if let Some(given) = given {
        installations.retain(|it| {
            it.log_id.to_string() == given || it.backups.iter().any(|backup| backup.name == given)
        });
    }
    if installations.len() > 1 {
        let describe = |it: &Installation| format!("`{}` has {} events", it.log_id, it.last_offset());
        let situation = format!("`{place}` has backups of several installations");
        if questions::can_ask(app, args) {
            return questions::choose(
                app,
                &format!("{situation}. Which log shall be restored?"),
                installations,
                describe,
            );
        }
        let failure = Failure::usage(format!("{situation}: name the log to restore"));
        return Err(installations.iter().map(describe).fold(failure, Failure::hint));
    }
    installations.pop().ok_or_else(|| {
        let what = if given.is_some() { "no backup of that name" } else { "no backup" };
        Failure::error(format!("`{place}` has {what}")).hint("give the path of the backup file")
    })
}

async fn beginning_of_segments(place: &Place, installation: &Installation) -> Outcome<Start> {
    let start = start_of_segments(place, installation).await.map_err(|error| {
        unreadable(&error)
            .hint("without a whole backup, a restore needs the first segment and the secrets file")
    })?;
    start.ok_or_else(|| {
        Failure::error(format!("`{place}` has no intact backup of the current history that is old enough"))
            .hint("`charter system backup ls` shows the backups")
    })
}

pub(super) fn unreadable(error: &BackupError) -> Failure {
    Failure::error(format!("nothing was changed: {}", error_chain(error)))
}
