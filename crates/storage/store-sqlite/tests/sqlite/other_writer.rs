//! Another program holds SQLite's lock for writing.

use crate::common::{fill, raw, run, server};
use charter_store::LogStore;
use futures_util::FutureExt;

/// The runtime has one thread: an append that blocked it would keep the other program from ending its transaction.
#[tokio::test]
async fn append_waits_for_another_program_without_blocking_the_runtime() {
    // Given a store whose file another program has locked
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    fill(&*store, 3).await;
    let other = raw(dir.path());
    run(&other, "BEGIN IMMEDIATE");

    // When an append begins
    let mut append = store.append();

    // Then it gets the head once the other program is done
    assert!(append.as_mut().now_or_never().is_none());
    run(&other, "COMMIT");
    assert_eq!(append.await.unwrap().head().offset.get(), 3);
}
