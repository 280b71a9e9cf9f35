//! What the parsers of outside input share. Must not read files, because pure crates depend on this crate.

mod duration;
mod invisible_characters;
mod reserved_key;
mod spreadsheet_keys;

pub use duration::parse_duration;
pub use invisible_characters::with_invisible_character;
pub use reserved_key::{RESERVED_KEY, has_reserved_key};
pub use spreadsheet_keys::RewrittenKey;
