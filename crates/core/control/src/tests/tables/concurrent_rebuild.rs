//! A stress test: commands at full rate while tables are rebuilt, cancelled, resumed, switched and rolled back, and
//! their server is stopped, at random times. Readers never see a mixture of versions, nor an older version than before.

use super::{
    rebuild::{create_group, with_groups},
    test_projections::{
        Quirk, active_generation, as_store, config_with, digests, first_page, projection_state, slugs,
        test_projection, wait_until,
    },
};
use crate::{ControlPlane, OnBuilt, tests::fleet::start_server};
use charter_events::{Event, Offset};
use charter_policy::Caller;
use charter_store::{MemoryStore, OperationState, RowPage};
use charter_tables::{Projection, Value};
use charter_testkit::Rng;
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

/// Reads pages until it is stopped. Returns them in the order they were read.
async fn reader(
    store: MemoryStore,
    projection: &'static dyn Projection,
    stop: Arc<AtomicBool>,
) -> Vec<RowPage> {
    let store = as_store(&store);
    let mut pages = Vec::new();
    while !stop.load(Ordering::SeqCst) {
        pages.extend(first_page(store.as_ref(), projection).await);
        tokio::time::sleep(std::time::Duration::from_micros(300)).await;
    }
    pages
}

/// Returns the number of groups at each version, from the log alone.
async fn group_counts(store: &MemoryStore) -> BTreeMap<Offset, usize> {
    let mut groups = 0;
    let mut count = BTreeMap::from([(Offset::ZERO, 0)]);
    for event in as_store(store).read(Offset::ZERO, 10_000).await.unwrap() {
        match event.decode().unwrap() {
            Event::GroupCreated(_) => groups += 1,
            Event::GroupDeleted(_) => groups -= 1,
            _ => {}
        }
        count.insert(event.offset, groups);
    }
    count
}

async fn random_request(control: &ControlPlane, admin: &Caller, rng: &mut Rng) {
    let newest = control.operations().list().await.unwrap().into_iter().next();
    // Most requests are refused. They must do no harm.
    match rng.below(7) {
        0 => drop(control.projector().rebuild("groups", OnBuilt::Switch, admin).await),
        1 => drop(control.projector().rebuild("groups", OnBuilt::Hold, admin).await),
        2 => drop(control.projector().rebuild("groups", OnBuilt::ForceSwitch, admin).await),
        3 => drop(control.projector().switch("groups", admin).await),
        4 => drop(control.projector().roll_back("groups", admin).await),
        5 => {
            if let Some(newest) = newest {
                drop(control.operations().cancel(newest.id).await);
            }
        }
        _ => {
            if let Some(newest) = newest {
                drop(control.operations().resume(newest.id).await);
            }
        }
    }
}

async fn run_stress_test(seed: u64) {
    let (store, admin) = with_groups(30).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let config = || config_with(&[groups]).with(|config| config.projector.tables_batch_events_max = 4);
    let mut control = start_server(store.clone(), config()).await;
    slugs(&control, groups).await;
    let stop = Arc::new(AtomicBool::new(false));
    let reading = tokio::spawn(reader(store.clone(), groups, Arc::clone(&stop)));
    let mut rng = Rng::new(seed);
    let mut made = 0;
    for _ in 0..60 {
        for _ in 0..rng.below(8) {
            create_group(&control, &admin, &format!("more-{made}")).await;
            made += 1;
        }
        random_request(&control, &admin, &mut rng).await;
        if rng.below(3) == 0 {
            wait_until_idle(&control, groups).await;
        }
        if rng.below(12) == 0 {
            // The runner is dropped wherever it is, as after a kill.
            control.stop_tasks().await;
            control.shutdown().await;
            control = start_server(store.clone(), config()).await;
        }
    }
    wait_until_idle(&control, groups).await;
    stop.store(true, Ordering::SeqCst);
    assert_eq!(slugs(&control, groups).await.len(), 30 + made);
    assert_no_mixture(&reading.await.unwrap(), &group_counts(&store).await);
    // At the same event, every generation has the same rows.
    assert_generations_equal(&control, &admin, groups).await;
}

/// Waits until no operation is running.
async fn wait_until_idle(control: &ControlPlane, projection: &'static dyn Projection) {
    wait_until("no operation is running", || async {
        projection_state(control, projection).await.operation.is_none()
    })
    .await;
}

fn assert_no_mixture(pages: &[RowPage], count: &BTreeMap<Offset, usize>) {
    let mut last = Offset::ZERO;
    let mut generations = Vec::new();
    for page in pages {
        let at = page.checkpoint.offset;
        assert!(at >= last, "readers went back from {last} to {at}");
        assert_eq!(page.rows.len(), count[&at], "a mixture at {at} in generation {}", page.generation);
        let made_at = |row: &Vec<Value>| matches!(row[2], Value::Int(made) if made <= at.get().cast_signed());
        assert!(page.rows.iter().all(made_at));
        last = at;
        generations.push(page.generation);
    }
    generations.dedup();
    assert!(pages.len() > 20 && generations.len() > 1, "{} pages, {generations:?}", pages.len());
}

async fn assert_generations_equal(
    control: &ControlPlane,
    admin: &Caller,
    projection: &'static dyn Projection,
) {
    let operation = control.projector().rebuild("groups", OnBuilt::Switch, admin).await.unwrap();
    super::test_projections::wait_until_done(control, operation.id).await;
    let rolled = control.projector().roll_back("groups", admin).await.unwrap();
    super::test_projections::wait_until_done(control, rolled.id).await;
    assert!(active_generation(control, projection).await.is_some());
    let states = digests(control, projection).await;
    assert!(states.len() >= 2);
    let furthest = states.iter().map(|(at, _)| *at).max().unwrap();
    // The generation before the rollback stays at its last event. No event after that is about a group.
    let same = states.iter().filter(|(at, _)| at.get() + 3 > furthest.get());
    let digests: Vec<_> = same.map(|(_, digest)| *digest).collect();
    assert!(digests.len() >= 2 && digests.windows(2).all(|pair| pair[0] == pair[1]), "{states:?}");
    let failed = control.operations().list().await.unwrap();
    let failed: Vec<_> = failed.iter().filter(|one| one.state == OperationState::Failed).collect();
    assert!(failed.is_empty(), "{failed:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes long: make test SUITE=slow"]
async fn readers_see_increasing_versions_during_random_requests() {
    for seed in 1..=8 {
        run_stress_test(seed).await;
    }
}
