//! When a follower refuses all checks, because it could lack a revocation.

use crate::{
    fake_server::{FakeServer, log_of, next},
    faults::{key, suspended, users},
    server::Server,
    wait::{SOON, until},
};
use charter_events::{Scope, UserId};
use charter_follower::{FilterError, FilterQuery, Follower, FollowerConfig, StaleError, StoppedError};
use charter_policy::{AccessControl, AccessError, Caller, Page};
use charter_store::MemoryStore;
use charter_testkit::ids::user;

/// Checks a permission, and returns why there is no decision.
fn decides(follower: &Follower) -> Result<(), StaleError> {
    follower.check(user("a"), &key(), Scope::Global, follower.now()).map(drop)
}

fn is_stale(follower: &Follower) -> bool {
    matches!(decides(follower), Err(StaleError::Stale { .. }))
}

#[tokio::test]
async fn shorter_log_confirms_nothing() {
    let log = log_of(&users(&["a", "b", "c"]));
    let fake = FakeServer::new(log.clone()).await;
    let follower = Follower::start(fake.strict()).await.unwrap();
    assert_eq!(decides(&follower), Ok(()));
    // The server lags behind others, or it was restored.
    fake.state().log.truncate(log.len() / 2);
    until("nothing is decided", || is_stale(&follower)).await;
    let status = follower.status();
    assert!(status.last_error.is_some_and(|error| error.contains("was restored")));
    assert_eq!((status.stopped, follower.version().get()), (None, log.len() as u64));
    fake.state().log = log.clone();
    until("it decides again", || decides(&follower).is_ok()).await;
    // It was restored and has new events, but its log is still shorter.
    let begin = &log[..log.len() / 2];
    let mut other = begin.to_vec();
    other.extend(next(begin, &users(&["x"]).pop().unwrap()));
    assert!(other.len() < log.len());
    fake.state().log = other;
    until("it has stopped", || follower.status().stopped.is_some()).await;
    assert!(matches!(decides(&follower), Err(StaleError::Stopped(StoppedError::Fork { .. }))));
}

#[tokio::test]
async fn confirmation_is_as_old_as_the_server_reports() {
    let fake = FakeServer::new(log_of(&users(&["a"]))).await;
    let follower = Follower::start(fake.strict()).await.unwrap();
    fake.state().stale = Some(3_600);
    until("nothing is decided", || is_stale(&follower)).await;
    fake.state().stale = None;
    until("it decides again", || decides(&follower).is_ok()).await;
    // The same applies at the start.
    fake.state().stale = Some(3_600);
    let follower = Follower::start(fake.strict()).await.unwrap();
    assert!(is_stale(&follower) && follower.status().age.as_secs() >= 3_600);
}

#[tokio::test]
async fn without_a_limit_checks_never_become_stale() {
    let log = log_of(&users(&["a"]));
    let fake = FakeServer::new(log.clone()).await;
    fake.state().stale = Some(1_000_000_000);
    let config = FollowerConfig { stale_max: None, ..fake.strict() };
    let follower = Follower::start(config).await.unwrap();
    assert_eq!(decides(&follower), Ok(()));
    fake.state().stream = next(&log, &[suspended("a")]);
    until("it has come", || follower.version().get() == log.len() as u64 + 1).await;
    assert_eq!(decides(&follower), Ok(()));
}

#[tokio::test]
async fn checks_fail_after_a_long_outage_of_the_server() {
    let store = MemoryStore::default();
    let server = Server::on(&store, "127.0.0.1:0".parse().unwrap(), None).await;
    let at = server.at;
    let token = server.token.clone();
    let ada = server.control.accounts().resolve_user(&server.control.policy(), "ada").unwrap();
    let limits = FollowerConfig { check_every: SOON * 5, stale_max: Some(SOON * 100), ..server.config() };
    let follower = Follower::start(limits).await.unwrap();
    let allowed = |follower: &Follower, user: UserId| {
        follower.check(user, &key(), Scope::Global, follower.now()).map(|decision| decision.allowed())
    };
    assert_eq!(allowed(&follower, ada), Ok(true));
    server.stop().await;
    until("nothing is decided", || is_stale(&follower)).await;
    let caller = Caller::of(ada);
    let refusals = [
        follower.require(&caller, &key(), Scope::Global).unwrap_err(),
        follower.is_allowed(&caller, &key(), Scope::Global).unwrap_err(),
        follower.is_allowed_batch(&caller, &key(), &[Scope::Global]).unwrap_err(),
        follower.effective(&caller, Scope::Global).unwrap_err(),
        follower.allowed_objects(&caller, &key(), "folder", Page::first(10)).unwrap_err(),
    ];
    assert!(refusals.iter().all(|error| matches!(error, AccessError::Unavailable(_))), "{refusals:?}");
    let query = FilterQuery { user: ada, permission: &key(), object_type: "folder", within: None };
    assert!(matches!(follower.filter(&query, follower.now()), Err(FilterError::Unavailable(_))));
    // The policy is still available for display.
    assert_eq!(follower.policy().version(), follower.version());
    let server = Server::on(&store, at, Some(token)).await;
    until("it decides again", || allowed(&follower, ada) == Ok(true)).await;
    drop(server);
}

#[tokio::test]
async fn start_waits_for_all_events_up_to_the_head() {
    let log = log_of(&users(&["a", "b"]));
    let fake = FakeServer::new(log.clone()).await;
    fake.state().empty_pages = 3;
    let follower = Follower::start(fake.config()).await.unwrap();
    assert_eq!((follower.version().get(), decides(&follower)), (log.len() as u64, Ok(())));
}
