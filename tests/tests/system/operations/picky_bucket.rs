//! A bucket in memory that offers only put, get, list and delete, and refuses requests as hosted services do. No server
//! that can be installed behaves like Amazon's Object Lock or Backblaze B2.

use axum::{
    Router,
    body::Bytes,
    extract::State,
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse, Response},
};
use charter_tests::Installation;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

#[derive(Default)]
pub(super) struct Contents {
    pub(super) objects: BTreeMap<String, Bytes>,
    /// The method that the bucket's policy does not allow.
    pub(super) forbidden: Option<Method>,
    /// Whether the next upload of a backup fails after six seconds.
    pub(super) fails_slowly: bool,
    /// The status with which an upload that has a checksum is refused. Without it, an upload needs a checksum.
    pub(super) refuses_checksums: Option<StatusCode>,
    /// The objects that are listed, but can't be read.
    pub(super) archived: Vec<String>,
    /// How many requests have arrived, by their method. A listing counts as `LIST`.
    pub(super) requests: BTreeMap<String, usize>,
}

#[derive(Clone)]
pub(super) struct PickyBucket {
    port: u16,
    pub(super) contents: Arc<Mutex<Contents>>,
}

impl PickyBucket {
    pub(super) async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let bucket = Self { port: listener.local_addr().unwrap().port(), contents: Arc::default() };
        let router = Router::new().fallback(answer).with_state(bucket.clone());
        tokio::spawn(async { axum::serve(listener, router).await });
        bucket
    }

    pub(super) fn configure(&self, installation: Installation, variable: &str) -> Installation {
        installation
            .with_env(
                variable,
                format!("s3://backups?endpoint=http://127.0.0.1:{}&region=us-east-1", self.port),
            )
            .with_env("AWS_ACCESS_KEY_ID", "test")
            .with_env("AWS_SECRET_ACCESS_KEY", "test")
    }

    pub(super) fn count(&self, ending: &str) -> usize {
        self.contents.lock().unwrap().objects.keys().filter(|name| name.ends_with(ending)).count()
    }
}

fn refusal(status: StatusCode, code: &str) -> Response {
    (status, format!("<Error><Code>{code}</Code><Message>Refused.</Message></Error>")).into_response()
}

async fn answer(
    State(bucket): State<PickyBucket>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let name = uri.path().trim_start_matches("/backups").trim_start_matches('/').to_owned();
    if method == Method::PUT
        && name.ends_with(".backup")
        && std::mem::take(&mut bucket.contents.lock().unwrap().fails_slowly)
    {
        tokio::time::sleep(Duration::from_secs(6)).await;
        return refusal(StatusCode::INTERNAL_SERVER_ERROR, "InternalError");
    }
    let mut contents = bucket.contents.lock().unwrap();
    let kind = if name.is_empty() { "LIST" } else { method.as_str() };
    *contents.requests.entry(kind.to_owned()).or_default() += 1;
    if method == Method::GET && contents.archived.contains(&name) {
        return refusal(StatusCode::FORBIDDEN, "InvalidObjectState");
    }
    if contents.forbidden.as_ref() == Some(&method) {
        return refusal(StatusCode::FORBIDDEN, "AccessDenied");
    }
    if ["if-match", "if-none-match", "x-amz-copy-source"].iter().any(|header| headers.contains_key(*header))
        && method == Method::PUT
    {
        return refusal(StatusCode::NOT_IMPLEMENTED, "NotImplemented");
    }
    let has_checksum = headers.contains_key("x-amz-checksum-sha256");
    if let Some(status) = contents.refuses_checksums.filter(|_| has_checksum) {
        return refusal(status, "InvalidArgument");
    }
    match method {
        Method::GET if name.is_empty() => listing(&contents).into_response(),
        Method::GET | Method::HEAD => match contents.objects.get(&name) {
            Some(object) => part_of(object, &headers),
            None => refusal(StatusCode::NOT_FOUND, "NoSuchKey"),
        },
        Method::PUT if !has_checksum && contents.refuses_checksums.is_none() => {
            refusal(StatusCode::BAD_REQUEST, "InvalidRequest")
        }
        Method::PUT => {
            contents.objects.insert(name, body);
            [("etag", "\"1\"")].into_response()
        }
        Method::DELETE => {
            contents.objects.remove(&name);
            StatusCode::NO_CONTENT.into_response()
        }
        _ => refusal(StatusCode::NOT_IMPLEMENTED, "NotImplemented"),
    }
}

/// All objects have the same time, as in a bucket that was copied.
fn listing(contents: &Contents) -> String {
    let entry = |(name, object): (&String, &Bytes)| {
        format!(
            "<Contents><Key>{name}</Key><Size>{}</Size><LastModified>2026-01-01T00:00:00.000Z</LastModified></Contents>",
            object.len()
        )
    };
    format!(
        "<ListBucketResult>{}</ListBucketResult>",
        contents.objects.iter().map(entry).collect::<Vec<_>>().concat()
    )
}

fn part_of(object: &Bytes, headers: &HeaderMap) -> Response {
    let about = [("etag", "\"1\""), ("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT")];
    let Some(range) = headers.get("range") else { return (about, object.clone()).into_response() };
    let (first, last) = range.to_str().unwrap().trim_start_matches("bytes=").split_once('-').unwrap();
    let first: usize = first.parse().unwrap();
    let last = last.parse::<usize>().unwrap().min(object.len() - 1);
    let range = [("content-range", format!("bytes {first}-{last}/{}", object.len()))];
    (StatusCode::PARTIAL_CONTENT, about, range, object.slice(first..=last)).into_response()
}
