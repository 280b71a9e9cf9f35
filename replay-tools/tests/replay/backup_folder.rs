//! The folder of the backups: each backup has its own file, and only its own history replaces the key file.

use crate::backup::{Options, ann, append, bob, contains, empty, installation, now, password, restored};
use charter_events::{GroupCreated, UserErased};
use charter_replay_tools::backup::{BackupError, BackupFolder, TakenBackup};
use charter_store::{LogStore, MemoryStore, SecretStore, SecretWrite, UserKey};
use charter_testkit::ids;
use std::path::Path;

async fn take_backup(folder: &BackupFolder, store: &MemoryStore) -> Result<TakenBackup, BackupError> {
    folder.take(store, now(), &mut |_| true).await
}

fn names(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).unwrap();
    let mut names: Vec<_> = entries.map(|e| e.unwrap().file_name().into_string().unwrap()).collect();
    names.retain(|name| !name.ends_with(".lock"));
    names.sort();
    names
}

#[tokio::test]
async fn each_backup_has_its_own_file_and_replaces_the_key_file() {
    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("backups");
    let folder = BackupFolder::new(dir.clone(), None);
    let store = installation().await;
    let log = store.head().await.unwrap().log_id;

    let first = take_backup(&folder, &store).await.unwrap();
    assert_eq!((first.keys, first.bytes), (2, std::fs::metadata(&first.file).unwrap().len()));
    let gone = vec![SecretWrite::DestroyUserKey { user: bob() }];
    append(&store, vec![UserErased { user: bob() }.into()], gone).await;
    assert_eq!(folder.place().keys_missing(&store).await.unwrap(), [bob()]);
    let second = take_backup(&folder, &store).await.unwrap();

    let numbered = |take_backup: &TakenBackup| {
        let hash = take_backup.head.hash.to_string();
        format!("charter-{log}-{:020}-{}.backup", take_backup.head.offset.get(), hash.get(..12).unwrap())
    };
    assert_eq!(names(&dir), [numbered(&first), numbered(&second), format!("charter-{log}.keys")]);
    assert!(folder.place().keys_missing(&store).await.unwrap().is_empty());
    let keys = std::fs::read(&second.keys_file).unwrap();
    assert!(!contains(&keys, "b0".repeat(32).as_bytes()) && contains(&keys, "a1".repeat(32).as_bytes()));
    #[cfg(unix)]
    for name in names(&dir) {
        use std::os::unix::fs::PermissionsExt;
        assert_eq!(std::fs::metadata(dir.join(&name)).unwrap().permissions().mode() & 0o777, 0o600, "{name}");
    }
}

#[tokio::test]
async fn refresh_removes_destroyed_keys_without_a_backup() {
    let root = tempfile::tempdir().unwrap();
    let elsewhere = root.path().join("safe.keys");
    let folder = BackupFolder::new(root.path().join("backups"), Some(elsewhere.clone()));
    let store = installation().await;
    assert_eq!(folder.place().refresh_keys(&store, now()).await.unwrap(), None);
    assert!(!elsewhere.exists());
    take_backup(&folder, &store).await.unwrap();
    store.write_secrets(&[SecretWrite::DestroyUserKey { user: bob() }]).await.unwrap();
    assert_eq!(folder.place().refresh_keys(&store, now()).await.unwrap().unwrap().keys, 1);
    assert!(!contains(&std::fs::read(&elsewhere).unwrap(), "b0".repeat(32).as_bytes()));
    let log = store.head().await.unwrap().log_id;
    assert_eq!(folder.unused_keys_file(log), None);
    let usual = BackupFolder::new(root.path().join("backups"), None);
    take_backup(&usual, &store).await.unwrap();
    assert_eq!(usual.unused_keys_file(log), None);
    assert_eq!(folder.unused_keys_file(log), Some(usual.keys_file(log)), "it was named later");
    std::fs::write(&elsewhere, "{}").unwrap();
    let damaged = folder.place().keys_missing(&store).await.unwrap_err();
    assert!(damaged.to_string().contains("safe.keys` is damaged at line 1"), "{damaged}");
}

#[tokio::test]
async fn unfinished_files_of_killed_processes_are_removed() {
    let root = tempfile::tempdir().unwrap();
    let folder = BackupFolder::new(root.path().to_owned(), None);
    let store = installation().await;
    let log = store.head().await.unwrap().log_id;
    let left = [format!("charter-{log}.keys"), format!("charter-{log}.backup")]
        .map(|name| root.path().join(name + ".new"));
    let leave = || left.iter().for_each(|path| std::fs::write(path, "b0".repeat(32)).unwrap());
    leave();
    folder.remove_unfinished(log).unwrap();
    assert_eq!(folder.place().refresh_keys(&store, now()).await.unwrap(), None);
    assert!(names(root.path()).is_empty());

    take_backup(&folder, &store).await.unwrap();
    leave();
    let writes = std::fs::File::create(root.path().join(format!("charter-{log}.lock"))).unwrap();
    writes.lock().unwrap();
    folder.remove_unfinished(log).unwrap();
    folder.place().refresh_keys(&store, now()).await.unwrap();
    assert_eq!(left.each_ref().map(|path| path.exists()), [false, true]);
    drop(writes);
    folder.remove_unfinished(log).unwrap();
    assert_eq!(left.each_ref().map(|path| path.exists()), [false, false]);
}

/// Restores a backup with its keys into another store, as in a recovery test.
async fn drill(file: &[u8], keys: &Path) -> MemoryStore {
    let keys = std::fs::read(keys).unwrap();
    let copy = empty();
    restored(&copy, file, &Options { keys: Some(keys), ..Options::default() }).await.unwrap();
    copy
}

async fn is_foreign(folder: &BackupFolder, store: &MemoryStore) -> bool {
    let before = std::fs::read(folder.keys_file(store.head().await.unwrap().log_id)).unwrap();
    let missing = folder.place().keys_missing(store).await;
    let refreshed = folder.place().refresh_keys(store, now()).await;
    let after = std::fs::read(folder.keys_file(store.head().await.unwrap().log_id)).unwrap();
    let foreign = |error: BackupError| matches!(error, BackupError::ForeignKeys { .. });
    before == after && missing.is_err_and(foreign) && refreshed.is_err_and(foreign)
}

#[tokio::test]
async fn restored_copy_does_not_replace_the_key_file() {
    let root = tempfile::tempdir().unwrap();
    let folder = BackupFolder::new(root.path().to_owned(), None);
    let store = installation().await;
    let first = take_backup(&folder, &store).await.unwrap();
    let file = std::fs::read(&first.file).unwrap();
    let copy = drill(&file, &first.keys_file).await;
    // Meanwhile one user was added and one was erased.
    let later = vec![
        SecretWrite::PutUserKey { user: ids::user("cyd"), key: UserKey::new([0xcd; 32]) },
        SecretWrite::DestroyUserKey { user: bob() },
    ];
    append(&store, vec![UserErased { user: bob() }.into()], later).await;
    append(&store, vec![password(ann())], vec![]).await;
    folder.place().refresh_keys(&store, now()).await.unwrap();

    assert!(is_foreign(&folder, &copy).await, "the copy ends before the file");
    append(&copy, vec![password(ann()), password(ann()), password(ann())], vec![]).await;
    assert!(copy.head().await.unwrap().offset > store.head().await.unwrap().offset);
    assert!(is_foreign(&folder, &copy).await, "the copy has another history");
    assert!(!is_foreign(&folder, &store).await);
    // A file that the copy has written belongs to the copy, so the original does not replace it.
    std::fs::remove_file(&first.keys_file).unwrap();
    take_backup(&folder, &copy).await.unwrap();
    assert!(is_foreign(&folder, &store).await);
}

#[tokio::test]
async fn backups_of_different_histories_have_different_names() {
    let root = tempfile::tempdir().unwrap();
    let ours = root.path().join("users.keys");
    let drills = root.path().join("drill.keys");
    let folder = BackupFolder::new(root.path().to_owned(), Some(ours));
    let store = installation().await;
    let first = take_backup(&folder, &store).await.unwrap();
    let copy = drill(&std::fs::read(&first.file).unwrap(), &first.keys_file).await;
    append(&store, vec![password(ann())], vec![]).await;
    let second = take_backup(&folder, &store).await.unwrap();
    let before = std::fs::read(&second.file).unwrap();

    let other = BackupFolder::new(root.path().to_owned(), Some(drills));
    let third = take_backup(&other, &copy).await.unwrap();
    assert_eq!(third.head.offset, second.head.offset);
    assert_ne!(third.file, second.file);
    assert_eq!(std::fs::read(&second.file).unwrap(), before);
    // A second backup of the same history is another file too.
    let again = take_backup(&other, &copy).await.unwrap();
    assert_ne!(again.file, third.file);
    let backups = names(root.path()).into_iter().filter(|name| name.ends_with(".backup"));
    assert_eq!(backups.count(), 4);
}

#[tokio::test]
async fn cancelled_backup_keeps_the_key_file_unchanged() {
    let root = tempfile::tempdir().unwrap();
    let folder = BackupFolder::new(root.path().to_owned(), None);
    let store = installation().await;
    let stopped = folder.take(&store, now(), &mut |_| false).await.unwrap_err();
    assert!(matches!(stopped, BackupError::Cancelled), "{stopped}");
    assert!(names(root.path()).is_empty());
    let log = store.head().await.unwrap().log_id;
    let other = std::fs::File::create(root.path().join(format!("charter-{log}.lock"))).unwrap();
    other.lock().unwrap();
    let busy = take_backup(&folder, &store).await.unwrap_err();
    assert!(matches!(busy, BackupError::Busy(_)), "{busy}");
    drop(other);
    take_backup(&folder, &store).await.unwrap();
    let before = std::fs::read(folder.keys_file(log)).unwrap();
    append(
        &store,
        vec![GroupCreated::new(ids::group("x"), "x".parse().unwrap(), ids::shown("x")).into()],
        vec![],
    )
    .await;
    folder.take(&store, now(), &mut |_| false).await.unwrap_err();
    assert_eq!(std::fs::read(folder.keys_file(log)).unwrap(), before);
}
