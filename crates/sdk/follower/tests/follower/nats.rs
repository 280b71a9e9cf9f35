//! A follower of the stream on a real NATS server, with outages.

use crate::{
    server::{Server, bind},
    wait::{LONG, SOON, until},
};
use charter_bus_nats::{NatsConfig, Publisher, connect};
use charter_control::{ControlPlane, NewUser, RequestMeta};
use charter_events::{Offset, Profile, UserKind, Via};
use charter_follower::{Follower, FollowerConfig, Source};
use charter_policy::Caller;
use charter_test_services::Nats;
use charter_testkit::rng::Rng;
use serde_json::json;
use std::time::Duration;
use tokio_util::sync::{CancellationToken, DropGuard};

/// A server whose log is published, and a follower of the stream.
pub(crate) struct NatsFixture {
    pub(crate) nats: Nats,
    pub(crate) server: Server,
    pub(crate) follower: Follower,
    _publishing: DropGuard,
}

impl NatsFixture {
    /// `check_every` is how often the follower checks the server's head.
    async fn new(check_every: Duration) -> Self {
        Self::with(|config| (config.check_every, config.stale_max) = (check_every, None)).await
    }

    /// Creates the fixture with a changed configuration of the follower.
    pub(crate) async fn with(change: impl FnOnce(&mut FollowerConfig)) -> Self {
        let nats = Nats::start().unwrap();
        let server = Server::new().await;
        let config = NatsConfig::new(nats.url().parse().unwrap(), "test");
        let bus = connect(&config).await.unwrap();
        let control = &server.control;
        let publisher = Publisher::new(bus, control.store(), control.log_id(), control.versions());
        let stop = CancellationToken::new();
        tokio::spawn(publisher.run(stop.clone(), |_| ()));
        let mut following = server.config();
        following.nats = Some(config);
        change(&mut following);
        let follower = Follower::start(following).await.unwrap();
        Self { nats, server, follower, _publishing: stop.drop_guard() }
    }

    /// Runs random commands, and waits until the follower has the server's state.
    pub(crate) async fn command(&self, rng: &mut Rng, count: usize) {
        self.server.random_commands(rng, count).await;
        // One command that certainly changes something.
        let slug = format!("n{}", self.server.control.head().offset);
        assert_eq!(self.server.post("/groups", json!({"slug": slug})).await, 201);
        let head = self.server.control.head();
        until("everything has come", || self.follower.version() == head.offset).await;
        assert!(self.follower.policy().digest() == self.server.control.policy().digest());
        assert_eq!(self.follower.status().hash, head.hash);
    }

    pub(crate) async fn source(&self, source: Source) {
        let condition = || {
            let status = self.follower.status();
            status.connected && status.source == source
        };
        until(source.as_str(), condition).await;
    }
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_delivers_all_events() {
    let fixture = NatsFixture::new(LONG).await;
    fixture.source(Source::Nats).await;
    let mut rng = Rng::new(11);
    for _ in 0..3 {
        fixture.command(&mut rng, 20).await;
    }
    fixture.source(Source::Nats).await;
    let status = fixture.follower.status();
    assert_eq!((status.gaps, status.last_error, status.stopped), (0, None, None));
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn log_is_followed_over_http_while_nats_is_down() {
    let fixture = NatsFixture::new(SOON * 20).await;
    let mut rng = Rng::new(12);
    fixture.source(Source::Nats).await;
    fixture.nats.kill().unwrap();
    fixture.command(&mut rng, 20).await;
    fixture.source(Source::Http).await;
    fixture.command(&mut rng, 20).await;
    assert!(fixture.follower.status().last_error.unwrap().contains("no NATS server answers"));
    fixture.nats.restart().unwrap();
    fixture.source(Source::Nats).await;
    fixture.command(&mut rng, 20).await;
    assert_eq!((fixture.follower.status().last_error, fixture.follower.status().stopped), (None, None));
}

/// Registers a user while the server's API is down.
async fn register_user(control: &ControlPlane) -> Offset {
    let request = RequestMeta::new(Via::Cli);
    let profile = Profile {
        username: "zoe".parse().unwrap(),
        display_name: None,
        email: None,
        login_name: None,
        external_id: None,
        identity: None,
    };
    let new = NewUser { kind: UserKind::Person, profile, password: None };
    control.accounts().register_user(Caller::System, new, request).await.unwrap();
    control.head().offset
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_is_followed_while_the_server_is_down() {
    for hangs in [false, true] {
        let fixture = NatsFixture::with(|config| {
            config.check_every = SOON * 20;
            config.stale_max = None;
            config.request_timeout = LONG * 10;
        })
        .await;
        fixture.source(Source::Nats).await;
        let NatsFixture { server, follower, nats, _publishing } = fixture;
        let control = server.control.clone();
        let at = server.at;
        server.stop_api().await;
        // It accepts connections and never answers.
        let hole = if hangs { Some(bind(at).await) } else { None };
        let reports_error = || {
            let error = follower.status().last_error;
            error.is_some_and(|error| !hangs || error.contains("took too long"))
        };
        until("it has noticed", reports_error).await;
        let version = register_user(&control).await;
        until("the stream brings it", || follower.version() == version).await;
        assert_eq!((follower.status().source, follower.status().stopped), (Source::Nats, None));
        drop((nats, hole));
    }
}

#[tokio::test]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn log_is_followed_over_http_between_nats_retries() {
    let fixture = NatsFixture::with(|config| {
        config.check_every = LONG;
        config.stale_max = None;
        config.retry_first = LONG * 10;
        config.retry_max = LONG * 10;
    })
    .await;
    fixture.source(Source::Nats).await;
    fixture.nats.kill().unwrap();
    fixture.source(Source::Http).await;
    fixture.command(&mut Rng::new(13), 5).await;
}
