//! Maps errors of checkpoints and proofs to problems.

use super::Problem;
use crate::codes;
use charter_control::TreeError;
use charter_store::causes;

impl From<TreeError> for Problem {
    fn from(error: TreeError) -> Self {
        match error {
            TreeError::NotBuilt => Self::overloaded(
                codes::CHECKPOINT_NOT_MADE,
                "the log's tree is still being built: try again later",
            ),
            TreeError::Beyond { .. } => Self::not_found(),
            TreeError::Damaged { .. } => Self::overloaded(
                codes::LOG_DAMAGED,
                "the log differs from its signed checkpoints: this server has stopped writing",
            ),
            TreeError::Store(error) => {
                tracing::error!(error = %causes(&error), "the log's tree can't be read");
                Self::overloaded(codes::UNAVAILABLE, "the database can't be reached: try again later")
            }
        }
    }
}
