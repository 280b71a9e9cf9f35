//! Successful responses: their status, body, and headers such as `Policy-Version` and `ETag`.

use crate::problem::Problem;
use axum::{
    body::Body,
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_events::Offset;
use serde::Serialize;

/// The header with the policy version that a response was made at.
pub const POLICY_VERSION: HeaderName = HeaderName::from_static("policy-version");

const JSON: HeaderValue = HeaderValue::from_static("application/json");
/// How many headers a response usually has, with those that the middleware adds.
const USUAL_HEADERS: usize = 12;
/// How much room a body has at first, in bytes. A grant fits in it.
const USUAL_BODY_BYTES: usize = 1024;

/// What a handler returns: a response, or the problem that prevented it.
pub type ApiResult<T> = Result<ApiResponse<T>, Problem>;

/// A successful response; `T` becomes its JSON body.
pub struct ApiResponse<T> {
    status: StatusCode,
    body: Option<T>,
    version: Offset,
    etag: Option<Offset>,
    location: Option<String>,
    cookies: Vec<HeaderValue>,
}

impl<T> ApiResponse<T> {
    /// Responds with status 200.
    pub const fn ok(version: Offset, body: T) -> Self {
        Self {
            status: StatusCode::OK,
            body: Some(body),
            version,
            etag: None,
            location: None,
            cookies: Vec::new(),
        }
    }

    /// Responds with status 201 and the location of the new resource.
    pub fn created(version: Offset, location: String, body: T) -> Self {
        Self { status: StatusCode::CREATED, location: Some(location), ..Self::ok(version, body) }
    }

    /// Responds with status 202 and the location of the operation, which reports its progress.
    pub fn accepted(version: Offset, location: String, body: T) -> Self {
        Self { status: StatusCode::ACCEPTED, location: Some(location), ..Self::ok(version, body) }
    }

    /// Responds with status 204.
    pub const fn no_content(version: Offset) -> Self {
        Self {
            status: StatusCode::NO_CONTENT,
            body: None,
            version,
            etag: None,
            location: None,
            cookies: Vec::new(),
        }
    }

    /// Converts the body.
    pub fn map<U>(self, to: impl FnOnce(T) -> U) -> ApiResponse<U> {
        let Self { status, body, version, etag, location, cookies } = self;
        ApiResponse { status, body: body.map(to), version, etag, location, cookies }
    }

    /// Adds a header that sets or clears a cookie.
    #[must_use]
    pub fn cookie(mut self, cookie: Option<HeaderValue>) -> Self {
        self.cookies.extend(cookie);
        self
    }

    /// Adds the version of the resource, which `If-Match` accepts.
    #[must_use]
    pub const fn etag(mut self, changed_at: Offset) -> Self {
        self.etag = Some(changed_at);
        self
    }
}

impl ApiResponse<()> {
    /// Responds with status 303, which sends a browser to `location`.
    pub fn see_other(version: Offset, location: String) -> Self {
        Self { status: StatusCode::SEE_OTHER, location: Some(location), ..Self::no_content(version) }
    }
}

/// A body that is written already.
pub struct JsonText(pub Vec<u8>);

impl JsonText {
    /// Writes a body.
    ///
    /// # Errors
    /// 500, if it can't be written.
    pub fn of(body: &impl Serialize) -> Result<Self, Problem> {
        let mut text = Vec::with_capacity(USUAL_BODY_BYTES);
        serde_json::to_writer(&mut text, body).map_err(|error| {
            tracing::error!(%error, "a response can't be written as JSON");
            Problem::internal()
        })?;
        Ok(Self(text))
    }
}

impl<T: Serialize> IntoResponse for ApiResponse<T> {
    fn into_response(self) -> Response {
        let Self { status, body, version, etag, location, cookies } = self;
        match body.as_ref().map(JsonText::of).transpose() {
            Ok(body) => ApiResponse { status, body, version, etag, location, cookies }.into_response(),
            Err(problem) => problem.into_response(),
        }
    }
}

impl IntoResponse for ApiResponse<JsonText> {
    fn into_response(self) -> Response {
        let mut headers = HeaderMap::with_capacity(USUAL_HEADERS);
        let mut response = match self.body {
            None => Response::default(),
            Some(JsonText(text)) => {
                headers.insert(header::CONTENT_TYPE, JSON);
                Response::new(Body::from(text))
            }
        };
        headers.insert(POLICY_VERSION, HeaderValue::from(self.version.get()));
        if let Some(version) = self.etag
            && let Ok(value) = HeaderValue::from_str(&format!("\"{version}\""))
        {
            headers.insert(header::ETAG, value);
        }
        for cookie in self.cookies {
            headers.append(header::SET_COOKIE, cookie);
        }
        if let Some(value) = self.location.and_then(|path| HeaderValue::from_str(&path).ok()) {
            headers.insert(header::LOCATION, value);
        }
        *response.status_mut() = self.status;
        *response.headers_mut() = headers;
        response
    }
}
