//! Maps errors of undoing a command to problems.

use super::Problem;
use crate::codes::Code;
use charter_api_types::UndoBlocker;
use charter_control::UndoError;
use charter_store::causes;

impl From<UndoError> for Problem {
    fn from(error: UndoError) -> Self {
        let detail = error.to_string();
        match error {
            UndoError::Access(error) => error.into(),
            UndoError::Past(error) => Self::from(error).with_field("offset"),
            UndoError::Command(error) => error.into(),
            UndoError::Store(error) => error.into(),
            UndoError::TooLarge { .. } | UndoError::TooLongAgo { .. } => {
                Self::new(Code::LimitExceeded, detail).with_field("offset")
            }
            UndoError::NotUndoable(not_undoable) => {
                let mut problem = Self::new(Code::NotUndoable, detail).with_field("offset");
                problem.0.events = not_undoable.reasons.iter().map(to_blocker).collect();
                problem.0.more = not_undoable.more > 0;
                problem
            }
            UndoError::Unreadable { .. } => {
                tracing::error!(error = %causes(&error), "a change can't be undone");
                Self::internal()
            }
        }
    }
}

fn to_blocker(reason: &charter_commands::UndoBlocker) -> UndoBlocker {
    UndoBlocker {
        offset: reason.offset,
        type_name: reason.type_name.to_owned(),
        reason: reason.reason.code().to_owned(),
        detail: reason.reason.to_string(),
    }
}
