//! Why a request for a module, or a call of a module, is refused.

use charter_commands::Refusal;
use charter_control::{AuthError, CommandError, VersionNotReached};
use charter_module_protocol::Problem;
use charter_policy::AccessError;
use std::fmt::Display;

/// A refusal, in the terms of the API. Modules get the same, and can pass it on.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{detail}")]
pub struct ModuleError {
    /// The HTTP status.
    pub status: u16,
    /// The stable code.
    pub code: &'static str,
    /// The text for people.
    pub detail: String,
}

impl ModuleError {
    pub(crate) fn new(status: u16, code: &'static str, detail: impl Display) -> Self {
        Self { status, code, detail: detail.to_string() }
    }

    /// The program is not a module that can be run.
    pub(crate) fn invalid_module(detail: impl Display) -> Self {
        Self::new(422, "invalid_module", detail)
    }

    /// Adds what a program printed. That is only for the administrator who ran it, and never for the event log.
    pub(crate) fn with_output(self, lines: &[String]) -> Self {
        if lines.is_empty() {
            return self;
        }
        Self { detail: format!("{}. Its last lines: {}", self.detail, lines.join(" | ")), ..self }
    }

    pub(crate) fn invalid_value(detail: impl Display) -> Self {
        Self::new(422, "invalid_value", detail)
    }

    /// The request has not reached the module.
    pub(crate) fn unavailable(detail: impl Display) -> Self {
        Self::new(503, "module_unavailable", detail)
    }

    /// The request may have reached the module.
    pub(crate) fn no_answer() -> Self {
        Self::new(
            502,
            "module_failed",
            "the module did not answer; it may have acted: check before you repeat it",
        )
    }
}

impl From<Refusal> for ModuleError {
    fn from(refusal: Refusal) -> Self {
        Self::new(refusal.code.class().status(), refusal.code.as_str(), refusal.detail)
    }
}

impl From<CommandError> for ModuleError {
    fn from(error: CommandError) -> Self {
        match error {
            CommandError::Refused(refusal) => refusal.into(),
            other => Self::new(503, other.code(), other),
        }
    }
}

impl From<AccessError> for ModuleError {
    fn from(error: AccessError) -> Self {
        let status = match error {
            AccessError::UnknownPermission(_) => 422,
            AccessError::Forbidden { .. } | AccessError::TokenTooNarrow { .. } => 403,
            AccessError::Unavailable(_) => 503,
        };
        Self::new(status, error.code(), error)
    }
}

impl From<AuthError> for ModuleError {
    fn from(error: AuthError) -> Self {
        match error {
            AuthError::Unavailable => Self::new(503, "unavailable", error),
            AuthError::FactorRequired => Self::new(403, "factor_required", error),
            _ => Self::new(401, "invalid_token", error),
        }
    }
}

impl From<VersionNotReached> for ModuleError {
    fn from(error: VersionNotReached) -> Self {
        Self::new(503, "version_not_reached", error)
    }
}

impl From<ModuleError> for Problem {
    fn from(error: ModuleError) -> Self {
        Self::new(error.status, error.code, error.detail)
    }
}
