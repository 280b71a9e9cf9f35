//! Sits below `object_store`, and recognises three answers that it does not tell from others: too many requests, a
//! bucket that does not exist, and the refusal of an upload that has a checksum. It also keeps foreign keys out of
//! listings.

use super::listings::{is_listing, without_invalid_keys};
use futures_util::TryStreamExt;
use object_store::{
    ClientOptions,
    client::{
        HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpResponseBody,
        HttpService, ReqwestConnector,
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

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refused {
    #[error("it answered 429 Too Many Requests for {RETRY_TIME_MAX:?}")]
    TooManyRequests {
        /// Whether an earlier attempt failed in another way, and so may have been carried out.
        after_other_failure: bool,
    },
    #[error("it answered NoSuchBucket")]
    NoSuchBucket,
    #[error("it answered InvalidObjectState")]
    Archived,
    #[error("it answered {status} to an upload with a checksum: {body}")]
    UploadWithChecksum { status: u16, body: String },
}

impl Refused {
    pub(super) fn behind(error: &(dyn Error + 'static)) -> Option<Self> {
        error.downcast_ref().cloned().or_else(|| Self::behind(error.source()?))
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
                200 if is_listing(&request) => {
                    let (head, body) = response.into_parts();
                    let page = without_invalid_keys(&String::from_utf8_lossy(&body.bytes().await?));
                    return Ok(HttpResponse::from_parts(head, page.into()));
                }
                403 | 404 => return refused_by_code(response).await,
                400 | 501 if has_checksum(&request) => return refused_upload(response).await,
                429 if began.elapsed() < RETRY_TIME_MAX => tokio::time::sleep(THROTTLED_PAUSE).await,
                429 => return Err(Refused::TooManyRequests { after_other_failure }.into()),
                _ => return Ok(response),
            }
        }
    }
}

fn has_checksum(request: &HttpRequest) -> bool {
    request.headers().keys().any(|name| name.as_str().starts_with("x-amz-checksum-"))
}

/// A bucket that finds the checksum wrong has understood it, so that answer is passed on as it is.
async fn refused_upload(response: HttpResponse) -> Result<HttpResponse, HttpError> {
    let (head, body) = response.into_parts();
    let body = error_text(body).await?;
    if matches!(error_code(&body), Some("BadDigest" | "XAmzContentChecksumMismatch")) {
        return Ok(HttpResponse::from_parts(head, body.into()));
    }
    Err(Refused::UploadWithChecksum { status: head.status.as_u16(), body }.into())
}

/// A missing bucket has the status of a missing key, and an archived object has the status of a missing right.
async fn refused_by_code(response: HttpResponse) -> Result<HttpResponse, HttpError> {
    let (head, body) = response.into_parts();
    let text = error_text(body).await?;
    match error_code(&text) {
        Some("NoSuchBucket") => Err(Refused::NoSuchBucket.into()),
        Some("InvalidObjectState") => Err(Refused::Archived.into()),
        _ => Ok(HttpResponse::from_parts(head, text.into())),
    }
}

async fn error_text(body: HttpResponseBody) -> Result<String, HttpError> {
    let mut chunks = body.bytes_stream();
    let mut bytes = Vec::new();
    while bytes.len() < ERROR_BODY_BYTES_MAX
        && let Some(chunk) = chunks.try_next().await?
    {
        bytes.extend_from_slice(&chunk);
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Returns the element `Code` in the body of an S3 error.
pub(super) fn error_code(body: &str) -> Option<&str> {
    let (_, rest) = body.split_once("<Code>")?;
    rest.split_once('<').map(|(code, _)| code)
}
