//! How the program ends: its exit codes, and the one error type of every command. Knows nothing of the commands.

pub(crate) use charter_server::error_chain;

use charter_server::{ErrorKind, ServerError};
use serde_json::Value;
use std::{any::Any, fmt::Display, process::ExitCode};

/// The exit codes, on which scripts depend.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Exit {
    /// The answer is yes, or the command has succeeded.
    Done = 0,
    /// Something failed, or something that was named does not exist.
    Error = 1,
    /// The command line or an input file is invalid.
    Usage = 2,
    /// The answer is no, or the caller lacks a permission or a fresh proof.
    Denied = 3,
    /// The caller is not signed in, or not any more.
    NotAuthenticated = 4,
    /// The current state does not allow it: a name is taken, a version is outdated, or a guard refuses it.
    Conflict = 5,
    /// There are changes to make, and the command was asked to report that in its exit code.
    Changes = 6,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

/// Why a command failed: one clear line, and hints on what to do about it.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) exit: Exit,
    /// One line in lower case, without a full stop.
    pub(crate) message: String,
    /// What to try next, one line each.
    pub(crate) hints: Vec<String>,
    /// What the change would do, if it was only previewed.
    pub(crate) previewed: Option<Box<Value>>,
    /// The HTTP status, if a server refused the request.
    pub(crate) status: Option<u16>,
    /// The stable code of the refusal, if it has one.
    pub(crate) code: Option<String>,
    /// The member of the request that the refusal is about, if it names one.
    pub(crate) field: Option<String>,
    pub(crate) cause: Cause,
}

/// The causes of a failure that a caller acts on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The reader of a stream of data has closed stdout. The program ends without a word.
    ReaderLeft,
    /// The server knows nothing of this name.
    Unknown(NameKind),
    Other,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NameKind {
    User,
    Group,
    Role,
    Permission,
}

/// The result of a command.
pub(crate) type Outcome<T = Exit> = Result<T, Failure>;

impl Failure {
    pub(crate) fn new(exit: Exit, message: impl Into<String>) -> Self {
        Self {
            exit,
            message: message.into(),
            hints: Vec::new(),
            previewed: None,
            status: None,
            code: None,
            field: None,
            cause: Cause::Other,
        }
    }

    /// Ends a command after its first change, which was only previewed.
    pub(crate) fn previewed(preview: Value) -> Self {
        let failure = Self::new(Exit::Done, "nothing was changed: this was a preview");
        Self { previewed: Some(Box::new(preview)), ..failure }
    }

    /// Ends a command that prints until its reader has enough, as `head` does.
    pub(crate) fn reader_left() -> Self {
        Self { cause: Cause::ReaderLeft, ..Self::new(Exit::Done, "stdout is closed") }
    }

    /// Creates a failure with exit code 1.
    pub(crate) fn error(message: impl Into<String>) -> Self {
        Self::new(Exit::Error, message)
    }

    /// Creates a failure with exit code 2.
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self::new(Exit::Usage, message)
    }

    pub(crate) fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// Whether a server refused the request with this code.
    pub(crate) fn has_code(&self, code: &str) -> bool {
        self.code.as_deref() == Some(code)
    }

    /// Returns the lines that are printed for it.
    pub(crate) fn describe(&self) -> String {
        let hints = self.hints.iter().map(|hint| format!("hint: {hint}"));
        std::iter::once(format!("error: {}", self.message)).chain(hints).collect::<Vec<_>>().join("\n")
    }
}

/// An error of the server keeps its exit code and its hints. Rust allows no separate `From` for it beside this one.
impl<E: std::error::Error + 'static> From<E> for Failure {
    fn from(error: E) -> Self {
        let Some(ServerError { kind, message, hints }) = (&error as &dyn Any).downcast_ref::<ServerError>()
        else {
            return Self::error(error_chain(&error));
        };
        let exit = match kind {
            ErrorKind::Usage => Exit::Usage,
            ErrorKind::Conflict => Exit::Conflict,
            ErrorKind::StoreInUse | ErrorKind::Other => Exit::Error,
        };
        Self { hints: hints.clone(), ..Self::new(exit, message) }
    }
}

/// Adds to an error what the program was doing.
pub(crate) trait ResultExt<T> {
    /// Puts `can't` and `what` before the error's own text.
    fn context(self, what: impl Display) -> Outcome<T>;
}

impl<T, E: std::error::Error> ResultExt<T> for Result<T, E> {
    fn context(self, what: impl Display) -> Outcome<T> {
        self.map_err(|error| Failure::error(format!("can't {what}: {}", error_chain(&error))))
    }
}
