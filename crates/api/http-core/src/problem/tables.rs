//! Maps errors of searching and sorting lists to problems.

use super::{Problem, RETRY_SECONDS};
use axum::http::{StatusCode, header};
use charter_control::{NameSearchError, TablesError};

impl From<TablesError> for Problem {
    fn from(error: TablesError) -> Self {
        let code = error.code();
        let detail = error.to_string();
        match error {
            TablesError::Store(error) => error.into(),
            TablesError::Behind { .. } | TablesError::NotBuilt => {
                Self::new(StatusCode::SERVICE_UNAVAILABLE, code, detail)
                    .with_header(header::RETRY_AFTER, RETRY_SECONDS)
            }
        }
    }
}

impl From<NameSearchError> for Problem {
    fn from(error: NameSearchError) -> Self {
        let detail = error.to_string();
        match error {
            NameSearchError::Store(error) => error.into(),
            NameSearchError::TooMany { .. } => {
                Self::new(StatusCode::UNPROCESSABLE_ENTITY, "too_many_users_to_search", detail)
            }
        }
    }
}
