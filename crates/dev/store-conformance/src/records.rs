//! Records beside the log: inserted once, replaced, listed and removed.

use crate::samples::{EventWriter, sample_time};
use charter_events::UserId;
use charter_store::{
    Batch, RECORD_VALUE_BYTES_MAX, RECORDS_LISTED_MAX, Record, RecordKind, RecordQuery, RecordValue,
    SecretWrite, Store, StoreError,
};
use std::sync::Arc;
use uuid::Uuid;

const ANN: UserId = UserId::from_u128(1);
const BEN: UserId = UserId::from_u128(2);

fn record(kind: RecordKind, id: u128, user: Option<UserId>) -> Record {
    Record {
        kind,
        id: Uuid::from_u128(id),
        user,
        created_at: sample_time(1),
        expires_at: None,
        value: RecordValue::new(id.to_be_bytes().to_vec()),
    }
}

async fn insert(store: &dyn Store, records: Vec<Record>) -> Result<(), StoreError> {
    let writes: Vec<_> = records.into_iter().map(SecretWrite::InsertRecord).collect();
    store.write_secrets(&writes).await
}

async fn ids(store: &dyn Store, query: RecordQuery) -> Vec<u128> {
    store.records(query).await.unwrap().iter().map(|record| record.id.as_u128()).collect()
}

pub(super) async fn read_back(store: Arc<dyn Store>) {
    for (number, kind) in (0_u8..).zip(RecordKind::ALL) {
        let length = [0, 1, RECORD_VALUE_BYTES_MAX][usize::from(number) % 3];
        let written = Record {
            expires_at: number.is_multiple_of(2).then(|| sample_time(9)),
            value: RecordValue::new(vec![number; length]),
            ..record(kind, 7, (number > 2).then_some(ANN))
        };
        assert_eq!(store.record(kind, written.id).await.unwrap(), None);
        insert(&*store, vec![written.clone()]).await.unwrap();
        assert_eq!(store.record(kind, written.id).await.unwrap(), Some(written.clone()));
        assert_eq!(store.records(RecordQuery::of_kind(kind)).await.unwrap(), [written]);
    }
    let value = RecordValue::new(vec![0xEE; RECORD_VALUE_BYTES_MAX + 1]);
    let long = Record { value, ..record(RecordKind::Key, 8, None) };
    assert!(!format!("{long:?}").contains("238"));
    for write in [SecretWrite::InsertRecord(long.clone()), SecretWrite::PutRecord(long)] {
        assert!(matches!(store.write_secrets(&[write]).await, Err(StoreError::Refused(_))));
    }
}

pub(super) async fn inserted_once(store: Arc<dyn Store>) {
    let spent = |id| record(RecordKind::Spent, id, Some(ANN));
    let mut racing = Vec::new();
    for other in 10..18 {
        let store = Arc::clone(&store);
        racing.push(tokio::spawn(async move { insert(&*store, vec![spent(other), spent(1)]).await }));
    }
    let mut accepted = 0;
    for task in racing {
        match task.await.unwrap() {
            Ok(()) => accepted += 1,
            Err(error) => assert!(matches!(error, StoreError::Refused(_)), "{error}"),
        }
    }
    assert_eq!(accepted, 1);
    let stored = ids(&*store, RecordQuery::of_kind(RecordKind::Spent)).await;
    assert_eq!(stored.len(), 2, "a refused call writes nothing");
    let mut append = store.append().await.unwrap();
    let events = EventWriter::new(append.head()).command(1);
    let again = Batch { events, secrets: vec![SecretWrite::InsertRecord(spent(1))], ..Batch::default() };
    assert!(matches!(append.write(&again).await.unwrap_err(), StoreError::Refused(_)));
}

pub(super) async fn replaced(store: Arc<dyn Store>) {
    let first = record(RecordKind::Key, 1, Some(ANN));
    let second = Record {
        user: Some(BEN),
        created_at: sample_time(2),
        expires_at: Some(sample_time(3)),
        value: RecordValue::new(vec![2]),
        ..first.clone()
    };
    for written in [first.clone(), second, first] {
        store.write_secrets(&[SecretWrite::PutRecord(written.clone())]).await.unwrap();
        assert_eq!(store.records(RecordQuery::of_kind(RecordKind::Key)).await.unwrap(), [written]);
    }
}

pub(super) async fn listed(store: Arc<dyn Store>) {
    let kind = RecordKind::SignIn;
    // Ids compare as unsigned numbers.
    let high = 1 << 127;
    let records = vec![
        record(kind, 256, Some(ANN)),
        record(kind, u128::MAX, Some(ANN)),
        record(kind, 0, None),
        record(kind, high, Some(BEN)),
        record(kind, 1, Some(ANN)),
        record(RecordKind::Factor, 2, Some(ANN)),
    ];
    insert(&*store, records).await.unwrap();
    let all = RecordQuery::of_kind(kind);
    let before = |id| RecordQuery { before: Some(Uuid::from_u128(id)), ..all };
    assert_eq!(ids(&*store, all).await, [u128::MAX, high, 256, 1, 0]);
    assert_eq!(ids(&*store, RecordQuery { user: Some(ANN), ..all }).await, [u128::MAX, 256, 1]);
    assert_eq!(ids(&*store, RecordQuery { limit: 2, ..before(high) }).await, [256, 1]);
    assert_eq!(ids(&*store, RecordQuery { user: Some(ANN), ..before(256) }).await, [1]);
    assert!(ids(&*store, before(0)).await.is_empty());
    assert!(ids(&*store, RecordQuery { limit: 0, ..all }).await.is_empty());
    let many: Vec<_> = (1_000..).take(RECORDS_LISTED_MAX).map(|id| record(kind, id, None)).collect();
    insert(&*store, many).await.unwrap();
    assert_eq!(ids(&*store, RecordQuery { limit: usize::MAX, ..all }).await.len(), RECORDS_LISTED_MAX);
}

pub(super) async fn removed(store: Arc<dyn Store>) {
    let factors = RecordQuery::of_kind(RecordKind::Factor);
    let sign_ins = RecordQuery::of_kind(RecordKind::SignIn);
    for kind in [factors.kind, sign_ins.kind] {
        let owners = [Some(ANN), Some(ANN), Some(BEN), None];
        let records: Vec<_> = (1..).zip(owners).map(|(id, user)| record(kind, id, user)).collect();
        insert(&*store, records).await.unwrap();
    }
    let remove = SecretWrite::RemoveRecord { kind: factors.kind, id: Uuid::from_u128(1) };
    store.write_secrets(&[remove.clone(), remove]).await.unwrap();
    assert_eq!(ids(&*store, factors).await, [4, 3, 2]);
    store.write_secrets(&[SecretWrite::RemoveRecordsOf { kind: factors.kind, user: ANN }]).await.unwrap();
    assert_eq!(ids(&*store, factors).await, [4, 3]);
    assert_eq!(ids(&*store, sign_ins).await, [4, 3, 2, 1]);
    store.write_secrets(&[SecretWrite::DestroyUserKey { user: BEN }]).await.unwrap();
    assert_eq!(ids(&*store, factors).await, [4]);
    assert_eq!(ids(&*store, sign_ins).await, [4, 2, 1]);
}

pub(super) async fn expired_deleted(store: Arc<dyn Store>) {
    let ending = |kind, id, end| Record { expires_at: Some(sample_time(end)), ..record(kind, id, None) };
    let records = vec![
        ending(RecordKind::Spent, 1, 10),
        ending(RecordKind::Challenge, 2, 19),
        ending(RecordKind::Spent, 2, 20),
        record(RecordKind::Spent, 3, None),
    ];
    insert(&*store, records).await.unwrap();
    assert_eq!(store.delete_records_expired_before(sample_time(20)).await.unwrap(), 2);
    assert_eq!(ids(&*store, RecordQuery::of_kind(RecordKind::Spent)).await, [3, 2]);
    assert_eq!(store.delete_records_expired_before(sample_time(20)).await.unwrap(), 0);
}
