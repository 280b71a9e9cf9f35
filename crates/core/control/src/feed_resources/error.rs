//! Why a feed can't be read.

use crate::replays::AsOfError;
use charter_engine::LoadError;
use charter_store::StoreError;
use std::sync::Arc;

#[derive(Debug, thiserror::Error)]
pub enum FeedError {
    /// The log does not have the cursor's event, as after a restore (410).
    #[error("the log no longer has the history that this cursor follows: start again without a cursor")]
    HistoryReplaced,
    /// The cursor was issued under a clock that was ahead, and the log has no correction of that clock (410).
    #[error("the time of this cursor is ahead of the server's time: start again without a cursor")]
    TimeWentBack,
    /// The server holds as many requests for a feed as it may (503).
    #[error("too many consumers follow the changes of access")]
    TooManyConsumers,
    /// The cursor is ahead of this server, which can't read what other servers have appended (503).
    #[error("the database can't be reached: try again later")]
    Behind,
    #[error(transparent)]
    State(#[from] AsOfError),
    /// No thread became free in time (503).
    #[error("the server is busy with other consumers: try again later")]
    Busy,
    /// The computation failed (500).
    #[error("the changes of access can't be computed")]
    Failed,
}

impl From<LoadError> for FeedError {
    fn from(error: LoadError) -> Self {
        Self::State(Arc::new(error).into())
    }
}

impl From<StoreError> for FeedError {
    fn from(error: StoreError) -> Self {
        LoadError::Store(error).into()
    }
}
