//! Several servers on one store: when each sees what the others did, which ones are active, which one does the
//! housekeeping.

use super::{
    faulty_store::FaultyStore,
    fixture::{Fixture, ManualClock, code, group, quiet_config, request},
};
use crate::{CommandError, Config, ControlPlane, Freshness, Request};
use async_trait::async_trait;
use charter_commands::{IssueGrant, SuspendUser};
use charter_events::{
    Affects, ChildTypes, CommandId, CommandMeta, Content, Effect, InstallationCreated, Offset, Scope,
    Subject, Via,
};
use charter_policy::{Caller, Policy};
use charter_store::{
    Batch, Chain, Leadership, Lease, LogStore, MemoryStore, ServerStore, Store, memory::PausePoint,
};
use charter_testkit::{at, ids::shown};
use std::{sync::Arc, time::Duration};
use uuid::Uuid;

pub(super) const NEVER: Duration = Duration::from_secs(1_000_000);
/// A timeout that is longer than anything here takes.
pub(super) const TIMEOUT: Duration = Duration::from_secs(30);

/// The configuration of a server that follows the log, and polls at this interval.
pub(super) fn polling(every: Duration) -> Config {
    quiet_config(ManualClock::new()).with(|config| {
        config.engine.follow_every = Some(every);
        config.engine.version_wait = TIMEOUT;
    })
}

pub(super) async fn start_server(store: impl Store + 'static, config: Config) -> ControlPlane {
    let store: Arc<dyn Store> = Arc::new(store);
    ControlPlane::start(store, config).await.unwrap().control
}

/// Starts a second server that receives no notifications, and polls only on request.
pub(super) async fn passive_server(store: &MemoryStore) -> ControlPlane {
    start_server(FaultyStore::on(store), polling(NEVER)).await
}

pub(super) async fn eventually(what: &str, mut is_so: impl FnMut() -> bool) {
    let waiting = async {
        while !is_so() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    assert!(tokio::time::timeout(TIMEOUT, waiting).await.is_ok(), "{what}");
}

#[tokio::test]
async fn version_of_another_server_is_available_on_request() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let other = passive_server(&fixture.store).await;
    for round in 0..50 {
        let slug = format!("g{round}");
        let last = fixture.submit(admin.clone(), group(&slug)).await.unwrap().last;
        assert!(other.policy().group_by_slug(&slug).is_none());
        let policy = other.wait_for_version(last).await.unwrap();
        assert!(policy.version() >= last && policy.group_by_slug(&slug).is_some());
    }
}

#[tokio::test]
async fn notification_or_polling_alone_shows_other_servers_events() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let nudged = start_server(fixture.store.clone(), polling(NEVER)).await;
    let polls = start_server(FaultyStore::on(&fixture.store), polling(Duration::from_millis(1))).await;
    let broken =
        start_server(FaultyStore::with_failing_notifications(&fixture.store, 3), polling(NEVER)).await;
    for control in [nudged, polls, broken] {
        let mut versions = control.versions();
        // Notifications arrive only from some time after the start, so the first one may be missed.
        let mut round = 0;
        let seen = async {
            loop {
                let slug = format!("{}-{round}", control.server_id());
                let last = fixture.submit(admin.clone(), group(&slug)).await.unwrap().last;
                let wait = versions.wait_for(|version| *version >= last);
                if tokio::time::timeout(Duration::from_millis(200), wait).await.is_ok() {
                    return;
                }
                round += 1;
            }
        };
        tokio::time::timeout(TIMEOUT, seen).await.unwrap();
    }
}

#[tokio::test]
async fn waiting_writer_does_not_delay_following() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let other = passive_server(&fixture.store).await;
    let mut paused = fixture.store.hooks().pause_at(PausePoint::BeforeLock);
    let control = other.clone();
    let command = request(admin.clone(), group("waits"));
    let waiting = tokio::spawn(async move { control.submit(command).await });
    paused.reached().await;
    let last = fixture.submit(admin, group("ops")).await.unwrap().last;
    assert!(other.wait_for_version(last).await.unwrap().group_by_slug("ops").is_some());
    assert!(!waiting.is_finished());
    paused.resume();
    waiting.await.unwrap().unwrap();
}

#[tokio::test]
async fn commands_that_come_during_the_wait_for_the_lock_share_its_commit() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let other = passive_server(&fixture.store).await;
    let submit = |slug| {
        let control = other.clone();
        let command = request(admin.clone(), group(slug));
        tokio::spawn(async move { control.submit(command).await })
    };
    let mut paused = fixture.store.hooks().pause_at(PausePoint::BeforeLock);
    let first = submit("first");
    paused.reached().await;
    let second = submit("second");
    eventually("the second is queued", || other.queued_commands() == 1).await;

    fixture.store.hooks().lose_next_commit();
    paused.resume();

    assert_eq!([code(first.await.unwrap()), code(second.await.unwrap())], ["unavailable"; 2]);
}

#[tokio::test]
async fn head_locked_for_too_long_fails_only_commands() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let config = polling(Duration::from_millis(5)).with(|config| config.engine.lock_wait = Duration::ZERO);
    let other = start_server(fixture.store.clone(), config).await;
    let held = fixture.store.append().await.unwrap();
    let error = other.submit(request(admin.clone(), group("ops"))).await.unwrap_err();
    assert_eq!(error.to_string(), "other servers are writing: try again");
    assert!(other.readiness().is_ready());
    assert_eq!(other.freshness(), Freshness::Fresh);
    drop(held);
    other.submit(request(admin, group("ops"))).await.unwrap();
}

/// Adds the lease of an active server of an older build, which does not know one kind of event.
pub(super) async fn add_old_server(store: &MemoryStore, unknown: &str) -> Uuid {
    let fixture = Fixture::new().await;
    let known = fixture.control.servers().remove(0);
    let mut knows = known.event_types.clone();
    knows.retain(|kind| kind != unknown);
    assert_eq!(knows.len() + 1, known.event_types.len());
    let lease = Lease { server: Uuid::from_u128(7), build: "0.0.9".to_owned(), event_types: knows, ..known };
    store.renew_lease(&lease, fixture.control.now(), Duration::from_secs(10)).await.unwrap();
    lease.server
}

#[tokio::test]
async fn new_build_starts_beside_old_one_without_catalog_upgrade() {
    let store = MemoryStore::default();
    let mut append = store.append().await.unwrap();
    let meta = CommandMeta {
        command_id: CommandId::from_u128(1),
        actor: Caller::System.attribution(&Policy::new()),
        via: Via::System,
        request_id: None,
        reason: None,
    };
    let created = [InstallationCreated { name: shown("Test") }.into()];
    let now = at("2026-03-01T12:00:00Z");
    let events = Chain::new(append.head()).extend(&meta, &created, now, &mut Uuid::now_v7).unwrap();
    append.write(&Batch { events, ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap();
    let old = add_old_server(&store, "catalog.permissions_registered.v1").await;
    let fixture = Fixture::on_store(store.clone()).await;
    fixture.control.housekeeping(false).await;
    assert_eq!(fixture.control.policy().permissions().count(), 0);
    store.end_lease(old).await.unwrap();
    fixture.control.housekeeping(false).await;
    assert!(fixture.control.policy().permissions().count() > 0);
}

#[tokio::test]
async fn new_event_kind_is_written_once_all_servers_know_it() {
    let store = MemoryStore::default();
    let old = add_old_server(&store, "group.created.v2").await;
    let fixture = Fixture::on_store(store.clone()).await;
    let admin = fixture.administrator("root").await;
    let alice = fixture.register_person(&admin, "alice").await;
    let before = fixture.control.head().offset;
    let refused = fixture.submit(admin.clone(), group("ops")).await.unwrap_err();
    assert_eq!(refused.code(), "upgrade_in_progress");
    let text = refused.to_string();
    assert!(text.contains(&old.to_string()) && text.contains("`0.0.9`"), "{text}");
    assert!(text.contains("`group.created.v2`"), "{text}");
    assert_eq!(fixture.control.head().offset, before);
    // Other commands in the same batch are not affected.
    let first = request(admin.clone(), SuspendUser { user: alice });
    let others = [request(admin.clone(), group("ops")), request(admin.clone(), reactivate(alice))];
    let codes = fixture.submit_in_two_batches([first].into_iter().chain(others).collect()).await;
    assert_eq!(codes, ["accepted", "upgrade_in_progress", "accepted"]);
    // The old server ends. That takes effect at once, without waiting for the next renewal.
    store.end_lease(old).await.unwrap();
    fixture.submit(admin, group("ops")).await.unwrap();
}

fn reactivate(user: charter_events::UserId) -> charter_commands::ReactivateUser {
    charter_commands::ReactivateUser { user }
}

#[tokio::test]
async fn vanished_old_server_counts_until_its_lease_expires() {
    let store = MemoryStore::default();
    add_old_server(&store, "group.created.v2").await;
    let fixture = Fixture::on_store(store.clone()).await;
    let admin = fixture.administrator("root").await;
    fixture.clock.advance(Duration::from_micros(9_999_999));
    assert_eq!(code(fixture.submit(admin.clone(), group("ops")).await), "upgrade_in_progress");
    fixture.clock.advance(Duration::from_micros(1));
    fixture.submit(admin, group("ops")).await.unwrap();
}

#[tokio::test]
async fn servers_list_each_other_until_shutdown() {
    let store = MemoryStore::default();
    let config = || {
        polling(Duration::from_millis(2))
            .with(|config| config.engine.lease_renew_every = Duration::from_millis(2))
    };
    let one = start_server(store.clone(), config()).await;
    let other = start_server(store.clone(), config()).await;
    eventually("both know both", || one.servers().len() == 2 && other.servers().len() == 2).await;
    let ids: Vec<Uuid> = one.servers().iter().map(|lease| lease.server).collect();
    assert!(ids.contains(&one.server_id()) && ids.contains(&other.server_id()));
    eventually("versions are reported", || {
        let head = one.head().offset;
        one.servers().iter().all(|lease| lease.version == head)
    })
    .await;
    assert!(one.servers().iter().all(|lease| lease.build == env!("CARGO_PKG_VERSION")));
    other.shutdown().await;
    eventually("the shutdown is noticed", || one.servers().len() == 1).await;
}

fn grant_until(fixture: &Fixture, user: charter_events::UserId, expires_at: &str) -> IssueGrant {
    IssueGrant {
        subject: Subject::User(user),
        content: Content::Role(fixture.control.policy().role_by_slug("viewer").unwrap()),
        scope: Scope::Global,
        effect: Effect::Allow,
        not_before: None,
        expires_at: Some(at(expires_at)),
        affects: Affects::All,
        child_types: ChildTypes::All,
    }
}

#[tokio::test]
async fn one_server_leads_housekeeping_until_shutdown() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let alice = fixture.register_person(&admin, "alice").await;
    let other = Fixture::on_store(fixture.store.clone()).await;
    for (server, hour) in [(&fixture, 13), (&other, 14)] {
        let issue = grant_until(&fixture, alice, &format!("2026-03-01T{hour}:00:00Z"));
        server.submit(admin.clone(), issue).await.unwrap();
    }
    fixture.control.housekeeping(true).await;
    [&fixture, &other].iter().for_each(|server| server.clock.set("2026-03-01T15:00:00Z"));
    let before = other.control.head().offset;
    other.control.housekeeping(true).await;
    assert_eq!(fixture.store.head().await.unwrap().offset, before, "the first leads");
    fixture.control.clone().shutdown().await;
    other.control.housekeeping(true).await;
    assert_eq!(other.control.policy().grants_of(Subject::User(alice)).count(), 0);
}

/// A leadership that every server has.
struct SharedLeadership;

#[async_trait]
impl Leadership for SharedLeadership {
    async fn is_held(&mut self) -> bool {
        true
    }
}

#[tokio::test]
async fn two_housekeeping_leaders_record_everything_once() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let alice = fixture.register_person(&admin, "alice").await;
    let other = Fixture::on_store(fixture.store.clone()).await;
    fixture.submit(admin, grant_until(&fixture, alice, "2026-03-01T13:00:00Z")).await.unwrap();
    for server in [&fixture, &other] {
        *server.control.inner.housekeeping_lead.lock().await = Some(Box::new(SharedLeadership));
        server.clock.set("2026-03-01T15:00:00Z");
    }
    tokio::join!(fixture.control.housekeeping(true), other.control.housekeeping(true));
    let log = fixture.store.read(Offset::ZERO, 1_000).await.unwrap();
    assert_eq!(log.iter().filter(|event| event.type_name == "grant.expired").count(), 1);
}

/// Returns the result of a commit whose answer was lost. The other server appends before this one has read the log.
async fn commit_with_lost_answer(
    fault: impl Fn(&MemoryStore),
) -> (Result<crate::Receipt, CommandError>, Fixture, Fixture) {
    let one = Fixture::new().await;
    let admin = one.administrator("root").await;
    let other = Fixture::on_store(one.store.clone()).await;
    let mut committing = one.store.hooks().pause_at(PausePoint::BeforeCommit);
    let control = one.control.clone();
    let command: Request = request(admin.clone(), group("ops"));
    let answer = tokio::spawn(async move { control.submit(command).await });
    committing.reached().await;
    let mut looking = one.store.hooks().pause_at(PausePoint::BeforeLock);
    fault(&one.store);
    committing.resume();
    looking.reached().await;
    other.submit(admin.clone(), group("dev")).await.unwrap();
    looking.resume();
    let answer = answer.await.unwrap();
    one.submit(admin, group("last")).await.unwrap();
    (answer, one, other)
}

#[tokio::test]
async fn unknown_commit_is_found_after_other_servers_events() {
    let (committed, one, _other) =
        commit_with_lost_answer(|store| store.hooks().keep_next_commit_but_fail()).await;
    assert!(committed.is_ok() && one.has_group("ops") && one.has_group("dev") && one.has_group("last"));
    let (lost, one, _other) = commit_with_lost_answer(|store| store.hooks().lose_next_commit()).await;
    assert_eq!(code(lost), "unavailable");
    assert!(!one.has_group("ops") && one.has_group("dev") && one.has_group("last"));
    let folded = crate::fold_log(&one.store, None).await.unwrap();
    assert_eq!(folded.policy.digest(), one.control.policy().digest());
}
