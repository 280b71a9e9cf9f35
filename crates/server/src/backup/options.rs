//! The options that say where backups are kept, and the choices that an operator must make for them.

use super::{
    in_bucket::BucketFiles,
    place::{BackupPlace, Target},
};
use crate::{
    error::{Result, ServerError},
    input::path_or_empty,
    store::StoreLocation,
    wrapping::WrappingArgs,
};
use charter_deploy_bucket::Bucket;
use charter_replay_tools::backup::Place;
use std::{
    path::{Component, Path, PathBuf, absolute},
    sync::Arc,
};

#[derive(Debug, Clone, clap::Args)]
pub struct PlaceArgs {
    /// Where backups are kept: a folder, or an S3 address with credentials from the `AWS_…` variables. By default
    /// `backups` in the data folder. With PostgreSQL you must set it. `none` says that you take backups in another way
    #[arg(long, env = "CHARTER_BACKUPS", value_name = "FOLDER", value_parser = path_or_empty())]
    pub(super) backups: Option<PathBuf>,
    /// File or S3 address for the users' keys, which each backup replaces; by default beside the backups. Keep no older
    /// copy: it decrypts the names of users who were erased since
    #[arg(long, env = "CHARTER_BACKUP_KEYS", value_name = "FILE", value_parser = path_or_empty())]
    pub(super) backup_keys: Option<PathBuf>,
}

impl PlaceArgs {
    fn address(&self, location: &StoreLocation) -> Option<PathBuf> {
        match (given(&self.backups), location) {
            (Some(path), _) if path == Path::new("none") => None,
            (Some(path), _) => Some(path.to_owned()),
            (None, StoreLocation::Folder(data)) => Some(data.join("backups")),
            (None, StoreLocation::Database { .. }) => None,
        }
    }

    /// Whether any file of the backups is kept outside the data folder. Other people may read such a place, and another
    /// installation may write to it.
    pub fn leaves_data_folder(&self, location: &StoreLocation) -> bool {
        let Some(address) = self.address(location) else { return false };
        let is_outside = |path: &Path| !is_within(path, location.data_folder());
        is_outside(&address) || given(&self.backup_keys).is_some_and(is_outside)
    }

    /// Returns what the operator has yet to decide before backups can be written, with the key of each setting.
    pub fn missing_choice(
        &self,
        location: &StoreLocation,
        wrapping: &WrappingArgs,
    ) -> Option<(&'static str, ServerError)> {
        if location.is_shared() && given(&self.backups).is_none() {
            let error =
                ServerError::usage("with PostgreSQL, `backups` must say where Charter keeps its backups")
                    .hint("set it to a folder that all servers share, or to an `s3://` address")
                    .hint("if you back up the database in another way, set it to `none`");
            return Some(("backups", error));
        }
        (self.leaves_data_folder(location) && !wrapping.is_chosen()).then(|| {
            let error = ServerError::usage("backups outside the data folder need `wrapping_key_file`, because they have users' names and Charter's keys")
                .hint("make the key with `charter system keys create-wrapping-key FILE`, and keep a copy apart from the backups")
                .hint("to leave the backups unencrypted, set it to `none`");
            ("wrapping_key_file", error)
        })
    }

    /// Returns where backups are kept. A data folder has a place by default, and a database only if it is named.
    pub fn place(&self, location: &StoreLocation, wrapping: &WrappingArgs) -> Result<Option<BackupPlace>> {
        let Some(address) = self.address(location) else { return Ok(None) };
        let target = target_at(address, location)?;
        let beside_backups = match &target {
            Target::Local(dir) => Place::in_folder(dir),
            Target::Bucket(bucket) => Place::new(Arc::new(bucket.clone())),
        };
        let keys = given(&self.backup_keys).map(Path::to_owned);
        let place = match keys.map(|address| target_at(address, location)).transpose()? {
            None => beside_backups,
            Some(Target::Local(path)) => beside_backups.with_key_file(&path),
            Some(Target::Bucket(bucket)) => beside_backups.with_secrets_in(Arc::new(bucket)),
        };
        Ok(Some(BackupPlace { place: place.with_wrapping(wrapping.keys()?), target, is_foreign: false }))
    }

    /// Returns where backups are kept; it is an error if there is no such place.
    pub fn required_place(&self, location: &StoreLocation, wrapping: &WrappingArgs) -> Result<BackupPlace> {
        self.place(location, wrapping)?
            .ok_or_else(|| ServerError::usage("no folder for backups is set").hint("use `--backups FOLDER`"))
    }

    /// Like [`Self::required_place`], for a command that writes a backup there.
    pub fn place_to_write(&self, location: &StoreLocation, wrapping: &WrappingArgs) -> Result<BackupPlace> {
        let place = self.required_place(location, wrapping)?;
        self.missing_choice(location, wrapping).map_or(Ok(place), |(_, error)| Err(error))
    }
}

/// A variable may be set to an empty text, which counts as not set.
fn given(setting: &Option<PathBuf>) -> Option<&Path> {
    setting.as_deref().filter(|path| !path.as_os_str().is_empty())
}

fn is_within(path: &Path, folder: &Path) -> bool {
    let (Ok(whole_path), Ok(folder)) = (absolute(path), absolute(folder)) else { return false };
    let stays_below = |rest: &Path| rest.components().all(|part| part != Component::ParentDir);
    !path.to_string_lossy().contains("://") && whole_path.strip_prefix(folder).is_ok_and(stays_below)
}

fn target_at(address: PathBuf, location: &StoreLocation) -> Result<Target> {
    let Some(url) = address.to_str().filter(|text| text.contains("://")) else {
        return Ok(Target::Local(address));
    };
    let bucket = Bucket::open_for_backups(url).map_err(|error| ServerError::usage(error.to_string()))?;
    Ok(Target::Bucket(BucketFiles { bucket, work_folder: location.data_folder().join("backup-work") }))
}
