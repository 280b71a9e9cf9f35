//! The problems of modules.

use crate::modules::ModuleError;
use axum::http::StatusCode;
use charter_http_core::problem::Problem;

impl From<ModuleError> for Problem {
    fn from(ModuleError { code, detail }: ModuleError) -> Self {
        if code.status() == StatusCode::SERVICE_UNAVAILABLE {
            Self::overloaded(code, detail)
        } else {
            Self::new(code, detail)
        }
    }
}
