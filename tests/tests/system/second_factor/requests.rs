//! Requests below `/api/v1`, and what is expected of their responses.

use charter_tests::{Caller, Response};
use reqwest::Method;
use serde_json::Value;

pub(super) const NEEDS_PROOF: &str = "insufficient_user_authentication";

pub(super) async fn get(caller: &Caller, path: &str) -> Response {
    caller.get(&format!("/api/v1{path}")).await.unwrap()
}

pub(crate) async fn post(caller: &Caller, path: &str, body: Value) -> Response {
    caller.post(&format!("/api/v1{path}"), &body).await.unwrap()
}

/// Sends a request without a body.
pub(super) async fn send(caller: &Caller, method: Method, path: &str) -> Response {
    caller.send(caller.request(method, &format!("/api/v1{path}"))).await.unwrap()
}

pub(super) async fn is_signed_in(caller: &Caller) -> bool {
    get(caller, "/user/me").await.status == 200
}

pub(crate) trait Expectations {
    /// Returns the body of a successful response.
    fn accepted(self) -> Value;
    fn refused(self, status: u16, code: &str);
}

impl Expectations for Response {
    #[track_caller]
    fn accepted(self) -> Value {
        assert!(self.status < 300, "{self:?}");
        self.body
    }

    #[track_caller]
    fn refused(self, status: u16, code: &str) {
        assert_eq!((self.status, self.code()), (status, code), "{self:?}");
    }
}

pub(crate) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text")).to_owned()
}
