//! Comparing two versions, from a log alone.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_events::{Offset, Timestamp};
use charter_policy::{DiffBounds, DiffChange, DiffFilter};
use charter_replay_tools::{ToolError, diff::diff};
use charter_store::{AsOf, Batch, Chain, LogStore, MemoryStore};
use charter_store_conformance::meta;
use charter_testkit::random;
use uuid::Uuid;

const BOUNDS: DiffBounds = DiffBounds { rows_max: 100_000, steps_max: 10_000_000 };

async fn appended(commands: impl Iterator<Item = (Vec<charter_events::Event>, Timestamp)>) -> MemoryStore {
    let store = MemoryStore::default();
    let mut append = store.append().await.unwrap();
    let mut writing = Chain::new(append.head());
    let mut ids = 0;
    for (number, (events, at)) in (1..).zip(commands) {
        let mut id = || {
            ids += 1;
            Uuid::from_u128(ids)
        };
        let events = writing.extend(&meta(number), &events, at, &mut id).unwrap();
        append.write(&Batch { events, ..Batch::default() }).await.unwrap();
    }
    append.commit().await.unwrap();
    store
}

#[tokio::test]
async fn sum_of_partial_diffs_equals_the_whole_diff() {
    let history = random::History::long(5, 800);
    let store = appended(history.steps.iter().map(|step| (step.events.clone(), step.at))).await;
    let head = store.head().await.unwrap().offset.get();
    let filter = DiffFilter { every_place: true, ..DiffFilter::default() };
    let between = async |from: u64, to: u64| {
        let [from, to] = [from, to].map(|offset| AsOf::Offset(Offset::new(offset).unwrap()));
        let filter = filter.clone();
        let found = diff(&store, from, to, Timestamp::MAX, |_, _| Ok::<_, ToolError>(filter), BOUNDS, |_| ());
        let found = found.await.unwrap().diff;
        assert_eq!(found.ended_by, None);
        found.rows
    };
    let mut sum = std::collections::BTreeMap::new();
    let first = history.steps.first().unwrap().events.len() as u64;
    let stops: Vec<u64> = (first..head).step_by(97).chain([head]).collect();
    for ends in stops.windows(2) {
        let [from, to] = ends else { panic!("two") };
        for row in between(*from, *to).await {
            let one = if row.change == DiffChange::Gained { 1 } else { -1 };
            *sum.entry((row.user, row.scope, row.key)).or_insert(0) += one;
        }
    }
    sum.retain(|_, sum| *sum != 0);
    let ends: std::collections::BTreeMap<_, _> = between(first, head)
        .await
        .into_iter()
        .map(|row| ((row.user, row.scope, row.key), if row.change == DiffChange::Gained { 1 } else { -1 }))
        .collect();
    assert!(ends.len() > 10, "{}", ends.len());
    assert_eq!(sum, ends);
}
