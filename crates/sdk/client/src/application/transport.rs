//! Sends the requests of an application: retries, idempotency keys and the policy version.

use super::error::{Error, ErrorKind};
use crate::{client::Client, error::Error as ClientError, request::Request, response::Metadata};
use charter_backoff::Backoff;
use reqwest::{
    StatusCode,
    header::{HeaderMap, HeaderName, RETRY_AFTER},
};
use serde::de::DeserializeOwned;
use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, SystemTime},
};
use uuid::Uuid;

const FIRST_PAUSE: Duration = Duration::from_millis(100);
const ACTING_FOR: HeaderName = HeaderName::from_static("charter-acting-for");
const ECHO: HeaderName = HeaderName::from_static("charter-echo");
const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
const POLICY_VERSION_MIN: HeaderName = HeaderName::from_static("policy-version-min");
const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

#[derive(Debug, Clone, Copy)]
pub(super) struct Retries {
    /// The attempts after the first.
    pub(super) count: u32,
    pub(super) max_wait: Duration,
}

impl Retries {
    /// Returns the pause before the next attempt, or `None` if there is to be none.
    fn pause(self, error: &Error, earlier_retries: u32, backoff: &mut Backoff) -> Option<Duration> {
        if error.kind() != ErrorKind::Unavailable || earlier_retries >= self.count {
            return None;
        }
        // A proxy that finds the request too large would refuse it again.
        if error.status() == Some(StatusCode::PAYLOAD_TOO_LARGE) {
            return None;
        }
        let pause = backoff.next_random_pause();
        error.retry_after().map_or(Some(pause), |asked| (asked <= self.max_wait).then_some(asked))
    }
}

#[derive(Debug)]
pub(super) struct Transport {
    client: Client,
    retries: Retries,
    allows_stale: bool,
    version: AtomicU64,
}

impl Transport {
    pub(super) const fn new(client: Client, retries: Retries, allows_stale: bool) -> Self {
        Self { client, retries, allows_stale, version: AtomicU64::new(0) }
    }

    pub(super) fn version(&self) -> u64 {
        self.version.load(Ordering::SeqCst)
    }

    pub(super) fn observe(&self, version: u64) {
        self.version.fetch_max(version, Ordering::SeqCst);
    }

    /// Sends a request until it has an outcome. A success for which `fits` is false is a bad response.
    pub(super) async fn send<T: DeserializeOwned>(
        &self,
        mut request: Request,
        acts_for: Option<&str>,
        fits: impl Fn(&T) -> bool,
    ) -> Result<T, Error> {
        if let Some(user) = acts_for {
            request = request.header(ACTING_FOR, user);
        }
        if request.is_change {
            // Keys that begin with the time are cheaper for the database, which stores them in order.
            request = request.header(IDEMPOTENCY_KEY, Uuid::now_v7().to_string());
        }
        let mut retries = 0;
        let mut backoff = Backoff::new(FIRST_PAUSE, self.retries.max_wait);
        loop {
            let error = match self.attempt(request.clone(), &fits).await {
                Ok(body) => return Ok(body),
                Err(error) => error,
            };
            let Some(pause) = self.retries.pause(&error, retries, &mut backoff) else { return Err(error) };
            tokio::time::sleep(pause).await;
            retries += 1;
        }
    }

    async fn attempt<T: DeserializeOwned>(
        &self,
        mut request: Request,
        fits: &impl Fn(&T) -> bool,
    ) -> Result<T, Error> {
        let version = self.version();
        // The feed has its cursor instead. After a restore, a version would hide that the history was replaced.
        if version > 0 && request.feed_wait.is_none() {
            request = request.header(POLICY_VERSION_MIN, version.to_string());
        }
        let accepts_stale = (request.is_change && !request.may_be_question) || self.allows_stale;
        let id = Uuid::new_v4().simple().to_string();
        let request = request.header(ECHO, id.clone()).header(REQUEST_ID, id.clone());
        let response = self.client.begin(request).await.map_err(without_response)?;
        let status = response.status();
        let metadata = Metadata::of(response.headers());
        let retry_after = retry_after(response.headers());
        if response.headers().get(ECHO).is_none_or(|repeated| *repeated != id) {
            return Err(Error::response_to_another_request(status, retry_after));
        }
        let body = self.client.read_body(response).await.map_err(without_response)?;
        let is_too_old = metadata.stale_seconds.is_some() && !accepts_stale;
        if !status.is_success() {
            let error = Error::of_response(status, &body, retry_after);
            // A refusal may be outdated too.
            let is_outdated = is_too_old && error.kind() != ErrorKind::Unavailable;
            return Err(if is_outdated { Error::stale_answer() } else { error });
        }
        if is_too_old {
            return Err(Error::stale_answer());
        }
        let json = if status == StatusCode::NO_CONTENT { b"null".as_slice() } else { &body };
        let body = serde_json::from_slice(json).map_err(Error::bad_response)?;
        if !fits(&body) {
            return Err(Error::bad_response("it does not fit the request"));
        }
        self.observe(metadata.policy_version.unwrap_or_default());
        Ok(body)
    }
}

/// Reads `Retry-After`, which is a number of seconds or a date. A date that has passed counts as no header.
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?;
    match text.parse() {
        Ok(seconds) => Some(Duration::from_secs(seconds)),
        Err(_) => httpdate::parse_http_date(text).ok()?.duration_since(SystemTime::now()).ok(),
    }
}

fn without_response(error: ClientError) -> Error {
    match error {
        ClientError::TooLarge { .. } => Error::bad_response(error),
        _ => Error::unreachable(error),
    }
}
