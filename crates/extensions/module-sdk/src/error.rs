//! Errors of a module, and its lines in the server's log.

use charter_module_protocol::Problem;
use std::{fmt::Display, io::Write};

/// The result of a module's work.
pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// Why a module's work failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Charter or the module refuses. The caller gets the problem as it is.
    #[error("{}", .0.detail)]
    Refused(Problem),
    /// Something broke. The cause goes to the server's log, and the caller gets a 500 without it.
    #[error(transparent)]
    Failed(#[from] std::io::Error),
}

impl Error {
    /// Creates a refusal with an HTTP status, a stable code, and a text for people.
    pub fn refused(status: u16, code: &str, detail: impl Into<String>) -> Self {
        Self::Refused(Problem::new(status, code, detail))
    }

    /// Creates the refusal of an invalid request.
    pub fn invalid(detail: impl Into<String>) -> Self {
        Self::refused(422, "invalid_value", detail)
    }

    /// Creates the refusal of a method or path that the module does not have.
    pub fn no_route() -> Self {
        Self::refused(404, "no_route", "the module has no such method and path")
    }

    /// Returns what the caller may see. `program` names the one that failed.
    pub(crate) fn into_problem(self, program: &str) -> Problem {
        match self {
            Self::Refused(problem) => problem,
            Self::Failed(error) => {
                log_error(format_args!("a request failed: {error}"));
                Problem::new(
                    500,
                    "internal",
                    format!("the {program} failed; the log of its host has the details"),
                )
            }
        }
    }
}

/// Writes a line to the server's log.
pub fn log_info(message: impl Display) {
    log("INFO", message);
}

/// Writes an error to the server's log.
pub fn log_error(message: impl Display) {
    log("ERROR", message);
}

fn log(level: &str, message: impl Display) {
    // If stderr is closed, there is no other place to report that.
    drop(writeln!(std::io::stderr().lock(), "[{level}] {message}"));
}
