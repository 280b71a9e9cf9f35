//! Proofs that an event is in the log.

use super::{checkpoint, events, log_of, sign_and_parse, signer};

use async_trait::async_trait;
use charter_events::{Hash, Head, Offset, StoredEvent, Timestamp};
use charter_replay_tools::{
    ToolError, VerifyError,
    prove::{ProofCheckpoint, prove},
};
use charter_store::{
    Append, FaultKind, IdempotencyKey, IdempotencyRecord, LogStore, MemoryStore, StoreError,
};
use charter_transparency::{InclusionProof, VerifierKey};

fn offset(number: usize) -> Offset {
    Offset::new(number as u64).unwrap()
}

#[tokio::test]
async fn events_are_proven_by_old_and_new_checkpoints() {
    let store = log_of(600).await;
    let all = events(&store).await;
    let signer = signer(&store).await;
    let key: VerifierKey = signer.verifier_key().to_string().parse().unwrap();
    for size in [1, 255, 256, 257, 599] {
        let note = sign_and_parse(&store, &checkpoint(&all, size)).await;
        for at in [1, 2, 200, 256, 257, 599].into_iter().filter(|at| *at <= size) {
            let text = prove(&store, offset(at), ProofCheckpoint::Existing(&note), |_| ())
                .await
                .unwrap()
                .to_string();
            let proof: InclusionProof = text.parse().unwrap();
            assert_eq!(proof.check(&key).unwrap(), checkpoint(&all, size), "{at} of {size}");
            assert_eq!(proof.index, at as u64 - 1);
        }
    }
    let proof = prove(&store, offset(77), ProofCheckpoint::New(&signer), |_| ()).await.unwrap();
    assert_eq!(proof.check(&key).unwrap(), checkpoint(&all, all.len()));
}

#[tokio::test]
async fn event_outside_the_checkpoint_is_not_proven() {
    let store = log_of(300).await;
    let all = events(&store).await;
    let note = sign_and_parse(&store, &checkpoint(&all, 100)).await;
    for at in [0, 101] {
        let error = prove(&store, offset(at), ProofCheckpoint::Existing(&note), |_| ()).await.unwrap_err();
        assert!(matches!(error, VerifyError::Unproven(_)), "{at}: {error}");
    }
    let mut other = checkpoint(&all, 100);
    other.root = all[0].hash;
    let error =
        prove(&store, offset(5), ProofCheckpoint::Existing(&sign_and_parse(&store, &other).await), |_| ())
            .await
            .unwrap_err();
    assert!(matches!(error, VerifyError::Rewritten { size: 100, .. }), "{error}");
    other.size = 10_000;
    let error =
        prove(&store, offset(5), ProofCheckpoint::Existing(&sign_and_parse(&store, &other).await), |_| ())
            .await
            .unwrap_err();
    assert!(matches!(error, VerifyError::Cut { size: 10_000, .. }), "{error}");
}

/// A log with unchanged hashes and one changed event.
struct ChangedEvent(MemoryStore, u64);

#[async_trait]
impl LogStore for ChangedEvent {
    async fn head(&self) -> Result<Head, StoreError> {
        self.0.head().await
    }

    async fn read(&self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        let mut page = self.0.read(after, limit).await?;
        let changed = page.iter_mut().filter(|event| event.offset.get() == self.1);
        changed.for_each(|event| event.payload.insert(0, b' '));
        Ok(page)
    }

    async fn hashes(&self, after: Offset, limit: usize) -> Result<Vec<Hash>, StoreError> {
        self.0.hashes(after, limit).await
    }

    async fn append(&self) -> Result<Box<dyn Append>, StoreError> {
        self.0.append().await
    }

    async fn idempotency_record(
        &self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        self.0.idempotency_record(key).await
    }

    async fn delete_idempotency_records_before(&self, moment: Timestamp) -> Result<usize, StoreError> {
        self.0.delete_idempotency_records_before(moment).await
    }
}

#[tokio::test]
async fn no_checkpoint_is_signed_for_a_changed_log() {
    let store = log_of(300).await;
    let signer = signer(&store).await;
    let changed = ChangedEvent(store, 77);
    for at in [1, 76, 77, 78, 300] {
        let error = prove(&changed, offset(at), ProofCheckpoint::New(&signer), |_| ()).await.unwrap_err();
        let VerifyError::Tool(ToolError::Store(StoreError::Damaged(fault))) = error else {
            panic!("{at}: {error}")
        };
        assert_eq!((fault.offset.get(), fault.what), (77, FaultKind::HashMismatch));
    }
}
