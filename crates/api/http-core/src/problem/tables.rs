//! Maps errors of searching and sorting lists to problems.

use super::Problem;
use crate::codes;
use charter_control::{NameSearchError, TablesError};

impl From<TablesError> for Problem {
    fn from(error: TablesError) -> Self {
        let code = error.error_code();
        let detail = error.to_string();
        match error {
            TablesError::Store(error) => error.into(),
            TablesError::Behind { .. } | TablesError::NotBuilt => Self::overloaded(code, detail),
        }
    }
}

impl From<NameSearchError> for Problem {
    fn from(error: NameSearchError) -> Self {
        let detail = error.to_string();
        match error {
            NameSearchError::Store(error) => error.into(),
            NameSearchError::TooMany { .. } => Self::new(codes::TOO_MANY_USERS_TO_SEARCH, detail),
        }
    }
}
