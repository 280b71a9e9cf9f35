//! The problems of reports on the decision log.

use super::Problem;
use crate::codes;
use charter_control::decision_log::DecisionLogError;
use charter_store::causes;

impl From<DecisionLogError> for Problem {
    fn from(error: DecisionLogError) -> Self {
        match error {
            DecisionLogError::Store(error) => error.into(),
            DecisionLogError::Busy => Self::overloaded(
                codes::OVERLOADED,
                "too many reports on decisions are running: try again later",
            ),
            DecisionLogError::Unreadable { .. } | DecisionLogError::Failed(_) => {
                tracing::error!(error = %causes(&error), "the decision log can't be read");
                Self::internal()
            }
        }
    }
}
