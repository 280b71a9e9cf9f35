//! Maps errors of operations and projections to problems.

use super::Problem;
use charter_control::{OperationError, ProjectionError};

impl From<OperationError> for Problem {
    fn from(error: OperationError) -> Self {
        let code = error.error_code();
        let detail = error.to_string();
        match error {
            OperationError::NotFound => Self::not_found(),
            OperationError::Running { .. }
            | OperationError::NotRunning { .. }
            | OperationError::NotResumable { .. }
            | OperationError::Unsupported => Self::new(code, detail),
            OperationError::Store(error) => error.into(),
        }
    }
}

impl From<ProjectionError> for Problem {
    fn from(error: ProjectionError) -> Self {
        let code = error.error_code();
        let detail = error.to_string();
        let invalid = |field| Self::invalid_member(code, field, detail.clone());
        match error {
            // Callers who get this may rebuild any projection: there is nothing to hide.
            ProjectionError::Unknown { .. } => Self::new(code, detail),
            ProjectionError::Access(error) => error.into(),
            ProjectionError::Running { .. }
            | ProjectionError::NothingToSwitchTo
            | ProjectionError::NothingToRollBackTo
            | ProjectionError::TablesInUse(_)
            | ProjectionError::NotStoppedThere { .. } => Self::new(code, detail),
            ProjectionError::UnknownOffset { .. } => invalid("offset"),
            ProjectionError::ReasonRequired => invalid("X-Reason"),
            ProjectionError::Operation(error) => error.into(),
            ProjectionError::Command(error) => error.into(),
        }
    }
}
