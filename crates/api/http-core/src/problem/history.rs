//! The problems of questions about earlier versions, and of comparisons.

use super::Problem;
use crate::codes;
use charter_control::{AsOfError, DiffError};
use charter_store::causes;

impl From<DiffError> for Problem {
    fn from(error: DiffError) -> Self {
        match error {
            DiffError::Busy => {
                Self::overloaded(codes::OVERLOADED, "too many comparisons are running: try again later")
            }
            DiffError::TooCostly => super::unfinished::Unfinished::TooCostly.into(),
            DiffError::Failed => Self::internal(),
        }
    }
}

impl From<AsOfError> for Problem {
    fn from(error: AsOfError) -> Self {
        let code = error.error_code();
        let detail = error.to_string();
        match error {
            AsOfError::BeyondHead { .. } | AsOfError::BeforeFirstEvent { .. } | AsOfError::Lost(_) => {
                Self::new(code, detail).with_field("as_of")
            }
            AsOfError::Busy | AsOfError::StillReplaying => Self::overloaded(code, detail),
            AsOfError::Unavailable(_) => {
                tracing::error!(error = %causes(&error), "a historical state can't be read");
                Self::overloaded(code, "the database can't be reached: try again later")
            }
            AsOfError::Unreadable(_) => {
                tracing::error!(error = %causes(&error), "a historical state can't be replayed");
                Self::internal()
            }
        }
    }
}
