//! Buttons that send a request, and the fields that they ask for.

use crate::values::{Choice, Text};
use serde::{Deserialize, Serialize};

/// A button. With `confirm` or `fields` it opens a dialog, and otherwise it sends its request at once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenAction))]
#[serde(deny_unknown_fields)]
pub struct Action {
    /// The text of the button.
    pub label: Text,
    /// The method of the request.
    #[serde(default)]
    pub method: Method,
    /// The path of the request.
    pub path: String,
    /// The notice after a success.
    pub done: Text,
    /// The permissions that it takes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// The states in which it is offered. With none, it always is.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub states: Vec<String>,
    /// What is said in the other states.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub otherwise: Option<Text>,
    /// What will happen. The user has to agree to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub confirm: Option<Text>,
    /// Whether the user agrees by typing the object's name. It needs `confirm`.
    #[serde(default)]
    pub irreversible: bool,
    /// The members of the request's JSON body.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<Field>,
}

impl Action {
    /// Creates a button that sends `POST` at once, for all who see the object.
    pub fn new(label: Text, path: &str, done: Text) -> Self {
        Self { label, path: path.to_owned(), done, ..Self::default() }
    }
}

/// The method of a request that changes something.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenMethod))]
#[serde(rename_all = "UPPERCASE")]
pub enum Method {
    /// `POST`
    #[default]
    Post,
    /// `PUT`
    Put,
    /// `PATCH`
    Patch,
    /// `DELETE`
    Delete,
}

/// A value that the user enters.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenField))]
#[serde(deny_unknown_fields)]
pub struct Field {
    /// The member of the request's body.
    pub name: String,
    /// Its name for people.
    pub label: Text,
    /// What it takes.
    #[serde(default)]
    pub kind: FieldKind,
    /// A line below it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<Text>,
    /// Whether it must not stay empty.
    #[serde(default)]
    pub required: bool,
    /// What it means that it is empty. It gives a switch a third position.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unset: Option<Text>,
    /// The permissions that it takes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<String>,
    /// The least number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min: Option<i32>,
    /// The largest number, or the most characters of a text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<i32>,
    /// The options of a choice.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<Choice>,
    /// Or a path whose `items` are the options, each with a `name`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub choices_path: Option<String>,
}

impl Field {
    /// Creates a field that may stay empty.
    pub fn new(name: &str, label: Text, kind: FieldKind) -> Self {
        Self { name: name.to_owned(), label, kind, ..Self::default() }
    }
}

/// What a field takes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenFieldKind))]
#[serde(rename_all = "snake_case")]
pub enum FieldKind {
    /// One line.
    #[default]
    Text,
    /// A whole number.
    Number,
    /// `true` or `false`.
    Switch,
    /// One of several words.
    Choice,
}
