//! The server's log as the source of events that the stream on NATS lacks.

use crate::{api::Api, config::FollowerConfig, error::FollowerError};
use async_trait::async_trait;
use charter_bus_nats::EventSource;
use charter_events::{Offset, StoredEvent};
use charter_store::BoxError;

/// Reads events from the server. A [`Consumer`](charter_bus_nats::Consumer) needs one.
pub struct HttpSource(pub(crate) Api);

impl HttpSource {
    /// Creates a source for the server and the token of a configuration.
    ///
    /// # Errors
    /// If the address or the token is malformed.
    pub fn new(config: &FollowerConfig) -> Result<Self, FollowerError> {
        Api::new(config).map(Self)
    }
}

#[async_trait]
impl EventSource for HttpSource {
    async fn events_after(&self, offset: Offset, limit: usize) -> Result<Vec<StoredEvent>, BoxError> {
        Ok(self.0.page(offset, limit).await?)
    }
}
