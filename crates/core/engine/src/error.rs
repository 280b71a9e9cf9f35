//! The errors of commands and of the start. No message contains a secret or personal data.

use crate::{
    codes::{self, ErrorCode},
    load::LoadError,
};
use charter_commands::Refusal;
use charter_store::{StoreError, causes};

/// Why a command was not carried out.
#[derive(Debug, Clone, thiserror::Error)]
pub enum CommandError {
    /// The command was refused. Nothing was appended.
    #[error("{}", .0.detail)]
    Refused(Refusal),
    /// The idempotency key was used before with another request.
    #[error("this idempotency key was already used for another request: use a new one")]
    IdempotencyKeyReused,
    /// The request is a repetition, and the first response contained a secret, which is not stored.
    #[error("this request already succeeded, and its secret is shown only once: create a new one")]
    SecretShownOnce,
    /// The log can't be written now. Unless the request had an idempotency key, it is unknown whether the command took
    /// effect.
    #[error("{reason}")]
    Unavailable {
        /// What is wrong, for users.
        reason: &'static str,
    },
    /// The command would append an event type that a running server of an older build can't read. Nothing was appended.
    #[error("this change has to wait until every server is upgraded: {reason}")]
    UpgradeInProgress {
        /// Which server does not know which event type, for users.
        reason: String,
    },
    /// The caller's access may rest on outdated rows of an application. Nothing was appended.
    #[error("{0}")]
    SyncStale(Box<charter_policy::StaleData>),
    /// The caller has changed their own account, or eligibilities, too often (429).
    #[error("you have changed your own account or eligibilities too often: try again later")]
    TooManyOwnChanges {
        /// Seconds until the next change is allowed.
        retry_after_seconds: u64,
    },
    /// The queue of the writer is full. Another attempt may succeed soon.
    #[error("too many changes are waiting: try again")]
    QueueFull,
    /// Too many previews are running. Another attempt may succeed soon.
    #[error("too many previews are running: try again")]
    PreviewsBusy,
    /// The request was a preview. The command would be accepted, its effects are in the preview slot, and nothing was
    /// written.
    #[error("this was only a preview")]
    Previewed,
}

impl CommandError {
    pub const fn code(&self) -> &'static str {
        self.error_code().name()
    }

    /// Returns the code with its status.
    pub const fn error_code(&self) -> ErrorCode {
        match self {
            Self::Refused(refusal) => refusal.code.error_code(),
            Self::IdempotencyKeyReused => codes::IDEMPOTENCY_KEY_REUSED,
            Self::SecretShownOnce => codes::SECRET_SHOWN_ONCE,
            Self::Unavailable { .. } => codes::UNAVAILABLE,
            Self::UpgradeInProgress { .. } => codes::UPGRADE_IN_PROGRESS,
            Self::SyncStale(_) => codes::SYNC_STALE,
            Self::TooManyOwnChanges { .. } => codes::TOO_MANY_OWN_CHANGES,
            Self::QueueFull => codes::QUEUE_FULL,
            Self::PreviewsBusy => codes::OVERLOADED,
            // `Previewed` never reaches a client, because the API responds with the result in the `PreviewSlot`.
            Self::Previewed => codes::INTERNAL,
        }
    }
}

impl From<Refusal> for CommandError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<StoreError> for CommandError {
    /// Logs the error of the store for operators. Callers don't see it.
    fn from(error: StoreError) -> Self {
        tracing::error!(error = %causes(&error), code = error.code(), "the database can't be reached");
        Self::Unavailable { reason: "the database can't be reached" }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The log can't be read completely.
    #[error(transparent)]
    Load(#[from] LoadError),
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The first events could not be appended.
    #[error("the installation could not be created: {0}")]
    Prepare(#[from] CommandError),
    /// The name of the installation is invalid.
    #[error(transparent)]
    Name(#[from] charter_events::InvalidName),
    #[error("the operating system provides no random numbers")]
    NoRandomness,
}
