//! The problems of modules.

use crate::modules::ModuleError;
use axum::http::{StatusCode, header};
use charter_http_core::problem::{Problem, RETRY_SECONDS};

impl From<ModuleError> for Problem {
    fn from(ModuleError { status, code, detail }: ModuleError) -> Self {
        match StatusCode::from_u16(status) {
            Ok(status @ StatusCode::SERVICE_UNAVAILABLE) => {
                Self::new(status, code, detail).with_header(header::RETRY_AFTER, RETRY_SECONDS)
            }
            Ok(status) => Self::new(status, code, detail),
            Err(_) => Self::internal(),
        }
    }
}
