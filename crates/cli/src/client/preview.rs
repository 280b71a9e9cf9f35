//! Previews: the server reports what a change would do instead of making it.

use super::{ApiResponse, Client, failures::failure_of};
use crate::exit::{Failure, Outcome, ResultExt};
use charter_api_types::{PreviewRequest, PreviewResponse};
use charter_client::{Method, Request};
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
            map: false,
            method: method.to_string(),
            path: format!("/api/v1{path}"),
            body: body.cloned(),
            if_match: current.and_then(|current| current.etag.clone()),
            ..PreviewRequest::default()
        };
        self.post_query("/commands/preview", &[], &preview).await
    }

    /// Requests the preview of a `POST` request.
    pub(crate) async fn preview_post(
        &self,
        path: &str,
        body: &impl serde::Serialize,
    ) -> Outcome<PreviewResponse> {
        self.preview(Method::POST, path, None, json(body)?.as_ref()).await?.parse()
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
        let mut request = Request::new(method, path);
        if let Some(etag) = current.and_then(|current| current.etag.as_deref()) {
            request = request.if_match(etag);
        }
        if let Some(body) = body {
            request = request.json(&body).map_err(|error| failure_of(&error))?;
        }
        self.execute(request).await
    }
}

/// Serializes a request body.
pub(super) fn json(body: &impl serde::Serialize) -> Outcome<Option<Value>> {
    serde_json::to_value(body).map(Some).context("write JSON")
}
