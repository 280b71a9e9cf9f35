//! Snapshots as files: a complete one is loaded; a damaged one is skipped and the older one is loaded.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_events::Offset;
use charter_store::{
    LogStore, MemoryStore, SNAPSHOTS_KEPT, Snapshot, SnapshotFilter, SnapshotHeader, StoreError, causes,
    snapshot_files::SnapshotFiles,
};
use charter_store_conformance::append_command;
use std::{fs, path::PathBuf};

struct Fixture {
    dir: tempfile::TempDir,
    files: SnapshotFiles,
    log: MemoryStore,
}

fn filter() -> SnapshotFilter {
    SnapshotFilter { format: 1, code_version: "0.1.0".into(), at_most: None }
}

async fn fixture() -> (Fixture, Vec<Snapshot>) {
    let dir = tempfile::tempdir().unwrap();
    let files = SnapshotFiles::new(dir.path().join("snapshots"));
    let log = MemoryStore::default();
    let log_id = log.head().await.unwrap().log_id;
    let events = append_command(&log, 6).await;
    let snapshots = [1, 3, 5].map(|index| {
        let offset = events[index].offset;
        let hash = events[index].hash;
        let header = SnapshotHeader { format: 1, code_version: "0.1.0".into(), log_id, offset, hash };
        Snapshot { header, body: (0..200_u8).collect::<Vec<_>>().into() }
    });
    for snapshot in &snapshots {
        files.save(snapshot.clone()).await.unwrap();
    }
    (Fixture { dir, files, log }, snapshots.to_vec())
}

impl Fixture {
    fn paths(&self) -> Vec<PathBuf> {
        let mut paths: Vec<_> =
            fs::read_dir(self.dir.path().join("snapshots")).unwrap().map(|e| e.unwrap().path()).collect();
        paths.sort();
        paths
    }
}

#[tokio::test]
async fn older_snapshot_remains_unless_only_the_newest_are_wanted() {
    let (fixture, snapshots) = fixture().await;
    let unfinished = fixture.dir.path().join("snapshots").join("00000000000000000009.snapshot.new");
    fs::write(&unfinished, "half").unwrap();
    fixture.files.save(snapshots[2].clone()).await.unwrap();
    let headers: Vec<_> = fixture.files.headers().into_iter().rev().map(|(_, header)| header).collect();
    assert_eq!(headers, snapshots.iter().map(|snapshot| snapshot.header.clone()).collect::<Vec<_>>());
    fixture.files.clone().newest_only().save(snapshots[2].clone()).await.unwrap();
    let paths = fixture.paths();
    assert_eq!(paths.len(), SNAPSHOTS_KEPT, "{paths:?}");
    let search = fixture.files.latest(&fixture.log, &filter()).await.unwrap();
    assert_eq!(search.snapshot.as_ref(), Some(&snapshots[2]));
}

#[tokio::test]
async fn snapshot_with_a_flipped_byte_is_skipped() {
    let (fixture, snapshots) = fixture().await;
    let newest = fixture.paths().pop().unwrap();
    let original = fs::read(&newest).unwrap();
    for index in 0..original.len() {
        let mut bytes = original.clone();
        bytes[index] ^= 1 << (index % 8);
        fs::write(&newest, bytes).unwrap();
        let search = fixture.files.latest(&fixture.log, &filter()).await.unwrap();
        assert_eq!(search.snapshot.as_ref(), Some(&snapshots[1]), "byte {index}");
        assert_eq!(search.skipped.len(), 1, "byte {index}");
    }
}

#[tokio::test]
async fn snapshot_of_another_length_is_skipped() {
    let (fixture, snapshots) = fixture().await;
    let newest = fixture.paths().pop().unwrap();
    let original = fs::read(&newest).unwrap();
    for length in 0..original.len() {
        fs::write(&newest, &original[..length]).unwrap();
        let search = fixture.files.latest(&fixture.log, &filter()).await.unwrap();
        assert_eq!(search.snapshot.as_ref(), Some(&snapshots[1]), "cut to {length}");
    }
    fs::write(&newest, [original.as_slice(), b"!"].concat()).unwrap();
    let search = fixture.files.latest(&fixture.log, &filter()).await.unwrap();
    assert_eq!(search.snapshot.as_ref(), Some(&snapshots[1]), "one byte more");
}

#[tokio::test]
async fn snapshot_that_can_not_be_loaded_is_refused() {
    let (fixture, snapshots) = fixture().await;
    let mut nothing = snapshots[0].clone();
    nothing.header.offset = Offset::ZERO;
    assert!(matches!(fixture.files.save(nothing).await.unwrap_err(), StoreError::Refused(_)));
    let mut long = snapshots[0].clone();
    long.header.code_version = "v".repeat(65);
    assert!(matches!(fixture.files.save(long).await.unwrap_err(), StoreError::Refused(_)));
}

#[cfg(unix)]
#[tokio::test]
async fn snapshots_are_readable_only_by_the_owner() {
    use std::os::unix::fs::PermissionsExt;
    let (fixture, _) = fixture().await;
    let mode = |path: &std::path::Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(&fixture.dir.path().join("snapshots")), 0o700);
    assert_eq!(mode(&fixture.paths()[0]), 0o600);
}

#[tokio::test]
async fn unwritable_folder_is_reported_with_the_reason() {
    let (fixture, snapshots) = fixture().await;
    let folder = fixture.dir.path().join("a-file").join("snapshots");
    fs::write(fixture.dir.path().join("a-file"), "not a folder").unwrap();
    let files = SnapshotFiles::new(&folder);
    for error in [files.check_writable().unwrap_err(), files.save(snapshots[0].clone()).await.unwrap_err()] {
        let message = causes(&error);
        assert!(message.contains(&folder.display().to_string()) && message.contains("os error"), "{message}");
    }
    let before = fixture.paths();
    fixture.files.check_writable().unwrap();
    assert_eq!(fixture.paths(), before);
}
