//! Where backups go. The file of user keys is only replaced by the installation it belongs to, whatever a server is
//! started with.

use super::{
    PlaceArgs,
    place::{BackupPlace, BackupProgress},
};
use crate::{store::StoreLocation, wrapping::WrappingArgs};
use charter_control::{BackupWatch, Config, ControlPlane, RecoveryTarget, RequestMeta};
use charter_events::{Offset, Profile, Timestamp, Via};
use charter_replay_tools::{
    Progress,
    backup::{BackupFolder, read_keys, verify},
    roll_forward::{Goal, Kept, Sources},
};
use charter_store::{LogStore, MemoryStore, WrappingKeys};
use std::{
    fs,
    io::Cursor,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

pub(super) const NO_KEY: WrappingArgs = WrappingArgs { wrapping_key_file: None };

fn place_in(dir: &Path) -> BackupPlace {
    let args = PlaceArgs { backup_keys: Some(dir.join("users.keys")), ..args(dir.to_str()) };
    args.required_place(&StoreLocation::Folder(dir.to_owned()), &NO_KEY).unwrap()
}

/// Starts a control plane that uses this file of keys. Housekeeping only runs when a test calls it.
async fn server(store: &MemoryStore, dir: &Path) -> ControlPlane {
    let config = Config::default().with(|config| {
        config.backups = Some(Arc::new(place_in(dir)));
        config.housekeeping_every = Duration::from_secs(1_000_000);
        config.engine.verify_every = None;
        config.projector.projections = Vec::new();
        config.create_setup_code = false;
    });
    ControlPlane::start(Arc::new(store.clone()), config).await.unwrap().control
}

pub(super) async fn administrator(control: &ControlPlane, name: &str) {
    let profile = Profile {
        username: name.parse().unwrap(),
        display_name: None,
        email: None,
        login_name: None,
        external_id: None,
        identity: None,
    };
    control
        .accounts()
        .recover_administrator(RecoveryTarget::New(profile), None, RequestMeta::new(Via::Cli))
        .await
        .unwrap();
}

/// Creates an installation with one user, and returns its file of keys as the backup wrote it.
async fn installation(dir: &Path) -> (MemoryStore, Vec<u8>) {
    let store = MemoryStore::default();
    let control = server(&store, dir).await;
    administrator(&control, "ada").await;
    BackupFolder::new(dir.to_owned(), Some(dir.join("users.keys")))
        .take(&store, control.now(), &mut |_| true)
        .await
        .unwrap();
    control.shutdown().await;
    let keys = fs::read(dir.join("users.keys")).unwrap();
    assert_eq!(read_keys(&mut keys.as_slice(), &WrappingKeys::default()).unwrap().keys.len(), 1);
    (store, keys)
}

fn backup_in(dir: &Path) -> Vec<u8> {
    let files = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let file = files.into_iter().find(|path| path.extension().is_some_and(|ending| ending == "backup"));
    fs::read(file.unwrap()).unwrap()
}

/// Runs housekeeping and a backup there, and returns the error of the backup.
async fn backup_error(store: &MemoryStore, dir: &Path) -> String {
    let control = server(store, dir).await;
    control.housekeeping(true).await;
    let backups = place_in(dir);
    let result = control.take_backup(&backups, None, RequestMeta::new(Via::Cli), Arc::default()).await;
    control.shutdown().await;
    result.unwrap_err().to_string()
}

#[tokio::test]
async fn keys_file_of_other_log_is_not_replaced() {
    let dir = tempfile::tempdir().unwrap();
    let (_, keys) = installation(dir.path()).await;
    let other = MemoryStore::new(charter_events::LogId::from_u128(77));
    let why = backup_error(&other, dir.path()).await;
    assert!(why.contains("it is of log") && why.contains("--backup-keys"), "{why}");
    assert_eq!(fs::read(dir.path().join("users.keys")).unwrap(), keys);
}

#[tokio::test]
async fn keys_file_is_not_replaced_by_new_store_with_same_log_id() {
    let dir = tempfile::tempdir().unwrap();
    let (store, keys) = installation(dir.path()).await;
    let adopted = MemoryStore::new(store.head().await.unwrap().log_id);
    let why = backup_error(&adopted, dir.path()).await;
    assert!(why.contains("not this installation's"), "{why}");
    assert_eq!(fs::read(dir.path().join("users.keys")).unwrap(), keys);
}

#[tokio::test]
async fn keys_file_is_not_replaced_by_restore_without_keys() {
    let dir = tempfile::tempdir().unwrap();
    let (_, keys) = installation(dir.path()).await;
    let file = backup_in(dir.path());
    let copy = MemoryStore::default();
    let verified = verify(&mut file.as_slice(), &WrappingKeys::default(), &mut |_| true).unwrap();
    let now = Timestamp::from_micros(2_000_000_000_000_000).unwrap();
    let mut file = Cursor::new(file);
    let recovery =
        Sources::new(verified, dir.path()).unwrap().recover(&mut file, &Goal::default(), now).unwrap();
    let secrets = recovery.choose_secrets(Kept::Nothing).unwrap();
    let record = recovery.record(&secrets, None, now).unwrap();
    recovery.restore(&copy, &mut file, &secrets, &record, &mut |_| true).await.unwrap();
    let why = backup_error(&copy, dir.path()).await;
    assert!(why.contains("keys of 1 users that this installation does not have"), "{why}");
    assert_eq!(fs::read(dir.path().join("users.keys")).unwrap(), keys);
}

#[tokio::test]
async fn keys_file_is_updated_after_restart() {
    let dir = tempfile::tempdir().unwrap();
    let (store, _) = installation(dir.path()).await;
    let control = server(&store, dir.path()).await;
    administrator(&control, "bob").await;
    control.housekeeping(true).await;
    control.shutdown().await;
    let keys = fs::read(dir.path().join("users.keys")).unwrap();
    assert_eq!(read_keys(&mut keys.as_slice(), &WrappingKeys::default()).unwrap().keys.len(), 2);
}

pub(super) fn args(backups: Option<&str>) -> PlaceArgs {
    PlaceArgs { backups: backups.map(PathBuf::from), backup_keys: None }
}

#[test]
fn backup_folder_has_default_for_data_folder_only() {
    let folder = StoreLocation::Folder("data".into());
    let url = "postgres://ann@db.example/charter".parse().unwrap();
    let database = StoreLocation::Database { url: Box::new(url), data: "data".into() };
    let dir = |given, location: &StoreLocation| {
        args(given).place(location, &NO_KEY).unwrap().map(|place| place.to_string())
    };
    assert_eq!(dir(None, &folder), Some("data/backups".into()));
    assert_eq!(dir(Some(""), &folder), Some("data/backups".into()));
    assert_eq!(dir(Some("there"), &folder), Some("there".into()));
    assert_eq!(dir(Some("none"), &folder), None);
    assert_eq!(dir(None, &database), None);
    assert_eq!(dir(Some("there"), &database), Some("there".into()));
    assert!(args(None).required_place(&database, &NO_KEY).is_err());
}

#[test]
fn only_a_database_and_a_place_outside_the_data_folder_need_a_choice() {
    let folder = StoreLocation::Folder("/data".into());
    let url = "postgres://ann@db.example/charter".parse().unwrap();
    let database = StoreLocation::Database { url: Box::new(url), data: "/data".into() };
    let refusal = WrappingArgs { wrapping_key_file: Some("none".into()) };
    for (given, location, missing) in [
        (None, &folder, None),
        (None, &database, Some("backups")),
        (Some("none"), &database, None),
        (Some("/data/there"), &database, None),
        (Some("/data/../there"), &folder, Some("wrapping_key_file")),
        (Some("/data2"), &folder, Some("wrapping_key_file")),
        (Some("s3://there"), &database, Some("wrapping_key_file")),
    ] {
        let key_of = |wrapping| args(given).missing_choice(location, wrapping).map(|(key, _)| key);
        assert_eq!(key_of(&NO_KEY), missing, "{given:?}");
        assert_eq!(key_of(&refusal), missing.filter(|key| *key == "backups"), "{given:?}");
    }
    let keys_elsewhere = PlaceArgs { backup_keys: Some("/keys".into()), ..args(None) };
    assert!(keys_elsewhere.missing_choice(&folder, &NO_KEY).is_some());
}

#[test]
fn backup_progress_counts_writing_and_reading_back() {
    let mut backup_progress = BackupProgress::default();
    let watch = BackupWatch::default();
    let mut at = |at: u64| {
        let progress = Progress { at: Offset::new(at).unwrap(), end: Offset::new(10).unwrap() };
        assert!(backup_progress.report(progress, &watch));
        watch.progress()
    };
    assert_eq!([at(4), at(10), at(5), at(10)], [(4, 20), (10, 20), (15, 20), (20, 20)]);
}
