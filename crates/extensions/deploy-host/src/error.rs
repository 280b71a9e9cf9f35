//! Why a use case on an app fails. No message contains a configuration value.

use charter_commands::Refusal;
use charter_control::CommandError;
use charter_events::suggested_command;

pub(crate) type Result<T> = std::result::Result<T, AppError>;

/// Why a use case on an app fails.
#[derive(Debug, thiserror::Error)]
pub enum AppError {
    /// A command was refused, or the log can't be reached.
    #[error(transparent)]
    Command(#[from] CommandError),
    /// The plan was refused, or the bucket failed. `current` is as it was.
    #[error(transparent)]
    Bucket(#[from] charter_deploy_bucket::Error),
    /// Nothing can be built on the current version, because its manifest can't be read.
    #[error(
        "{cause}. This is the current version: choose another from `{}`, and run `{}`",
        suggested_command!("charter deploy ls --app {}", .app),
        suggested_command!("charter deploy --app {} --rollback --to VERSION", .app)
    )]
    CurrentIsDamaged { app: charter_deploy_bucket::AppName, cause: charter_deploy_bucket::Error },
    /// The bucket failed while `current` was written.
    #[error("the bucket did not confirm the switch: {0}")]
    OutcomeUnknown(String),
}

impl From<Refusal> for AppError {
    fn from(refusal: Refusal) -> Self {
        Self::Command(refusal.into())
    }
}

pub(crate) const fn unavailable(reason: &'static str) -> AppError {
    AppError::Command(CommandError::Unavailable { reason })
}
