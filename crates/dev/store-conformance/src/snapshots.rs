//! Snapshots: the newest usable one is found, others are skipped.

use crate::samples::append_command;
use charter_events::{Hash, LogId, Offset, StoredEvent};
use charter_store::{Snapshot, SnapshotFilter, SnapshotHeader, Store};
use std::sync::Arc;

fn filter() -> SnapshotFilter {
    SnapshotFilter { format: 3, code_version: "1.2.3".into(), at_most: None }
}

fn at(event: &StoredEvent, log_id: LogId) -> Snapshot {
    let header = SnapshotHeader {
        format: 3,
        code_version: "1.2.3".into(),
        log_id,
        offset: event.offset,
        hash: event.hash,
    };
    let body = format!("state at {}", event.offset).into_bytes().into();
    Snapshot { header, body }
}

pub(super) async fn newest(store: Arc<dyn Store>) {
    let log_id = store.head().await.unwrap().log_id;
    assert_eq!(store.latest(&filter()).await.unwrap().snapshot, None);
    let events = append_command(&*store, 9).await;
    for number in [2, 3, 5, 8] {
        store.save(at(&events[number], log_id)).await.unwrap();
    }
    let search = store.latest(&filter()).await.unwrap();
    assert_eq!(search.snapshot, Some(at(&events[8], log_id)));
    assert_eq!(search.skipped, []);
    let earlier = SnapshotFilter { at_most: Offset::new(8), ..filter() };
    assert_eq!(store.latest(&earlier).await.unwrap().snapshot, Some(at(&events[5], log_id)));
    let early = SnapshotFilter { at_most: Offset::new(4), ..filter() };
    let found = store.latest(&early).await.unwrap().snapshot;
    assert_eq!(found, Some(at(&events[2], log_id)), "of the older ones, only the oldest is retained");
    let mut again = at(&events[8], log_id);
    again.body = (0..=250).cycle().take(2_500_000).collect::<Vec<u8>>().into();
    store.save(again.clone()).await.unwrap();
    assert_eq!(store.latest(&filter()).await.unwrap().snapshot, Some(again), "the same offset again");
    store.save(at(&events[6], log_id)).await.unwrap();
    let search = store.latest(&filter()).await.unwrap();
    assert_eq!(search.snapshot, Some(at(&events[6], log_id)), "snapshots beyond it were deleted");
    store.save_earlier(at(&events[3], log_id)).await.unwrap();
    assert_eq!(store.latest(&early).await.unwrap().snapshot, Some(at(&events[3], log_id)));
    assert_eq!(store.latest(&filter()).await.unwrap(), search, "an earlier one deletes none");
}

pub(super) async fn skipped(store: Arc<dyn Store>) {
    let log_id = store.head().await.unwrap().log_id;
    let events = append_command(&*store, 9).await;
    let valid = at(&events[3], log_id);
    store.save(valid.clone()).await.unwrap();
    for (what, change) in [
        ("another format", (|h| h.format = 4) as fn(&mut SnapshotHeader)),
        ("another code version", |h| h.code_version = "1.2.4".into()),
        ("another log", |h| h.log_id = LogId::from_u128(1)),
        ("another history", |h| h.hash = Hash::new([1; 32])),
        ("not in the log", |h| h.offset = Offset::new(10).unwrap()),
    ] {
        let mut mismatched = at(&events[7], log_id);
        change(&mut mismatched.header);
        store.save(mismatched).await.unwrap();
        let search = store.latest(&filter()).await.unwrap();
        assert_eq!(search.snapshot.as_ref(), Some(&valid), "{what}");
        assert_eq!(search.skipped.len(), 1, "{what}: {:?}", search.skipped);
        // Saved again, so that there are two for the next change.
        store.save(valid.clone()).await.unwrap();
    }
}
