//! Request bodies of the AuthZEN routes. They follow the rules of the other routes, with two exceptions that the
//! standard requires: unknown members are ignored, and every error in a body is 400.

use axum::extract::{FromRequest, Request};
use charter_http_core::{body::Body, problem::Problem};
use serde::de::DeserializeOwned;

/// The parsed body of an AuthZEN request.
pub struct AuthzenBody<T>(pub(crate) T);

impl<S: Sync, T: DeserializeOwned> FromRequest<S> for AuthzenBody<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, state: &S) -> Result<Self, Problem> {
        let read = Body::<T>::from_request(request, state).await;
        read.map(|body| Self(body.value)).map_err(Problem::into_bad_request)
    }
}
