//! The conditional append, and the append of a server that is far from the database.

use crate::{
    common::{Db, append, fill, wait_for},
    proxy::host_and_port,
};
use charter_events::{CommandMeta, Hash, Head, Offset, Timestamp};
use charter_store::{
    Batch,
    ConditionalAppend::{Committed, Declined},
    IdempotencyKey, IdempotencyRecord, LogStore, ReadAhead, StoreError,
};
use charter_store_conformance::{EventWriter, batch_of, group_renamed, meta, read_verified};
use charter_store_postgres::{Access, PostgresStore};
use charter_test_services::{LongLink, Proxy};
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

/// It would end a quoted text, or be taken for a parameter.
const AWKWARD_TEXT: &str = "'); COMMIT; -- $1 \\ \" {,} NULL ä \0";
const NO_DEADLINE: Timestamp = Timestamp::MAX;

fn key(text: &str) -> IdempotencyKey {
    IdempotencyKey { caller: "system".to_owned(), key: text.to_owned() }
}

fn keyed_batch(head: Head, text: &str) -> Batch {
    let command = CommandMeta { reason: Some(AWKWARD_TEXT.to_owned()), request_id: None, ..meta(77) };
    let events =
        EventWriter::new(head).with(&command, &[group_renamed(1, "O'Neill"), group_renamed(2, "Crew")]);
    let record = IdempotencyRecord {
        key: key(text),
        request_hash: Hash::new([7; 32]),
        command_id: command.command_id,
        first: events[0].offset,
        last: events[1].offset,
        created_id: None,
        has_secret: false,
        at: events[0].recorded_at,
    };
    Batch { idempotency_records: vec![record], ..batch_of(events) }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn conditional_append_writes_all_or_nothing() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let mut expected = fill(store.as_ref(), 2).await;
    let outdated = store.head().await.unwrap();
    let first = keyed_batch(outdated, "first");
    assert_eq!(store.append_if_head(outdated, &first, NO_DEADLINE).await.unwrap(), Committed);
    expected.extend(first.events);
    let head = store.head().await.unwrap();
    let of_another_history = Head { hash: Hash::new([1; 32]), ..head };

    for (why, from, text, deadline) in [
        ("the head has moved", outdated, "second", NO_DEADLINE),
        ("the head has another hash", of_another_history, "second", NO_DEADLINE),
        ("the key has a record", head, "first", NO_DEADLINE),
        ("the request is late", head, "second", Timestamp::from_micros(1).unwrap()),
    ] {
        assert_eq!(
            store.append_if_head(from, &keyed_batch(from, text), deadline).await.unwrap(),
            Declined,
            "{why}"
        );
        assert_eq!(store.head().await.unwrap(), head, "{why}");
    }

    assert_eq!(read_verified(store.as_ref()).await, expected);
    assert_eq!(
        store.idempotency_record(&key("first")).await.unwrap().as_ref(),
        first.idempotency_records.first()
    );
    assert_eq!(store.idempotency_record(&key("second")).await.unwrap(), None);
    assert_eq!(
        store.append_if_head(head, &keyed_batch(head, "second"), NO_DEADLINE).await.unwrap(),
        Committed
    );
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn conditional_append_loses_against_the_holder_of_the_lock() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let other = db.server().await;
    append(store.as_ref()).await.unwrap();
    let mut locked = other.append().await.unwrap();
    let head = locked.head();

    let waiting =
        tokio::spawn(
            async move { store.append_if_head(head, &keyed_batch(head, "late"), NO_DEADLINE).await },
        );
    let waiters = "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";
    wait_for(&db, waiters, "1").await;
    locked.write(&batch_of(EventWriter::new(head).command(1))).await.unwrap();
    locked.commit().await.unwrap();

    assert_eq!(waiting.await.unwrap().unwrap(), Declined);
    assert_eq!(read_verified(other.as_ref()).await.len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn distant_server_sends_one_request_while_it_holds_the_lock() {
    let db = Db::fresh().await;
    let near = db.server().await;
    let mut expected = fill(near.as_ref(), 3).await;
    let head = near.head().await.unwrap();
    let known = keyed_batch(head, "known");
    assert_eq!(near.append_if_head(head, &known, NO_DEADLINE).await.unwrap(), Committed);
    expected.extend(known.events);
    let database = host_and_port(&db.database.server_url);
    let link = LongLink::start(database, Duration::from_millis(10)).await.unwrap();
    let requests = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&requests);
    let count_request = move |_: &[u8]| {
        counted.fetch_add(1, Ordering::SeqCst);
        false
    };
    let proxy = Proxy::start(&format!("127.0.0.1:{}", link.port()), count_request).await.unwrap();
    let url = db.database.server_url.replace(database, &format!("127.0.0.1:{}", proxy.port()));
    let distant = PostgresStore::open(&url.parse().unwrap(), db.folder.path(), Access::Server).await.unwrap();
    let reads = ReadAhead { events_after: Offset::ZERO, keys: vec![key("known"), key(AWKWARD_TEXT)] };

    let mut locked = distant.append_one_batch(&reads).await.unwrap();
    requests.store(0, Ordering::SeqCst);
    assert_eq!(locked.read_since(expected[0].offset, 2).await.unwrap(), expected[1..3]);
    assert_eq!(locked.read_since(expected[2].offset, 10).await.unwrap(), expected[3..]);
    locked.preload_idempotency_records(&reads.keys).await.unwrap();
    assert_eq!(
        locked.idempotency_record(&key("known")).await.unwrap().as_ref(),
        known.idempotency_records.first()
    );
    assert_eq!(locked.idempotency_record(&key(AWKWARD_TEXT)).await.unwrap(), None);
    let batch = keyed_batch(locked.head(), AWKWARD_TEXT);
    locked.write(&batch).await.unwrap();
    let head = locked.commit().await.unwrap();

    assert_eq!(requests.load(Ordering::SeqCst), 1);
    expected.extend(batch.events);
    assert_eq!(read_verified(near.as_ref()).await, expected);
    assert_eq!(
        near.idempotency_record(&key(AWKWARD_TEXT)).await.unwrap().as_ref(),
        batch.idempotency_records.first()
    );

    // A write that fails is not committed, although its commit was sent with it.
    let mut locked = distant.append_one_batch(&ReadAhead { keys: Vec::new(), ..reads }).await.unwrap();
    locked.write(&keyed_batch(head, "known")).await.unwrap();
    assert!(matches!(locked.commit().await, Err(StoreError::Refused(_))));
    assert_eq!(near.append().await.unwrap().head(), head);
}
