//! The problems of work that was not finished within its budget.

use super::Problem;
use crate::codes::{self, Code};

/// Why work has no result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unfinished {
    /// It takes more steps than its caller's allowance.
    TooCostly,
    /// Too much other costly work is waiting.
    Busy,
    /// It panicked, which was logged.
    Failed,
}

impl From<Unfinished> for Problem {
    fn from(cause: Unfinished) -> Self {
        match cause {
            Unfinished::TooCostly => Self::new(
                Code::LimitExceeded,
                "it takes too much work to answer this: ask about less at once, or ask an administrator",
            ),
            Unfinished::Busy => {
                Self::overloaded(codes::OVERLOADED, "too many costly requests are waiting: try again later")
            }
            Unfinished::Failed => Self::internal(),
        }
    }
}

impl Unfinished {
    /// Returns the problem of a response to a command that has succeeded. It must not read as a refusal.
    pub fn after_command(self) -> Problem {
        Problem::overloaded(codes::TIMEOUT, "the change was made, but its result can't be shown now")
    }
}
