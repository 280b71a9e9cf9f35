//! Finds and verifies the backup and its key file.

use super::args::Args;
use crate::{
    app::App,
    cmd::{
        host::backup::{open_verified, read_keys_file, read_open_keys, verify_open},
        shared::times::now,
    },
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_control::{KeyRing, decrypt_profile};
use charter_events::{SealedProfile, UserId};
use charter_replay_tools::backup::{BackupError, KeptBackup, UserKeys, Verified};
use charter_server::{
    backup::BackupPlace,
    store::store_failure,
    wrapping::{WrappingArgs, missing_wrapping_key},
};
use charter_store::BoxError;
use std::{fs::File, path::Path};

pub(super) struct BackupFiles {
    pub(super) name: String,
    pub(super) file: File,
    pub(super) verified: Verified,
    pub(super) keys: Option<UserKeys>,
    /// Why the key file beside the backup could not be opened.
    missing_keys: Option<Failure>,
}

impl BackupFiles {
    pub(super) async fn open(app: &App, args: &Args) -> Outcome<Self> {
        let is_bare_name =
            |path: &Path| KeptBackup::named(&path.to_string_lossy(), None).is_some() && !path.exists();
        let mut backup = match args.file.as_deref().filter(|path| !is_bare_name(path)) {
            Some(path) => {
                let (file, verified) = open_verified(app, path)?;
                Self { name: path.display().to_string(), file, verified, keys: None, missing_keys: None }
            }
            None => Self::from_place(app, args).await?,
        };
        if let Some(path) = &args.keys {
            backup.keys = Some(read_keys_file(path)?);
        }
        let log_id = backup.verified.contents.head.log_id;
        if let Some(keys) = backup.keys.as_ref().filter(|keys| keys.log_id != log_id) {
            let error = BackupError::OtherKeys { keys: keys.log_id, backup: log_id };
            return Err(Failure::new(Exit::Conflict, error_chain(&error)));
        }
        if !args.lost_wrapping_key {
            require_wrapping_key(&backup.verified, &args.wrapping)?;
        }
        Ok(backup)
    }

    async fn from_place(app: &App, args: &Args) -> Outcome<Self> {
        let place = args.place.required_place(&args.store.location()?)?;
        let chosen = choose(&place, args.file.as_deref()).await?;
        let mut file = place.open(&chosen).await.map_err(|error| unreadable(&chosen.name, &error))?;
        let verified = verify_open(app, &mut file, Path::new(&chosen.name))?;
        let mut backup = Self { name: chosen.name, file, verified, keys: None, missing_keys: None };
        if args.keys.is_none() {
            let address = place.key_file_address(chosen.log_id);
            match place.open_key_file(chosen.log_id).await {
                Ok(file) => backup.keys = Some(read_open_keys(file, Path::new(&address))?),
                Err(error) => backup.missing_keys = Some(unreadable(&address, &error)),
            }
        }
        Ok(backup)
    }

    /// A restore without keys loses all names for good, so it must not happen by accident.
    pub(super) fn require_keys(&mut self, args: &Args) -> Outcome<()> {
        if let Some(failure) = self.missing_keys.take() {
            return Err(failure
                .hint("name the key file with `--keys`")
                .hint("if it is lost, give the backup as a path: users then have no names"));
        }
        if args.keep_passwords && self.keys.is_none() {
            return Err(Failure::usage("`--keep-passwords` needs the key file").hint("name it with `--keys`"));
        }
        Ok(())
    }

    pub(super) fn username(&self, user: UserId, profile: &SealedProfile) -> Option<String> {
        let file = self.keys.as_ref()?;
        Some(decrypt_profile(file.log_id, user, file.keys.get(&user)?, &profile.sealed)?.username.to_string())
    }
}

async fn choose(place: &BackupPlace, name: Option<&Path>) -> Outcome<KeptBackup> {
    let mut backups = place.list().await.map_err(|error| unreadable(&place.to_string(), &error))?;
    backups.retain(|backup| name.is_none_or(|name| name == Path::new(&backup.name)));
    // A backup whose time can't be read may be the newest. It is chosen, so that its damage is reported.
    let newest =
        backups.iter().max_by_key(|backup| (backup.made_at.is_none(), backup.made_at, backup.offset));
    let Some(newest) = newest else {
        let what = if name.is_some() { "no backup of that name" } else { "no backup" };
        return Err(Failure::error(format!("`{place}` has {what}")).hint("give the path of the backup file"));
    };
    if backups.iter().any(|backup| backup.log_id != newest.log_id) {
        return Err(Failure::usage(format!("`{place}` has backups of several installations"))
            .hint(format!("name the backup, such as `{}`", newest.name)));
    }
    Ok(newest.clone())
}

fn unreadable(address: &str, error: &BoxError) -> Failure {
    Failure::error(format!("can't read `{address}`: {}", error_chain(error.as_ref())))
}

/// Refuses a backup with keys that a server could not use.
fn require_wrapping_key(verified: &Verified, wrapping: &WrappingArgs) -> Outcome<()> {
    let ring = KeyRing::of_records(&verified.key_records, &wrapping.keys()?)
        .map_err(|error| store_failure(&error))?;
    ring.require_unwrapped(now())
        .map_err(|error| missing_wrapping_key(&error).hint("if it is lost, use `--lost-wrapping-key`").into())
}
