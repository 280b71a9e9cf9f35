//! The one reader of YAML, for every file and program. It takes JSON too. Must not know any kind of file.
//!
//! A text first becomes a tree with positions ([`documents`]), within one set of limits. The tree then becomes the
//! caller's type ([`Node::to`]). [`read`] does both for a file with one document.

mod error;
mod parse;
mod path;
mod scalar;
#[cfg(test)]
mod tests;
mod tree;
mod typed;

pub use error::Error;
pub use parse::{ALIASED_BYTES_MAX, DEPTH_LEVELS_MAX, TEXT_BYTES_MAX, documents};
pub use tree::{Member, Node, Position, Style, Value};
pub use typed::{MayLackValue, no_member};

/// Reads a file with one document. The error names an invisible character, if the text has any.
///
/// # Errors
/// If the text is no YAML, passes a limit, or does not fit the type.
pub fn read<T: serde::de::DeserializeOwned>(text: &str, may_lack_value: MayLackValue) -> Result<T, Error> {
    let typed = document(text).and_then(|root| root.to(may_lack_value));
    typed.map_err(|error| error.with_invisible_character(text))
}

/// Returns the only document of a text. A text without content is an empty map.
///
/// # Errors
/// If the text is no YAML, passes a limit, or has several documents.
pub fn document(text: &str) -> Result<Node, Error> {
    let mut all = documents(text)?.into_iter();
    let first = all.next().unwrap_or_else(|| Node::new(Position::START, Value::Map(Vec::new())));
    match all.next() {
        Some(second) => Err(Error::at(second.at, "a file holds one YAML document: remove the `---` above")),
        None => Ok(first),
    }
}

/// Writes a value as YAML.
///
/// # Errors
/// If the value has a form that YAML can't express.
pub fn write(value: &impl serde::Serialize) -> Result<String, Error> {
    serde_norway::to_string(value).map_err(serde::de::Error::custom)
}
