//! Why a server does not start or has ended, in words for its operator.

use charter_bus_nats::BusError;
pub use charter_store::error_chain;
use std::fmt::Display;

/// One clear line, and hints on what to do about it.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct ServerError {
    pub kind: ErrorKind,
    /// One line in lower case, without a full stop.
    pub message: String,
    /// What to try next, one line each.
    pub hints: Vec<String>,
}

/// The differences between errors that a caller acts on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErrorKind {
    /// An option, or a file that it names, is invalid.
    Usage,
    /// The state of the store does not allow it: events are lost, or servers run on it.
    Conflict,
    /// Another server has the store open.
    StoreInUse,
    Other,
}

pub type Result<T, E = ServerError> = std::result::Result<T, E>;

impl ServerError {
    /// Creates an error of the kind [`ErrorKind::Other`].
    pub fn new(message: impl Into<String>) -> Self {
        Self { kind: ErrorKind::Other, message: message.into(), hints: Vec::new() }
    }

    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self { kind: ErrorKind::Usage, ..Self::new(message) }
    }

    pub(crate) fn conflict(message: impl Into<String>) -> Self {
        Self { kind: ErrorKind::Conflict, ..Self::new(message) }
    }

    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }
}

impl From<BusError> for ServerError {
    fn from(error: BusError) -> Self {
        Self::new(error_chain(&error))
    }
}

/// Adds to an error what the server was doing.
pub(crate) trait ResultExt<T> {
    /// Puts `can't` and `what` before the error's own text.
    fn context(self, what: impl Display) -> Result<T>;
}

impl<T, E: std::error::Error> ResultExt<T> for Result<T, E> {
    fn context(self, what: impl Display) -> Result<T> {
        self.map_err(|error| ServerError::new(format!("can't {what}: {}", error_chain(&error))))
    }
}
