//! A full disk is reported as such, nothing acknowledged is lost, and appending works again when there is space.

use crate::common::{scan, server};
use charter_store::{LogStore, StoreError};
use charter_store_conformance::{EventWriter, batch_of, group_renamed, meta};
use std::{fs, path::Path, process::Command};

/// A file system of 4 MiB in memory, which is unmounted when it is dropped.
struct SmallFileSystem<'a>(&'a Path);

impl<'a> SmallFileSystem<'a> {
    fn mount(dir: &'a Path) -> Self {
        charter_test_services::Tool::MOUNT.require().unwrap();
        let done = Command::new("mount").args(["-t", "tmpfs", "-o", "size=4m", "tmpfs"]).arg(dir).output();
        assert!(done.as_ref().unwrap().status.success(), "{done:?}");
        Self(dir)
    }
}

impl Drop for SmallFileSystem<'_> {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(self.0).output();
    }
}

async fn append(store: &dyn LogStore) -> Result<u64, StoreError> {
    let mut append = store.append().await?;
    let mut meta = meta(u128::from(append.head().offset.get()) + 1);
    meta.reason = Some("r".repeat(1_000));
    let events: Vec<_> = (0..50).map(|n| group_renamed(n + 1, &"n".repeat(100))).collect();
    let batch = batch_of(EventWriter::new(append.head()).with(&meta, &events));
    append.write(&batch).await?;
    append.commit().await.map(|head| head.offset.get())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root: make test SUITE=faults"]
async fn full_disk_loses_nothing_acknowledged_and_recovers() {
    let dir = tempfile::tempdir().unwrap();
    let file_system = SmallFileSystem::mount(dir.path());
    let ballast = dir.path().join("ballast");
    fs::write(&ballast, vec![0; 1_500_000]).unwrap();
    let store = server(&dir.path().join("store")).await;
    let mut acknowledged = 0;
    let error = loop {
        match append(&*store).await {
            Ok(offset) => acknowledged = offset,
            Err(error) => break error,
        }
    };
    assert!(matches!(error, StoreError::Full), "{error:?}");
    assert!(acknowledged > 0);
    assert!(matches!(append(&*store).await, Err(StoreError::Full)), "the next append fails too");
    assert_eq!(scan(&*store).await.unwrap().head.offset.get(), acknowledged);
    fs::remove_file(&ballast).unwrap();
    assert!(append(&*store).await.unwrap() > acknowledged);
    scan(&*store).await.unwrap();
    store.close().await;
    scan(&*server(&dir.path().join("store")).await).await.unwrap();
    drop(file_system);
}
