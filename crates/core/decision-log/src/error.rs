//! Why the decision log can't be read or written.

use charter_store::{BoxError, StoreError};
use uuid::Uuid;

#[derive(Debug, thiserror::Error)]
pub enum DecisionLogError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("too many reports on decisions are running")]
    Busy,
    #[error("the record {id} of the decision log is damaged, or of a later release")]
    Unreadable { id: Uuid },
    #[error("the decision log can't be processed")]
    Failed(#[source] BoxError),
}

impl DecisionLogError {
    pub(crate) fn failed(error: impl Into<BoxError>) -> Self {
        Self::Failed(error.into())
    }
}

pub(crate) type Result<T> = std::result::Result<T, DecisionLogError>;
