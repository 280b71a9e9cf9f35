//! Reads what the user types, or passes to stdin or in a variable.

use crate::exit::{Outcome, ResultExt};
use std::io::{self, BufRead, IsTerminal, Read};

/// The longest secret or line of text read from stdin or a file, in bytes.
pub(crate) const SECRET_BYTES_MAX: u64 = 4096;

/// Whether there is a user who can be asked.
pub(crate) fn is_at_terminal() -> bool {
    io::stdin().is_terminal()
}

/// Reads one line from stdin, without its line break.
pub(crate) fn line_from_stdin() -> Outcome<String> {
    let mut line = String::new();
    io::stdin().lock().take(SECRET_BYTES_MAX).read_line(&mut line).context("read stdin")?;
    Ok(line.trim_end_matches(['\r', '\n']).to_owned())
}

/// Prompts for a line without showing what is typed.
pub(crate) fn hidden_line(prompt: &str) -> Outcome<String> {
    rpassword::prompt_password(prompt).context("read from the terminal")
}

/// Returns the value of a variable, unless it is missing or empty.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|text| !text.is_empty())
}
