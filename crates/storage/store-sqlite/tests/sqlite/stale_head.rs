//! An append moves the head only if it is still where the append began, whatever the store has cached.

use crate::common::{fill, raw, run, server};
use charter_events::Offset;
use charter_store::{LogStore, StoreError};
use charter_store_conformance::{EventWriter, batch_of};

#[tokio::test]
async fn append_with_a_stale_cached_head_stores_nothing() {
    for moved in ["UPDATE log_head SET head = head + 1", "UPDATE log_head SET head_hash = zeroblob(32)"] {
        let dir = tempfile::tempdir().unwrap();
        let store = server(dir.path()).await;
        let events = fill(&*store, 3).await;
        // The store caches the head, because nothing else may write. This change does so anyway.
        run(&raw(dir.path()), moved);

        let mut append = store.append().await.unwrap();
        assert_eq!(append.head().offset.get(), 3, "the store still has the old head cached");
        let batch = batch_of(EventWriter::new(append.head()).command(2));
        append.write(&batch).await.unwrap();
        let error = append.commit().await.unwrap_err();

        assert!(matches!(error, StoreError::HeadMoved { .. }), "{moved}: {error}");
        assert_eq!(store.read(Offset::ZERO, 100).await.unwrap(), events, "{moved}");
    }
}
