//! Servers and nodes refuse a bucket that ignores conditional writes. A mock on loopback stands for such a service.

use super::fixture::Fixture;
use axum::{
    body::Bytes,
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse, Response},
};
use charter_deploy_bucket::{Bucket, Digest, Error, Values};
use charter_tests::{DatabaseKind, Installation, companion};
use std::{
    collections::BTreeMap,
    process::{Output, Stdio},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::process::Command;

const CREDENTIALS: [(&str, &str); 2] = [("AWS_ACCESS_KEY_ID", "mock"), ("AWS_SECRET_ACCESS_KEY", "mock")];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    IgnoresIfNoneMatch,
    IgnoresIfMatch,
    RefusesIfMatch,
    DeniesAll,
}

struct Mock {
    fault: Option<Fault>,
    objects: BTreeMap<String, Bytes>,
}

fn e_tag(bytes: &[u8]) -> String {
    format!("\"{}\"", Digest::of(bytes))
}

impl Mock {
    /// Returns the mock with the address of its bucket.
    async fn start(fault: Option<Fault>) -> (Arc<Mutex<Self>>, String) {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        // A warning repeats the address, and the first one with 127.0.0.1 in a server's output counts as its own.
        let address =
            format!("s3://mock?endpoint=http://localhost:{}", listener.local_addr().unwrap().port());
        let mock = Arc::new(Mutex::new(Self { fault, objects: BTreeMap::new() }));
        let shared = Arc::clone(&mock);
        let answer = async move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
            shared.lock().unwrap().answer(&method, uri.path(), &headers, body)
        };
        tokio::spawn(axum::serve(listener, axum::Router::new().fallback(answer)).into_future());
        (mock, address)
    }

    fn answer(&mut self, method: &Method, key: &str, headers: &HeaderMap, body: Bytes) -> Response {
        let found = self.objects.get(key).cloned();
        match (method.as_str(), found) {
            _ if self.fault == Some(Fault::DeniesAll) => StatusCode::FORBIDDEN.into_response(),
            ("PUT", found) if self.refuses(headers, found.as_deref()) => {
                StatusCode::PRECONDITION_FAILED.into_response()
            }
            ("PUT", _) => {
                let response = [("etag", e_tag(&body))].into_response();
                self.objects.insert(key.to_owned(), body);
                response
            }
            ("DELETE", _) => {
                self.objects.remove(key);
                StatusCode::NO_CONTENT.into_response()
            }
            (_, Some(bytes)) => {
                let modified = "Thu, 01 Jan 2026 00:00:00 GMT".to_owned();
                ([("etag", e_tag(&bytes)), ("last-modified", modified)], bytes).into_response()
            }
            (_, None) => StatusCode::NOT_FOUND.into_response(),
        }
    }

    fn refuses(&self, headers: &HeaderMap, found: Option<&[u8]>) -> bool {
        match (headers.get("if-match"), self.fault) {
            (Some(_), Some(Fault::IgnoresIfMatch)) | (None, Some(Fault::IgnoresIfNoneMatch)) => false,
            (Some(_), Some(Fault::RefusesIfMatch)) => true,
            (Some(expected), _) => found.is_none_or(|bytes| *expected != e_tag(bytes)),
            (None, _) => headers.contains_key("if-none-match") && found.is_some(),
        }
    }
}

fn open(address: &str) -> Bucket {
    let credentials =
        Values::from_pairs(CREDENTIALS.map(|(name, value)| (name.to_owned(), value.to_owned())));
    Bucket::open(address, Some(&credentials.unwrap())).unwrap()
}

fn installation() -> Installation {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    CREDENTIALS
        .into_iter()
        .fold(installation, |installation, (name, value)| installation.with_env(name, value))
}

#[tokio::test]
async fn probe_names_each_fault_and_leaves_nothing_behind() {
    for (fault, expected) in [
        (None, None),
        (Some(Fault::IgnoresIfNoneMatch), Some("it accepted `If-None-Match: *` for an object that exists")),
        (Some(Fault::IgnoresIfMatch), Some("it accepted `If-Match` with an outdated ETag")),
        (Some(Fault::RefusesIfMatch), Some("it refused `If-Match` with the current ETag")),
    ] {
        let (mock, address) = Mock::start(fault).await;

        let probed = open(&address).probe_conditional_writes("apps").await;

        assert_eq!(probed.err(), expected.map(Error::IgnoresConditions));
        assert!(mock.lock().unwrap().objects.is_empty(), "{fault:?}");
    }
}

#[tokio::test]
async fn neither_server_nor_node_starts_on_a_bucket_that_ignores_conditions() {
    let (_mock, address) = Mock::start(Some(Fault::IgnoresIfNoneMatch)).await;
    let installation = installation();
    let mut server = Command::from(installation.command().unwrap());
    server.arg("serve");
    let mut node = Command::new(companion("charter-actors").unwrap());
    node.env_clear().envs(CREDENTIALS).args(["serve", "--app", "acme/chat"]);

    for mut program in [server, node] {
        program
            .args(["--listen", "127.0.0.1:0", "--bucket", &address])
            .stdin(Stdio::null())
            .kill_on_drop(true);
        let ended = tokio::time::timeout(Duration::from_secs(120), program.output()).await;
        let Output { status, stderr, .. } = ended.expect("it has started").unwrap();
        let stderr = String::from_utf8(stderr).unwrap();
        assert!(status.code() == Some(1) && stderr.contains("does not obey conditional writes"), "{stderr}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_that_could_not_probe_starts_and_probes_before_a_deploy() {
    let (mock, address) = Mock::start(Some(Fault::DeniesAll)).await;
    let bucket = open(&address);
    let fixture = Fixture::start(installation(), address, bucket, None, tempfile::tempdir().unwrap()).await;
    mock.lock().unwrap().fault = Some(Fault::IgnoresIfMatch);

    fixture.deploy("--actor room=x.wasm").await.fails(5, "(bucket_ignores_conditions)");

    assert!(mock.lock().unwrap().objects.is_empty());
}
