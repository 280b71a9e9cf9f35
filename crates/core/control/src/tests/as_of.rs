//! As of: the state and the decisions at any historical version.

use super::{
    faulty_store::FaultyStore,
    fixture::{Fixture, ManualClock, group, meta, quiet_config, start},
    identity::{create_user, set_up},
};
use crate::{
    AsOfError, ClientKey, Config, ControlPlane, Engine, ProfilePatch,
    replays::{self, HistoricalPolicies},
};
use charter_commands::ScheduleDeletion;
use charter_events::{Actor, CommandId, CommandMeta, Event, EventMeta, Offset, Timestamp, Via};
use charter_policy::{CODE_VERSION, Caller, Policy};
use charter_store::{
    AsOf, Batch, LogStore, MemoryStore, Snapshot, SnapshotFilter, SnapshotHeader, SnapshotStore, Store,
    as_of::last_complete_command, chain::Chain,
};
use charter_testkit::{
    Rng, at,
    model::World,
    random::{History, Step},
};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use uuid::Uuid;

fn offset(number: u64) -> Offset {
    Offset::new(number).unwrap()
}

/// Appends the steps of a history, one command each. Saves a snapshot after every `snapshot_every` steps, if that is
/// given.
async fn append(store: &MemoryStore, steps: &[Step], snapshot_every: Option<usize>) {
    let mut policy = Policy::new();
    for (number, chunk) in steps.chunks(snapshot_every.unwrap_or(usize::MAX)).enumerate() {
        let mut append = store.append().await.unwrap();
        let mut chain = Chain::new(append.head());
        for (index, step) in chunk.iter().enumerate() {
            let mut ids = (0..).map(|n: u64| Uuid::from_u64_pair(step.at.as_micros() as u64, n));
            let command_id = CommandId::from_u128(((number as u128) << 64) + index as u128 + 1);
            let actor = Actor::System;
            let via = Via::System;
            let meta = CommandMeta { command_id, actor, via, request_id: None, reason: None };
            let mut id = || ids.next().unwrap();
            let events = chain.extend(&meta, &step.events, step.at, &mut id).unwrap();
            for event in &events {
                policy.apply(&event.meta(), &event.decode().unwrap()).unwrap();
            }
            append.write(&Batch { events, ..Batch::default() }).await.unwrap();
        }
        let head = append.commit().await.unwrap();
        if snapshot_every.is_some() {
            let header = SnapshotHeader {
                format: Policy::SNAPSHOT_FORMAT,
                code_version: CODE_VERSION.to_owned(),
                log_id: head.log_id,
                offset: head.offset,
                hash: head.hash,
            };
            store.save(Snapshot { header, body: policy.to_snapshot().unwrap().into() }).await.unwrap();
        }
    }
}

fn fold_all(events: &[(EventMeta, Event)]) -> Policy {
    let mut policy = Policy::new();
    for (meta, event) in events {
        policy.apply(meta, event).unwrap();
    }
    policy
}

/// What is expected as of a version, computed without the code under test.
struct Expected {
    version: u64,
    now: Timestamp,
    digest: [u8; 32],
    world: World,
}

/// For every so many offsets: a fresh fold to the last complete command, and the state of the naive model.
fn expected(history: &History, every: u64) -> BTreeMap<u64, Expected> {
    let events = history.events();
    let ends: Vec<u64> = history
        .steps
        .iter()
        .scan(0, |end, step| {
            *end += step.events.len() as u64;
            Some(*end)
        })
        .collect();
    let mut all = BTreeMap::new();
    for requested in (every..=events.len() as u64).step_by(every as usize) {
        let version = *ends.iter().rfind(|end| **end <= requested).unwrap();
        let until = &events[..version as usize];
        let now = until.last().unwrap().0.recorded_at;
        let world = World::of(until.iter().map(|(_, event)| event));
        all.insert(requested, Expected { version, now, digest: fold_all(until).digest(), world });
    }
    all
}

/// Compares decisions as of this version with those of the naive model. Returns how many were allowed.
fn compare_decisions(history: &History, policy: &Policy, expected: &Expected, at: Timestamp) -> usize {
    let mut allowed = 0;
    for question in history.questions(&expected.world, 60) {
        let made = policy.check(question.user, &question.key, question.scope, at);
        let model = expected.world.check(question.user, &question.key, question.scope, at);
        assert_eq!(made.allowed(), model.allowed, "{question:?} at {at}, version {}", expected.version);
        assert_eq!((made.version.get(), made.at), (expected.version, at));
        allowed += usize::from(made.allowed());
    }
    allowed
}

async fn assert_equals_fresh_fold(seed: u64, snapshot_every: Option<usize>) {
    let history = History::long(seed, 5_000);
    let expected = expected(&history, 50);
    let store = MemoryStore::default();
    append(&store, &history.steps, snapshot_every).await;
    let control = start(&store, quiet_config(ManualClock::new())).await.unwrap().control;
    let mut order: Vec<u64> = expected.keys().copied().collect();
    let mut rng = Rng::new(seed);
    for index in (1..order.len()).rev() {
        order.swap(index, rng.below(index + 1));
    }
    let mut allowed = 0;
    for requested in order {
        let expected = &expected[&requested];
        let historical = control.as_of(AsOf::Offset(offset(requested))).await.unwrap();
        assert_eq!(
            (historical.head.offset.get(), historical.now),
            (expected.version, expected.now),
            "as of {requested}"
        );
        assert_eq!(historical.policy.digest(), expected.digest, "as of {requested}");
        allowed += compare_decisions(&history, &historical.policy, expected, historical.now);
        // Between two commands, grants begin and end without a new version.
        let later = expected.now.saturating_add_micros(1);
        let by_time = control.as_of(AsOf::Time(later)).await.unwrap();
        assert_eq!(by_time.now, later);
        if by_time.head == historical.head {
            compare_decisions(&history, &by_time.policy, expected, later);
        } else {
            assert!(by_time.head.offset > historical.head.offset && by_time.head.recorded_at <= later);
        }
    }
    assert!(allowed > 100, "{allowed} allowed: the questions decide nothing");
}

#[tokio::test]
async fn as_of_equals_fresh_fold() {
    assert_equals_fresh_fold(1, None).await;
}

#[tokio::test]
async fn as_of_equals_fresh_fold_with_snapshots() {
    assert_equals_fresh_fold(2, Some(1_700)).await;
}

/// An installation with this many groups, each created by a separate command.
async fn groups(count: usize) -> (Fixture, Caller, Vec<Offset>) {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let mut versions = Vec::new();
    for number in 0..count {
        fixture.clock.advance(Duration::from_secs(60));
        versions.push(fixture.submit(admin.clone(), group(&format!("g{number}"))).await.unwrap().last);
    }
    (fixture, admin, versions)
}

fn code(result: Result<crate::HistoricalPolicy, AsOfError>) -> &'static str {
    match result {
        Ok(_) => "answered",
        Err(error) => error.code(),
    }
}

#[tokio::test]
async fn as_of_future_or_before_first_event_is_refused() {
    let (fixture, _, versions) = groups(2).await;
    let control = &fixture.control;
    let now = control.now();
    for (requested, expected) in [
        (AsOf::Offset(Offset::ZERO), "before_first_event"),
        (AsOf::Offset(control.head().offset.plus(1).unwrap()), "beyond_head"),
        (AsOf::Offset(Offset::MAX), "beyond_head"),
        (AsOf::Time(Timestamp::MIN), "before_first_event"),
        (AsOf::Time(now), "answered"),
        (AsOf::Time(now.saturating_add_micros(1)), "beyond_head"),
        (AsOf::Offset(versions[0]), "answered"),
    ] {
        assert_eq!(code(control.as_of(requested).await), expected, "{requested}");
    }
    let historical = control.as_of(AsOf::Offset(versions[0])).await.unwrap();
    assert!(
        historical.policy.group_by_slug("g0").is_some() && historical.policy.group_by_slug("g1").is_none()
    );
    fixture.clock.advance(Duration::from_secs(3_600));
    let later = now.saturating_add_micros(1_000_000);
    let historical = control.as_of(AsOf::Time(later)).await.unwrap();
    assert_eq!((historical.head, historical.now), (control.head(), later));
}

#[tokio::test]
async fn as_of_finds_version_another_server_just_committed() {
    let store = MemoryStore::default();
    let one = Fixture::on_store(store.clone()).await;
    let admin = one.administrator("root").await;
    let config = quiet_config(one.clock.clone())
        .with(|config| config.engine.follow_every = Some(Duration::from_secs(1_000)));
    let other = start(&store, config).await.unwrap().control;
    let version = one.submit(admin, group("new")).await.unwrap().last;
    let historical = other.as_of(AsOf::Offset(version)).await.unwrap();
    assert!(historical.policy.group_by_slug("new").is_some());
}

async fn start_on(faulty: &FaultyStore, config: Config) -> ControlPlane {
    let store: Arc<dyn Store> = Arc::new(faulty.clone());
    ControlPlane::start(store, config).await.unwrap().control
}

#[tokio::test]
async fn log_without_snapshots_is_replayed_only_once_for_the_past() {
    let history = History::long(3, 6_000);
    let events = history.events();
    let store = MemoryStore::default();
    append(&store, &history.steps, None).await;
    let faulty = FaultyStore::on(&store);
    let config = quiet_config(ManualClock::new()).with(|config| config.engine.snapshot_every_events = 500);
    // Without the other tasks of a server, every event that is read is read for the replay.
    let (engine, _) = Engine::start(Arc::new(faulty.clone()), config.engine).await.unwrap();
    engine.stop_tasks().await;
    let end = store.head().await.unwrap();
    let events_read_for = async |version: usize| {
        let head = last_complete_command(&store, &end, offset(version as u64)).await.unwrap().unwrap();
        faulty.take_events_read();
        let replayed = engine.replay_from_snapshot(head).await.unwrap();
        assert_eq!(replayed.state.head, head);
        for state in [replayed.base, replayed.state] {
            assert_eq!(state.policy.digest(), fold_all(&events[..state.head.offset.get() as usize]).digest());
        }
        faulty.take_events_read()
    };
    assert!(events_read_for(events.len() - 50).await < 150, "the start has left a snapshot");
    assert!(events_read_for(events.len() - 200).await > events.len() / 2);
    for version in (100..events.len()).step_by(450) {
        let read = events_read_for(version).await;
        assert!(read <= events.len() / 5, "{read} events for version {version}");
    }
}

#[tokio::test]
async fn start_without_snapshots_writes_those_of_the_past_unasked() {
    let history = History::long(3, 6_000);
    let events = history.events();
    let store = MemoryStore::default();
    append(&store, &history.steps, None).await;
    let mut config = quiet_config(ManualClock::new()).engine;
    config.snapshot_every_events = 500;
    config.snapshot_check_every = Duration::ZERO;

    let (engine, _) = Engine::start(Arc::new(store.clone()), config).await.unwrap();

    let gap = events.len() / 5;
    for version in (gap..events.len()).step_by(gap / 2) {
        let filter = SnapshotFilter {
            format: Policy::SNAPSHOT_FORMAT,
            code_version: CODE_VERSION.to_owned(),
            at_most: Some(offset(version as u64)),
        };
        let written = async {
            loop {
                match store.latest(&filter).await.unwrap().snapshot {
                    Some(snapshot) if snapshot.header.offset.get() as usize + gap >= version => {
                        return snapshot;
                    }
                    _ => tokio::time::sleep(Duration::from_millis(10)).await,
                }
            }
        };
        let snapshot = tokio::time::timeout(Duration::from_secs(60), written).await.unwrap();
        let expected = fold_all(&events[..snapshot.header.offset.get() as usize]);
        assert_eq!(Policy::read_snapshot(snapshot.body).unwrap().digest(), expected.digest());
    }
    engine.stop_tasks().await;
}

#[tokio::test]
async fn version_shortly_before_a_cached_one_is_replayed_from_its_base() {
    let history = History::long(4, 5_000);
    let store = MemoryStore::default();
    append(&store, &history.steps, None).await;
    let faulty = FaultyStore::without_snapshots(&store);
    let config = Config { historical_policies_max: 1, ..quiet_config(ManualClock::new()) };
    let (engine, _) = Engine::start(Arc::new(faulty.clone()), config.engine.clone()).await.unwrap();
    let policies = Arc::new(HistoricalPolicies::new(&engine, &config));
    let end = store.head().await.unwrap();
    for (version, first_read_min) in [(4_500, 0), (4_900, 4_400), (4_400, 2_400), (2_600, 2_400)] {
        let head = last_complete_command(&store, &end, offset(version)).await.unwrap().unwrap();
        faulty.take_page_offsets();
        let state = replays::state(&policies, ClientKey::Unidentified, head).await.unwrap();
        assert_eq!(state.policy.digest(), fold_all(&history.events()[..head.offset.get() as usize]).digest());
        let pages = faulty.take_page_offsets();
        assert!(pages.iter().all(|after| after.get() >= first_read_min), "{version}: {pages:?}");
    }
}

#[tokio::test]
async fn concurrent_requests_for_one_version_share_one_replay() {
    let (fixture, _, versions) = groups(4).await;
    let faulty = FaultyStore::without_snapshots(&fixture.store);
    let control = start_on(&faulty, quiet_config(fixture.clock.clone())).await;
    faulty.hold_pages(true);
    let started_replays = || control.inner.historical_policies.started();
    let requested = AsOf::Offset(versions[0]);
    let asking: Vec<_> = (0..50)
        .map(|_| {
            let control = control.clone();
            tokio::spawn(async move { control.as_of(requested).await })
        })
        .collect();
    tokio::time::sleep(Duration::from_millis(20)).await;
    faulty.hold_pages(false);
    let mut digests = Vec::new();
    for answer in asking {
        digests.push(answer.await.unwrap().unwrap().policy.digest());
    }
    digests.dedup();
    assert_eq!((digests.len(), started_replays()), (1, 1));
    faulty.take_page_offsets();
    control.as_of(requested).await.unwrap();
    assert_eq!(started_replays(), 1, "it was cached");
    control.as_of(AsOf::Offset(versions[2])).await.unwrap();
    assert_eq!(started_replays(), 2);
    let pages = faulty.take_page_offsets();
    assert!(pages.contains(&versions[0]), "it starts from the state before it: {pages:?}");
    assert!(pages.iter().all(|after| *after >= versions[0]), "{pages:?}");
}

#[tokio::test]
async fn as_of_after_timeout_finds_state_on_retry() {
    let (fixture, _, versions) = groups(3).await;
    let faulty = FaultyStore::without_snapshots(&fixture.store);
    let config = Config { historical_wait: Duration::from_millis(5), ..quiet_config(fixture.clock.clone()) };
    let control = start_on(&faulty, config).await;
    faulty.hold_pages(true);
    let requested = AsOf::Offset(versions[0]);
    assert_eq!(code(control.as_of(requested).await), "still_replaying");
    faulty.hold_pages(false);
    let mut answer = control.as_of(requested).await;
    for _ in 0..1_000 {
        if answer.is_ok() {
            break;
        }
        assert_eq!(code(answer), "still_replaying");
        answer = control.as_of(requested).await;
    }
    assert_eq!(answer.unwrap().head.offset, versions[0]);
}

#[tokio::test]
async fn replays_beyond_the_queue_limit_are_refused() {
    let (fixture, _, versions) = groups(40).await;
    let faulty = FaultyStore::without_snapshots(&fixture.store);
    let config = Config { historical_policies_max: 40, ..quiet_config(fixture.clock.clone()) };
    let control = start_on(&faulty, config).await;
    faulty.hold_pages(true);
    // First one caller that requests many versions, then many callers that request one each.
    let asking: Vec<_> = versions[..39]
        .iter()
        .zip([[0; 20], std::array::from_fn(|number| number)].concat())
        .map(|(version, caller)| {
            let client = ClientKey::address(Some([192, 0, 2, u8::try_from(caller).unwrap()].into()));
            let control = control.clone();
            let requested = AsOf::Offset(*version);
            tokio::spawn(async move { control.as_of_for(client, requested).await })
        })
        .collect();
    tokio::time::sleep(Duration::from_millis(30)).await;
    faulty.hold_pages(false);
    let mut codes = Vec::new();
    for answer in asking {
        codes.push(code(answer.await.unwrap()));
    }
    let answered = |codes: &[&str]| codes.iter().filter(|code| **code == "answered").count();
    assert!(codes.iter().all(|code| ["answered", "overloaded"].contains(code)), "{codes:?}");
    assert_eq!((answered(&codes[..20]), answered(&codes[20..])), (10, 8), "{codes:?}");
    for version in versions {
        assert_eq!(code(control.as_of(AsOf::Offset(version)).await), "answered");
    }
}

#[tokio::test]
async fn as_of_with_damaged_event_before_it_fails() {
    let (fixture, _, versions) = groups(3).await;
    fixture.control.clone().shutdown().await;
    // A start from the snapshot does not read the events before it.
    let faulty = FaultyStore::tampered(&fixture.store, versions[0].get());
    let control = start_on(&faulty, quiet_config(fixture.clock.clone())).await;
    assert_eq!(code(control.as_of(AsOf::Offset(versions[1])).await), "internal");
    let before = versions[0].get() - 1;
    assert_eq!(code(control.as_of(AsOf::Offset(offset(before))).await), "answered");
}

#[tokio::test]
async fn name_finds_its_holder_then_or_else_its_holder_today_but_no_erased_user() {
    let (fixture, root) = set_up().await;
    let ann = create_user(&fixture, &root, "ann").await;
    let bea = create_user(&fixture, &root, "bea").await;
    let cleo = create_user(&fixture, &root, "cleo").await;
    let control = &fixture.control;
    let then = control.as_of(AsOf::Offset(control.head().offset)).await.unwrap().policy;
    for (user, name) in [(ann, "anna"), (bea, "ann")] {
        let patch = ProfilePatch { username: Some(name.parse().unwrap()), ..ProfilePatch::default() };
        control.accounts().edit_user(root.clone(), user, patch, meta()).await.unwrap();
    }
    let dora = create_user(&fixture, &root, "dora").await;
    let erase_at = at("2026-03-10T00:00:00Z");
    fixture.submit(root.clone(), ScheduleDeletion { user: cleo, erase_at }).await.unwrap();
    fixture.clock.set("2026-03-10T00:00:00Z");
    control.housekeeping(true).await;
    create_user(&fixture, &root, "cleo").await;
    for (text, found) in [
        ("anna", Some(ann)),
        ("ann", Some(ann)),
        ("bea", Some(bea)),
        ("cleo", None),
        ("dora", None),
        (&cleo.to_string(), Some(cleo)),
        (&dora.to_string(), None),
    ] {
        assert_eq!(control.accounts().resolve_historical_user(&then, text), found, "{text}");
    }
    assert!(control.accounts().profile(cleo).await.is_none());
}
