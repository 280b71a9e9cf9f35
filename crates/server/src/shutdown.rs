//! When a server stops answering.

use crate::{error::Result, signals::shutdown_signal};
use charter_control::ControlPlane;
use std::{pin::Pin, time::Duration};
use tokio_util::sync::CancellationToken;

/// Completes when the server is to stop.
pub(crate) type StopRequest = Pin<Box<dyn Future<Output = ()> + Send>>;

/// What stops a server.
pub(crate) struct Shutdown {
    /// `None` until signals are listened for. Until then, they end the process by themselves.
    first: Option<StopRequest>,
    /// Whether a second signal cuts the delay short.
    is_by_signal: bool,
}

impl Shutdown {
    /// SIGINT and SIGTERM stop the server.
    pub(crate) const fn by_signal() -> Self {
        Self { first: None, is_by_signal: true }
    }

    /// The token stops the server, and signals are left alone.
    pub(crate) fn by_token(token: CancellationToken) -> Self {
        Self { first: Some(Box::pin(token.cancelled_owned())), is_by_signal: false }
    }

    /// Listens for the request to stop from now on.
    pub(crate) fn listen(&mut self) -> Result<&mut StopRequest> {
        let first = self.take_first()?;
        Ok(self.first.insert(first))
    }

    /// Listens for the request to stop from now on. After it, the server is not ready. The future completes `delay`
    /// later, or at the next signal.
    pub(crate) fn after_delay(mut self, control: ControlPlane, delay: Duration) -> Result<StopRequest> {
        let first = self.take_first()?;
        let is_by_signal = self.is_by_signal;
        Ok(Box::pin(async move {
            first.await;
            if delay.is_zero() {
                return;
            }
            let second = is_by_signal.then(shutdown_signal);
            control.announce_stop();
            match second {
                // A timeout is the usual case.
                Some(Ok(second)) => drop(tokio::time::timeout(delay, second).await),
                Some(Err(_)) | None => tokio::time::sleep(delay).await,
            }
        }))
    }

    fn take_first(&mut self) -> Result<StopRequest> {
        match self.first.take() {
            Some(first) => Ok(first),
            None => Ok(Box::pin(shutdown_signal()?)),
        }
    }
}
