//! An application has one token for all its users. It gets the server's speed by default, and its questions never use
//! up what it needs to take access away.

use crate::{fairness::begin_requests, serve};
use charter_http::{HttpConfig, RateLimit};
use charter_test_installation::{Installation, Options, Reply};
use serde_json::{Value, json};

const READ: &str = "core.folder.read";
/// The limits of these tests refill so slowly that no test runs long enough to notice.
const BURST: usize = 8;

/// The application `docs`, which has shared its folder with its user `alice`.
struct Docs {
    installation: Installation,
    token: String,
}

impl Docs {
    async fn start(http: HttpConfig) -> Self {
        let mut installation = Installation::start(Options { http, ..Options::default() }).await;
        installation.set_up().await;
        let new = json!({"name": "docs", "folder": "docs", "catalog": {}});
        let created = installation.admin("POST", "/integrations", new).await.ok(201);
        let docs = Self { token: created.body["secret"].as_str().unwrap().to_owned(), installation };
        let changes = json!({"changes": [{"user": {"external_id": "alice"}}, {"grant": share()}]});
        docs.post("/changes", changes).await.ok(200);
        docs
    }

    async fn with_limit(limit: Option<RateLimit>) -> Self {
        Self::start(HttpConfig { caller_rate: limit, credential_rate: limit, ..HttpConfig::default() }).await
    }

    async fn post(&self, path: &str, body: Value) -> Reply {
        self.installation.by(&self.token, "POST", path, body).await
    }

    async fn filter(&self) -> Reply {
        self.post("/filter", json!({"user": "alice", "permission": READ, "type": "folder"})).await
    }

    async fn revoke(&self) -> Reply {
        self.post("/changes", revocation()).await
    }
}

fn share() -> Value {
    json!({"subject": "user:alice", "permissions": [READ], "scope": "folder:docs"})
}

fn revocation() -> Value {
    json!({"changes": [{"grant": share(), "remove": true}]})
}

fn limit() -> Option<RateLimit> {
    RateLimit::new(1, BURST as u32)
}

/// Sends a request until it gets 429, and returns how often it was accepted before.
async fn accepted_until_limited(send: impl AsyncFn() -> Reply) -> usize {
    for accepted in 0..100 * BURST {
        let reply = send().await;
        if reply.status != 200 {
            reply.refused(429, "rate_limited");
            return accepted;
        }
    }
    usize::MAX
}

#[tokio::test]
async fn default_limits_stop_a_person_but_no_application() {
    let docs = Docs::with_limit(limit().map(RateLimit::as_default)).await;

    for _ in 0..10 * BURST {
        docs.filter().await.ok(200);
        docs.revoke().await.ok(200);
        let for_alice = docs.installation.call("GET", "/objects").header("charter-acting-for", "alice");
        for_alice.by(&docs.token).send().await.ok(200);
    }

    let as_person = async || docs.installation.admin("GET", "/objects", Value::Null).await;
    assert!(accepted_until_limited(as_person).await < 10 * BURST);
}

#[tokio::test]
async fn limit_of_the_operator_stops_questions_but_leaves_room_for_revocations() {
    let docs = Docs::with_limit(limit()).await;

    let questions = accepted_until_limited(async || docs.filter().await).await;
    let revoked = docs.revoke().await.ok(200);
    let further_changes = accepted_until_limited(async || docs.revoke().await).await;

    assert!((BURST - 1..10 * BURST).contains(&questions), "{questions}");
    assert_eq!(revoked.texts("results", "outcome"), ["removed"]);
    assert!((BURST - 2..10 * BURST).contains(&further_changes), "{further_changes}");
    let check = json!({"user": "alice", "permission": READ, "object": "folder:docs"});
    docs.post("/check", check).await.refused(429, "rate_limited");
}

#[tokio::test]
async fn questions_that_hold_their_whole_share_of_memory_block_no_revocation() {
    // The server then has 8 MiB for requests, and each request that has begun counts as 16 KiB.
    let docs = Docs::start(HttpConfig { requests_at_once_max: 32, ..HttpConfig::default() }).await;
    let server = serve(&docs.installation).await;

    let unfinished = begin_requests(&server, 4, "/api/v1/filter", Some(&docs.token)).await;

    docs.filter().await.refused(503, "overloaded");
    assert_eq!(docs.revoke().await.ok(200).texts("results", "outcome"), ["removed"]);
    drop(unfinished);
}
