//! Previews: the server reports what a change would do instead of making it.

use super::{ApiResponse, Client};
use crate::exit::{Failure, Outcome, ResultExt};
use charter_api_types::PreviewRequest;
use reqwest::Method;
use serde_json::Value;

impl Client {
    /// Previews changes instead of making them. The first change then ends the command with [`Failure::previewed`].
    pub(crate) fn with_preview(self, is_preview: bool) -> Self {
        Self { is_preview, ..self }
    }

    /// Whether changes are previewed instead of made.
    pub(crate) const fn is_preview(&self) -> bool {
        self.is_preview
    }

    /// Requests a preview of a change to a route below `/api/v1`. Nothing is changed.
    pub(crate) async fn preview(
        &self,
        method: Method,
        path: &str,
        current: Option<&ApiResponse>,
        body: Option<&Value>,
    ) -> Outcome<ApiResponse> {
        let preview = PreviewRequest {
            method: method.to_string(),
            path: format!("/api/v1{path}"),
            body: body.cloned(),
            if_match: current.and_then(|current| current.etag.clone()),
            ..PreviewRequest::default()
        };
        self.execute(self.request(Method::POST, "/commands/preview").json(&preview)).await
    }

    /// Sends a request, or previews it if it is a change. The response that was read before is its precondition.
    pub(crate) async fn send_or_preview(
        &self,
        method: Method,
        path: &str,
        current: Option<&ApiResponse>,
        body: Option<Value>,
    ) -> Outcome<ApiResponse> {
        if self.is_preview && method != Method::GET {
            let response = self.preview(method, path, current, body.as_ref()).await?;
            return Err(Failure::previewed(response.body));
        }
        let key = self.idempotency_keys.as_ref().map(|keys| keys.key_of(&method, path, body.as_ref()));
        let mut request = self.request(method, path);
        if let Some(key) = key {
            request = request.header("Idempotency-Key", key.to_string());
        }
        if let Some(current) = current {
            request = current.add_precondition(request);
        }
        if let Some(body) = body {
            request = request.json(&body);
        }
        self.execute(request).await
    }
}

/// Serializes a request body.
pub(super) fn json(body: &impl serde::Serialize) -> Outcome<Option<Value>> {
    serde_json::to_value(body).map(Some).context("write JSON")
}
