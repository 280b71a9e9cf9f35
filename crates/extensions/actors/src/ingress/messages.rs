//! Translates between HTTP and the requests and responses of actors.

use crate::{
    bindings,
    event::{Address, Refusal, Reply},
};
use axum::{
    body::Body,
    http::{HeaderName, HeaderValue, StatusCode, header, request::Parts},
    response::{IntoResponse, Response},
};
use percent_encoding::percent_decode_str;

/// How Charter's sessions and tokens begin.
const CREDENTIAL_PREFIXES: [&str; 2] = ["chs_", "cht_"];
/// A browser can't set `Authorization` on a WebSocket, so it offers this protocol and its credential as another one.
pub(super) const SOCKET_PROTOCOL: &str = "charter";
/// Cookies ignore ports, so a browser sends these to a node on the dashboard's host too.
const CHARTER_COOKIES: [&str; 4] = ["charter", "__Host-charter", "charter-oidc", "__Host-charter-oidc"];
/// These describe one connection, and neither reach an actor nor come from one.
const CONNECTION_HEADERS: [&str; 8] = [
    "connection",
    "content-length",
    "keep-alive",
    "proxy-authorization",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];

pub(super) struct Target {
    pub(super) to: Address,
    pub(super) credential: Option<String>,
    pub(super) request: bindings::Request,
}

impl Target {
    /// A credential of Charter is taken out under any rule: an actor that saw it could act as its user.
    pub(super) fn of(head: &Parts) -> Result<Self, Problem> {
        let rest = head.uri.path().strip_prefix("/actors/").and_then(|rest| rest.split_once('/'));
        let (class, rest) = rest.ok_or_else(Problem::no_route)?;
        let (name, path) = rest.split_once('/').unwrap_or((rest, ""));
        let invalid = |detail: String| Problem::new(400, "invalid_request", detail);
        let name = percent_decode_str(name)
            .decode_utf8()
            .map_err(|_| invalid("the actor's name is not UTF-8".into()))?;
        let name = name.parse().map_err(|error: charter_deploy_bucket::Error| invalid(error.to_string()))?;
        let class =
            percent_decode_str(class).decode_utf8_lossy().parse().map_err(|_| Refusal::NoSuchClass)?;
        let mut headers = Vec::new();
        let mut credential = None;
        for (name, value) in head.headers.iter().filter(|(name, _)| is_end_to_end(name)) {
            let mut value = String::from_utf8_lossy(value.as_bytes());
            if name == header::COOKIE {
                value = value
                    .split(';')
                    .map(str::trim)
                    .filter(|pair| !is_cookie_of_charter(pair))
                    .collect::<Vec<_>>()
                    .join("; ")
                    .into();
            }
            let may_hold_credential = name == header::AUTHORIZATION || name == header::SEC_WEBSOCKET_PROTOCOL;
            if let Some(found) = credential_in(&value).filter(|_| may_hold_credential) {
                credential = Some(found.to_owned());
                if name == header::AUTHORIZATION {
                    continue;
                }
                let protocols =
                    value.split(',').map(str::trim).filter(|entry| credential_in(entry).is_none());
                value = protocols.collect::<Vec<_>>().join(", ").into();
            }
            headers.push((name.to_string(), value.into_owned()));
        }
        let path = head.uri.query().map_or_else(|| format!("/{path}"), |query| format!("/{path}?{query}"));
        let request = bindings::Request { method: head.method.to_string(), path, headers, body: Vec::new() };
        Ok(Self { to: Address { class, name }, credential, request })
    }
}

fn credential_in(text: &str) -> Option<&str> {
    text.split([' ', '\t', ','])
        .find(|word| CREDENTIAL_PREFIXES.iter().any(|prefix| word.starts_with(prefix)))
}

fn is_cookie_of_charter(pair: &str) -> bool {
    // A browser sends a cookie without a name as its bare value.
    pair.trim_start_matches(['=', ' ', '\t'])
        .split_once('=')
        .is_some_and(|(name, _)| CHARTER_COOKIES.contains(&name.trim()))
}

fn is_end_to_end(name: &HeaderName) -> bool {
    !CONNECTION_HEADERS.contains(&name.as_str()) && !name.as_str().starts_with("charter-")
}

pub(super) fn response(reply: Reply) -> Response {
    let mut response =
        match reply.outcome.and_then(|response| response.and_then(of_actor).ok_or(Refusal::ActorFailed)) {
            Ok(response) => response,
            Err(refusal) => Problem::from(refusal).into_response(),
        };
    if let Some((Ok(version), sequence)) =
        reply.decided_by.map(|(id, sequence)| (id.as_str().try_into(), sequence))
    {
        response.headers_mut().insert("charter-version", version);
        response.headers_mut().insert("charter-sequence", sequence.into());
    }
    response
}

fn of_actor(given: bindings::Response) -> Option<Response> {
    let mut response = Response::new(Body::from(given.body));
    *response.status_mut() = StatusCode::from_u16(given.status).ok()?;
    for (name, value) in given.headers {
        let name = HeaderName::try_from(name).ok()?;
        if is_end_to_end(&name) && !(name == header::SET_COOKIE && is_cookie_of_charter(&value)) {
            response.headers_mut().append(name, HeaderValue::try_from(value).ok()?);
        }
    }
    Some(response)
}

/// An error in the form of RFC 9457.
pub(super) struct Problem {
    status: u16,
    code: &'static str,
    detail: String,
}

impl Problem {
    pub(super) fn new(status: u16, code: &'static str, detail: impl Into<String>) -> Self {
        Self { status, code, detail: detail.into() }
    }

    pub(super) fn no_route() -> Self {
        Self::new(404, "no_route", "an actor is at /actors/CLASS/NAME")
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        let (status, code) = refusal.status_and_code();
        Self::new(status, code, refusal.to_string())
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let body = serde_json::json!({ "status": self.status, "code": self.code, "detail": self.detail });
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut response =
            (status, [(header::CONTENT_TYPE, "application/problem+json")], format!("{body}\n"))
                .into_response();
        let hint = match status {
            StatusCode::UNAUTHORIZED => Some((header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))),
            StatusCode::SERVICE_UNAVAILABLE => Some((header::RETRY_AFTER, HeaderValue::from_static("1"))),
            _ => None,
        };
        response.headers_mut().extend(hint);
        response
    }
}
