//! The servers of an installation, and its users.

use super::requests::{Expectations, get, post, text};
use charter_test_services::free_port;
use charter_tests::{Caller, DatabaseKind, Installation, PASSWORD, Response, Server};
use futures_util::future::join_all;
use serde_json::{Value, json};
use std::time::{SystemTime, UNIX_EPOCH};

/// The number of equal requests that are sent at once.
const RACERS: usize = 4;
/// A little longer than a proof is fresh.
const STALE_SECONDS: u64 = 330;

pub(super) struct Site {
    servers: Vec<Server>,
    ports: Vec<u16>,
    pub(super) installation: Installation,
    /// What a browser on the dashboard tells an authenticator.
    pub(super) origin: String,
    /// The first administrator, who has just signed in.
    pub(super) ada: Caller,
    clock_ahead_seconds: u64,
}

impl Site {
    pub(super) async fn start(installation: Installation) -> Self {
        let count = if installation.kind() == DatabaseKind::Sqlite { 1 } else { 2 };
        let ports: Vec<u16> = (0..count).map(|_| free_port().unwrap()).collect();
        let origin = format!("http://localhost:{}", ports[0]);
        let installation = installation.with_env("CHARTER_PUBLIC_URL", &origin);
        let first = Server::start_nth(&installation, 0, ports[0]).await.unwrap();
        let ada = first.set_up().await.unwrap();
        let mut site =
            Self { servers: vec![first], ports, installation, origin, ada, clock_ahead_seconds: 0 };
        site.start_stopped_servers().await;
        site
    }

    pub(super) async fn start_stopped_servers(&mut self) {
        for (number, port) in self.ports.iter().enumerate().skip(self.servers.len()) {
            self.servers.push(Server::start_nth(&self.installation, number, *port).await.unwrap());
        }
    }

    pub(super) fn stop_servers(&mut self) {
        self.servers.drain(..).for_each(|server| server.stop().unwrap());
    }

    /// Makes all proofs so far too old, while their sessions continue.
    pub(super) async fn with_stale_proofs(mut self) -> Self {
        self.stop_servers();
        if let Ok(database) = self.installation.database() {
            // Its servers take the time from the database, which other tests share.
            let micros = STALE_SECONDS * 1_000_000;
            database.sql(&format!("UPDATE log.credentials SET proved_at = proved_at - {micros}")).unwrap();
        } else {
            self.clock_ahead_seconds += STALE_SECONDS;
            self.installation =
                self.installation.with_clock_offsets(&[&format!("+{}", self.clock_ahead_seconds)]);
        }
        self.start_stopped_servers().await;
        self
    }

    /// The servers' time, in seconds since 1970.
    pub(super) fn now(&self) -> u64 {
        SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() + self.clock_ahead_seconds
    }

    /// The URL of a server. All numbers mean the same one on SQLite.
    pub(super) fn url(&self, number: usize) -> &str {
        &self.servers[number % self.servers.len()].url
    }

    pub(super) fn anonymous(&self, number: usize) -> Caller {
        Caller::new(self.url(number), None)
    }

    /// Returns a caller with the secret of a new session or token.
    pub(super) fn caller(&self, issued: &Value) -> Caller {
        Caller::new(self.url(0), Some(text(&issued["secret"])))
    }

    /// Creates a user who chooses their own password, and signs them in.
    pub(super) async fn user(&self, username: &str) -> Caller {
        let invitation = post(&self.ada, "/invitations", json!({"username": username})).await.accepted();
        let acceptance = json!({"secret": invitation["secret"], "password": PASSWORD});
        post(&self.anonymous(0), "/invitations/accept", acceptance).await.accepted();
        self.caller(&self.sign_in(0, username, None).await.accepted())
    }

    pub(super) async fn token_of(&self, caller: &Caller) -> Caller {
        self.caller(&post(caller, "/user/me/tokens", json!({"name": "program"})).await.accepted())
    }

    pub(super) async fn sign_in(&self, server: usize, username: &str, proof: Option<Value>) -> Response {
        let mut request = json!({"username": username, "password": PASSWORD});
        if let Some(proof) = proof {
            request["proof"] = proof;
        }
        post(&self.anonymous(server), "/session", request).await
    }

    /// Returns the session that replaces the caller's.
    pub(super) async fn step_up(&self, caller: &Caller, proof: Value) -> Caller {
        self.caller(&post(caller, "/session/step-up", proof).await.accepted())
    }

    /// Returns a caller with a session that another server has begun. Its first use makes their server catch up, so
    /// what ended with its beginning has ended there too.
    pub(super) async fn caller_caught_up(&self, session: &Value) -> Caller {
        let caller = self.caller(session);
        caller.get("/api/v1/user/me").await.unwrap().accepted();
        caller
    }

    /// Sends one proof to all servers at once. Exactly one sign-in has to succeed.
    pub(super) async fn race(&self, username: &str, proof: Value) {
        let sign_ins = (0..RACERS).map(|server| self.sign_in(server, username, Some(proof.clone())));
        let responses = join_all(sign_ins).await;
        assert_eq!(responses.iter().filter(|response| response.status == 201).count(), 1, "{responses:?}");
        for lost in responses.into_iter().filter(|response| response.status != 201) {
            lost.refused(401, "wrong_proof");
        }
    }

    pub(super) fn stop_and_verify(mut self) {
        self.stop_servers();
        self.installation.verify().unwrap();
    }
}

/// Returns the kinds of the caller's factors, in alphabetical order.
pub(super) async fn factor_kinds(caller: &Caller) -> Vec<String> {
    let factors = get(caller, "/user/me/factors").await.accepted();
    let mut kinds: Vec<String> =
        factors["items"].as_array().unwrap().iter().map(|item| text(&item["kind"])).collect();
    kinds.sort();
    kinds
}
