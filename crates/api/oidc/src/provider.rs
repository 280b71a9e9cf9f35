//! A cache of the provider's metadata and keys. They are requested when they are needed, and again when they are old.
//! There is one request for each at a time: other callers use the old value, or wait for a short time. After a failure
//! there is a pause before the next request. So an unreachable provider delays one caller, not all.

use crate::{
    abilities::Abilities,
    discovery::ProviderMetadata,
    error::{OidcError, ProviderFault, TokenFault},
    http::HttpClient,
    issuer::Issuer,
    keys::Keys,
    token::{self, Claims, Expected},
};
use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::time::Instant;

/// How long a cached value is used, in seconds.
const CACHE_SECONDS: i64 = 3_600;
/// The pause after a failed request, in seconds.
const RETRY_SECONDS: i64 = 5;
/// The shortest time between requests for keys because of a token with an unknown key, in seconds. It is limited
/// because anyone can send such a token.
const UNKNOWN_KEY_SECONDS: i64 = 30;
/// How long a caller waits for another caller's request. This is short, because callers that wait for a stuck provider
/// use up the capacity for password sign-ins.
const REQUEST_WAIT: Duration = Duration::from_secs(2);

/// Reads a provider's metadata as a sign-in would, and returns what the provider says that it can do.
///
/// # Errors
/// [`OidcError::Unavailable`] if no sign-in could work with this metadata.
pub async fn discover(issuer: Issuer) -> Result<Abilities, OidcError> {
    // The time only matters to the cache, which is dropped here.
    let metadata = Provider::new(issuer).metadata(&HttpClient::new()?, 0).await?;
    Ok(metadata.abilities.clone())
}

/// The cached state of a provider.
pub(crate) struct Provider {
    issuer: Issuer,
    metadata: Cached<ProviderMetadata>,
    keys: Cached<Keys>,
}

/// A cached value that is requested by one caller at a time.
struct Cached<T> {
    known: Mutex<CacheEntry<T>>,
    reading: tokio::sync::Mutex<()>,
}

/// A value with the time of its request, or the time of the last failure.
struct CacheEntry<T> {
    value: Option<(Arc<T>, i64)>,
    failed_at: Option<i64>,
}

impl<T> CacheEntry<T> {
    /// Returns the value, unless it is older than `seconds`.
    fn newer_than(&self, now: i64, seconds: i64) -> Option<Arc<T>> {
        self.value
            .as_ref()
            .filter(|(_, at)| now.saturating_sub(*at) < seconds)
            .map(|(value, _)| Arc::clone(value))
    }

    fn check_retry(&self, now: i64) -> Result<(), ProviderFault> {
        match self.failed_at {
            Some(at) if now.saturating_sub(at) < RETRY_SECONDS => Err(ProviderFault::RecentlyFailed),
            _ => Ok(()),
        }
    }
}

impl<T> Cached<T> {
    const fn empty() -> Self {
        let known = CacheEntry { value: None, failed_at: None };
        Self { known: Mutex::new(known), reading: tokio::sync::Mutex::const_new(()) }
    }

    fn known(&self) -> MutexGuard<'_, CacheEntry<T>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the value if it is not older than `seconds`, and requests it otherwise. While another caller requests
    /// it, an old value is returned if `accept_old` is set.
    async fn get(
        &self,
        now: i64,
        seconds: i64,
        accept_old: bool,
        read: impl Future<Output = Result<T, OidcError>>,
    ) -> Result<Arc<T>, OidcError> {
        if let Some(value) = self.known().newer_than(now, seconds) {
            return Ok(value);
        }
        let guard = match self.reading.try_lock() {
            Ok(guard) => guard,
            Err(_) => {
                if let Some((old, _)) = self.known().value.as_ref().filter(|_| accept_old) {
                    return Ok(Arc::clone(old));
                }
                let guard = tokio::time::timeout(REQUEST_WAIT, self.reading.lock()).await;
                guard.map_err(|_| ProviderFault::RecentlyFailed)?
            }
        };
        {
            let mut known = self.known();
            // The previous caller may have requested it.
            if let Some(value) = known.newer_than(now, seconds) {
                return Ok(value);
            }
            known.check_retry(now)?;
            // This remains if the caller is cancelled before there is a response.
            known.failed_at = Some(now);
        }
        let began = Instant::now();
        let read = read.await.map(Arc::new);
        let ended = now.saturating_add(i64::try_from(began.elapsed().as_secs()).unwrap_or(i64::MAX));
        let mut known = self.known();
        match &read {
            Ok(value) => *known = CacheEntry { value: Some((Arc::clone(value), now)), failed_at: None },
            // A lack of capacity is not a failure of the provider.
            Err(OidcError::Busy) => known.failed_at = None,
            Err(_) => known.failed_at = Some(ended),
        }
        drop((known, guard));
        read
    }
}

impl Provider {
    pub(crate) const fn new(issuer: Issuer) -> Self {
        Self { issuer, metadata: Cached::empty(), keys: Cached::empty() }
    }

    pub(crate) async fn metadata(
        &self,
        http: &HttpClient,
        now: i64,
    ) -> Result<Arc<ProviderMetadata>, OidcError> {
        let read = async {
            let url = self.issuer.metadata_url().ok_or(ProviderFault::Address("issuer"))?;
            Ok(ProviderMetadata::parse(&http.get(url).await?, &self.issuer)?)
        };
        self.metadata.get(now, CACHE_SECONDS, true, read).await
    }

    /// Validates a token and returns its claims. If its key is unknown or its signature is invalid, the provider may
    /// have new keys, so they are requested again, but not too often.
    pub(crate) async fn claims(
        &self,
        http: &HttpClient,
        metadata: &ProviderMetadata,
        token: &str,
        expected: &Expected<'_>,
    ) -> Result<Claims, OidcError> {
        let now = expected.now;
        // A token that no key can verify causes no request for keys.
        token::parse_header(token)?;
        let keys = self.keys(http, metadata, now, CACHE_SECONDS).await?;
        match token::verify(token, &keys, expected) {
            Err(TokenFault::UnknownKey | TokenFault::Signature) => {
                let keys = self.keys(http, metadata, now, UNKNOWN_KEY_SECONDS).await?;
                Ok(token::verify(token, &keys, expected)?)
            }
            result => Ok(result?),
        }
    }

    /// Returns the provider's keys, not older than `seconds`.
    async fn keys(
        &self,
        http: &HttpClient,
        metadata: &ProviderMetadata,
        now: i64,
        seconds: i64,
    ) -> Result<Arc<Keys>, OidcError> {
        let read = async { Ok(Keys::parse(&http.get(metadata.keys.clone()).await?)?) };
        self.keys.get(now, seconds, seconds == CACHE_SECONDS, read).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{future::pending, pin::pin, task::Poll};

    const UNAVAILABLE: OidcError = OidcError::Unavailable(ProviderFault::TimedOut);
    const RECENTLY_FAILED: Result<u8, OidcError> = Err(OidcError::Unavailable(ProviderFault::RecentlyFailed));

    async fn get(
        cached: &Cached<u8>,
        now: i64,
        accept_old: bool,
        read: impl Future<Output = Result<u8, OidcError>>,
    ) -> Result<u8, OidcError> {
        cached.get(now, 10, accept_old, read).await.map(|value| *value)
    }

    async fn is_pending<F: Future>(reading: &mut std::pin::Pin<&mut F>) -> bool {
        std::future::poll_fn(|cx| Poll::Ready(reading.as_mut().poll(cx).is_pending())).await
    }

    #[tokio::test]
    async fn stuck_provider_blocks_one_caller_only() {
        let cached = Cached::empty();
        {
            let mut first = pin!(get(&cached, 100, true, pending()));
            assert!(is_pending(&mut first).await);
            let began = Instant::now();
            let others = tokio::join!(
                get(&cached, 100, true, async { Ok(1) }),
                get(&cached, 101, true, async { Ok(1) }),
                get(&cached, 102, false, async { Ok(1) }),
            );
            assert_eq!(others, (RECENTLY_FAILED, RECENTLY_FAILED, RECENTLY_FAILED));
            assert!(began.elapsed() < 2 * REQUEST_WAIT, "they waited one after the other");
            // The first caller is cancelled.
        }
        assert_eq!(
            get(&cached, 104, true, async { panic!("no request is expected") }).await,
            RECENTLY_FAILED
        );
        assert_eq!(get(&cached, 105, true, async { Ok(2) }).await, Ok(2));
    }

    #[tokio::test]
    async fn pause_starts_at_the_end_of_a_failed_request() {
        let cached = Cached::empty();
        let slow = async {
            tokio::time::sleep(Duration::from_millis(1_100)).await;
            Err(UNAVAILABLE)
        };
        assert_eq!(get(&cached, 100, true, slow).await, Err(UNAVAILABLE));
        assert_eq!(
            get(&cached, 105, true, async { panic!("no request is expected") }).await,
            RECENTLY_FAILED
        );
        assert_eq!(get(&cached, 200, true, async { Err(OidcError::Busy) }).await, Err(OidcError::Busy));
        assert_eq!(
            get(&cached, 200, true, async { Ok(3) }).await,
            Ok(3),
            "a lack of capacity is not a failure"
        );
    }

    #[tokio::test]
    async fn old_value_is_used_during_a_request() {
        let cached = Cached::empty();
        assert_eq!(get(&cached, 100, true, async { Ok(1) }).await, Ok(1));
        assert_eq!(get(&cached, 109, true, async { panic!("the value is cached") }).await, Ok(1));
        let (sender, receiver) = tokio::sync::oneshot::channel();
        let mut again = pin!(get(&cached, 110, true, async { receiver.await.map_err(|_| UNAVAILABLE) }));
        assert!(is_pending(&mut again).await);
        assert_eq!(get(&cached, 110, true, async { panic!("another caller requests it") }).await, Ok(1));
        let mut newer = pin!(get(&cached, 110, false, async { panic!("another caller requested it") }));
        assert!(is_pending(&mut newer).await);
        sender.send(2).unwrap();
        assert_eq!(again.await, Ok(2));
        assert_eq!(newer.await, Ok(2), "a caller that needs the newest value gets it");
    }
}
