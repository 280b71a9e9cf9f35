//! Requests to an installation, which go to its router without a socket.

use crate::{
    installation::Installation,
    reply::{Reply, read},
};
use axum::{body::Body, http::Request};
use serde_json::Value;
use tower::ServiceExt;

/// A request that is being built.
pub struct Call<'a> {
    installation: &'a Installation,
    method: String,
    path: String,
    headers: Vec<(String, String)>,
    body: Vec<u8>,
}

impl Call<'_> {
    pub fn by(self, secret: &str) -> Self {
        self.header("authorization", &format!("Bearer {secret}"))
    }

    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    pub fn json(self, body: &Value) -> Self {
        self.raw("application/json", body.to_string().as_bytes())
    }

    pub fn raw(mut self, content_type: &str, body: &[u8]) -> Self {
        self.body = body.to_vec();
        self.header("content-type", content_type)
    }

    pub async fn send(self) -> Reply {
        let mut request = Request::builder().method(self.method.as_str()).uri(&self.path);
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        let request = request.body(Body::from(self.body)).unwrap();
        read(self.installation.router.clone().oneshot(request).await.unwrap()).await
    }
}

impl Installation {
    /// Builds a request to a path below `/api/v1`, or to one with another known root.
    pub fn call(&self, method: &str, path: &str) -> Call<'_> {
        let roots =
            ["/api", "/access/", "/.well-known", "/scim", "/healthz", "/readyz", "/metrics", "/assets"];
        let pages = ["/", "/invitation", "/reset-password"];
        let rooted = roots.iter().any(|root| path.starts_with(root))
            || pages.contains(&path.split('?').next().unwrap());
        let path = if rooted { path.to_owned() } else { format!("/api/v1{path}") };
        Call { installation: self, method: method.to_owned(), path, headers: Vec::new(), body: Vec::new() }
    }

    /// Sends a request as the administrator. A null body is not sent, and `If-Match` is `*`.
    pub async fn admin(&self, method: &str, path: &str, body: Value) -> Reply {
        self.by(&self.admin, method, path, body).await
    }

    /// Sends a request with a secret, in the same way.
    pub async fn by(&self, secret: &str, method: &str, path: &str, body: Value) -> Reply {
        let call = self.call(method, path).by(secret).header("if-match", "*");
        let call = if body.is_null() { call } else { call.json(&body) };
        call.send().await
    }
}
