//! What the dashboard shows of each type of object.

use crate::{
    actions::{Action, Field},
    panels::Panel,
    values::{NamedValue, Text},
};
use serde::{Deserialize, Serialize};

/// The version of descriptions that this build writes and reads.
pub const VERSION: u32 = 1;

/// The screens of a module.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Screens {
    /// The version of this format.
    pub version: u32,
    /// One for each type of object that has screens.
    pub objects: Vec<ObjectScreen>,
}

impl Screens {
    /// Creates a description of this build's version.
    pub const fn new(objects: Vec<ObjectScreen>) -> Self {
        Self { version: VERSION, objects }
    }
}

/// The screens of one type of object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenOfObject))]
#[serde(deny_unknown_fields)]
pub struct ObjectScreen {
    /// A type of the module.
    pub object_type: String,
    /// What stands above each tab.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
    /// They come before Charter's own tabs.
    pub tabs: Vec<Tab>,
    /// The list of all these objects. It also gives the tree their states.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overview: Option<Overview>,
    /// How one is created. Without it, Charter creates a bare object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub create: Option<Creation>,
    /// How one is deleted. Without it, Charter deletes only the object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delete: Option<Deletion>,
}

/// The state of an object, with its facts and its buttons.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenStatus))]
#[serde(deny_unknown_fields)]
pub struct Status {
    /// Answers with `state`, and the members of the facts.
    pub path: String,
    /// All states that an object can be in.
    pub states: Vec<State>,
    /// One that is missing or null is left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub facts: Vec<NamedValue>,
    /// The buttons beside the state.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub actions: Vec<Action>,
}

/// A state of an object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenState))]
#[serde(deny_unknown_fields)]
pub struct State {
    /// The `state` of a response.
    pub name: String,
    /// Its name for people.
    pub label: Text,
    /// Its mark.
    pub tone: Tone,
}

impl State {
    /// Creates a state.
    pub fn new(name: &str, label: Text, tone: Tone) -> Self {
        Self { name: name.to_owned(), label, tone }
    }
}

/// The kind of a state, which decides its mark.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenTone))]
#[serde(rename_all = "snake_case")]
pub enum Tone {
    /// It works.
    On,
    /// It rests.
    #[default]
    Off,
    /// It is about to change.
    Busy,
    /// It needs attention.
    Failed,
}

/// A tab of an object. It is shown to users who may see one of its panels.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenTab))]
#[serde(deny_unknown_fields)]
pub struct Tab {
    /// Its part of the address.
    pub name: String,
    /// Its name for people.
    pub title: Text,
    /// From the top down.
    pub panels: Vec<Panel>,
}

impl Tab {
    /// Creates a tab.
    pub fn new(name: &str, title: Text, panels: Vec<Panel>) -> Self {
        Self { name: name.to_owned(), title, panels }
    }
}

/// The list of the objects of a type.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenOverview))]
#[serde(deny_unknown_fields)]
pub struct Overview {
    /// Its heading.
    pub title: Text,
    /// Answers with the `items` that the caller may see, each with `id`, `name` and `state`.
    pub path: String,
    /// The columns after the name and the state.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<NamedValue>,
}

/// The dialog that creates an object. It is offered to users with the type's `create` permission.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenCreation))]
#[serde(deny_unknown_fields)]
pub struct Creation {
    /// The text of the button.
    pub label: Text,
    /// Gets `POST` with `name`, the `folder` unless it is at the top, and the fields. Answers with the object's `id`.
    pub path: String,
    /// What is asked after the name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<Field>,
}

/// The deletion of an object. It is offered to users with the type's `manage` permission.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema), schema(as = ScreenDeletion))]
#[serde(deny_unknown_fields)]
pub struct Deletion {
    /// Gets `DELETE`.
    pub path: String,
    /// What goes with the object.
    pub about: Text,
}
