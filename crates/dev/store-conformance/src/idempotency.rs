//! Idempotency records: the stored results of commands with an idempotency key.

use crate::samples::{batch_of, batch_with_record, sample_record, sample_time};
use charter_events::{Hash, Offset};
use charter_store::{Batch, IDEMPOTENCY_KEY_BYTES_MAX, IdempotencyKey, IdempotencyRecord, Store, StoreError};
use std::sync::Arc;

async fn store_record(store: &dyn Store, key: &str) -> IdempotencyRecord {
    let mut append = store.append().await.unwrap();
    let batch = batch_with_record(&*append, key);
    append.write(&batch).await.unwrap();
    append.commit().await.unwrap();
    batch.idempotency_records[0].clone()
}

async fn find(store: &dyn Store, key: &IdempotencyKey) -> Option<IdempotencyRecord> {
    let outside = store.idempotency_record(key).await.unwrap();
    let mut append = store.append().await.unwrap();
    assert_eq!(append.idempotency_record(key).await.unwrap(), outside, "an append finds the same record");
    outside
}

pub(super) async fn found_by_key(store: Arc<dyn Store>) {
    let longest = "k".repeat(IDEMPOTENCY_KEY_BYTES_MAX);
    for key in ["plain", "Plain", "plain ", "", "'\" 馬 \0", &longest] {
        let mut stored = store_record(&*store, key).await;
        assert_eq!(find(&*store, &stored.key).await.as_ref(), Some(&stored), "{key:?}");
        stored.key.caller.push('x');
        assert_eq!(find(&*store, &stored.key).await, None, "{key:?} of another caller");
    }
    let mut bare = sample_record("bare", store.head().await.unwrap());
    bare.created_id = None;
    bare.has_secret = false;
    let mut append = store.append().await.unwrap();
    append.write(&Batch { idempotency_records: vec![bare.clone()], ..Batch::default() }).await.unwrap();
    let before = append.head();
    assert_eq!(append.commit().await.unwrap(), before, "a record alone does not move the head");
    assert_eq!(find(&*store, &bare.key).await, Some(bare));
}

/// Caller and key are separate texts: another split of the same characters is another key.
pub(super) async fn found_by_caller_and_key(store: Arc<dyn Store>) {
    let texts = ["", "a", "ab", "b", ":", "a:", "\0", "a\0", "\0b"];
    let head = store.head().await.unwrap();
    let both = texts.iter().flat_map(|caller| texts.iter().map(move |key| (*caller, *key)));
    let records: Vec<IdempotencyRecord> = both
        .enumerate()
        .map(|(number, (caller, key))| IdempotencyRecord {
            key: IdempotencyKey { caller: caller.into(), key: key.into() },
            request_hash: Hash::new([u8::try_from(number).unwrap(); 32]),
            ..sample_record("", head)
        })
        .collect();
    let mut append = store.append().await.unwrap();
    append.write(&Batch { idempotency_records: records.clone(), ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap();
    for record in records {
        assert_eq!(find(&*store, &record.key).await, Some(record));
    }
}

pub(super) async fn preloading_changes_no_result(store: Arc<dyn Store>) {
    let first = store_record(&*store, "first").await;
    let second = store_record(&*store, "'\" 馬 \0").await;
    let not_preloaded = store_record(&*store, "not preloaded").await;
    let of_other_caller = IdempotencyKey { caller: "other".into(), ..first.key.clone() };
    let mut append = store.append().await.unwrap();
    let batch = batch_with_record(&*append, "staged");
    let staged = &batch.idempotency_records[0].key;
    append.write(&batch).await.unwrap();

    let keys = [&second.key, &of_other_caller, &first.key, staged, &first.key].map(Clone::clone);
    append.preload_idempotency_records(&keys).await.unwrap();

    for record in [first, second, not_preloaded] {
        assert_eq!(append.idempotency_record(&record.key).await.unwrap(), Some(record));
    }
    for key in [&of_other_caller, staged] {
        assert_eq!(append.idempotency_record(key).await.unwrap(), None, "{key:?}");
    }
}

pub(super) async fn rolled_back(store: Arc<dyn Store>) {
    let mut append = store.append().await.unwrap();
    let batch = batch_with_record(&*append, "key");
    append.write(&batch).await.unwrap();
    append.rollback().await.unwrap();
    assert_eq!(find(&*store, &batch.idempotency_records[0].key).await, None);
}

pub(super) async fn one_per_key(store: Arc<dyn Store>) {
    let stored = store_record(&*store, "key").await;
    let mut append = store.append().await.unwrap();
    let batch = batch_with_record(&*append, "key");
    let error = append.write(&batch).await.unwrap_err();
    assert!(matches!(error, StoreError::Refused(_)), "{error}");
    drop(append);
    let mut append = store.append().await.unwrap();
    let mut batch = batch_with_record(&*append, "other");
    batch.idempotency_records[0].last = Offset::MAX;
    let error = append.write(&batch).await.unwrap_err();
    assert!(matches!(error, StoreError::Refused(_)), "a record beyond the head: {error}");
    drop(append);
    let mut append = store.append().await.unwrap();
    let mut batch = batch_with_record(&*append, "long");
    batch.idempotency_records[0].key.key = "k".repeat(IDEMPOTENCY_KEY_BYTES_MAX + 1);
    let error = append.write(&batch).await.unwrap_err();
    assert!(matches!(error, StoreError::Refused(_)), "a key over its limit: {error}");
    drop(append);
    assert_eq!(find(&*store, &stored.key).await, Some(stored));
    assert_eq!(store.head().await.unwrap().offset.get(), 1);
}

pub(super) async fn old_deleted(store: Arc<dyn Store>) {
    let head = store.head().await.unwrap();
    let records: Vec<_> = (0..10)
        .map(|n| IdempotencyRecord { at: sample_time(n), ..sample_record(&n.to_string(), head) })
        .collect();
    let mut append = store.append().await.unwrap();
    append.write(&Batch { idempotency_records: records.clone(), ..batch_of(Vec::new()) }).await.unwrap();
    append.commit().await.unwrap();
    assert_eq!(store.delete_idempotency_records_before(sample_time(4)).await.unwrap(), 4);
    assert_eq!(store.delete_idempotency_records_before(sample_time(4)).await.unwrap(), 0);
    for (number, record) in records.into_iter().enumerate() {
        assert_eq!(find(&*store, &record.key).await.is_some(), number >= 4, "{number}");
    }
}
