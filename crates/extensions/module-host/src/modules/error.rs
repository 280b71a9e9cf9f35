//! Why a request for a module, or a call of a module, is refused.

use crate::codes::{self, ErrorCode};
use charter_commands::{Code, Refusal};
use charter_control::{AuthError, CommandError, VersionNotReached};
use charter_module_protocol::Problem;
use charter_policy::{AccessError, FilterError};
use std::fmt::Display;

/// A refusal, in the terms of the API. Modules get the same, and can pass it on.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{detail}")]
pub struct ModuleError {
    /// The stable code, with its HTTP status.
    pub code: ErrorCode,
    /// The text for people.
    pub detail: String,
}

impl ModuleError {
    pub(crate) fn new(code: impl Into<ErrorCode>, detail: impl Display) -> Self {
        Self { code: code.into(), detail: detail.to_string() }
    }

    /// The program is not a module that can be run.
    pub(crate) fn invalid_module(detail: impl Display) -> Self {
        Self::new(codes::INVALID_MODULE, detail)
    }

    /// Adds what a program printed. That is only for the administrator who ran it, and never for the event log.
    pub(crate) fn with_output(self, lines: &[String]) -> Self {
        if lines.is_empty() {
            return self;
        }
        Self { detail: format!("{}. Its last lines: {}", self.detail, lines.join(" | ")), ..self }
    }

    pub(crate) fn invalid_value(detail: impl Display) -> Self {
        Self::new(codes::INVALID_VALUE, detail)
    }

    /// The request has not reached the module.
    pub(crate) fn unavailable(detail: impl Display) -> Self {
        Self::new(codes::MODULE_UNAVAILABLE, detail)
    }

    /// The request may have reached the module.
    pub(crate) fn no_answer() -> Self {
        Self::new(
            codes::MODULE_FAILED,
            "the module did not answer; it may have acted: check before you repeat it",
        )
    }
}

impl From<Refusal> for ModuleError {
    fn from(refusal: Refusal) -> Self {
        Self::new(refusal.code, refusal.detail)
    }
}

impl From<CommandError> for ModuleError {
    fn from(error: CommandError) -> Self {
        match error {
            CommandError::Refused(refusal) => refusal.into(),
            other => Self::new(other.error_code().with_status(503), other),
        }
    }
}

impl From<AccessError> for ModuleError {
    fn from(error: AccessError) -> Self {
        match error {
            AccessError::UnknownPermission(_) => Self::new(Code::UnknownPermission, error),
            AccessError::Forbidden { .. } => Self::new(Code::Forbidden, error),
            AccessError::TokenTooNarrow { .. } => Self::new(Code::TokenTooNarrow, error),
            AccessError::Unavailable(_) => Self::new(codes::UNAVAILABLE, error),
        }
    }
}

impl From<FilterError> for ModuleError {
    fn from(error: FilterError) -> Self {
        let detail = error.to_string();
        Self::new(charter_http_core::problem::Problem::from(error).error_code(), detail)
    }
}

impl From<AuthError> for ModuleError {
    fn from(error: AuthError) -> Self {
        match error {
            AuthError::Unavailable => Self::new(codes::UNAVAILABLE, error),
            AuthError::FactorRequired => Self::new(codes::FACTOR_REQUIRED, error),
            _ => Self::new(codes::INVALID_TOKEN, error),
        }
    }
}

impl From<VersionNotReached> for ModuleError {
    fn from(error: VersionNotReached) -> Self {
        Self::new(codes::VERSION_NOT_REACHED, error)
    }
}

impl From<ModuleError> for Problem {
    fn from(error: ModuleError) -> Self {
        Self::new(error.code.status(), error.code.name(), error.detail)
    }
}
