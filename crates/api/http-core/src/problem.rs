//! The one place where an error becomes a response: `application/problem+json` (RFC 9457) with a stable code.

mod backups;
mod decision_log;
mod gateway;
mod history;
mod oidc;
mod operations;
mod sign_in;
mod tables;
mod transparency_log;
mod undo;
pub(crate) mod unfinished;

use crate::codes::{self, ErrorCode};
use axum::{
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_api_types::{ProblemBody, UndoBlocker};
use charter_commands::{Class, Code, Refusal};
use charter_control::{
    CommandError, INVITATION_PREFIX, RESET_PREFIX, SESSION_PREFIX, TOKEN_PREFIX, VersionNotReached,
};
use charter_events::SubjectReference;
use charter_policy::{AccessError, FilterError};
use charter_store::{StoreError, causes};

/// The prefixes of secrets.
pub(crate) const SECRET_PREFIXES: [&str; 4] = [SESSION_PREFIX, TOKEN_PREFIX, INVITATION_PREFIX, RESET_PREFIX];

/// How long a client should wait before it repeats the request, in seconds.
pub const RETRY_SECONDS: &str = "1";

/// The detail for a missing resource that has no name here.
const NOT_FOUND: &str = "this does not exist, or you can't see it";

/// Why a request failed. It is boxed because nearly every function here returns it as its error.
#[derive(Debug, Clone)]
pub struct Problem(Box<ProblemData>);

#[derive(Debug, Clone)]
struct ProblemData {
    code: ErrorCode,
    detail: Option<String>,
    field: Option<String>,
    kind: Option<String>,
    ask_url: Option<String>,
    resource: MissingResource,
    missing: Vec<String>,
    more: bool,
    objects: Vec<String>,
    grants: Vec<String>,
    events: Vec<UndoBlocker>,
    headers: Vec<(HeaderName, HeaderValue)>,
}

/// What a problem says of a resource that is missing or hidden.
#[derive(Debug, Clone, PartialEq, Eq)]
enum MissingResource {
    None,
    Unnamed,
    OfKind(String),
}

/// The code of a problem, which the access log takes from the response's extensions.
#[derive(Debug, Clone, Copy)]
pub struct ProblemCode(pub &'static str);

impl Problem {
    /// Creates a problem with a stable code, and a detail for people.
    pub fn new(code: impl Into<ErrorCode>, detail: impl Into<String>) -> Self {
        Self(Box::new(ProblemData {
            code: code.into(),
            detail: Some(detail.into()),
            field: None,
            kind: None,
            ask_url: None,
            resource: MissingResource::None,
            missing: Vec::new(),
            more: false,
            objects: Vec::new(),
            grants: Vec::new(),
            events: Vec::new(),
            headers: Vec::new(),
        }))
    }

    /// Names the member, parameter or header that is wrong.
    pub fn with_field(mut self, field: &str) -> Self {
        self.0.field = (!field.is_empty()).then(|| field.to_owned());
        self
    }

    /// Sets the URI that another standard has for this problem.
    #[must_use]
    pub fn with_type(mut self, uri: String) -> Self {
        self.0.kind = Some(uri);
        self
    }

    #[must_use]
    pub fn with_header(mut self, name: HeaderName, value: &'static str) -> Self {
        self.0.headers.push((name, HeaderValue::from_static(value)));
        self
    }

    /// Returns the status of the response.
    pub fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.0.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Returns the stable code.
    pub fn code(&self) -> &'static str {
        self.0.code.name()
    }

    /// Returns the code with its status.
    pub fn error_code(&self) -> ErrorCode {
        self.0.code
    }

    /// Returns all of it as one text, for protocols that have no members for the details.
    pub fn to_plain_text(&self) -> String {
        let ProblemData { code, detail, field, missing, more, objects, .. } = &*self.0;
        let mut text = detail.clone().unwrap_or_else(|| code.name().to_owned());
        let more = if *more { " and more" } else { "" };
        if let Some(field) = field {
            text = format!("{field}: {text}");
        }
        if !missing.is_empty() {
            text = format!("{text}; missing: {}{more}", missing.join(", "));
        }
        if !objects.is_empty() {
            text = format!("{text}; objects: {}{more}", objects.join(", "));
        }
        text
    }

    /// Returns the member, parameter or header that is wrong.
    pub fn field(&self) -> Option<&str> {
        self.0.field.as_deref()
    }

    /// Returns the text for people.
    pub fn detail(&self) -> Option<&str> {
        self.0.detail.as_deref()
    }

    /// Replaces 415 and 422 by 400, for standards that use one status for every error in a body.
    pub fn into_bad_request(mut self) -> Self {
        if [StatusCode::UNSUPPORTED_MEDIA_TYPE, StatusCode::UNPROCESSABLE_ENTITY].contains(&self.status()) {
            self.0.code = self.0.code.with_status(StatusCode::BAD_REQUEST.as_u16());
        }
        self
    }

    /// Covers a resource that does not exist and one that the caller may not see. The text must be the same for both.
    pub fn not_found() -> Self {
        let mut problem = Self::new(Code::NotFound, NOT_FOUND);
        problem.0.resource = MissingResource::Unnamed;
        problem
    }

    /// Covers the same for a resource that the caller named. The text repeats the name.
    pub fn no_such(kind: &str, name: &str) -> Self {
        let detail = format!("no {kind} {}, or you can't see it", quoted(name));
        let mut problem = Self::new(Code::NotFound, detail);
        problem.0.resource = MissingResource::OfKind(kind.to_owned());
        problem
    }

    /// Adds to the detail what the caller can do about the problem.
    #[must_use]
    pub(crate) fn with_advice(mut self, advice: &str) -> Self {
        self.0.detail = self.0.detail.take().map(|detail| format!("{detail}; {advice}"));
        self
    }

    /// No route has the path.
    pub fn no_route() -> Self {
        Self::new(codes::NO_ROUTE, "the API has no such path")
    }

    /// The path has no route with the method.
    pub fn method_not_allowed() -> Self {
        Self::new(codes::METHOD_NOT_ALLOWED, "this path does not support this method: see the header `Allow`")
    }

    /// Repeats the name that the caller used for the resource in this field, if it is missing. Other problems stay as
    /// they are.
    pub fn naming(self, field: &str, kind: &str, name: &str) -> Self {
        if self.code() == Code::NotFound.as_str() && self.0.field.as_deref() == Some(field) {
            return Self::no_such(kind, name).with_field(field);
        }
        self
    }

    /// Does the same for the member `subject`, which has this text.
    pub fn naming_subject(self, text: &str) -> Self {
        match SubjectReference::parse(text) {
            Some(SubjectReference::User(name)) => self.naming("subject", "user", name),
            Some(SubjectReference::Group(name)) => self.naming("subject", "group", name),
            None => self.naming("subject", "subject", text),
        }
    }

    /// A member or a parameter does not have the form of a reference to an object.
    pub fn invalid_reference(field: &str) -> Self {
        let detail = "must have the form `<type>:<id or external id>`, such as `folder:eu`";
        Self::invalid_member(codes::INVALID_REFERENCE, field, detail)
    }

    /// Whether this is a missing resource whose name the text does not repeat yet.
    pub fn is_unnamed_not_found(&self) -> bool {
        self.0.resource == MissingResource::Unnamed && self.0.field.is_none()
    }

    /// The request has no credential.
    pub fn unauthenticated() -> Self {
        Self::new(codes::UNAUTHENTICATED, "sign in first, or send an API token")
            .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\"")
    }

    /// The request has a credential that is not valid.
    pub fn invalid_token() -> Self {
        Self::new(
            codes::INVALID_TOKEN,
            "the session or token is unknown, has ended or has expired: sign in again",
        )
        .with_header(header::WWW_AUTHENTICATE, "Bearer realm=\"charter\", error=\"invalid_token\"")
    }

    /// A browser sent its session cookie, and another site may have caused the request.
    pub fn cross_site(detail: &'static str) -> Self {
        Self::new(codes::CROSS_SITE, detail)
    }

    /// The caller lacks this permission.
    pub fn forbidden(key: &str) -> Self {
        let advice = charter_commands::advice_for_missing(key).unwrap_or("ask an administrator for it");
        let mut problem = Self::new(Code::Forbidden, format!("you need the permission `{key}`: {advice}"));
        problem.0.missing.push(key.to_owned());
        problem
    }

    /// Adds what the permission is needed for.
    pub fn with_purpose(mut self, what: &str) -> Self {
        self.0.detail = self.0.detail.map(|detail| format!("{what}, {detail}"));
        self
    }

    /// The caller's token does not allow this permission.
    pub fn token_too_narrow(key: &str) -> Self {
        let detail = format!("this token is limited to permissions that do not include `{key}`");
        let mut problem = Self::new(Code::TokenTooNarrow, detail);
        problem.0.missing.push(key.to_owned());
        problem
    }

    /// The request can't be parsed.
    pub fn malformed(detail: impl Into<String>) -> Self {
        Self::new(codes::MALFORMED, detail)
    }

    /// An object in the body has a member twice.
    pub fn duplicate_member(key: &str) -> Self {
        Self::new(codes::DUPLICATE_MEMBER, "the body has this member twice").with_field(key)
    }

    /// A member of the body is missing or has a wrong value (422).
    pub fn invalid_member(code: impl Into<ErrorCode>, field: &str, detail: impl Into<String>) -> Self {
        Self::new(code, detail).with_field(field)
    }

    /// The request is not a single command, so it can't be previewed.
    pub fn not_a_command() -> Self {
        Self::new(codes::NOT_A_COMMAND, "only requests that change something can be previewed")
    }

    pub(crate) fn unsupported_parameter(name: &str) -> Self {
        Self::new(codes::UNSUPPORTED_PARAMETER, "this path has no such parameter").with_field(name)
    }

    /// A query parameter has a wrong value (400).
    pub fn invalid_parameter(name: &str, detail: impl Into<String>) -> Self {
        Self::new(codes::INVALID_PARAMETER, detail).with_field(name)
    }

    /// A header has a wrong value (400).
    pub fn invalid_header(name: &str, detail: impl Into<String>) -> Self {
        Self::new(codes::INVALID_HEADER, detail).with_field(name)
    }

    /// The cursor was not issued for this list and caller.
    pub fn invalid_cursor() -> Self {
        Self::new(codes::INVALID_CURSOR, "this cursor belongs to another list: start again without a cursor")
            .with_field("cursor")
    }

    pub(crate) fn credential_in_query(name: &str) -> Self {
        let detail = "secrets can't be sent in the address: use the header `Authorization`";
        Self::new(codes::CREDENTIAL_IN_QUERY, detail).with_field(name)
    }

    pub(crate) fn unsupported_media_type(accepted: &[&str]) -> Self {
        let detail = format!("send the body as `{}`", accepted.join("` or `"));
        Self::new(codes::UNSUPPORTED_MEDIA_TYPE, detail).with_field("Content-Type")
    }

    pub(crate) fn unsupported_encoding() -> Self {
        let detail = "compressed bodies are not supported: send it without `Content-Encoding`";
        Self::new(codes::UNSUPPORTED_ENCODING, detail).with_field("Content-Encoding")
    }

    /// The body has more than this many bytes.
    pub fn body_too_large(bytes: usize) -> Self {
        let detail = format!("the body is too large: the limit is {bytes} bytes");
        Self::new(codes::BODY_TOO_LARGE, detail)
    }

    pub(crate) fn body_timeout() -> Self {
        Self::new(codes::REQUEST_TIMEOUT, "the body took too long to arrive: try again")
    }

    /// The route needs `If-Match`, and the request has none.
    pub fn precondition_required() -> Self {
        let detail = "send the header `If-Match` with the `ETag` of the version you read, or `*`";
        Self::new(codes::PRECONDITION_REQUIRED, detail).with_field("If-Match")
    }

    /// The store has been unreachable for too long, so later revocations are not known.
    pub fn unavailable() -> Self {
        Self::overloaded(
            codes::UNAVAILABLE,
            "the server has been cut off from its database for too long: try again later",
        )
    }

    /// Whether the store was unreachable.
    pub fn is_unavailable(&self) -> bool {
        self.0.code == codes::UNAVAILABLE
    }

    /// The server is too busy or too slow.
    pub fn overloaded(code: ErrorCode, detail: impl Into<String>) -> Self {
        Self::new(code, detail).with_header(header::RETRY_AFTER, RETRY_SECONDS)
    }

    /// The server itself failed; its log has the details.
    pub fn internal() -> Self {
        Self::new(codes::INTERNAL, "the server failed to answer; its log has the details")
    }
}

/// The most characters of a caller's own text that a response repeats.
const QUOTED_CHARS_MAX: usize = 64;

/// Returns a caller's own text in backticks, for a response to the same request. A long text is cut off, and invisible
/// characters are shown. A secret is not repeated: users may paste a token or a link where a name belongs.
fn quoted(text: &str) -> String {
    if let Some(prefix) = SECRET_PREFIXES.iter().find(|prefix| text.contains(**prefix)) {
        return format!("`{prefix}…`");
    }
    let mut shown = String::new();
    for char in text.chars().take(QUOTED_CHARS_MAX) {
        match char {
            '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}' => {
                shown.extend(char.escape_unicode());
            }
            char if char.is_control() => shown.extend(char.escape_unicode()),
            char => shown.push(char),
        }
    }
    if text.chars().nth(QUOTED_CHARS_MAX).is_some() {
        shown.push('…');
    }
    format!("`{shown}`")
}

/// Returns the name that the API's bodies use for a field of a command.
fn api_field(field: &str) -> &str {
    match field {
        "keys" | "add" | "remove" => "permissions",
        "object_type" => "type",
        other => other,
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        match refusal.code.class() {
            Class::ProofRequired => return sign_in::proof_required(refusal),
            Class::NotFound => {
                let field = refusal.field.as_deref().unwrap_or_default();
                let mut problem = Self::not_found().with_field(field);
                if !field.is_empty() {
                    // The members of a review's answer are named after what happens to their items.
                    let missing = if matches!(field, "keep" | "revoke") { "item" } else { field };
                    problem.0.detail = Some(format!("no such {missing}, or you can't see it"));
                }
                return problem;
            }
            Class::Invalid | Class::Forbidden | Class::Conflict | Class::PreconditionFailed => {}
        }
        let mut problem = Self::new(refusal.code, refusal.detail);
        problem.0.field = refusal.field.map(|field| api_field(&field).to_owned());
        problem.0.missing = refusal.missing;
        problem.0.more = refusal.more;
        problem.0.grants = refusal.grants.iter().map(ToString::to_string).collect();
        problem.0.objects = refusal.objects.iter().map(ToString::to_string).collect();
        problem
    }
}

impl From<CommandError> for Problem {
    fn from(error: CommandError) -> Self {
        let code = error.error_code();
        let detail = error.to_string();
        match error {
            CommandError::Refused(refusal) => refusal.into(),
            CommandError::IdempotencyKeyReused | CommandError::SecretShownOnce => {
                Self::new(code, detail).with_field("Idempotency-Key")
            }
            CommandError::TooManyOwnChanges { retry_after_seconds } => {
                Self::new(code, detail).with_retry_after(retry_after_seconds)
            }
            CommandError::Unavailable { .. }
            | CommandError::UpgradeInProgress { .. }
            | CommandError::SyncStale(_)
            | CommandError::QueueFull
            | CommandError::PreviewsBusy => Self::overloaded(code, detail),
            // The preview is taken from its slot instead.
            CommandError::Previewed => Self::internal(),
        }
    }
}

impl Problem {
    /// The caller has exceeded a rate limit.
    pub(crate) fn rate_limited(seconds: u64, headers: HeaderMap) -> Self {
        let detail = "too many requests: try again after the time in the header `Retry-After`";
        let mut problem = Self::new(codes::RATE_LIMITED, detail);

        problem.0.headers.extend(headers.into_iter().filter_map(|(name, value)| Some((name?, value))));
        problem.with_retry_after(seconds)
    }

    pub(crate) fn decision_log_share_used_up(seconds: u64) -> Self {
        let detail = "you have asked more different questions about yourself than the decision log records in an hour: \
                      try again after the time in the header `Retry-After`";
        Self::new(codes::RATE_LIMITED, detail).with_retry_after(seconds)
    }

    fn too_many_attempts(seconds: u64) -> Self {
        let detail = "too many attempts: wait a while, then try again";
        Self::new(codes::TOO_MANY_ATTEMPTS, detail).with_retry_after(seconds)
    }

    fn with_retry_after(mut self, seconds: u64) -> Self {
        self.0.headers.push((header::RETRY_AFTER, HeaderValue::from(seconds.max(1))));
        self
    }
}

impl From<FilterError> for Problem {
    fn from(error: FilterError) -> Self {
        let detail = error.to_string();
        match error {
            FilterError::UnknownPermission(_) => {
                Self::invalid_member(Code::UnknownPermission, "permission", detail)
            }
            FilterError::UnknownObjectType => Self::invalid_member(Code::UnknownObjectType, "type", detail),
            FilterError::NotAFolder => Self::invalid_member(Code::NotAFolder, "within", detail),
            FilterError::TooLarge => Self::invalid_member(codes::FILTER_TOO_LARGE, "within", detail),
            FilterError::Unavailable(_) => Self::unavailable(),
        }
    }
}

impl From<AccessError> for Problem {
    fn from(error: AccessError) -> Self {
        match error {
            AccessError::UnknownPermission(key) => {
                let detail = format!("the catalog has no permission `{key}`");
                Self::new(Code::UnknownPermission, detail).with_field("permission")
            }
            AccessError::Forbidden { permission, .. } => Self::forbidden(permission.as_str()),
            AccessError::TokenTooNarrow { permission } => Self::token_too_narrow(permission.as_str()),
            AccessError::Unavailable(_) => {
                Self::overloaded(codes::UNAVAILABLE, "access can't be checked now: try again later")
            }
        }
    }
}

impl From<VersionNotReached> for Problem {
    fn from(error: VersionNotReached) -> Self {
        Self::new(codes::VERSION_NOT_REACHED, error.to_string())
            .with_field("Policy-Version-Min")
            .with_header(header::RETRY_AFTER, RETRY_SECONDS)
    }
}

impl From<StoreError> for Problem {
    fn from(error: StoreError) -> Self {
        tracing::error!(error = %causes(&error), "the database can't be reached");
        Self::overloaded(codes::UNAVAILABLE, "the database can't be reached: try again later")
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let problem = self.clone();
        let status = self.status();
        let data = *self.0;
        let body = ProblemBody {
            kind: data.kind.unwrap_or_else(|| "about:blank".to_owned()),
            title: status.canonical_reason().unwrap_or("Error").to_owned(),
            status: status.as_u16(),
            code: data.code.name().to_owned(),
            detail: data.detail,
            field: data.field,
            ask_url: data.ask_url,
            resource: match data.resource {
                MissingResource::OfKind(kind) => Some(kind),
                MissingResource::None | MissingResource::Unnamed => None,
            },
            missing: data.missing,
            more: data.more,
            objects: data.objects,
            grants: data.grants,
            events: data.events,
        };
        let text = serde_json::to_vec(&body).unwrap_or_default();
        let mut response =
            (status, [(header::CONTENT_TYPE, "application/problem+json")], text).into_response();
        for (name, value) in data.headers {
            response.headers_mut().append(name, value);
        }
        response.extensions_mut().insert(ProblemCode(data.code.name()));
        // Other protocols, such as SCIM, convert it to a format of their own.
        response.extensions_mut().insert(problem);
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_text_is_short_visible_and_no_secret() {
        assert_eq!(quoted("Jörg O'Neill"), "`Jörg O'Neill`");
        assert_eq!(quoted("alice\u{200b}\n"), "`alice\\u{200b}\\u{a}`");
        assert_eq!(quoted(&"x".repeat(65)), format!("`{}…`", "x".repeat(64)));
        for secret in ["cht_abc", "https://charter.example/invitation#chi_abc"] {
            assert!(!quoted(secret).contains("abc"), "{secret}");
        }
    }

    #[test]
    fn retryable_error_has_retry_after() {
        for (error, code) in [
            (CommandError::UpgradeInProgress { reason: "an older server".into() }, "upgrade_in_progress"),
            (
                CommandError::Unavailable { reason: "the database can't be reached: try again later" },
                "unavailable",
            ),
            (CommandError::QueueFull, "queue_full"),
            (CommandError::PreviewsBusy, "overloaded"),
        ] {
            let response = Problem::from(error).into_response();
            assert_eq!(response.status(), StatusCode::SERVICE_UNAVAILABLE);
            assert_eq!(response.headers().get(header::RETRY_AFTER).unwrap(), RETRY_SECONDS);
            assert_eq!(response.extensions().get::<ProblemCode>().unwrap().0, code);
        }
    }
}
