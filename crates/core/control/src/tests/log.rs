//! Loading the log: restarts, snapshots, damage, events of another build. Also what housekeeping records.

use super::{
    faulty_store::FaultyStore,
    fixture::{Fixture, ManualClock, code, group, quiet_config, request, start},
    fleet::{eventually, start_server},
};
use crate::{LoadError, NotReady, StartError};
use charter_commands::{
    AddMember, DeleteGroup, IssueGrant, Limits, RenameGroup, ScheduleDeletion, SuspendUser,
};
use charter_events::{
    Affects, ChildTypes, CommandId, Content, Effect, Offset, Scope, StoredEvent, Subject, Timestamp, UserId,
};
use charter_policy::{Caller, Policy, UserStatus};
use charter_store::{Batch, LogStore, MemoryStore, SnapshotFilter, SnapshotStore, Store, chain};
use charter_testkit::ids::{shown, user};
use std::{sync::Arc, time::Duration};

/// Appends various changes to users and groups.
async fn append_history(fixture: &Fixture) -> Caller {
    let admin = fixture.administrator("root").await;
    let alice = fixture.register_person(&admin, "alice").await;
    let bob = fixture.register_person(&admin, "bob").await;
    for slug in ["ops", "dev", "gone"] {
        fixture.submit(admin.clone(), group(slug)).await.unwrap();
    }
    let id = |slug: &str| super::fixture::group_id(&fixture.control, slug);
    fixture.submit(admin.clone(), AddMember { group: id("ops"), user: alice }).await.unwrap();
    fixture.submit(admin.clone(), RenameGroup { group: id("dev"), name: shown("Developers") }).await.unwrap();
    fixture.submit(admin.clone(), DeleteGroup { group: id("gone") }).await.unwrap();
    fixture.submit(admin.clone(), SuspendUser { user: bob }).await.unwrap();
    admin
}

fn grant_viewer(policy: &Policy, user: UserId, expires_at: Timestamp) -> IssueGrant {
    IssueGrant {
        subject: Subject::User(user),
        content: Content::Role(policy.role_by_slug("viewer").unwrap()),
        scope: Scope::Global,
        effect: Effect::Allow,
        not_before: None,
        expires_at: Some(expires_at),
        affects: Affects::All,
        child_types: ChildTypes::All,
    }
}

#[tokio::test]
async fn restart_gives_same_policy_with_and_without_snapshot() {
    let fixture = Fixture::new().await;
    let admin = append_history(&fixture).await;
    let digest = fixture.control.policy().digest();
    let replayed = start(&fixture.store, quiet_config(ManualClock::new())).await.unwrap();
    assert_eq!((replayed.from_snapshot, replayed.control.policy().digest()), (None, digest));
    let version = fixture.control.head().offset;
    fixture.control.clone().shutdown().await;
    let restarted = start(&fixture.store, quiet_config(ManualClock::new())).await.unwrap();
    assert_eq!(restarted.from_snapshot, Some(version));
    assert_eq!(restarted.control.policy().digest(), digest);
    assert_eq!(restarted.control.head(), fixture.control.head(), "a start of the same build adds nothing");
    // From the snapshot and the events after it.
    restarted.control.submit(request(admin, group("later"))).await.unwrap();
    let again = start(&fixture.store, quiet_config(ManualClock::new())).await.unwrap();
    assert_eq!(again.from_snapshot, Some(version));
    assert_eq!(again.control.policy().digest(), restarted.control.policy().digest());
    let whole = crate::fold_log(&FaultyStore::without_snapshots(&fixture.store), None).await.unwrap();
    assert_eq!(whole.policy.digest(), again.control.policy().digest());
}

#[tokio::test]
async fn snapshot_without_anchor_in_the_log_is_ignored() {
    let fixture = Fixture::new().await;
    append_history(&fixture).await;
    fixture.control.clone().shutdown().await;
    let other = MemoryStore::default();
    Fixture::on_store(other.clone()).await;
    let filter = SnapshotFilter {
        format: Policy::SNAPSHOT_FORMAT,
        code_version: charter_policy::CODE_VERSION.to_owned(),
        at_most: None,
    };
    let mut snapshot = fixture.store.latest(&filter).await.unwrap().snapshot.unwrap();
    snapshot.header.offset = other.head().await.unwrap().offset;
    let _ = other.save(snapshot).await;
    let started = start(&other, quiet_config(ManualClock::new())).await.unwrap();
    assert_eq!(started.from_snapshot, None);
}

#[tokio::test]
async fn start_reports_progress() {
    let fixture = Fixture::new().await;
    append_history(&fixture).await;
    let seen = Arc::new(std::sync::Mutex::new(Vec::new()));
    let sink = Arc::clone(&seen);
    let config = quiet_config(ManualClock::new()).with(|config| {
        config.engine.progress = Some(Arc::new(move |progress| sink.lock().unwrap().push(progress)))
    });
    start(&fixture.store, config).await.unwrap();
    let seen = seen.lock().unwrap();
    assert!(seen.last().is_some_and(|last| last.done == last.total && last.total > Offset::ZERO));
}

#[tokio::test]
async fn each_damaged_event_is_found_and_blocks_start_or_writes() {
    let fixture = Fixture::new().await;
    let admin = append_history(&fixture).await;
    let end = fixture.control.head().offset.get();
    for offset in (1..=end).step_by(3).chain([end]) {
        let damaged = FaultyStore::tampered(&fixture.store, offset);
        let error = start_on(Arc::new(damaged)).await.unwrap_err();
        let StartError::Load(LoadError::Damaged(fault)) = error else { panic!("{error:?}") };
        assert_eq!(fault.offset.get(), offset);
    }
    // A start from a snapshot does not read the events before it. The background verification does.
    fixture.control.clone().shutdown().await;
    let damaged: Arc<dyn Store> = Arc::new(FaultyStore::tampered(&fixture.store, 2));
    let control = start_on(damaged).await.unwrap();
    assert!(control.verify_log().await.is_err());
    let reason = NotReady::Damaged { offset: Offset::new(2).unwrap() };
    assert_eq!(control.readiness().not_ready, Some(reason));
    assert_eq!(code(control.submit(request(admin, group("after"))).await), "unavailable");
    assert!(control.policy().group_by_slug("after").is_none());
}

#[tokio::test]
async fn no_checkpoint_is_signed_over_a_damaged_event() {
    let fixture = Fixture::new().await;
    append_history(&fixture).await;
    fixture.control.clone().shutdown().await;
    let damaged: Arc<dyn Store> = Arc::new(FaultyStore::tampered(&fixture.store, 3));
    let control = start_on(damaged).await.unwrap();
    for _ in 0..10_000 {
        if !control.readiness().is_ready() {
            break;
        }
        tokio::task::yield_now().await;
    }
    let reason = NotReady::Damaged { offset: Offset::new(3).unwrap() };
    assert_eq!(control.readiness().not_ready, Some(reason));
    assert!(matches!(control.transparency_log().checkpoint(), Err(crate::TreeError::NotBuilt)));
}

#[tokio::test]
async fn accounts_that_cant_be_erased_do_not_block_others() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.submit(admin.clone(), group("ops")).await.unwrap();
    let ops = super::fixture::group_id(&fixture.control, "ops");
    let erase_at = charter_testkit::at("2026-03-10T00:00:00Z");
    for number in 0..101 {
        let user = fixture.register_person(&admin, &format!("user-{number}")).await;
        // A membership would end with the account, which is one event more than is allowed below.
        if number < 100 {
            fixture.submit(admin.clone(), AddMember { group: ops, user }).await.unwrap();
        }
        fixture.submit(admin.clone(), ScheduleDeletion { user, erase_at }).await.unwrap();
    }
    fixture.control.clone().shutdown().await;
    fixture.clock.set("2026-03-11T00:00:00Z");
    let config = quiet_config(fixture.clock.clone())
        .with(|config| config.engine.limits = Limits { command_events: 1, ..Limits::default() });
    let control = start(&fixture.store, config).await.unwrap().control;
    control.housekeeping(true).await;
    let policy = control.policy();
    let erased = policy.users().filter(|user| user.status == UserStatus::Erased);
    assert_eq!(erased.map(|user| user.id).collect::<Vec<_>>(), [user("user-100")]);
}

#[tokio::test]
async fn valid_log_verifies_and_server_stays_ready() {
    let fixture = Fixture::new().await;
    append_history(&fixture).await;
    assert_eq!(fixture.control.verify_log().await.unwrap(), fixture.control.head());
    assert!(fixture.control.readiness().is_ready());
}

#[tokio::test]
async fn event_of_newer_build_is_never_skipped() {
    let fixture = Fixture::new().await;
    let admin = append_history(&fixture).await;
    let version = fixture.control.head().offset;
    append_unknown_event(&fixture.store).await;
    assert_eq!(code(fixture.submit(admin, group("after")).await), "unavailable");
    let offset = version.plus(1).unwrap();
    assert_eq!(fixture.control.readiness().not_ready, Some(NotReady::UnknownEvent { offset }));
    assert_eq!(fixture.control.policy().version(), version);
    let error = start(&fixture.store, quiet_config(ManualClock::new())).await.unwrap_err();
    assert!(
        matches!(error, StartError::Load(LoadError::Unknown { offset: at, .. }) if at == offset),
        "{error:?}"
    );
}

#[tokio::test]
async fn log_that_lost_events_is_reported_as_damaged() {
    let fixture = Fixture::new().await;
    let admin = append_history(&fixture).await;
    // The same installation before the history was appended, as if a backup was restored under a running server.
    let swapped = FaultyStore::on(&fixture.store);
    let control = start_on(Arc::new(swapped.clone())).await.unwrap();
    let backup = Fixture::new().await.store;
    swapped.swap(&backup);
    assert_eq!(code(control.submit(request(admin, group("after"))).await), "unavailable");
    assert!(matches!(control.readiness().not_ready, Some(NotReady::Damaged { .. })));
}

#[tokio::test]
async fn follower_confirms_lost_events_by_locking_the_head() {
    let fixture = Fixture::new().await;
    append_history(&fixture).await;
    let swapped = FaultyStore::on(&fixture.store);
    let config = super::fleet::polling(Duration::from_millis(2));
    let control = super::fleet::start_server(swapped.clone(), config).await;
    swapped.swap(&Fixture::new().await.store);
    super::fleet::eventually("it is reported", || {
        matches!(control.readiness().not_ready, Some(NotReady::Damaged { .. }))
    })
    .await;
}

#[tokio::test]
async fn decisions_respect_expiry_before_it_is_recorded() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let alice = fixture.register_person(&admin, "alice").await;
    let expires_at = charter_testkit::at("2026-03-01T13:00:00Z");
    let issue = grant_viewer(&fixture.control.policy(), alice, expires_at);
    fixture.submit(admin, issue).await.unwrap();
    let key = "core.user.read".parse().unwrap();
    let allowed =
        || fixture.control.policy().check(alice, &key, Scope::Global, fixture.control.now()).allowed();
    assert!(allowed());
    fixture.clock.set("2026-03-01T12:59:59.999999Z");
    fixture.control.housekeeping(false).await;
    assert!(allowed());
    fixture.clock.advance(Duration::from_micros(1));
    assert!(!allowed(), "before anything was recorded");
    assert_eq!(fixture.control.policy().grants_of(Subject::User(alice)).count(), 1);
    fixture.control.housekeeping(false).await;
    assert_eq!(fixture.control.policy().grants_of(Subject::User(alice)).count(), 0);
    let version = fixture.control.head();
    fixture.control.housekeeping(true).await;
    assert_eq!(fixture.control.head(), version, "there was nothing more to record");
}

async fn start_on(store: Arc<dyn Store>) -> Result<crate::ControlPlane, StartError> {
    crate::ControlPlane::start(store, quiet_config(ManualClock::new())).await.map(|started| started.control)
}

#[tokio::test]
async fn start_from_a_snapshot_reads_the_log_once_and_finds_its_damage() {
    let fixture = Fixture::new().await;
    append_history(&fixture).await;
    fixture.control.clone().shutdown().await;
    let config = quiet_config(ManualClock::new())
        .with(|config| config.engine.verify_every = Some(Duration::from_secs(3_600)));

    let store = FaultyStore::on(&fixture.store);
    let intact = start_server(store.clone(), config.clone()).await;
    eventually("a checkpoint is signed", || intact.transparency_log().checkpoint().is_ok()).await;
    let passes = store.take_page_offsets().into_iter().filter(|after| *after == Offset::ZERO).count();
    assert_eq!(passes, 1);

    let damaged = start_server(FaultyStore::tampered(&fixture.store, 2), config).await;
    let reason = NotReady::Damaged { offset: Offset::new(2).unwrap() };
    eventually("the damage is found", || damaged.readiness().not_ready == Some(reason)).await;
    assert!(damaged.transparency_log().checkpoint().is_err());
}

/// Appends an event that only a newer build knows.
pub(super) async fn append_unknown_event(store: &MemoryStore) {
    let mut append = store.append().await.unwrap();
    let head = append.head();
    let last = store.read(Offset::new(head.offset.get() - 1).unwrap(), 1).await.unwrap().remove(0);
    let mut event = StoredEvent {
        offset: head.offset.plus(1).unwrap(),
        command_index: 0,
        command_size: 1,
        type_name: "grant.blessed".to_owned(),
        payload: b"{}".to_vec(),
        prev_hash: head.hash,
        ..last
    };
    event.command.command_id = CommandId::from_u128(7);
    event.hash = chain::hash(head.log_id, &event);
    append.write(&Batch { events: vec![event], ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap();
}
