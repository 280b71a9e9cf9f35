//! Signals that the server is about to stop, for responses that would otherwise never end. Owns the signal; must not
//! know what uses it.

use axum::{extract::FromRequestParts, http::request::Parts};
use std::{convert::Infallible, sync::Arc};
use tokio::sync::watch;

/// Resolves when the server begins to stop. It never does if the router is used without a server.
#[derive(Debug, Clone, Default)]
pub struct ShutdownSignal(Option<Arc<watch::Receiver<bool>>>);

impl ShutdownSignal {
    /// Creates a signal from a channel, which sends `true` or is closed when the server stops. Each connection
    /// creates its own, so that its requests clone it without touching memory that all threads share.
    pub(crate) fn new(channel: watch::Receiver<bool>) -> Self {
        Self(Some(Arc::new(channel)))
    }

    /// Waits until the server begins to stop.
    pub async fn wait(&mut self) {
        match &self.0 {
            None => std::future::pending().await,
            Some(channel) => {
                let mut channel = watch::Receiver::clone(channel);
                drop(channel.wait_for(|stopping| *stopping).await);
            }
        }
    }
}

impl<S: Sync> FromRequestParts<S> for ShutdownSignal {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(parts.extensions.get::<Self>().cloned().unwrap_or_default())
    }
}
