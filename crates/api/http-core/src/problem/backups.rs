//! Maps errors of backups to problems.

use super::Problem;
use charter_control::{BackupError, OperationError};

impl From<BackupError> for Problem {
    fn from(error: BackupError) -> Self {
        let code = error.error_code();
        let detail = error.to_string();
        match error {
            BackupError::NoFolder | BackupError::Operation(OperationError::Running { .. }) => {
                Self::new(code, detail)
            }
            BackupError::Operation(error) => error.into(),
        }
    }
}
