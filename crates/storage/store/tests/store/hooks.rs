//! Failures and pauses of the store in memory on demand.

use charter_store::{LogStore, MemoryStore, PausePoint, StoreError};
use charter_store_conformance::{EventWriter, append_command, batch_of};

#[tokio::test]
async fn next_commit_is_lost_or_stored_as_requested() {
    let store = MemoryStore::default();
    for (stores, expected) in [(false, 0), (true, 1), (false, 1)] {
        if stores {
            store.hooks().keep_next_commit_but_fail();
        } else {
            store.hooks().lose_next_commit();
        }
        let mut append = store.append().await.unwrap();
        let events = EventWriter::new(append.head()).command(1);
        append.write(&batch_of(events)).await.unwrap();
        assert!(matches!(append.commit().await.unwrap_err(), StoreError::Unavailable { .. }));
        assert_eq!(store.head().await.unwrap().offset.get(), expected);
    }
    append_command(&store, 1).await;
}

#[tokio::test]
async fn append_pauses_at_the_requested_point() {
    let store = MemoryStore::default();
    for (point, visible) in [
        (PausePoint::BeforeLock, 0),
        (PausePoint::BeforeWrite, 1),
        (PausePoint::BeforeCommit, 2),
        (PausePoint::AfterCommit, 4),
    ] {
        let mut pause = store.hooks().pause_at(point);
        let running = tokio::spawn({
            let store = store.clone();
            async move { append_command(&store, 1).await }
        });
        pause.reached().await;
        assert_eq!(store.head().await.unwrap().offset.get(), visible, "{point:?}");
        pause.resume();
        running.await.unwrap();
    }
}

#[tokio::test]
async fn unavailable_store_fails_until_it_is_available() {
    let store = MemoryStore::default();
    store.hooks().set_unavailable(true);
    assert!(store.head().await.is_err());
    assert!(store.append().await.is_err());
    store.hooks().set_unavailable(false);
    append_command(&store, 1).await;
}
