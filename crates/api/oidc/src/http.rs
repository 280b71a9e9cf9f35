//! HTTP requests to the provider, limited in time, size and number. Redirects are not followed, because their target
//! would be an unchecked address.

use crate::{
    error::{OidcError, ProviderFault},
    provider_error::ProviderErrorCode,
};
use reqwest::{Client, Response, Url, header};
use rustls::CertificateError;
use std::{error::Error, io, time::Duration};
use tokio::sync::Semaphore;

/// The timeout of a connection attempt, in seconds.
const CONNECT_SECONDS_MAX: u64 = 4;
/// The timeout of a request, in seconds.
const REQUEST_SECONDS_MAX: u64 = 8;
/// The largest response that is read, in bytes.
const RESPONSE_BYTES_MAX: usize = 256 * 1024;
/// How many requests run at a time. Further ones fail at once instead of waiting.
const REQUESTS_MAX: usize = 32;

pub(crate) struct HttpClient {
    client: Client,
    slots: Semaphore,
}

/// A provider's response to a form.
pub(crate) struct HttpResponse {
    pub(crate) status: u16,
    pub(crate) bytes: Vec<u8>,
}

impl HttpClient {
    pub(crate) fn new() -> Result<Self, OidcError> {
        let client = Client::builder()
            .user_agent(concat!("charter/", env!("CARGO_PKG_VERSION")))
            .connect_timeout(Duration::from_secs(CONNECT_SECONDS_MAX))
            .timeout(Duration::from_secs(REQUEST_SECONDS_MAX))
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .build()
            .map_err(|_| ProviderFault::Unreachable)?;
        Ok(Self { client, slots: Semaphore::new(REQUESTS_MAX) })
    }

    pub(crate) async fn get(&self, url: Url) -> Result<Vec<u8>, OidcError> {
        let HttpResponse { status, bytes } = self.send(self.client.get(url)).await?;
        if status == 200 { Ok(bytes) } else { Err(ProviderFault::Status(status).into()) }
    }

    /// Sends a form. Returns the response for a success and for an OAuth error.
    pub(crate) async fn post(
        &self,
        url: Url,
        form: String,
        authorization: Option<header::HeaderValue>,
    ) -> Result<HttpResponse, OidcError> {
        let request = self.client.post(url).header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        let request = match authorization {
            Some(value) => request.header(header::AUTHORIZATION, value),
            None => request,
        };
        let response = self.send(request.body(form)).await?;
        match response.status {
            200 | 400 | 401 | 403 | 428 => Ok(response),
            // A proxy in front of the provider also answers 429, but without an OAuth error code.
            429 if ProviderErrorCode::parse(&response.bytes) != ProviderErrorCode::Other => Ok(response),
            status => Err(ProviderFault::Status(status).into()),
        }
    }

    async fn send(&self, request: reqwest::RequestBuilder) -> Result<HttpResponse, OidcError> {
        let _slot = self.slots.try_acquire().map_err(|_| OidcError::Busy)?;
        let request = request.header(header::ACCEPT, "application/json");
        let response = request.send().await.map_err(|error| fault(&error))?;
        let status = response.status().as_u16();
        Ok(HttpResponse { status, bytes: read(response).await? })
    }
}

async fn read(mut response: Response) -> Result<Vec<u8>, ProviderFault> {
    let mut bytes = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(|error| fault(&error))? {
        if bytes.len() + chunk.len() > RESPONSE_BYTES_MAX {
            return Err(ProviderFault::TooLarge);
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}

/// Returns only the kind of a failure, because its text may repeat an address.
fn fault(error: &reqwest::Error) -> ProviderFault {
    match tls_error(error) {
        Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => {
            ProviderFault::UnknownAuthority
        }
        Some(rustls::Error::InvalidCertificate(_)) => ProviderFault::InvalidCertificate,
        Some(_) => ProviderFault::Tls,
        None if error.is_timeout() => ProviderFault::TimedOut,
        None => ProviderFault::Unreachable,
    }
}

/// Finds the error of TLS among the causes. The `source` of an I/O error skips the error that it wraps.
fn tls_error<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    if let Some(found) = error.downcast_ref() {
        return Some(found);
    }
    match error.downcast_ref::<io::Error>() {
        Some(wrapper) => tls_error(wrapper.get_ref()?),
        None => tls_error(error.source()?),
    }
}
