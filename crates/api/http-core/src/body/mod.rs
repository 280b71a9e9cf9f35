//! Request bodies: JSON, read strictly. Owns what counts as well formed; must not know what any member means.
//!
//! A malformed body (no JSON, or a duplicate key) is refused with 400. A member that is unknown, missing, of another
//! type or invalid is refused with 422, which names the field. A body above its limit gets 413, another content type
//! 415, and a body that does not arrive in time 408.

mod json;
mod member_error;
mod reader;
mod strict;
mod tokens;

use crate::{codes, digest::digest, problem::Problem};
use axum::{
    body::{Body as HttpBody, Bytes, HttpBody as _},
    extract::{FromRequest, Request},
    http::{Extensions, HeaderMap, Method, header},
};
use charter_events::Hash;
use futures_util::poll;
use json::{check_syntax, refuse_reserved_key};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Map, Value};
use std::{
    borrow::Cow,
    collections::BTreeMap,
    future::poll_fn,
    pin::{Pin, pin},
    task::Poll,
    time::Duration,
};
use strict::{SCIM_MEMORY_PER_BYTE, parse_within};

pub use strict::{from_json_value, parse, parse_large};

/// The largest body, in bytes.
pub const BODY_BYTES_MAX: usize = 1024 * 1024;
/// The largest body of a route with [`LargeBody`](crate::rule::Mark::LargeBody), in bytes.
pub const LARGE_BODY_BYTES_MAX: usize = 4 * BODY_BYTES_MAX;
/// The most JSON values in a body above the usual limit. A parsed value takes far more memory than its text.
const LARGE_BODY_VALUES_MAX: usize = 250_000;
/// How long a body may take to arrive, in seconds.
const BODY_SECONDS_MAX: u64 = 10;
/// The largest upload, in bytes: 128 MiB in Base64, and some more.
const UPLOAD_BYTES_MAX: usize = 192 << 20;
/// How long an upload may take to arrive, in seconds.
const UPLOAD_SECONDS_MAX: u64 = 300;
const FORM: &str = "application/x-www-form-urlencoded";
/// The header that lets a client repeat a command safely.
pub const IDEMPOTENCY_KEY: &str = "idempotency-key";

/// In the extensions of a request whose body may have [`LARGE_BODY_BYTES_MAX`] bytes.
#[derive(Clone, Copy)]
pub(crate) struct LargeBodyAllowed;

/// A JSON body. An idempotency key is bound to `hash`, which covers the method, the path, and the body without its
/// secrets.
pub struct Body<T> {
    /// The parsed body.
    pub value: T,
    /// The hash of the request, by which a repetition with an idempotency key is recognised.
    pub hash: Hash,
}

/// The body of a request that needs none: it is empty, or `{}`.
pub struct NoBody {
    /// The hash of the request, by which a repetition with an idempotency key is recognised.
    pub hash: Hash,
}

/// A merge patch (RFC 7396), sent as JSON or as `application/merge-patch+json`.
pub struct Patch<T> {
    /// The parsed body.
    pub value: T,
    /// The hash of the request, by which a repetition with an idempotency key is recognised.
    pub hash: Hash,
}

impl<S: Sync, T: DeserializeOwned> FromRequest<S> for Body<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        content_type(request.headers(), &["application/json"])?;
        let (bytes, hash) = read_bytes(request).await?;
        Ok(Self { value: parse(&bytes)?, hash })
    }
}

impl<S: Sync, T: DeserializeOwned> FromRequest<S> for Patch<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        content_type(request.headers(), &["application/json", "application/merge-patch+json"])?;
        let (bytes, hash) = read_bytes(request).await?;
        Ok(Self { value: parse(&bytes)?, hash })
    }
}

/// A SCIM message: a JSON object, sent as `application/scim+json` or as plain JSON. Its members are not parsed here,
/// because their names are case-insensitive.
pub struct ScimBody {
    /// The members of the JSON object.
    pub members: Map<String, Value>,
    /// The hash of the request, by which a repetition with an idempotency key is recognised.
    pub hash: Hash,
}

impl<S: Sync> FromRequest<S> for ScimBody {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        content_type(request.headers(), &["application/scim+json", "application/json"])?;
        let (bytes, hash) = read_bytes(request).await?;
        Ok(Self { members: parse_within(&bytes, usize::MAX, SCIM_MEMORY_PER_BYTE)?, hash })
    }
}

/// The bytes of a JSON body, for a handler that borrows from them.
pub struct JsonBytes(pub Bytes);

impl<S: Sync> FromRequest<S> for JsonBytes {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        content_type(request.headers(), &["application/json"])?;
        let (bytes, _) = read_bytes(request).await?;
        Ok(Self(bytes))
    }
}

/// The bytes of a form, for a protocol that prescribes one.
pub struct FormBody(pub Bytes);

impl<S: Sync> FromRequest<S> for FormBody {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        // Some clients declare Latin-1. That does not matter, because what a form holds is percent-encoded.
        let declared = request.headers().get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let essence = declared.and_then(|text| text.split(';').next()).unwrap_or_default();
        if !essence.trim().eq_ignore_ascii_case(FORM) {
            return Err(Problem::unsupported_media_type(&[FORM]));
        }
        let (bytes, _) = read_bytes(request).await?;
        Ok(Self(bytes))
    }
}

impl<S: Sync> FromRequest<S> for NoBody {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &S) -> Result<Self, Problem> {
        let declared = request.headers().get(header::CONTENT_TYPE).is_some();
        let json_type = content_type(request.headers(), &["application/json"]);
        let (bytes, hash) = read_bytes(request).await?;
        if bytes.is_empty() {
            return Ok(Self { hash });
        }
        if declared {
            json_type?;
        }
        parse::<EmptyObject>(&bytes)?;
        Ok(Self { hash })
    }
}

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct EmptyObject {}

/// Refuses a body that is not declared as one of these types. Its charset, if given, must be UTF-8.
fn content_type(headers: &HeaderMap, accepted: &[&str]) -> Result<(), Problem> {
    let wrong = || Problem::unsupported_media_type(accepted);
    let mut values = headers.get_all(header::CONTENT_TYPE).iter();
    let (Some(value), None) = (values.next(), values.next()) else { return Err(wrong()) };
    if accepted.iter().any(|known| value == known) {
        return Ok(());
    }
    let mut parts = value.to_str().map_err(|_| wrong())?.split(';').map(str::trim);
    let essence = parts.next().unwrap_or_default();
    let is_any_of = |text: &str, known: &[&str]| known.iter().any(|known| known.eq_ignore_ascii_case(text));
    let utf8 = parts.all(|part| is_any_of(part, &["", "charset=utf-8", "charset=\"utf-8\""]));
    if utf8 && is_any_of(essence, accepted) { Ok(()) } else { Err(wrong()) }
}

/// Returns the bytes of a body within the limits, and the hash of the request. Only an idempotency key needs the hash,
/// so it is all zeros for a request without one.
pub async fn read_bytes(request: Request) -> Result<(Bytes, Hash), Problem> {
    let (parts, body) = request.into_parts();
    if parts.headers.contains_key(header::CONTENT_ENCODING) {
        return Err(Problem::unsupported_encoding());
    }
    let bytes_max = bytes_max_of(&parts.extensions);
    if is_too_large(&parts.headers, bytes_max) {
        return Err(Problem::body_too_large(bytes_max));
    }
    let (bytes, _) = collect_in_time(body, bytes_max, |_| true).await?;
    if bytes.len() > BODY_BYTES_MAX {
        check_syntax(&bytes, LARGE_BODY_VALUES_MAX)?;
    }
    // The hash and some handlers read these bytes without the strict reader.
    refuse_reserved_key(&bytes)?;
    if !parts.headers.contains_key(IDEMPOTENCY_KEY) {
        return Ok((bytes, Hash::default()));
    }
    let target = parts.uri.path_and_query().map(|p| p.as_str()).unwrap_or_default();
    let hash = request_hash(parts.method.as_str(), target, &bytes)?;
    Ok((bytes, hash))
}

/// Does the same as [`read_bytes`] for a large JSON body without secrets. `has_room` is called for each part of it with
/// its size in bytes.
///
/// # Errors
/// 408, 413, 415 or 400, if the body does not arrive completely and in time; 503, if there is no memory for it.
pub async fn read_upload(
    request: Request,
    has_room: impl FnMut(usize) -> bool,
) -> Result<(Bytes, Hash), Problem> {
    let (parts, body) = request.into_parts();
    content_type(&parts.headers, &["application/json"])?;
    if parts.headers.contains_key(header::CONTENT_ENCODING) {
        return Err(Problem::unsupported_encoding());
    }
    if is_too_large(&parts.headers, UPLOAD_BYTES_MAX) {
        return Err(Problem::body_too_large(UPLOAD_BYTES_MAX));
    }
    let collecting = collect(body, UPLOAD_BYTES_MAX, has_room);
    let collected = tokio::time::timeout(Duration::from_secs(UPLOAD_SECONDS_MAX), collecting).await;
    let bytes = collected.map_err(|_| Problem::body_timeout())??;
    if !parts.headers.contains_key(IDEMPOTENCY_KEY) {
        return Ok((bytes, Hash::default()));
    }
    let hash = Hash::new(digest(&[parts.method.as_str().as_bytes(), parts.uri.path().as_bytes(), &bytes]));
    Ok((bytes, hash))
}

/// Returns the hash by which a repeated request is recognised.
fn request_hash(method: &str, target: &str, body: &[u8]) -> Result<Hash, Problem> {
    Ok(Hash::new(digest(&[method.as_bytes(), target.as_bytes(), &without_secrets(body)?])))
}

/// The members of bodies that hold secrets. Case does not matter, because SCIM ignores it. The hash of a request is
/// stored, and a password could be guessed from it.
const SECRET_MEMBERS: [&str; 6] = ["password", "current", "new", "code", "secret", "device_handle"];

/// Returns the bytes by which a body is recognised: all of them or, if it holds secrets, its members with the secrets
/// replaced.
fn without_secrets(bytes: &[u8]) -> Result<Cow<'_, [u8]>, Problem> {
    let is_secret = |name: &str| SECRET_MEMBERS.iter().any(|secret| secret.eq_ignore_ascii_case(name));
    let names = serde_json::from_slice::<BTreeMap<String, IgnoredAny>>(bytes);
    if !names.is_ok_and(|names| names.keys().any(|name| is_secret(name))) {
        return Ok(bytes.into());
    }
    let mut members: Map<String, Value> = parse(bytes)?;
    for (_, member) in members.iter_mut().filter(|(name, _)| is_secret(name)) {
        *member = Value::String("secret".to_owned());
    }
    Ok(Value::Object(members).to_string().into_bytes().into())
}

/// A body in memory.
#[derive(Default)]
pub(crate) struct BufferedBody {
    pub(crate) bytes: Bytes,
    /// Whether the server had to wait for it.
    pub(crate) waited: bool,
}

/// Reads the whole body of a request into memory. A body that the request's headers rule out is not read. `has_room` is
/// called for each part of the body with its size in bytes.
///
/// # Errors
/// 408, 413 or 400, if the body does not arrive completely and in time; 503, if there is no memory for it.
pub(crate) async fn buffer_body(
    request: &mut Request,
    has_room: impl FnMut(usize) -> bool,
) -> Result<BufferedBody, Problem> {
    let headers = request.headers();
    let bytes_max = bytes_max_of(request.extensions());
    let refused = headers.contains_key(header::CONTENT_ENCODING) || is_too_large(headers, bytes_max);
    let reads = [Method::GET, Method::HEAD].contains(request.method());
    if refused || reads || request.body().is_end_stream() {
        return Ok(BufferedBody::default());
    }
    let (bytes, waited) = collect_in_time(std::mem::take(request.body_mut()), bytes_max, has_room).await?;
    *request.body_mut() = HttpBody::from(bytes.clone());
    Ok(BufferedBody { bytes, waited })
}

fn bytes_max_of(request: &Extensions) -> usize {
    if request.get::<LargeBodyAllowed>().is_some() { LARGE_BODY_BYTES_MAX } else { BODY_BYTES_MAX }
}

/// Whether the declared length is above the limit.
fn is_too_large(headers: &HeaderMap, bytes_max: usize) -> bool {
    let declared = headers.get(header::CONTENT_LENGTH).and_then(|v| v.to_str().ok()?.parse::<u64>().ok());
    declared.is_some_and(|length| length > bytes_max as u64)
}

/// Returns the bytes of a body, and whether it had to wait for them. Most bodies arrive with their head, and need no
/// timer.
async fn collect_in_time(
    body: HttpBody,
    bytes_max: usize,
    has_room: impl FnMut(usize) -> bool,
) -> Result<(Bytes, bool), Problem> {
    let mut collecting = pin!(collect(body, bytes_max, has_room));
    if let Poll::Ready(bytes) = poll!(&mut collecting) {
        return Ok((bytes?, false));
    }
    let collected = tokio::time::timeout(Duration::from_secs(BODY_SECONDS_MAX), collecting).await;
    Ok((collected.map_err(|_| Problem::body_timeout())??, true))
}

async fn collect(
    mut body: HttpBody,
    bytes_max: usize,
    mut has_room: impl FnMut(usize) -> bool,
) -> Result<Bytes, Problem> {
    let mut bytes = Vec::new();
    while let Some(frame) = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
        let frame = frame.map_err(|_| Problem::malformed("the body is incomplete"))?;
        let Ok(part) = frame.into_data() else { continue };
        if bytes.len().saturating_add(part.len()) > bytes_max {
            return Err(Problem::body_too_large(bytes_max));
        }
        if !has_room(part.len()) {
            return Err(Problem::overloaded(codes::OVERLOADED, "the server is busy: try again later"));
        }
        // A body in one part needs no copy.
        if bytes.is_empty() && body.is_end_stream() {
            return Ok(part);
        }
        bytes.extend_from_slice(&part);
    }
    Ok(bytes.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn body_hash_ignores_only_secret_values() {
        let without_secrets = |body: &[u8]| without_secrets(body).unwrap().into_owned();
        let a = br#"{"username": "bob", "password": "first of many"}"#;
        let b = br#"{"username": "bob", "password": "another one"}"#;
        let c = br#"{"username": "eve", "password": "first of many"}"#;
        let none = br#"{"username": "bob"}"#;
        assert_eq!(without_secrets(a), without_secrets(b));
        assert_ne!(without_secrets(a), without_secrets(c));
        assert_ne!(without_secrets(a), without_secrets(none));
        assert_eq!(&*without_secrets(none), none);
        for member in SECRET_MEMBERS.into_iter().chain(["Password", "PASSWORD"]) {
            let body = format!("{{\"{member}\":\"first of many\"}}");
            assert!(
                !String::from_utf8_lossy(&without_secrets(body.as_bytes())).contains("first"),
                "{member}"
            );
        }
    }

    #[tokio::test]
    async fn body_in_parts_is_joined_and_hashed_like_one_in_one_part() {
        let read =
            |body: HttpBody| read_bytes(Request::builder().header(IDEMPOTENCY_KEY, "k").body(body).unwrap());
        let parts = ["", "{\"a\"", ":", "1}"].map(Ok::<_, std::io::Error>);

        let joined = read(HttpBody::from_stream(futures_util::stream::iter(parts))).await.unwrap();

        assert_eq!(joined, read(HttpBody::from("{\"a\":1}")).await.unwrap());
        assert_ne!(joined.1, read(HttpBody::from("{\"a\":2}")).await.unwrap().1);
    }

    /// Returns a document that is flat as it is written, and 12,000 levels deep for `serde_json`.
    fn documents_within_texts() -> String {
        let in_text = |document: String| {
            let escaped = document.replace('\\', "\\u005c").replace('"', "\\u0022");
            format!("{{\"{}\":\"{escaped}\"}}", charter_input::RESERVED_KEY)
        };
        in_text((0..100).fold(String::new(), |inner, _| "[".repeat(120) + &in_text(inner)))
    }

    #[tokio::test]
    async fn documents_within_texts_are_refused_before_they_overflow_the_stack() {
        let body = documents_within_texts();
        assert_eq!(parse::<Value>(body.as_bytes()).unwrap_err().code(), "malformed");
        let request = Request::builder().header(IDEMPOTENCY_KEY, "k").body(body.into()).unwrap();
        assert_eq!(read_bytes(request).await.unwrap_err().code(), "malformed");
    }

    #[test]
    fn requests_that_differ_have_different_hashes() {
        let bodies = [
            "",
            "{}",
            "{\"a\":1}",
            "{\"a\":1.0}",
            "{\"a\": 1}",
            "[\"secret\"]",
            "{\"password\":\"secret\"}",
            "{\"Password\":\"secret\"}",
            "{\"password\":\"secret\",\"a\":\"secret\"}",
            "{\"a\":{\"password\":\"x\"}}",
            "{\"a\":{\"password\":\"y\"}}",
            "/a{}",
            "\0",
            "a",
        ];
        let mut seen = std::collections::HashMap::new();
        for method in ["", "P", "PO", "POST"] {
            for target in ["", "/", "/a", "/a{}", "ST/", "OST", "\0"] {
                for body in bodies {
                    let known = seen.insert(
                        request_hash(method, target, body.as_bytes()).unwrap(),
                        (method, target, body),
                    );
                    assert_eq!(known, None, "the same as {method} {target} {body}");
                }
            }
        }
    }
}
