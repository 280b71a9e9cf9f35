//! How a module describes its screens, and what makes a description valid. Must not know how they are drawn, or any
//! one module.
//!
//! A description is data: texts, permissions, and paths of the module's own API. `docs/reference/module-screens.md`
//! says what those paths have to answer. Build each struct from its constructor or with `..Default::default()`,
//! because later versions add members.
//!
//! Three kinds of member recur:
//!
//! - A `path` is below `/api/v1/modules/NAME/api/`. The segment `{object}` stands for the object's id, and `{row}` for
//!   the key of a list's row.
//! - `needs` has permissions of the module. A part is shown only to users who have all of them.
//! - A `member` names a value in a JSON response, with dots for one further in: `settings.motd`.

#![warn(missing_docs)]

mod actions;
mod check;
mod fault;
mod objects;
mod panels;
mod read;
mod syntax;
mod values;

pub use actions::{Action, Field, FieldKind, Method};
pub use fault::InvalidScreens;
pub use objects::{Creation, Deletion, ObjectScreen, Overview, Screens, State, Status, Tab, Tone, VERSION};
pub use panels::{Command, Files, Form, Jobs, List, Log, Panel, Transfer};
pub use read::BYTES_MAX;
pub use values::{Choice, Format, NamedValue, Text};
