//! Traces as an OpenTelemetry collector receives them. A request continues its sender's trace, and its spans contain no
//! secret. Nothing is sent unless it is configured. If the collector is unreachable or hangs, only spans are lost.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, Metrics, PASSWORD, Server, eventually};
use opentelemetry_proto::tonic::{
    collector::trace::v1::ExportTraceServiceRequest,
    common::v1::any_value::Value as AnyValue,
    trace::v1::{Span, span::SpanKind, status::StatusCode},
};
use prost::Message;
use serde_json::json;
use std::{
    collections::BTreeMap,
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

struct Collector {
    url: String,
    connections: Arc<AtomicUsize>,
    /// The bodies of the requests it received.
    bodies: Arc<Mutex<Vec<Vec<u8>>>>,
}

impl Collector {
    /// Starts a collector. If it does not answer, it reads requests and never sends a response.
    fn new(answers: bool) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let collector = Self { url, connections: Arc::default(), bodies: Arc::default() };
        let connections = Arc::clone(&collector.connections);
        let bodies = Arc::clone(&collector.bodies);
        std::thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                connections.fetch_add(1, Ordering::SeqCst);
                let bodies = Arc::clone(&bodies);
                std::thread::spawn(move || serve(stream, answers, &bodies));
            }
        });
        collector
    }

    /// Every span it received, with the resource attributes of its sender.
    fn spans(&self) -> Vec<(Span, BTreeMap<String, String>)> {
        let mut all = Vec::new();
        for body in self.bodies.lock().unwrap().iter() {
            for resource_spans in ExportTraceServiceRequest::decode(body.as_slice()).unwrap().resource_spans {
                let resource = attributes(&resource_spans.resource.unwrap().attributes);
                let spans = resource_spans.scope_spans.into_iter().flat_map(|scope| scope.spans);
                all.extend(spans.map(|span| (span, resource.clone())));
            }
        }
        all
    }

    fn spans_of_trace(&self, trace: &str) -> Vec<Span> {
        self.spans().into_iter().map(|(span, _)| span).filter(|span| hex(&span.trace_id) == trace).collect()
    }
}

/// Serves the requests of one connection. Each must have a `Content-Length`.
fn serve(mut stream: TcpStream, answers: bool, bodies: &Mutex<Vec<Vec<u8>>>) {
    let mut received = Vec::new();
    loop {
        let head = loop {
            if let Some(end) = received.windows(4).position(|four| four == b"\r\n\r\n") {
                break end + 4;
            }
            if !read_more(&mut stream, &mut received) {
                return;
            }
        };
        let text = String::from_utf8_lossy(&received[..head]).to_lowercase();
        assert!(text.starts_with("post /v1/traces http/1.1"), "{text}");
        assert!(text.contains("content-type: application/x-protobuf"), "{text}");
        let length =
            text.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse::<usize>().ok());
        let end = head + length.unwrap();
        while received.len() < end {
            if !read_more(&mut stream, &mut received) {
                return;
            }
        }
        bodies.lock().unwrap().push(received[head..end].to_vec());
        received.drain(..end);
        let answer = b"HTTP/1.1 200 OK\r\ncontent-type: application/x-protobuf\r\ncontent-length: 0\r\n\r\n";
        if answers && stream.write_all(answer).is_err() {
            return;
        }
    }
}

fn read_more(stream: &mut TcpStream, into: &mut Vec<u8>) -> bool {
    let mut some = [0; 16_384];
    match stream.read(&mut some) {
        Ok(0) | Err(_) => false,
        Ok(count) => {
            into.extend_from_slice(&some[..count]);
            true
        }
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn attributes(of: &[opentelemetry_proto::tonic::common::v1::KeyValue]) -> BTreeMap<String, String> {
    let text_of = |value: &AnyValue| match value {
        AnyValue::StringValue(text) => text.clone(),
        AnyValue::IntValue(number) => format!("{number}"),
        other => format!("{other:?}"),
    };
    let value = |pair: &opentelemetry_proto::tonic::common::v1::KeyValue| {
        pair.value.as_ref().and_then(|any| any.value.as_ref()).map(text_of).unwrap_or_default()
    };
    of.iter().map(|pair| (pair.key.clone(), value(pair))).collect()
}

const PARENT: &str = "00f067aa0ba902b7";
/// All attributes that a span may have.
const ATTRIBUTES: [&str; 7] = [
    "http.request.method",
    "http.route",
    "http.response.status_code",
    "charter.policy_version",
    "charter.problem",
    "charter.command",
    "charter.events",
];

fn traced_request(
    caller: &Caller,
    method: &str,
    path: &str,
    trace: &str,
    flags: &str,
) -> reqwest::RequestBuilder {
    let parent = format!("00-{trace}-{PARENT}-{flags}");
    caller.request(method.parse().unwrap(), path).header("traceparent", parent)
}

fn check_attributes(spans: &[(Span, BTreeMap<String, String>)]) {
    assert!(spans.len() > 10);
    for (span, resource) in spans {
        assert_eq!((resource["service.name"].as_str(), resource.len()), ("charter-test", 2));
        assert!(span.events.is_empty(), "logs are no part of traces: {span:?}");
        for name in attributes(&span.attributes).keys() {
            assert!(ATTRIBUTES.contains(&name.as_str()), "{name} in {span:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn request_continues_trace_and_spans_have_no_secret() {
    let collector = Collector::new(true);
    let installation = Installation::new(DatabaseKind::Sqlite)
        .unwrap()
        .with_env("CHARTER_OTLP_ENDPOINT", &collector.url)
        .with_env("CHARTER_OTLP_SERVICE_NAME", "charter-test")
        .with_env("CHARTER_LOG_FORMAT", "json")
        .with_env("CHARTER_LOG", "trace");
    let server = Server::start(&installation).await.unwrap();
    let code = server.setup_code.clone().unwrap();
    let admin = server.set_up().await.unwrap();
    let me = admin.get("/api/v1/user/me").await.unwrap().expect(200).unwrap();
    let id =
        me.body.pointer("/id").or_else(|| me.body.pointer("/user/id")).unwrap().as_str().unwrap().to_owned();

    let read = "a".repeat(32);
    let wrote = "b".repeat(32);
    let missed = "c".repeat(32);
    let path = format!("/api/v1/users/{id}");
    let found =
        admin.send(traced_request(&admin, "GET", &path, &read, "01")).await.unwrap().expect(200).unwrap();
    let group = traced_request(&admin, "POST", "/api/v1/groups", &wrote, "01")
        .header("x-reason", "canary-reason")
        .header("x-request-id", "canary-request")
        .header("tracestate", "canary=state")
        .json(&json!({"slug": "canary-slug", "name": "canary-name"}));
    let created = admin.send(group).await.unwrap().expect(201).unwrap();
    let query = traced_request(&admin, "GET", "/api/v1/users?token=canary-query", &missed, "01");
    admin.send(query).await.unwrap().expect(400).unwrap();
    let printed = server.wait_for_output(&format!("\"trace_id\":\"{missed}\"")).await.unwrap();
    server.stop().unwrap();

    let [span] = collector.spans_of_trace(&read).try_into().unwrap();
    assert_eq!((hex(&span.parent_span_id).as_str(), span.name.as_str()), (PARENT, "GET /api/v1/users/{id}"));
    assert_eq!((span.kind(), span.trace_state.as_str()), (SpanKind::Server, ""));
    let version = found.version.unwrap().to_string();
    let expected = [
        ("http.request.method", "GET"),
        ("http.route", "/api/v1/users/{id}"),
        ("http.response.status_code", "200"),
        ("charter.policy_version", version.as_str()),
    ];
    let expected: BTreeMap<_, _> =
        expected.map(|(name, value)| (name.to_owned(), value.to_owned())).into_iter().collect();
    assert_eq!(attributes(&span.attributes), expected);

    // A command also has spans for its steps, as its children.
    let spans = collector.spans_of_trace(&wrote);
    let named = |name: &str| {
        spans.iter().find(|span| span.name == name).unwrap_or_else(|| panic!("{name}: {spans:?}"))
    };
    let request = named("POST /api/v1/groups");
    let command = named("command");
    assert_eq!(hex(&request.parent_span_id), PARENT);
    assert_eq!(command.parent_span_id, request.span_id);
    assert_eq!(named("decide").parent_span_id, command.span_id);
    assert_eq!(named("append").parent_span_id, command.span_id);
    assert_eq!(attributes(&command.attributes)["charter.command"], "group.create");
    assert_eq!(
        attributes(&request.attributes)["charter.policy_version"],
        created.version.unwrap().to_string()
    );

    let [refused] = collector.spans_of_trace(&missed).try_into().unwrap();
    assert_eq!(attributes(&refused.attributes)["charter.problem"], "credential_in_query");
    assert_ne!(refused.status.unwrap_or_default().code(), StatusCode::Error, "it is the caller's mistake");

    check_attributes(&collector.spans());
    let secret = admin.secret().unwrap().to_owned();
    for body in collector.bodies.lock().unwrap().iter() {
        let text = String::from_utf8_lossy(body);
        for canary in ["canary", &code, PASSWORD, &secret, &id, &format!("\"{ADMIN}\""), "traceparent"] {
            assert!(!text.contains(canary), "{canary} is sent to the collector");
        }
    }
    // The access log contains the id of the trace, but no spans.
    assert!(printed.contains(&format!("\"trace_id\":\"{read}\"")));
    assert!(!printed.contains("otel.name") && !printed.contains("charter::trace"));
}

#[tokio::test(flavor = "multi_thread")]
async fn spans_are_sent_only_if_configured_and_sampled() {
    let foreign = Collector::new(true);
    let silent = Collector::new(true);
    let without = Installation::new(DatabaseKind::Sqlite)
        .unwrap()
        .with_env("OTEL_EXPORTER_OTLP_ENDPOINT", &foreign.url)
        .with_env("OTEL_TRACES_SAMPLER", "always_on");
    let none = Installation::new(DatabaseKind::Sqlite)
        .unwrap()
        .with_env("CHARTER_OTLP_ENDPOINT", &silent.url)
        .with_env("CHARTER_OTLP_SAMPLE_RATIO", "0")
        .with_env("OTEL_TRACES_SAMPLER", "always_on");
    for (installation, expected) in [(without, 0), (none, 1)] {
        let server = Server::start(&installation).await.unwrap();
        let admin = server.set_up().await.unwrap();
        for flags in ["00", "02"] {
            let request = traced_request(&admin, "GET", "/api/v1/user/me", &"a".repeat(32), flags);
            admin.send(request).await.unwrap().expect(200).unwrap();
        }
        // A trace that the sender samples is continued up to a rate limit, whatever the server's own sample ratio.
        let request = traced_request(&admin, "GET", "/api/v1/user/me", &"b".repeat(32), "01");
        admin.send(request).await.unwrap().expect(200).unwrap();
        server.stop().unwrap();
        assert_eq!(silent.spans_of_trace(&"b".repeat(32)).len(), expected);
    }
    assert_eq!((foreign.connections.load(Ordering::SeqCst), foreign.spans().len()), (0, 0));
    assert_eq!(silent.spans().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn unavailable_collector_costs_only_spans() {
    let closed = {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        format!("http://{}", listener.local_addr().unwrap())
    };
    let hanging = Collector::new(false);
    for (url, is_unreachable) in [(&closed, true), (&hanging.url, false)] {
        let installation =
            Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_OTLP_ENDPOINT", url);
        let server = Server::start(&installation).await.unwrap();
        let admin = server.set_up().await.unwrap();
        let lost = async || Metrics::fetch(&admin).await.unwrap().value("charter_trace_spans_total").unwrap();
        for number in 0..20 {
            let body = json!({"slug": format!("g{number}"), "name": "G"});
            admin.post("/api/v1/groups", &body).await.unwrap().expect(201).unwrap();
        }
        if is_unreachable {
            // Spans are lost repeatedly, but this is logged once.
            for _ in 0..3 {
                let before = lost().await;
                eventually("spans are lost", 30, async || lost().await > before).await.unwrap();
            }
            assert_eq!(server.output().matches("traces are lost").count(), 1, "{}", server.output());
        } else {
            eventually("it tries", 30, async || hanging.connections.load(Ordering::SeqCst) > 0)
                .await
                .unwrap();
        }
        assert!(!server.output().contains("panicked"), "{}", server.output());
        let began = Instant::now();
        server.stop().unwrap();
        assert!(began.elapsed() < Duration::from_secs(20), "{:?}", began.elapsed());
    }
}

#[test]
fn invalid_collector_url_prevents_start_and_is_not_printed() {
    for wrong in ["http://user:canary@127.0.0.1:4318", "ftp://canary", "canary"] {
        let installation =
            Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_OTLP_ENDPOINT", wrong);
        let output = installation.run(&["serve", "--listen", "127.0.0.1:0"]).unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{stderr}");
        assert!(stderr.contains("collector") && !stderr.contains("canary"), "{stderr}");
    }
}
