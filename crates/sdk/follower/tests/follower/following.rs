//! A follower of a normal server reaches the server's state.

use crate::{
    server::{Server, short_pauses},
    wait::{LONG, SOON, until},
};
use charter_events::{LogId, Scope};
use charter_follower::{FilterQuery, Follower, Source, VersionWaitError};
use charter_policy::AccessControl;
use charter_store::MemoryStore;
use charter_testkit::rng::Rng;
use serde_json::{Value, json};

/// Waits until the follower has the server's version, and compares their states.
async fn assert_same_state(follower: &Follower, server: &Server) {
    let head = server.control.head();
    let policy = follower.wait_for_version(head.offset, LONG).await.unwrap();
    assert_eq!(policy.version(), head.offset);
    assert!(policy.digest() == server.control.policy().digest());
    let status = follower.status();
    assert_eq!((status.log_id, status.version, status.hash), (head.log_id, head.offset, head.hash));
    assert_eq!((status.recorded_at, status.gaps, &status.stopped), (head.recorded_at, 0, &None));
}

#[tokio::test]
async fn follower_reaches_the_state_of_the_server() {
    let server = Server::new().await;
    let mut rng = Rng::new(7);
    server.random_commands(&mut rng, 60).await;
    let follower = server.start_follower().await;
    assert!(follower.version() >= server.control.head().offset, "it starts with everything");
    let before = server.control.head().offset.get();
    for _ in 0..4 {
        server.random_commands(&mut rng, 40).await;
        assert_same_state(&follower, &server).await;
    }
    assert!(server.control.head().offset.get() > before + 40, "too little happened");
    until("it is connected", || follower.status().connected).await;
    assert_eq!(follower.status().source, Source::Http);
}

#[tokio::test]
async fn stream_delivers_new_events() {
    let server = Server::new().await;
    let mut config = server.config();
    config.check_every = LONG;
    config.stale_max = None;
    let follower = Follower::start(config).await.unwrap();
    until("it is connected", || follower.status().connected).await;
    let mut events = follower.events();
    assert_eq!(server.post("/groups", json!({"slug": "ops"})).await, 201);
    let head = server.control.head();
    until("the stream brings it", || follower.version() == head.offset).await;
    assert_eq!(events.recv().await.unwrap().type_name, "group.created");
}

#[tokio::test]
async fn check_returns_the_decision_of_the_server() {
    let server = Server::new().await;
    let bob = server.user("bob").await;
    let follower = server.start_follower().await;
    let key = "core.user.read".parse().unwrap();
    assert!(!follower.check(bob, &key, Scope::Global, follower.now()).unwrap().allowed());
    let grant = json!({"subject": "user:bob", "permissions": ["core.user.read"], "scope": "global"});
    assert_eq!(server.post("/grants", grant).await, 201);
    let version = server.control.head().offset;
    follower.wait_for_version(version, LONG).await.unwrap();
    let decision = follower.check(bob, &key, Scope::Global, follower.now()).unwrap();
    assert!(decision.allowed() && decision.version >= version);
    let caller = charter_policy::Caller::of(bob);
    follower.require(&caller, &key, Scope::Global).unwrap();
    assert!(follower.require(&caller, &"core.user.create".parse().unwrap(), Scope::Global).is_err());
}

#[tokio::test]
async fn filter_has_external_ids_and_follows_the_log() {
    let server = Server::new().await;
    let bob = server.user("bob").await;
    let follower = server.start_follower().await;
    let key = "core.folder.read".parse().unwrap();
    let query = FilterQuery { user: bob, permission: &key, object_type: "folder", within: None };
    assert!(follower.filter(&query, follower.now()).unwrap().parents.is_empty());
    assert_eq!(
        server.post("/objects", json!({"type": "folder", "name": "Team", "external_id": "team"})).await,
        201
    );
    let grant = json!({"subject": "user:bob", "permissions": [key], "scope": "folder:team"});
    assert_eq!(server.post("/grants", grant).await, 201);
    let version = server.control.head().offset;
    follower.wait_for_version(version, LONG).await.unwrap();

    let filter = follower.filter(&query, follower.now()).unwrap();

    assert!(filter.version >= version);
    assert_eq!([filter.parents, filter.allow], [["team"], ["team"]]);
}

#[tokio::test]
async fn waiting_for_a_version_times_out() {
    let server = Server::new().await;
    let follower = server.start_follower().await;
    let wanted = server.control.head().offset.plus(5).unwrap();
    let error = follower.wait_for_version(wanted, SOON * 5).await.unwrap_err();
    assert!(matches!(error, VersionWaitError::InTime { wanted: w, .. } if w == wanted), "{error}");
    // A waiting caller gets the version once it exists.
    let waiting = tokio::spawn({
        let follower = follower.clone();
        async move { follower.wait_for_version(wanted, LONG).await.map(|policy| policy.version()) }
    });
    for number in 0..5 {
        assert_eq!(server.post("/groups", json!({"slug": format!("g{number}")})).await, 201);
    }
    assert!(waiting.await.unwrap().unwrap() >= wanted);
}

#[tokio::test]
async fn waiting_for_a_future_version_does_not_block_others() {
    let server = Server::new().await;
    let follower = server.start_follower().await;
    until("it is connected", || follower.status().connected).await;
    let never = server.control.head().offset.plus(1_000_000).unwrap();
    let waiting: Vec<_> = (0..50)
        .map(|_| {
            let follower = follower.clone();
            tokio::spawn(async move { follower.wait_for_version(never, LONG * 10).await })
        })
        .collect();
    tokio::time::sleep(SOON * 5).await;
    for slug in ["one", "two", "three"] {
        assert_eq!(server.post("/groups", json!({"slug": slug})).await, 201);
        let version = server.control.head().offset;
        let reached = tokio::time::timeout(LONG, follower.wait_for_version(version, LONG * 10)).await;
        assert!(reached.unwrap().unwrap().version() >= version);
    }
    waiting.iter().for_each(tokio::task::JoinHandle::abort);
}

#[tokio::test]
async fn snapshot_is_used_only_for_the_same_history() {
    let folder = tempfile::tempdir().unwrap();
    let store = MemoryStore::default();
    let server = Server::on(&store, "127.0.0.1:0".parse().unwrap(), None).await;
    let mut config = server.config();
    config.snapshot_dir = Some(folder.path().join("state"));
    let first = Follower::start(config.clone()).await.unwrap();
    assert_eq!(first.status().applied, server.control.head().offset.get());
    first.shutdown().await;
    let before = server.control.head().offset;
    server.random_commands(&mut Rng::new(3), 20).await;
    let second = Follower::start(config.clone()).await.unwrap();
    assert_eq!(second.status().applied, server.control.head().offset.get() - before.get());
    assert_same_state(&second, &server).await;
    second.shutdown().await;

    // For another log, and for another history of the same log, all events are read.
    for log_id in [LogId::from_u128(77), server.control.log_id()] {
        let other = Server::on(&MemoryStore::new(log_id), "127.0.0.1:0".parse().unwrap(), None).await;
        let mut config = short_pauses(&other.base(), &other.token);
        config.snapshot_dir = Some(folder.path().join("state"));
        let follower = Follower::start(config).await.unwrap();
        assert_eq!(follower.status().applied, other.control.head().offset.get());
        assert_same_state(&follower, &other).await;
    }
}

#[tokio::test]
async fn snapshots_are_written_while_following() {
    let folder = tempfile::tempdir().unwrap();
    let server = Server::new().await;
    let mut config = server.config();
    config.snapshot_dir = Some(folder.path().to_owned());
    config.snapshot_every_events = 1;
    let follower = Follower::start(config).await.unwrap();
    assert_eq!(server.post("/groups", json!({"slug": "ops"})).await, 201);
    let name = format!("{:020}.snapshot", server.control.head().offset);
    until("a snapshot is there", || folder.path().join(&name).exists()).await;
    drop(follower);
}

#[tokio::test]
async fn following_resumes_after_a_server_restart() {
    let store = MemoryStore::default();
    let server = Server::on(&store, "127.0.0.1:0".parse().unwrap(), None).await;
    let at = server.at;
    let token = server.token.clone();
    let follower = server.start_follower().await;
    until("it is connected", || follower.status().connected).await;
    let version = follower.version();
    server.stop().await;
    until("it has noticed", || !follower.status().connected).await;
    // The policy is still available, and the status reports the error.
    assert_eq!((follower.version(), follower.policy().version()), (version, version));
    assert!(follower.status().last_error.is_some());
    assert!(follower.wait_for_version(version.plus(1).unwrap(), SOON).await.is_err());
    let server = Server::on(&store, at, Some(token)).await;
    assert_eq!(server.send("POST", "/groups", json!({"slug": "ops"})).await, 201);
    until("the stream brings it", || follower.version() == server.control.head().offset).await;
    assert_same_state(&follower, &server).await;
    until("nothing is wrong", || follower.status().last_error.is_none()).await;
}

#[tokio::test]
async fn missing_permission_is_reported_until_it_is_restored() {
    let server = Server::new().await;
    let bob = server.user("bob").await;
    let give = json!({"subject": "user:bob", "permissions": ["core.audit.read"], "scope": "global"});
    assert_eq!(server.post("/grants", give.clone()).await, 201);
    let token = server.token_of(bob).await;
    let follower = Follower::start(short_pauses(&server.base(), &token)).await.unwrap();
    until("it is connected", || follower.status().connected).await;
    let grant = server.control.policy().grants_of(charter_events::Subject::User(bob)).next().unwrap().id;
    assert_eq!(server.send("DELETE", &format!("/grants/{grant}"), Value::Null).await, 204);
    let names_it = |text: String| text.contains("`core.audit.read`");
    until("the permission is named", || follower.status().last_error.is_some_and(names_it)).await;
    assert_eq!(follower.status().stopped, None);
    assert_eq!(server.post("/grants", give).await, 201);
    until("it continues", || follower.version() == server.control.head().offset).await;
}
