//! The client and its settings.

use super::{
    error::Error,
    transport::{Retries, Transport},
};
use crate::{client::Client, error::BuildError};
use charter_api_types::Secret;
use std::{sync::Arc, time::Duration};

/// The settings of a [`Charter`].
#[derive(Debug)]
#[must_use]
pub struct CharterBuilder {
    url: String,
    token: Secret,
    timeout: Duration,
    retries: Retries,
    allows_stale: bool,
    authorities: Option<Vec<u8>>,
}

impl CharterBuilder {
    /// Limits one attempt, including the body of its response. The default is 5 seconds.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Sets the number of attempts after the first. The default is 3.
    pub fn retries(self, count: u32) -> Self {
        Self { retries: Retries { count, ..self.retries }, ..self }
    }

    /// Limits the pause before an attempt. If the server asks for a longer one, the call fails. The default is
    /// 5 seconds.
    pub fn max_wait(self, max_wait: Duration) -> Self {
        Self { retries: Retries { max_wait, ..self.retries }, ..self }
    }

    /// Accepts the answers of a server that is without its database, and so may not know the latest revocations.
    pub fn allow_stale(self) -> Self {
        Self { allows_stale: true, ..self }
    }

    /// Trusts the certificates in this PEM text instead of the system's authorities.
    pub fn authorities(self, pem: impl Into<Vec<u8>>) -> Self {
        Self { authorities: Some(pem.into()), ..self }
    }

    /// Creates the client. It does not contact the server.
    ///
    /// # Errors
    /// [`BuildError`].
    pub fn build(self) -> Result<Charter, BuildError> {
        let token = self.token.expose();
        if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(BuildError::InvalidToken);
        }
        let mut client = Client::builder(self.url).timeout(self.timeout);
        if let Some(pem) = self.authorities {
            client = client.authorities(pem);
        }
        let client = client.build()?.with_secret(Some(self.token));
        let transport = Transport::new(client, self.retries, self.allows_stale);
        Ok(Charter { transport: Arc::new(transport), acts_for: None, customer_type: "folder".into() })
    }
}

/// An application's client. Copies share their connections and their version.
///
/// Every call can fail with an [`Error`]. One of the kind `Unavailable` has been retried, and a change is made once.
#[derive(Debug, Clone)]
pub struct Charter {
    pub(super) transport: Arc<Transport>,
    pub(super) acts_for: Option<String>,
    pub(super) customer_type: Arc<str>,
}

impl Charter {
    /// Begins a client of the server at this URL, such as `https://charter.example.org`, with an integration's token.
    pub fn builder(url: impl Into<String>, token: impl Into<String>) -> CharterBuilder {
        CharterBuilder {
            url: url.into(),
            token: Secret::new(token.into()),
            timeout: Duration::from_secs(5),
            retries: Retries { count: 3, max_wait: Duration::from_secs(5) },
            allows_stale: false,
            authorities: None,
        }
    }

    /// Returns a copy whose changes, lists, explanations and [access requests](Self::access_requests) are this user's,
    /// so that Charter's guards judge them. Checks and filters stay the integration's own.
    ///
    /// # Errors
    /// `invalid_argument` for a name that a header would change: it could then be that of another user.
    pub fn acting_for(&self, user: &str) -> Result<Self, Error> {
        let is_printable = user.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
        if user.is_empty() || !is_printable || user.trim() != user {
            return Err(Error::invalid_argument(
                "the user to act for must be printable ASCII without a space at either end: name them by id",
            ));
        }
        Ok(Self { acts_for: Some(user.to_owned()), ..self.clone() })
    }

    /// Returns the highest policy version that this client has seen, or 0. No server answers it from an earlier one.
    pub fn version(&self) -> u64 {
        self.transport.version()
    }

    /// Takes the [version](Self::version) of another process, so that this one reads what that one has written.
    pub fn observe(&self, version: u64) {
        self.transport.observe(version);
    }
}
