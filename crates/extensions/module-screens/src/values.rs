//! Texts for people, and the values of a response that they name.

use serde::{Deserialize, Serialize};

/// One line for people. It is shown as it is: nothing in it is markup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenText))]
#[serde(deny_unknown_fields)]
pub struct Text {
    /// In English.
    pub en: String,
    /// In German. Without it, German users get the English one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub de: Option<String>,
}

impl Text {
    /// Creates a text in English and German. `"Console".into()` creates one in English alone.
    pub fn new(en: &str, de: &str) -> Self {
        Self { en: en.to_owned(), de: Some(de.to_owned()) }
    }
}

impl From<&str> for Text {
    fn from(en: &str) -> Self {
        Self { en: en.to_owned(), de: None }
    }
}

/// A value of a response, as a fact or as a column.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenValue))]
#[serde(deny_unknown_fields)]
pub struct NamedValue {
    /// Where the response or the row has it.
    pub member: String,
    /// Its name.
    pub label: Text,
    /// How it is written.
    #[serde(default)]
    pub format: Format,
}

impl NamedValue {
    /// Creates a value.
    pub fn new(member: &str, label: Text, format: Format) -> Self {
        Self { member: member.to_owned(), label, format }
    }
}

/// How a value is written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenFormat))]
#[serde(rename_all = "snake_case")]
pub enum Format {
    /// As it is. A truth value becomes yes or no.
    #[default]
    Text,
    /// In letters of one width, as for an address.
    Code,
    /// A time of RFC 3339, in the user's time zone.
    Time,
    /// A number of bytes, in a unit that fits.
    Bytes,
}

/// A word of the module's API, with its name for people.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenChoice))]
#[serde(deny_unknown_fields)]
pub struct Choice {
    /// What the API sends and takes.
    pub value: String,
    /// Its name.
    pub label: Text,
}

impl Choice {
    /// Creates a choice.
    pub fn new(value: &str, label: Text) -> Self {
        Self { value: value.to_owned(), label }
    }
}
