//! `/events` as a stream: what it sends, when it ends, and that it blocks nothing else.

use crate::support::{Api, Reply, read, router};
use axum::{
    body::{Body, BodyDataStream},
    http::Request,
};
use charter_http::HttpConfig;
use futures_util::StreamExt;
use serde_json::{Value, json};
use std::time::Duration;
use tower::ServiceExt;

/// Much longer than any expected wait.
const WAIT_MAX: Duration = Duration::from_secs(20);
const SHORT: Duration = Duration::from_millis(10);

/// An open stream, and the text received so far.
pub(crate) struct StreamReader {
    body: BodyDataStream,
    text: String,
}

impl StreamReader {
    async fn read_more(&mut self) -> bool {
        // A timeout means that the stream is silent.
        match tokio::time::timeout(WAIT_MAX, self.body.next()).await.unwrap() {
            Some(bytes) => {
                self.text.push_str(std::str::from_utf8(&bytes.unwrap()).unwrap());
                true
            }
            None => false,
        }
    }

    pub(crate) async fn read_until(&mut self, text: &str) {
        while !self.text.contains(text) {
            assert!(self.read_more().await, "ended before `{text}`: {}", self.text);
        }
    }

    /// Reads to the end of the stream, and returns the whole text.
    pub(crate) async fn read_to_end(&mut self) -> &str {
        while self.read_more().await {}
        &self.text
    }

    pub(crate) fn offsets(&self) -> Vec<u64> {
        let ids = self.text.lines().filter_map(|line| line.strip_prefix("id: "));
        ids.map(|id| id.parse().unwrap()).collect()
    }

    fn data(&self) -> Vec<&str> {
        self.text.lines().filter_map(|line| line.strip_prefix("data: ")).collect()
    }
}

async fn try_open_stream(
    api: &Api,
    secret: &str,
    path: &str,
    headers: &[(&str, &str)],
) -> Result<StreamReader, Reply> {
    let mut request = Request::builder()
        .uri(format!("/api/v1{path}"))
        .header("authorization", format!("Bearer {secret}"))
        .header("accept", "text/event-stream");
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let response = api.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    if response.status() != 200 {
        return Err(read(response).await);
    }
    assert_eq!(response.headers()["content-type"], "text/event-stream");
    assert_eq!(response.headers()["cache-control"], "no-store");
    Ok(StreamReader { body: response.into_body().into_data_stream(), text: String::new() })
}

pub(crate) async fn open_stream(api: &Api, secret: &str, path: &str) -> StreamReader {
    try_open_stream(api, secret, path, &[]).await.unwrap_or_else(|reply| panic!("{}", reply.text))
}

async fn api_with(config: HttpConfig) -> Api {
    let mut api = Api::new().await;
    api.router = router(api.control.clone(), config);
    api
}

pub(crate) async fn create_group(api: &Api, slug: &str) -> u64 {
    api.admin("POST", "/groups", json!({"slug": slug})).await.ok(201);
    api.head().get()
}

#[tokio::test]
async fn stream_has_each_new_event_as_a_page_has_it() {
    let api = Api::new().await;
    let before = api.head();
    let mut reader = open_stream(&api, &api.admin, &format!("/events?after={before}")).await;
    reader.read_until(": connected").await;
    for slug in ["ops", "dev"] {
        let offset = create_group(&api, slug).await;
        reader.read_until(&format!("id: {offset}\nevent: group.created\ndata: {{")).await;
    }
    reader.read_until("\"slug\":\"dev\"").await;
    assert_eq!(reader.offsets(), (before.get() + 1..=api.head().get()).collect::<Vec<_>>());
    let page = api.admin("GET", &format!("/events?after={before}"), Value::Null).await.ok(200).text;
    assert_eq!(reader.data(), page.lines().collect::<Vec<_>>());
}

#[tokio::test]
async fn stream_begins_at_first_event_or_after_last_event_id() {
    let api = Api::populated().await;
    let head = api.head().get();
    let mut reader = open_stream(&api, &api.admin, "/events").await;
    reader.read_until(&format!("id: {head}\n")).await;
    assert_eq!(reader.offsets(), (1..=head).collect::<Vec<_>>());
    let seen = [("last-event-id", "3")];
    let mut reader =
        try_open_stream(&api, &api.admin, "/events?after=1", &seen).await.unwrap_or_else(|_| panic!());
    reader.read_until("id: 5\n").await;
    assert_eq!(reader.offsets()[..2], [4, 5]);
}

#[tokio::test]
async fn invalid_stream_request_is_refused() {
    let api = Api::new().await;
    for (path, headers, code) in [
        ("/events", &[("last-event-id", "x")][..], "invalid_header"),
        ("/events", &[("last-event-id", "")], "invalid_header"),
        ("/events", &[("last-event-id", "9223372036854775808")], "invalid_header"),
        ("/events?after=x", &[], "invalid_parameter"),
        ("/events?limit=5", &[], "invalid_parameter"),
    ] {
        let Err(reply) = try_open_stream(&api, &api.admin, path, headers).await else {
            panic!("{path} {headers:?}")
        };
        reply.refused(400, code);
    }
    let bob = api.user("bob").await;
    let Err(reply) = try_open_stream(&api, &bob, "/events", &[]).await else { panic!() };
    reply.refused(403, "forbidden");
    let page =
        api.call("GET", "/events").by(&api.admin).header("accept", "text/html, */*;q=0.1").send().await;
    assert_eq!(page.ok(200).header("content-type"), "application/x-ndjson");
}

#[tokio::test]
async fn idle_stream_sends_heartbeats_and_does_not_time_out() {
    let api = api_with(HttpConfig {
        request_timeout: SHORT,
        requests_at_once_max: 1,
        heartbeat_every: SHORT,
        ..HttpConfig::default()
    })
    .await;
    let mut reader = open_stream(&api, &api.admin, &format!("/events?after={}", api.head())).await;
    while reader.text.matches(": \n\n").count() < 5 {
        assert!(reader.read_more().await, "{}", reader.text);
    }
    // A stream does not count as a running request.
    api.admin("GET", "/user/me", Value::Null).await.ok(200);
}

#[tokio::test]
async fn stream_ends_when_permission_to_read_is_revoked() {
    let api = Api::new().await;
    let bob = api.user("bob").await;
    let grant = api.grant("user:bob", &["core.audit.read"], "global").await;
    let mut reader = open_stream(&api, &bob, &format!("/events?after={}", api.head())).await;
    let last = create_group(&api, "ops").await;
    reader.read_until(&format!("id: {last}\n")).await;
    api.admin("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
    create_group(&api, "dev").await;
    assert!(
        reader.read_to_end().await.ends_with(": you no longer have the permission to read events\n\n"),
        "{}",
        reader.text
    );
    assert_eq!(reader.offsets(), [last]);
}

#[tokio::test]
async fn stream_ends_when_its_credential_is_revoked() {
    let api = Api::new().await;
    api.user_without_token("bob").await;
    api.grant("user:bob", &["core.audit.read"], "global").await;
    for end in ["token", "user"] {
        let bob = api.token(api.id_of("bob"), None).await;
        let mut reader = open_stream(&api, &bob, &format!("/events?after={}", api.head())).await;
        reader.read_until(": connected").await;
        let tokens = api.by(&bob, "GET", "/user/me/tokens", Value::Null).await.ok(200).ids("items");
        match end {
            "token" => {
                api.by(&bob, "DELETE", &format!("/user/me/tokens/{}", tokens[0]), Value::Null).await.ok(204)
            }
            _ => api.admin("POST", "/users/bob/suspend", Value::Null).await.ok(200),
        };
        assert!(
            reader.read_to_end().await.ends_with(": your session or token is no longer valid\n\n"),
            "{}",
            reader.text
        );
        assert_eq!(reader.offsets(), [0_u64; 0], "{end}");
    }
}

/// Opens a stream as soon as the limit permits it.
async fn open_when_admitted(api: &Api) -> StreamReader {
    let open = async {
        loop {
            match try_open_stream(api, &api.admin, "/events", &[]).await {
                Ok(reader) => return reader,
                Err(reply) => drop(reply.refused(503, "overloaded")),
            }
            tokio::time::sleep(SHORT).await;
        }
    };
    tokio::time::timeout(WAIT_MAX, open).await.unwrap()
}

#[tokio::test]
async fn stream_over_limit_is_refused_until_another_ends() {
    let api = api_with(HttpConfig { streams_at_once_max: 1, ..HttpConfig::default() }).await;
    let first = open_stream(&api, &api.admin, "/events").await;
    let Err(reply) = try_open_stream(&api, &api.admin, "/events", &[]).await else { panic!() };
    assert_eq!(reply.refused(503, "overloaded").header("retry-after"), "1");
    drop(first);
    open_when_admitted(&api).await;
}

#[tokio::test]
async fn client_that_reads_nothing_loses_its_stream() {
    let config = HttpConfig { streams_at_once_max: 1, heartbeat_every: SHORT, ..HttpConfig::default() };
    let api = api_with(config).await;
    let mut idle = open_stream(&api, &api.admin, "/events").await;
    open_when_admitted(&api).await;
    // What was sent before can still be read, and then the stream ends.
    idle.read_to_end().await;
}

#[tokio::test]
async fn stream_ends_with_a_comment_when_store_is_unreachable() {
    let api = Api::new().await;
    // More events than a page holds.
    for number in 0..120 {
        create_group(&api, &format!("g{number}")).await;
    }
    let mut reader = open_stream(&api, &api.admin, "/events").await;
    assert!(reader.read_more().await);
    api.store.hooks().set_unavailable(true);
    let text = reader.read_to_end().await;
    assert!(text.ends_with("\n\n: the database can't be reached\n\n"), "{text}");
    assert!(!reader.offsets().contains(&api.head().get()));
}
