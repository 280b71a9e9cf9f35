//! The receiver of a webhook, on loopback.

use axum::http::{HeaderMap, StatusCode, Uri};
use charter_tests::{DatabaseKind, Installation, eventually};
use serde_json::Value;
use std::sync::{Arc, Mutex};

pub(super) const SECRET: &str = "whsec_YSBrZXkgdGhhdCBvbmx5IHRoaXMgdGVzdCB1c2Vz";

#[derive(Clone)]
pub(super) struct Request {
    pub(super) path: String,
    pub(super) headers: Value,
    pub(super) body: String,
    pub(super) is_accepted: bool,
}

/// Records every request. It redirects all of them until it is given another answer.
pub(super) struct Receiver {
    answer: Mutex<fn(&str) -> StatusCode>,
    requests: Mutex<Vec<Request>>,
}

impl Receiver {
    /// Chooses the status by the body. A 429 asks for a pause of an hour.
    pub(super) fn answer_with(&self, answer: fn(&str) -> StatusCode) {
        *self.answer.lock().unwrap() = answer;
    }

    pub(super) fn requests(&self) -> Vec<Request> {
        self.requests.lock().unwrap().clone()
    }

    /// Waits until it has accepted an event about an escalation, and returns its body.
    pub(super) async fn until_accepted(&self, event_type: &str, escalation: &Value) -> Value {
        let find = || {
            let accepted = self.requests().into_iter().filter(|request| request.is_accepted);
            let mut bodies = accepted.map(|request| serde_json::from_str::<Value>(&request.body).unwrap());
            bodies.find(|body| {
                body["type"] == event_type && body["data"]["escalation"]["id"] == escalation["id"]
            })
        };
        eventually(event_type, 60, async || find().is_some()).await.unwrap();
        find().unwrap()
    }

    fn receive(&self, uri: &Uri, headers: &HeaderMap, body: String) -> StatusCode {
        let status = self.answer.lock().unwrap()(&body);
        let headers = headers.iter().map(|(name, value)| (name.as_str(), value.to_str().unwrap())).collect();
        let request = Request { path: uri.to_string(), headers, body, is_accepted: status.is_success() };
        self.requests.lock().unwrap().push(request);
        status
    }
}

pub(super) async fn with_webhook(kind: DatabaseKind, scheme: &str) -> (Installation, Arc<Receiver>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("{scheme}://localhost:{}/hook", listener.local_addr().unwrap().port());
    let receiver =
        Arc::new(Receiver { answer: Mutex::new(|_| StatusCode::FOUND), requests: Mutex::default() });
    let shared = Arc::clone(&receiver);
    let router = axum::Router::new().fallback(async move |uri: Uri, headers: HeaderMap, body: String| {
        let status = shared.receive(&uri, &headers, body);
        let is_busy = status == StatusCode::TOO_MANY_REQUESTS;
        (status, [if is_busy { ("retry-after", "3600") } else { ("location", "/elsewhere") }])
    });
    tokio::spawn(axum::serve(listener, router).into_future());
    let installation = Installation::new(kind).unwrap();
    (installation.with_env("CHARTER_WEBHOOK_URL", url).with_env("CHARTER_WEBHOOK_SECRET", SECRET), receiver)
}
