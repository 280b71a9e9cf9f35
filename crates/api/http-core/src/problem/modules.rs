//! The problems of modules.

use super::{Problem, RETRY_SECONDS};
use axum::http::{StatusCode, header};
use charter_module_host::ModuleError;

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
