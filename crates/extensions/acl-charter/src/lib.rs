//! The target of Charter's own folders and objects. It is a client of the API like any other: an entry is a grant, an
//! apply is one batch, and who gains and loses is the server's preview of that batch.

mod api;
mod catalog;
mod denies;
mod effects;
mod entry;
mod escalations;
mod inherited;
mod ledger;
mod mapping;
mod plan;
mod pull;
mod shown;
mod target;
mod wording;

pub use api::{Narrator, target_error};
pub use mapping::{Mapping, MappingError};
pub use target::CharterTarget;
