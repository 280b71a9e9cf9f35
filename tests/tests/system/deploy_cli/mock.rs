//! An S3 service on loopback, with the faults and limits of services that can't be installed.

use axum::{
    body::Bytes,
    extract::Query,
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse, Response},
};
use charter_deploy_bucket::{Bucket, Digest, Values};
use charter_tests::{DatabaseKind, Installation};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

pub(crate) const CREDENTIALS: [(&str, &str); 2] =
    [("AWS_ACCESS_KEY_ID", "mock"), ("AWS_SECRET_ACCESS_KEY", "mock")];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    IgnoresIfNoneMatch,
    IgnoresIfMatch,
    RefusesIfMatch,
    DeniesAll,
    OneWritePerSecond,
    ListsBackwards,
    /// Writes of actors' records wait until the fault is over.
    HoldsRecords,
    ThrottlesRecords,
    /// One write of a record gets 500, and then they are throttled.
    FailsAndThrottlesRecords,
}

#[derive(Default)]
pub(crate) struct Mock {
    pub(crate) fault: Option<Fault>,
    pub(crate) objects: BTreeMap<String, Bytes>,
    /// How many writes of actors' records have arrived.
    pub(crate) record_writes: usize,
    written_at: BTreeMap<String, Instant>,
}

fn e_tag(bytes: &[u8]) -> String {
    format!("\"{}\"", Digest::of(bytes))
}

impl Mock {
    /// Returns the mock with the address of its bucket.
    pub(crate) async fn start(fault: Option<Fault>) -> (Arc<Mutex<Self>>, String) {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        // A warning repeats the address, and the first one with 127.0.0.1 in a server's output counts as its own.
        let address =
            format!("s3://mock?endpoint=http://localhost:{}", listener.local_addr().unwrap().port());
        let mock = Arc::new(Mutex::new(Self { fault, ..Self::default() }));
        let shared = Arc::clone(&mock);
        let answer = async move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
            let Query(query) = Query::<BTreeMap<String, String>>::try_from_uri(&uri).unwrap();
            if let Some(prefix) = query.get("prefix") {
                return shared.lock().unwrap().list(prefix);
            }
            if method == Method::PUT && uri.path().ends_with("/record") {
                shared.lock().unwrap().record_writes += 1;
                while shared.lock().unwrap().fault == Some(Fault::HoldsRecords) {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            }
            shared.lock().unwrap().answer(&method, uri.path(), &headers, body)
        };
        tokio::spawn(axum::serve(listener, axum::Router::new().fallback(answer)).into_future());
        (mock, address)
    }

    fn answer(&mut self, method: &Method, key: &str, headers: &HeaderMap, body: Bytes) -> Response {
        let found = self.objects.get(key).cloned();
        match (method.as_str(), found) {
            _ if self.fault == Some(Fault::DeniesAll) => StatusCode::FORBIDDEN.into_response(),
            ("PUT", _) if self.fault == Some(Fault::FailsAndThrottlesRecords) && key.ends_with("/record") => {
                self.fault = Some(Fault::ThrottlesRecords);
                StatusCode::INTERNAL_SERVER_ERROR.into_response()
            }
            ("PUT", _) if self.throttles(key) => StatusCode::TOO_MANY_REQUESTS.into_response(),
            ("PUT", found) if self.refuses(headers, found.as_deref()) => {
                StatusCode::PRECONDITION_FAILED.into_response()
            }
            ("PUT", _) => {
                let response = [("etag", e_tag(&body))].into_response();
                self.written_at.insert(key.to_owned(), Instant::now());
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

    fn list(&self, prefix: &str) -> Response {
        let keys = self.objects.keys().filter_map(|path| path.strip_prefix("/mock/"));
        let rest = "<Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified>";
        let entry = |key| format!("<Contents><Key>{key}</Key>{rest}</Contents>");
        let mut entries: Vec<_> = keys.filter(|key| key.starts_with(prefix)).map(entry).collect();
        if self.fault == Some(Fault::ListsBackwards) {
            entries.reverse();
        }
        format!("<ListBucketResult>{}</ListBucketResult>", entries.concat()).into_response()
    }

    fn throttles(&self, key: &str) -> bool {
        match self.fault {
            Some(Fault::ThrottlesRecords) => key.ends_with("/record"),
            Some(Fault::OneWritePerSecond) => {
                self.written_at.get(key).is_some_and(|at| at.elapsed() < Duration::from_secs(1))
            }
            _ => false,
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

pub(crate) fn open(address: &str) -> Bucket {
    let credentials =
        Values::from_pairs(CREDENTIALS.map(|(name, value)| (name.to_owned(), value.to_owned())));
    Bucket::open(address, Some(&credentials.unwrap())).unwrap()
}

pub(crate) fn installation() -> Installation {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    CREDENTIALS
        .into_iter()
        .fold(installation, |installation, (name, value)| installation.with_env(name, value))
}
