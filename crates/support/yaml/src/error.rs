//! Why a text can't be read, and where.

use crate::Position;
use std::fmt;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    /// What is wrong, after the path of the member if there is any, such as `roles[0].slug: …`.
    pub cause: String,
    pub position: Option<Position>,
    /// What the message adds after the position.
    remark: String,
}

impl Error {
    pub(crate) fn at(position: Position, cause: impl Into<String>) -> Self {
        Self { cause: cause.into(), position: Some(position), remark: String::new() }
    }

    /// Gives the error a place, unless a value further inside has already done that.
    pub(crate) fn located(self, position: Position, path: &dyn fmt::Display) -> Self {
        if self.position.is_some() {
            return self;
        }
        match path.to_string() {
            path if path.is_empty() => Self::at(position, self.cause),
            path => Self::at(position, format!("{path}: {}", self.cause)),
        }
    }

    pub(crate) fn with_invisible_character(self, text: &str) -> Self {
        Self { remark: charter_input::with_invisible_character("", text, self.line()), ..self }
    }

    pub fn line(&self) -> Option<usize> {
        self.position.map(|position| position.line)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.cause)?;
        if let Some(Position { line, column }) = self.position {
            write!(formatter, " at line {line} column {column}")?;
        }
        formatter.write_str(&self.remark)
    }
}

impl std::error::Error for Error {}

impl serde::de::Error for Error {
    fn custom<T: fmt::Display>(cause: T) -> Self {
        Self { cause: cause.to_string(), position: None, remark: String::new() }
    }
}

/// Returns a user's text for a message: short, and without characters that a terminal would act on.
pub(crate) fn shown(text: &str) -> String {
    let escape = |letter: char| match letter.is_control() {
        true => letter.escape_default().collect(),
        false => String::from(letter),
    };
    text.chars().take(64).map(escape).collect()
}
