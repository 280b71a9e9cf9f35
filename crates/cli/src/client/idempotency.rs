//! Idempotency keys for work that is tried again.

use super::Client;
use reqwest::Method;
use serde_json::Value;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
};
use uuid::Uuid;

/// The keys of the requests that were sent so far, by their method, path and body.
#[derive(Default)]
pub(super) struct IdempotencyKeys(Mutex<HashMap<String, Uuid>>);

impl std::fmt::Debug for IdempotencyKeys {
    /// A body may hold a password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("IdempotencyKeys").finish_non_exhaustive()
    }
}

impl IdempotencyKeys {
    /// Returns the same key for the same request.
    pub(super) fn key_of(&self, method: &Method, path: &str, body: Option<&Value>) -> Uuid {
        let request = format!("{method} {path} {}", body.unwrap_or(&Value::Null));
        *self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(request).or_insert_with(Uuid::now_v7)
    }
}

impl Client {
    /// Returns a client whose changes are carried out once, however often it sends them.
    pub(crate) fn for_retries(&self) -> Self {
        Self { idempotency_keys: Some(Arc::default()), ..self.clone() }
    }
}
