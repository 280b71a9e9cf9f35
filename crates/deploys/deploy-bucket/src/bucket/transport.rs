//! Sits below `object_store`, and recognises two answers that it does not tell from others: too many requests, and a
//! bucket that does not exist.

use futures_util::TryStreamExt;
use object_store::{
    ClientOptions,
    client::{
        HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
        ReqwestConnector,
    },
};
use std::{
    error::Error,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

/// The client's default is three minutes, which is longer than any request or lease lasts.
pub(super) const RETRY_TIME_MAX: Duration = Duration::from_secs(5);
/// Some services take one write a second for a key. The third repetition comes just after that.
const THROTTLED_PAUSE: Duration = Duration::from_millis(350);
const ERROR_BODY_BYTES_MAX: usize = 16 * 1024;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refused {
    #[error("it answered 429 Too Many Requests for {RETRY_TIME_MAX:?}")]
    TooManyRequests {
        /// Whether an earlier attempt failed in another way, and so may have been carried out.
        after_other_failure: bool,
    },
    #[error("it answered NoSuchBucket")]
    NoSuchBucket,
}

impl Refused {
    pub(super) fn behind(error: &(dyn Error + 'static)) -> Option<Self> {
        error.downcast_ref().copied().or_else(|| Self::behind(error.source()?))
    }
}

impl From<Refused> for HttpError {
    fn from(refused: Refused) -> Self {
        // `object_store` does not repeat a request after an error of this kind.
        Self::new(HttpErrorKind::Unknown, refused)
    }
}

/// An extension of a request, which all attempts of `object_store` share.
#[derive(Clone, Default)]
pub(super) struct WasAttempted(Arc<AtomicBool>);

#[derive(Debug)]
pub(super) struct Connector;

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(Transport(ReqwestConnector::default().connect(options)?)))
    }
}

#[derive(Debug)]
struct Transport(HttpClient);

#[async_trait::async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let was_attempted = request.extensions().get::<WasAttempted>();
        let after_other_failure = was_attempted.is_none_or(|flag| flag.0.swap(true, Ordering::Relaxed));
        let began = Instant::now();
        loop {
            let response = self.0.execute(request.clone()).await?;
            match response.status().as_u16() {
                404 => return require_bucket(response).await,
                429 if began.elapsed() < RETRY_TIME_MAX => tokio::time::sleep(THROTTLED_PAUSE).await,
                429 => return Err(Refused::TooManyRequests { after_other_failure }.into()),
                _ => return Ok(response),
            }
        }
    }
}

/// A missing key and a missing bucket have the same status.
async fn require_bucket(not_found: HttpResponse) -> Result<HttpResponse, HttpError> {
    let (head, body) = not_found.into_parts();
    let mut chunks = body.bytes_stream();
    let mut bytes = Vec::new();
    while bytes.len() < ERROR_BODY_BYTES_MAX
        && let Some(chunk) = chunks.try_next().await?
    {
        bytes.extend_from_slice(&chunk);
    }
    let text = String::from_utf8_lossy(&bytes).into_owned();
    if error_code(&text) == Some("NoSuchBucket") {
        return Err(Refused::NoSuchBucket.into());
    }
    Ok(HttpResponse::from_parts(head, text.into()))
}

/// Returns the element `Code` in the body of an S3 error.
pub(super) fn error_code(body: &str) -> Option<&str> {
    let (_, rest) = body.split_once("<Code>")?;
    rest.split_once('<').map(|(code, _)| code)
}
