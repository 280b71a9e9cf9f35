//! Idempotency keys for work that is tried again.

use crate::request::Request;
use reqwest::Method;
use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
};
use uuid::Uuid;

/// What makes two requests the same change.
#[derive(PartialEq, Eq, Hash)]
struct Change {
    method: Method,
    path: String,
    body: Option<Vec<u8>>,
}

/// The keys of the changes that were sent so far.
#[derive(Default)]
pub(crate) struct IdempotencyKeys(Mutex<HashMap<Change, Uuid>>);

impl IdempotencyKeys {
    /// Returns the same key for the same change.
    pub(crate) fn key_of(&self, request: &Request) -> Uuid {
        let change =
            Change { method: request.method.clone(), path: request.path.clone(), body: request.body.clone() };
        *self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(change).or_insert_with(Uuid::now_v7)
    }
}
