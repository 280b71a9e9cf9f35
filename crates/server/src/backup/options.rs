//! The options that say where backups are kept, and what they include.

use super::{
    in_bucket::BucketFiles,
    place::{BackupPlace, Target},
};
use crate::{
    error::{Result, ServerError},
    input::path_or_empty,
    store::StoreLocation,
};
use charter_deploy_bucket::Bucket;
use charter_replay_tools::backup::Place;
use charter_store::RecordKind;
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

#[derive(Debug, Clone, clap::Args)]
pub struct PlaceArgs {
    /// Where backups are kept: a folder, or an S3 address with credentials from the `AWS_…` variables. By default
    /// `backups` in the data folder, and none with a database. `none` turns backups off
    #[arg(long, env = "CHARTER_BACKUPS", value_name = "FOLDER", value_parser = path_or_empty())]
    pub(super) backups: Option<PathBuf>,
    /// File or S3 address for the users' keys, which each backup replaces; by default beside the backups. Keep no older
    /// copy: it decrypts the names of users who were erased since
    #[arg(long, env = "CHARTER_BACKUP_KEYS", value_name = "FILE", value_parser = path_or_empty())]
    pub(super) backup_keys: Option<PathBuf>,
    /// What new backups include besides the log. A backup keeps these records beyond their own time limits
    #[arg(long, env = "CHARTER_BACKUP_INCLUDE", value_name = "RECORDS", value_delimiter = ',')]
    pub(super) backup_include: Vec<Included>,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(super) enum Included {
    Decisions,
    SignIns,
}

impl Included {
    const fn record_kinds(self) -> [RecordKind; 2] {
        match self {
            // A period says which blocks are complete, so it is read before them.
            Self::Decisions => [RecordKind::DecisionPeriod, RecordKind::Decisions],
            Self::SignIns => [RecordKind::SignIn, RecordKind::DroppedSignIns],
        }
    }
}

impl PlaceArgs {
    /// Returns where backups are kept. A data folder has a place by default, and a database only if it is named.
    pub fn place(&self, location: &StoreLocation) -> Result<Option<BackupPlace>> {
        let given = self.backups.as_deref().filter(|path| !path.as_os_str().is_empty());
        let address = match (given, location) {
            (Some(path), _) if path == Path::new("none") => return Ok(None),
            (Some(path), _) => path.to_owned(),
            (None, StoreLocation::Folder(data)) => data.join("backups"),
            (None, StoreLocation::Database { .. }) => return Ok(None),
        };
        let target = target_at(address, location)?;
        let beside_backups = match &target {
            Target::Local(dir) => Place::in_folder(dir),
            Target::Bucket(bucket) => Place::new(Arc::new(bucket.clone())),
        };
        let keys = self.backup_keys.clone().filter(|path| !path.as_os_str().is_empty());
        let place = match keys.map(|address| target_at(address, location)).transpose()? {
            None => beside_backups,
            Some(Target::Local(path)) => beside_backups.with_key_file(&path),
            Some(Target::Bucket(bucket)) => beside_backups.with_secrets_in(Arc::new(bucket)),
        };
        let further_records = self.backup_include.iter().flat_map(|it| it.record_kinds()).collect();
        Ok(Some(BackupPlace { place, target, further_records, is_foreign: false }))
    }

    /// Returns where backups are kept; it is an error if there is no such place.
    pub fn required_place(&self, location: &StoreLocation) -> Result<BackupPlace> {
        self.place(location)?
            .ok_or_else(|| ServerError::usage("no folder for backups is set").hint("use `--backups FOLDER`"))
    }
}

fn target_at(address: PathBuf, location: &StoreLocation) -> Result<Target> {
    let Some(url) = address.to_str().filter(|text| text.contains("://")) else {
        return Ok(Target::Local(address));
    };
    let bucket = Bucket::open_for_backups(url).map_err(|error| ServerError::usage(error.to_string()))?;
    Ok(Target::Bucket(BucketFiles { bucket, work_folder: location.data_folder().join("backup-work") }))
}
