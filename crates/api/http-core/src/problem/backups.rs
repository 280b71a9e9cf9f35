//! Maps errors of backups to problems.

use super::Problem;
use axum::http::StatusCode;
use charter_control::{BackupError, OperationError};

impl From<BackupError> for Problem {
    fn from(error: BackupError) -> Self {
        let code = error.code();
        let detail = error.to_string();
        match error {
            BackupError::NoFolder | BackupError::Operation(OperationError::Running { .. }) => {
                Self::new(StatusCode::CONFLICT, code, detail)
            }
            BackupError::Operation(error) => error.into(),
        }
    }
}
