//! Changes that only a checkpoint detects: a log that was truncated together with its head, or rewritten from some
//! event on.

use super::{LOG, checkpoint, events, exported, log_of, sign_and_parse};
use charter_events::{LogId, StoredEvent};
use charter_replay_tools::{ToolError, VerifyError, verify, verify_file::verify_file};
use charter_store::{Batch, LogStore, MemoryStore, chain};
use charter_transparency::Checkpoint;

/// Creates a store with these events and a matching head, as an attacker with write access could.
async fn forged(events: &[StoredEvent]) -> MemoryStore {
    let store = MemoryStore::new(LOG);
    let mut append = store.append().await.unwrap();
    append.write(&Batch { events: events.to_vec(), ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap();
    store
}

/// Changes one event, and computes all later hashes again.
fn rewritten(events: &[StoredEvent], at: usize) -> Vec<StoredEvent> {
    let mut events = events.to_vec();
    events[at - 1].command.reason = Some("someone else's".to_owned());
    let mut before = if at == 1 { charter_events::Hash::ZERO } else { events[at - 2].hash };
    for event in &mut events[at - 1..] {
        event.prev_hash = before;
        event.hash = chain::hash(LOG, event);
        before = event.hash;
    }
    events
}

async fn verify_both(store: &MemoryStore, checkpoints: &[Checkpoint]) -> Result<u64, VerifyError> {
    // The file must have the same result as the store.
    let file = exported(store).await;
    let there = verify_file(&mut file.as_slice(), checkpoints, |_| ());
    let here = verify::verify_against(store, checkpoints, |_| ()).await;
    match (&here, &there) {
        (Ok(here), Ok(there)) => assert_eq!(here.root, there.root),
        (Err(here), Err(there)) => assert_eq!(here.to_string(), there.to_string()),
        (here, there) => unreachable!("{here:?} {there:?}"),
    }
    here.map(|verified| verified.scanned.events)
}

#[tokio::test]
async fn grown_log_matches_all_its_checkpoints() {
    let store = log_of(700).await;
    let all = events(&store).await;
    let checkpoints: Vec<_> =
        [0, 1, 2, 255, 256, 257, 512, 699, all.len()].map(|size| checkpoint(&all, size)).to_vec();
    assert_eq!(verify_both(&store, &checkpoints).await.unwrap(), all.len() as u64);
    let note = sign_and_parse(&store, &checkpoints[5]).await;
    assert_eq!(Checkpoint::from_note(&note), Ok(checkpoints[5].clone()));
}

#[tokio::test]
async fn truncated_log_is_detected_by_a_checkpoint() {
    let store = log_of(500).await;
    let all = events(&store).await;
    let checkpoints = [checkpoint(&all, all.len())];
    let ends = (1..all.len()).filter(|at| all[at - 1].ends_command()).collect::<Vec<_>>();
    for at in ends.iter().rev().step_by(9) {
        let cut = forged(&all[..*at]).await;
        assert_eq!(
            verify::verify(&cut, |_| ()).await.unwrap().scanned.events,
            *at as u64,
            "the chain alone is valid"
        );
        match verify_both(&cut, &checkpoints).await.unwrap_err() {
            VerifyError::Cut { offset, size } => {
                assert_eq!((offset.get(), size), (*at as u64 + 1, all.len() as u64));
            }
            other => unreachable!("{other}"),
        }
    }
}

#[tokio::test]
async fn rewritten_log_is_detected_between_two_checkpoints() {
    let store = log_of(400).await;
    let all = events(&store).await;
    let sizes = [100, 200, 300, 400];
    let checkpoints = sizes.map(|size| checkpoint(&all, size));
    for at in [1, 2, 99, 100, 101, 200, 201, 350, 400] {
        let forged = forged(&rewritten(&all, at)).await;
        let alone = verify::verify(&forged, |_| ()).await.unwrap();
        assert_eq!(alone.scanned.events, all.len() as u64, "the chain alone is valid");
        match verify_both(&forged, &checkpoints).await.unwrap_err() {
            VerifyError::Rewritten { after, size } => {
                let first = *sizes.iter().find(|size| **size >= at).unwrap();
                assert_eq!((after.get(), size), (first as u64 - 100, first as u64), "at {at}");
            }
            other => unreachable!("{other}"),
        }
    }
    // With a checkpoint for each event, the offset is exact.
    let every: Vec<_> = (1..=all.len()).map(|size| checkpoint(&all, size)).collect();
    let error = verify_both(&forged(&rewritten(&all, 123)).await, &every).await.unwrap_err();
    assert!(error.to_string().starts_with("the log was rewritten at offset 123 or later"), "{error}");
}

#[tokio::test]
async fn checkpoint_of_another_log_is_rejected() {
    let store = log_of(30).await;
    let mut other = checkpoint(&events(&store).await, 30);
    other.origin = charter_transparency::origin(LogId::from_u128(1));
    let error = verify_both(&store, &[other]).await.unwrap_err();
    assert!(matches!(error, VerifyError::Tool(ToolError::OtherLog(_))), "{error}");
}

#[tokio::test]
async fn contradictory_checkpoints_are_reported_as_two_histories() {
    let store = log_of(300).await;
    let all = events(&store).await;
    let other = checkpoint(&rewritten(&all, 150), 200);
    for checkpoints in [
        vec![checkpoint(&all, 200), other.clone()],
        vec![other.clone(), checkpoint(&all, 200)],
        // This error takes precedence over others.
        vec![checkpoint(&rewritten(&all, 20), 50), checkpoint(&all, 200), other.clone()],
    ] {
        let error = verify_both(&store, &checkpoints).await.unwrap_err();
        assert!(matches!(error, VerifyError::TwoHistories { size: 200 }), "{error}");
    }
    let cut = forged(&all[..40]).await;
    let error = verify_both(&cut, &[other, checkpoint(&all, 200)]).await.unwrap_err();
    assert!(matches!(error, VerifyError::TwoHistories { size: 200 }), "{error}");
    let twice = [checkpoint(&all, 200), checkpoint(&all, 200)];
    assert_eq!(verify_both(&store, &twice).await.unwrap(), all.len() as u64);
}
