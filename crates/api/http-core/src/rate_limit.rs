//! Rate limits. Each signed-in user has a bucket, and each of their sessions and tokens a smaller one. Each address has
//! a bucket for requests without a valid credential. So a caller with a valid credential is not held up by invalid ones
//! from the same address, and a program that sends requests without end leaves some to the user's other credentials.
//!
//! An application has one token for all its users, so only a limit that the operator has set applies to it.

mod application_bucket;

use crate::{
    config::{HttpConfig, RateLimit},
    problem::Problem,
};
use application_bucket::ApplicationBucket;
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use charter_control::{Authenticated, Credential, client_network};
use charter_events::UserId;
use governor::{
    Quota, RateLimiter,
    clock::{Clock, DefaultClock},
    middleware::StateInformationMiddleware,
    state::keyed::HashMapStateStore,
};
use smallvec::{SmallVec, smallvec};
use std::{
    collections::HashMap,
    hash::Hash,
    net::IpAddr,
    num::NonZeroU32,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicU32, Ordering},
    },
    time::{Duration, Instant},
};

/// If there are more buckets of one class than this, those that are full again are removed.
const BUCKETS_MAX: usize = 50_000;
/// How many requests there are from one removal to the next.
const CLEANUP_REQUESTS: u32 = 1_024;

const POLICIES: HeaderName = HeaderName::from_static("ratelimit-policy");
const LEVELS: HeaderName = HeaderName::from_static("ratelimit");
/// The text of either header fits in this many bytes.
const HEADER_BYTES: usize = 96;

type Buckets<K> = RateLimiter<K, HashMapStateStore<K>, DefaultClock, StateInformationMiddleware>;

/// What the rate limits tell apart among the requests of signed-in callers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestKind {
    /// A check of a caller who is no application.
    Check,
    /// Any other request of such a caller.
    Ordinary,
    /// A request of an application that changes nothing.
    ApplicationQuestion,
    ApplicationChange,
}

/// All rate limits of a server.
pub struct RateLimiters {
    callers: Option<BucketClass<UserId>>,
    credentials: Option<BucketClass<Credential>>,
    addresses: Option<BucketClass<IpAddr>>,
    /// Requests that make the server contact an identity provider: at most a tenth of those of an address.
    provider_requests: Option<BucketClass<IpAddr>>,
}

struct BucketClass<K: Hash + Eq + Clone> {
    name: &'static str,
    limit: RateLimit,
    buckets: Buckets<K>,
    of_applications: Mutex<HashMap<K, ApplicationBucket>>,
    taken: AtomicU32,
}

#[derive(Debug, Clone, Copy)]
struct BucketState {
    name: &'static str,
    limit: RateLimit,
    remaining: u32,
}

/// What remains in each bucket that a request was counted in. The headers of the response report it.
#[derive(Debug, Clone, Default)]
pub struct RateLimitStatus(SmallVec<[BucketState; 2]>);

impl RateLimiters {
    pub(crate) fn new(config: &HttpConfig) -> Self {
        Self {
            callers: config.caller_rate.map(|limit| BucketClass::new("caller", limit)),
            credentials: config.credential_rate.map(|limit| BucketClass::new("credential", limit)),
            addresses: config.address_rate.map(|limit| BucketClass::new("address", limit)),
            provider_requests: config.address_rate.map(|limit| BucketClass::new("provider", limit.tenth())),
        }
    }

    /// Counts a request of a signed-in user.
    ///
    /// # Errors
    /// 429, if a limit is exceeded.
    pub fn check_caller(
        &self,
        authenticated: &Authenticated,
        kind: RequestKind,
    ) -> Result<RateLimitStatus, Problem> {
        self.check_credential_and_user(authenticated.user, authenticated.credential, kind)
    }

    /// A request above the limit of the credential does not count for its user.
    fn check_credential_and_user(
        &self,
        user: UserId,
        credential: Credential,
        kind: RequestKind,
    ) -> Result<RateLimitStatus, Problem> {
        let mut status = RateLimitStatus::default();
        if let Some(class) = self.credentials.as_ref().filter(|class| class.applies_to(kind)) {
            status.0.push(class.take_for(&credential, kind)?);
        }
        if let Some(class) = self.callers.as_ref().filter(|class| class.applies_to(kind)) {
            status.0.push(class.take_for(&user, kind)?);
        }
        Ok(status)
    }

    /// Counts a request without a valid credential. Nothing is counted without an address, because such a request came
    /// on no connection.
    ///
    /// # Errors
    /// 429, if the address exceeds its limit.
    pub fn check_address(&self, from: Option<IpAddr>) -> Result<RateLimitStatus, Problem> {
        match (from, &self.addresses) {
            (Some(from), Some(class)) => Ok(RateLimitStatus(smallvec![class.take(&client_network(from))?])),
            _ => Ok(RateLimitStatus::default()),
        }
    }

    /// Counts a request without a credential that makes the server contact an identity provider. The provider has to do
    /// the work, and could block the whole installation.
    ///
    /// # Errors
    /// 429, if the address exceeds its limit.
    pub fn check_provider_request(&self, from: Option<IpAddr>) -> Result<RateLimitStatus, Problem> {
        let mut status = self.check_address(from)?;
        if let (Some(from), Some(class)) = (from, &self.provider_requests) {
            status.0.push(class.take(&client_network(from))?);
        }
        Ok(status)
    }
}

impl RateLimit {
    /// Returns a tenth of the limit, and at least 1.
    const fn tenth(self) -> Self {
        const fn of(number: NonZeroU32) -> NonZeroU32 {
            match NonZeroU32::new(number.get() / 10) {
                Some(tenth) => tenth,
                None => NonZeroU32::MIN,
            }
        }
        Self { per_second: of(self.per_second), burst: of(self.burst), ..self }
    }
}

impl<K: Hash + Eq + Clone> BucketClass<K> {
    fn new(name: &'static str, limit: RateLimit) -> Self {
        let quota = Quota::per_second(limit.per_second).allow_burst(limit.burst);
        let buckets = RateLimiter::hashmap(quota).with_middleware();
        Self { name, limit, buckets, of_applications: Mutex::default(), taken: AtomicU32::new(0) }
    }

    fn applies_to(&self, kind: RequestKind) -> bool {
        kind == RequestKind::Ordinary || !self.limit.is_default
    }

    fn take_for(&self, key: &K, kind: RequestKind) -> Result<BucketState, Problem> {
        let take = match kind {
            RequestKind::Check | RequestKind::Ordinary => return self.take(key),
            RequestKind::ApplicationQuestion => ApplicationBucket::take_question,
            RequestKind::ApplicationChange => ApplicationBucket::take_change,
        };
        let now = Instant::now();
        let mut buckets = self.of_applications.lock().unwrap_or_else(PoisonError::into_inner);
        if !buckets.contains_key(key) {
            // A new token is rare, so this is the time to forget the tokens that are no longer used.
            buckets.retain(|_, bucket| !bucket.is_full(now));
        }
        let bucket = buckets.entry(key.clone()).or_insert(ApplicationBucket::full(now));
        let remaining = take(bucket, self.limit, now).map_err(|wait| self.refusal(wait))?;
        Ok(self.state_with(remaining))
    }

    fn take(&self, key: &K) -> Result<BucketState, Problem> {
        // The removal visits all buckets, so clients must not be able to cause it with every request.
        let count = self.taken.fetch_add(1, Ordering::Relaxed);
        if count.is_multiple_of(CLEANUP_REQUESTS) && self.buckets.len() >= BUCKETS_MAX {
            self.buckets.retain_recent();
        }
        match self.buckets.check_key(key) {
            Ok(state) => Ok(self.state_with(state.remaining_burst_capacity())),
            Err(until) => Err(self.refusal(until.wait_time_from(DefaultClock::default().now()))),
        }
    }

    const fn state_with(&self, remaining: u32) -> BucketState {
        BucketState { name: self.name, limit: self.limit, remaining }
    }

    fn refusal(&self, wait: Duration) -> Problem {
        let mut headers = HeaderMap::new();
        RateLimitStatus(smallvec![self.state_with(0)]).write_headers(&mut headers);
        Problem::rate_limited(wait.as_secs() + 1, headers)
    }
}

impl RateLimitStatus {
    /// Adds the headers of the IETF's draft: the buckets, how much each holds, and what remains in it.
    pub fn write_headers(&self, headers: &mut HeaderMap) {
        if self.0.is_empty() {
            return;
        }
        self.write_header(headers, POLICIES, |BucketState { limit, .. }| {
            [(";q=", limit.burst.get()), (";w=", limit.burst.get().div_ceil(limit.per_second.get()))]
        });
        self.write_header(headers, LEVELS, |state| [(";r=", state.remaining)]);
    }

    /// Adds a header that lists the buckets, each with its parameters.
    fn write_header<const PARAMETERS: usize>(
        &self,
        headers: &mut HeaderMap,
        name: HeaderName,
        parameters: impl Fn(BucketState) -> [(&'static str, u32); PARAMETERS],
    ) {
        let mut text = String::with_capacity(HEADER_BYTES);
        for state in &self.0 {
            text.push_str(if text.is_empty() { "\"" } else { ", \"" });
            text.push_str(state.name);
            text.push('"');
            for (opening, number) in parameters(*state) {
                text.push_str(opening);
                text.push_str(itoa::Buffer::new().format(number));
            }
        }
        if let Ok(value) = HeaderValue::from_str(&text) {
            headers.insert(name, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{RequestKind::*, *};

    fn limiters(per_second: u32, burst: u32) -> RateLimiters {
        let limit = RateLimit::new(per_second, burst);
        RateLimiters::new(&HttpConfig { caller_rate: limit, address_rate: limit, ..HttpConfig::default() })
    }

    fn user(number: u128) -> UserId {
        uuid::Uuid::from_u128(number).to_string().parse().unwrap()
    }

    fn token(number: u128) -> Credential {
        Credential::Token(uuid::Uuid::from_u128(number).to_string().parse().unwrap())
    }

    fn remaining(taken: Result<RateLimitStatus, Problem>) -> Vec<u32> {
        taken.unwrap().0.iter().map(|state| state.remaining).collect()
    }

    #[test]
    fn each_user_has_their_own_burst() {
        let limiters = limiters(1, 3);
        for expected in [2, 1, 0] {
            assert_eq!(
                remaining(limiters.check_credential_and_user(user(1), token(1), Ordinary)),
                [expected]
            );
        }
        let refused = limiters.check_credential_and_user(user(1), token(2), Ordinary).unwrap_err();
        assert_eq!((refused.status().as_u16(), refused.code()), (429, "rate_limited"));
        assert!(limiters.check_credential_and_user(user(2), token(3), Ordinary).is_ok());
    }

    #[test]
    fn busy_token_leaves_requests_to_its_user() {
        let limiters = RateLimiters::new(&HttpConfig {
            caller_rate: RateLimit::new(1, 5),
            credential_rate: RateLimit::new(1, 3),
            ..HttpConfig::default()
        });
        for expected in [[2, 4], [1, 3], [0, 2]] {
            assert_eq!(remaining(limiters.check_credential_and_user(user(1), token(1), Ordinary)), expected);
        }
        for _ in 0..100 {
            assert_eq!(
                limiters.check_credential_and_user(user(1), token(1), Ordinary).unwrap_err().code(),
                "rate_limited"
            );
        }
        // Refused requests did not count for the user. The rest is shared by their other tokens.
        assert_eq!(remaining(limiters.check_credential_and_user(user(1), token(2), Ordinary)), [2, 1]);
        assert_eq!(remaining(limiters.check_credential_and_user(user(1), token(3), Ordinary)), [2, 0]);
        assert!(limiters.check_credential_and_user(user(1), token(2), Ordinary).is_err());
    }

    #[test]
    fn default_limits_count_neither_checks_nor_applications() {
        let limit = RateLimit::new(1, 1).map(RateLimit::as_default);
        let config = HttpConfig { caller_rate: limit, credential_rate: limit, ..HttpConfig::default() };
        let limiters = RateLimiters::new(&config);
        for kind in [Check, ApplicationQuestion, ApplicationChange].repeat(100) {
            assert!(remaining(limiters.check_credential_and_user(user(1), token(1), kind)).is_empty());
        }
        assert_eq!(remaining(limiters.check_credential_and_user(user(1), token(1), Ordinary)), [0, 0]);
        assert!(limiters.check_credential_and_user(user(1), token(1), Ordinary).is_err());
    }

    #[test]
    fn anonymous_requests_count_by_address_or_network() {
        let limiters = limiters(1, 1);
        let from = |text: &str| Some(text.parse().unwrap());
        assert!(limiters.check_address(from("192.0.2.1")).is_ok());
        assert!(limiters.check_address(from("192.0.2.1")).is_err());
        assert!(limiters.check_address(from("192.0.2.2")).is_ok());
        assert!(limiters.check_address(from("2001:db8::1")).is_ok());
        assert!(limiters.check_address(from("2001:db8::ffff:2")).is_err());
        assert!(limiters.check_address(from("2001:db8:0:1::1")).is_ok());
    }

    #[test]
    fn provider_requests_have_a_tenth_of_the_limit() {
        let limiters = limiters(20, 20);
        let from = |text: &str| Some(text.parse().unwrap());
        let accepted = (0..5).filter(|_| limiters.check_provider_request(from("192.0.2.1")).is_ok()).count();
        assert_eq!(accepted, 2);
        assert!(
            limiters.check_address(from("192.0.2.1")).is_ok()
                && limiters.check_provider_request(from("192.0.2.2")).is_ok()
        );
        let least = RateLimit::new(1, 5).unwrap().tenth();
        assert_eq!((least.per_second.get(), least.burst.get()), (1, 1));
    }

    #[test]
    fn missing_limit_counts_nothing() {
        let limiters = RateLimiters::new(&HttpConfig::default());
        for _ in 0..10_000 {
            assert!(remaining(limiters.check_credential_and_user(user(1), token(1), Ordinary)).is_empty());
            assert!(remaining(limiters.check_address(Some(IpAddr::from([192, 0, 2, 1])))).is_empty());
        }
        let mut headers = HeaderMap::new();
        RateLimitStatus::default().write_headers(&mut headers);
        assert!(headers.is_empty());
    }

    #[test]
    fn full_buckets_are_removed() {
        let class = BucketClass::<u32>::new("test", RateLimit::new(1_000_000, 1).unwrap());
        for number in 0..3 * BUCKETS_MAX as u32 {
            let _ = class.take(&number);
        }
        assert!(class.buckets.len() < BUCKETS_MAX + 2 * CLEANUP_REQUESTS as usize, "{}", class.buckets.len());
    }

    #[test]
    fn headers_report_each_bucket() {
        let mut headers = HeaderMap::new();
        let both = RateLimiters::new(&HttpConfig {
            caller_rate: RateLimit::new(5, 10),
            credential_rate: RateLimit::new(3, 6),
            ..HttpConfig::default()
        });
        both.check_credential_and_user(user(1), token(1), Ordinary).unwrap().write_headers(&mut headers);
        assert_eq!(headers["ratelimit-policy"], "\"credential\";q=6;w=2, \"caller\";q=10;w=2");
        assert_eq!(headers["ratelimit"], "\"credential\";r=5, \"caller\";r=9");
    }
}
