//! Servers with faults: gaps, repeated events, unfinished commands, forks, damage and unknown events.

use crate::{
    fake_server::{FakeServer, changed, log_of, next},
    wait::{LONG, SOON, until},
};
use charter_events::{Event, LogId, Offset, PermissionKey, Scope, StoredEvent, UserSuspended};
use charter_follower::{Follower, StaleError, StoppedError, VersionWaitError};
use charter_policy::{AccessControl, AccessError, Caller, Policy};
use charter_testkit::{history::History, ids::user};

/// Creates users, each with a command.
pub(crate) fn users(names: &[&str]) -> Vec<Vec<Event>> {
    let history = names.iter().fold(History::new(), |history, name| history.user(name));
    history.into_events().into_iter().map(|(_, event)| vec![event]).collect()
}

pub(crate) fn suspended(name: &str) -> Event {
    UserSuspended { user: user(name) }.into()
}

pub(crate) fn offset(number: usize) -> Offset {
    Offset::new(number as u64).unwrap()
}

pub(crate) fn key() -> PermissionKey {
    "core.user.read".parse().unwrap()
}

fn policy_of(log: &[StoredEvent]) -> Policy {
    let mut policy = Policy::new();
    for event in log {
        policy.apply(&event.meta(), &event.decode().unwrap()).unwrap();
    }
    policy
}

pub(crate) async fn start_follower(fake: &FakeServer) -> Follower {
    let follower = Follower::start(fake.config()).await.unwrap();
    until("it is connected", || follower.status().connected).await;
    follower
}

#[tokio::test]
async fn repeated_events_are_ignored_and_gaps_are_filled() {
    let log = log_of(&users(&["a", "b", "c", "d", "e"]));
    let (begin, rest) = log.split_at(log.len() - 4);
    let fake = FakeServer::new(begin.to_vec()).await;
    let follower = start_follower(&fake).await;
    fake.state().log.extend_from_slice(rest);
    // Two known events, the next one twice, then a gap.
    let sent = [&begin[begin.len() - 2..], &rest[..1], &rest[..1], &rest[2..3]].concat();
    fake.state().stream = sent;
    until("everything is there", || follower.version() == offset(log.len())).await;
    assert!(follower.policy().digest() == policy_of(&log).digest());
    let status = follower.status();
    assert_eq!((status.gaps, status.applied, status.stopped), (1, log.len() as u64, None));
}

#[tokio::test]
async fn repeated_events_are_reported_once() {
    let log = log_of(&users(&["a", "b", "c"]));
    let (begin, rest) = log.split_at(log.len() - 3);
    let fake = FakeServer::new(begin.to_vec()).await;
    let follower = start_follower(&fake).await;
    let mut events = follower.events();
    fake.state().stream = [&rest[..2], &rest[1..2], &rest[..1], &rest[2..]].concat();
    for event in rest {
        assert_eq!(events.recv().await.unwrap().offset, event.offset);
    }
    assert!(events.is_empty());
}

#[tokio::test]
async fn unfinished_command_is_never_visible() {
    let log = log_of(&users(&["a", "b"]));
    let both = next(&log, &[suspended("a"), suspended("b")]);
    let fake = FakeServer::new(log.clone()).await;
    let follower = start_follower(&fake).await;
    fake.state().stream = both[..1].to_vec();
    until("the first half has come", || follower.status().applied == log.len() as u64 + 1).await;
    assert_eq!(follower.version(), offset(log.len()));
    assert!(follower.policy().user(user("a")).unwrap().is_active());
    fake.state().stream = both[1..].to_vec();
    until("the second half has come", || follower.version() == offset(log.len() + 2)).await;
    let policy = follower.policy();
    assert!(["a", "b"].iter().all(|name| !policy.user(user(name)).unwrap().is_active()));
}

#[tokio::test]
async fn version_is_reached_while_the_stream_is_silent() {
    let log = log_of(&users(&["a", "b"]));
    let fake = FakeServer::new(log.clone()).await;
    let follower = start_follower(&fake).await;
    let more = next(&log, &[suspended("a")]);
    fake.state().log.extend(more);
    let policy = follower.wait_for_version(offset(log.len() + 1), LONG).await.unwrap();
    assert!(!policy.user(user("a")).unwrap().is_active());
}

/// Sends events that stop a follower, checks that it keeps its state, and returns the reason.
async fn stopped(fake: &FakeServer, log: &[StoredEvent], sent: Vec<StoredEvent>, at: usize) -> StoppedError {
    let follower = start_follower(fake).await;
    fake.state().stream = sent;
    until("it has stopped", || follower.status().stopped.is_some()).await;
    assert_eq!(follower.version(), offset(at));
    assert!(follower.policy().digest() == policy_of(&log[..at]).digest());
    assert!(!follower.status().connected);
    // After a stop every check fails, whatever age is allowed.
    let refused = follower.check(user("a"), &key(), Scope::Global, follower.now()).unwrap_err();
    assert_eq!(refused, StaleError::Stopped(follower.status().stopped.unwrap()));
    let refused = follower.require(&Caller::of(user("a")), &key(), Scope::Global).unwrap_err();
    assert!(matches!(refused, AccessError::Unavailable(_)), "{refused}");
    let wanted = offset(at + 1);
    let why = follower.status().stopped.unwrap();
    let error = follower.wait_for_version(wanted, LONG).await.unwrap_err();
    assert_eq!(error, VersionWaitError::Stopped { wanted, at: offset(at), stopped: why.clone() });
    // Versions that were already reached are still available.
    assert!(follower.wait_for_version(offset(at), SOON).await.is_ok());
    why
}

#[tokio::test]
async fn unknown_event_type_stops_the_follower() {
    let mut log = log_of(&users(&["a", "b"]));
    let fake = FakeServer::new(log.clone()).await;
    log.extend(next(&log, &[suspended("a")]));
    let at = log.len();
    let foreseen = next(&log, &[suspended("b")]);
    let unknown = changed(&foreseen[0], |event| event.type_name = "grant.foreseen".to_owned());
    let why = stopped(&fake, &log, vec![log[at - 1].clone(), unknown], at).await;
    assert!(
        matches!(&why, StoppedError::UnknownEvent { offset, what } if offset.get() == at as u64 + 1 && what.contains("grant.foreseen")),
        "{why}"
    );
    assert!(why.to_string().contains("use a newer one"));
}

#[tokio::test]
async fn unknown_event_version_stops_the_follower() {
    let log = log_of(&users(&["a"]));
    let later = changed(&next(&log, &[suspended("a")])[0], |event| event.schema = 9);
    let fake = FakeServer::new(log.clone()).await;
    let why = stopped(&fake, &log, vec![later], log.len()).await;
    assert!(matches!(why, StoppedError::UnknownEvent { .. }), "{why}");
}

#[tokio::test]
async fn other_history_stops_the_follower() {
    let log = log_of(&users(&["a", "b"]));
    let other = log_of(&users(&["a", "c"]));
    let more = next(&other, &[suspended("a")]);
    let fake = FakeServer::new(log.clone()).await;
    let why = stopped(&fake, &log, more, log.len()).await;
    assert_eq!(why, StoppedError::Fork { offset: offset(log.len() + 1) });
    // The same offset with another hash.
    let fake = FakeServer::new(log.clone()).await;
    let why = stopped(&fake, &log, other[log.len() - 1..].to_vec(), log.len()).await;
    assert_eq!(why, StoppedError::Fork { offset: offset(log.len()) });
}

#[tokio::test]
async fn damaged_and_contradictory_events_stop_the_follower() {
    let log = log_of(&users(&["a"]));
    let mut damaged = next(&log, &[suspended("a")]);
    damaged[0].recorded_at = damaged[0].recorded_at.saturating_add_micros(1);
    let fake = FakeServer::new(log.clone()).await;
    let why = stopped(&fake, &log, damaged, log.len()).await;
    assert!(matches!(why, StoppedError::Damaged { .. }), "{why}");
    let fake = FakeServer::new(log.clone()).await;
    let why = stopped(&fake, &log, next(&log, &[suspended("nobody")]), log.len()).await;
    assert!(matches!(why, StoppedError::Inconsistent { .. }), "{why}");
    // Complete commands before the event are applied.
    let mut longer = log.clone();
    longer.extend(next(&log, &[suspended("a")]));
    let mut sent = longer[log.len()..].to_vec();
    sent.extend(next(&longer, &[suspended("nobody")]));
    let why = stopped(&FakeServer::new(log).await, &longer, sent, longer.len()).await;
    assert!(matches!(why, StoppedError::Inconsistent { .. }), "{why}");
}

#[tokio::test]
async fn rewritten_log_stops_the_follower() {
    let log = log_of(&users(&["a", "b", "c"]));
    // The new log is as long as the old one, longer, or shorter at first.
    for (names, grows) in [(&["a", "b", "d"][..], false), (&["a", "d", "e", "f"], false), (&["a"], true)] {
        let fake = FakeServer::new(log.clone()).await;
        let follower = start_follower(&fake).await;
        let mut other = log_of(&users(names));
        fake.state().log = other.clone();
        fake.state().cut = true;
        if grows {
            until("the stream was cut", || !fake.state().cut).await;
            while other.len() <= log.len() {
                let name = format!("x{}", other.len());
                other.extend(next(&other, &users(&[&name]).pop().unwrap()));
            }
            fake.state().log = other.clone();
            fake.state().stream = other[log.len()..].to_vec();
        }
        until("it has stopped", || follower.status().stopped.is_some()).await;
        let stopped = follower.status().stopped;
        assert!(matches!(stopped, Some(StoppedError::Fork { .. })), "{names:?}: {stopped:?}");
        assert!(follower.policy().digest() == policy_of(&log).digest());
    }
}

#[tokio::test]
async fn other_log_at_the_same_address_stops_the_follower() {
    let log = log_of(&users(&["a"]));
    let fake = FakeServer::new(log.clone()).await;
    let follower = start_follower(&fake).await;
    let known = fake.state().log_id;
    let found = LogId::from_u128(6);
    fake.state().log_id = found;
    fake.state().cut = true;
    until("it has stopped", || follower.status().stopped.is_some()).await;
    assert_eq!(follower.status().stopped, Some(StoppedError::OtherLog { known, found }));
    assert_eq!(follower.version(), offset(log.len()));
}

#[tokio::test]
async fn pages_are_read_if_the_server_refuses_a_stream() {
    let log = log_of(&users(&["a"]));
    let fake = FakeServer::new(log.clone()).await;
    fake.state().full = true;
    let mut config = fake.config();
    // A second attempt to open a stream would be too late.
    config.retry_first = LONG * 10;
    config.retry_max = LONG * 10;
    let follower = Follower::start(config).await.unwrap();
    for number in 0..3 {
        let more = next(&fake.state().log.clone(), &users(&[&format!("x{number}")]).pop().unwrap());
        fake.state().log.extend(more);
        until("a page brings it", || follower.version() == offset(log.len() + number + 1)).await;
    }
}
