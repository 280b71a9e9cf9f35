//! Responses of the SCIM routes, with the media type and the entity tags that SCIM defines.

use axum::{
    http::{HeaderMap, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_events::Offset;
use charter_http_core::{digest::digest, problem::Problem, response::POLICY_VERSION};
use serde_json::Value;

/// The length of the digest in an entity tag, in characters.
const DIGEST_CHARS: usize = 8;

/// The result type of the SCIM handlers.
pub(crate) type ScimResult = Result<ScimResponse, Problem>;

/// A response with an optional JSON body, sent as `application/scim+json`.
pub struct ScimResponse {
    status: StatusCode,
    body: Option<Value>,
    version: Offset,
    tag: Option<String>,
    location: Option<String>,
}

impl ScimResponse {
    /// Responds with 200 and a body.
    pub(crate) const fn ok(version: Offset, body: Value) -> Self {
        Self { status: StatusCode::OK, body: Some(body), version, tag: None, location: None }
    }

    /// Responds with 204 and no body.
    pub(crate) const fn done(version: Offset) -> Self {
        Self { status: StatusCode::NO_CONTENT, body: None, version, tag: None, location: None }
    }

    /// Changes the status to 201 and adds the location of the new resource.
    pub(crate) fn created(self, location: String) -> Self {
        Self { status: StatusCode::CREATED, location: Some(location), ..self }
    }

    pub(crate) fn with_etag(self, tag: String) -> Self {
        Self { tag: Some(tag), ..self }
    }

    /// Changes the response to 304 if the client already has this version.
    pub(crate) fn or_not_modified(self, headers: &HeaderMap) -> Self {
        match &self.tag {
            Some(tag) if is_cached_by_client(headers, tag) => {
                Self { status: StatusCode::NOT_MODIFIED, body: None, ..self }
            }
            _ => self,
        }
    }
}

/// Returns whether `If-None-Match` contains the tag. Tags are compared weakly.
fn is_cached_by_client(headers: &HeaderMap, tag: &str) -> bool {
    let strong = |tag: &str| tag.trim().trim_start_matches("W/").to_owned();
    let tag = strong(tag);
    let mut sent = headers.get_all(header::IF_NONE_MATCH).iter().filter_map(|value| value.to_str().ok());
    sent.any(|value| value.trim() == "*" || value.split(',').any(|one| strong(one) == tag))
}

/// Returns the entity tag of a resource that was last changed by the event at `changed_at`. The tag is weak: data of
/// other resources that is shown with this one (`beside`) only adds a digest, which `If-Match` ignores.
pub(crate) fn etag(changed_at: Offset, beside: Option<&Value>) -> String {
    match beside {
        None => format!("W/\"{changed_at}\""),
        Some(value) => {
            let bytes = digest(&[value.to_string().as_bytes()]);
            let hex: String = bytes.iter().take(DIGEST_CHARS / 2).map(|byte| format!("{byte:02x}")).collect();
            format!("W/\"{changed_at}-{hex}\"")
        }
    }
}

/// Returns the tag in the form that `If-Match` is compared with: a strong tag without the digest.
pub(crate) fn comparable_etag(tag: &str) -> String {
    let strong = tag.strip_prefix("W/").unwrap_or(tag);
    let inner = strong.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    match inner.and_then(|inner| inner.split_once('-')) {
        Some((number, rest)) if rest.len() == DIGEST_CHARS && rest.bytes().all(|b| b.is_ascii_hexdigit()) => {
            format!("\"{number}\"")
        }
        _ => strong.to_owned(),
    }
}

impl IntoResponse for ScimResponse {
    fn into_response(self) -> Response {
        let mut response = match self.body {
            None => self.status.into_response(),
            Some(body) => (self.status, [(header::CONTENT_TYPE, "application/scim+json")], body.to_string())
                .into_response(),
        };
        let headers = response.headers_mut();
        headers.insert(POLICY_VERSION, HeaderValue::from(self.version.get()));
        for (name, value) in [(header::ETAG, self.tag), (header::LOCATION, self.location)] {
            if let Some(value) = value.and_then(|text| HeaderValue::from_str(&text).ok()) {
                headers.insert(name, value);
            }
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn etag_with_digest_is_comparable_by_version_only() {
        let offset = Offset::new(412).unwrap();
        assert_eq!(etag(offset, None), "W/\"412\"");
        let with = etag(offset, Some(&Value::from(vec!["a"])));
        assert_eq!(comparable_etag(&with), "\"412\"");
        assert_ne!(with, etag(offset, Some(&Value::from(vec!["b"]))));
        for (sent, compared) in
            [("\"412\"", "\"412\""), ("W/\"412\"", "\"412\""), ("412", "412"), ("\"a-b\"", "\"a-b\"")]
        {
            assert_eq!(comparable_etag(sent), compared);
        }
        let mut headers = HeaderMap::new();
        headers.insert(header::IF_NONE_MATCH, HeaderValue::from_str(&format!("\"7\", {with}")).unwrap());
        assert!(
            is_cached_by_client(&headers, &with)
                && !is_cached_by_client(&headers, "W/\"412\"")
                && is_cached_by_client(&headers, "\"7\"")
        );
    }
}
