//! The error codes. Those that the server responds with are declared in tables. Other programs send their codes as
//! text, so those are searched for in the source, as are warnings and the reasons against an undo.

use crate::tree::Tree;
use charter_http::ErrorCode;
use charter_server::FEATURES;

/// The folders whose source has codes as text.
pub(super) const FOLDERS: &[&str] = &[
    "crates/extensions/acl-agent/src/",
    "crates/commands/src/history/",
    "crates/extensions/actors/src/",
    "crates/extensions/deploy-bucket/src/",
    "crates/extensions/deploy-host/src/routes/",
    "crates/extensions/agent/src/",
    "crates/extensions/minetest/src/",
    "crates/extensions/module-sdk/src/",
    "crates/storage/bus-nats/src/",
    "crates/sdk/follower/src/",
    "projections/policy/src/features/",
];

/// Returns the codes of all tables but that of the refusals.
pub(super) fn declared() -> impl Iterator<Item = ErrorCode> {
    charter_http::code_tables(FEATURES).into_iter().flat_map(|table| table.codes).copied()
}

/// Returns the strings of lower-case letters and `_` in the source of some folders.
pub(super) fn literals<'a>(tree: &'a Tree, folders: &'a [&'a str]) -> impl Iterator<Item = &'a str> {
    sources(tree, folders).flat_map(|source| source.split('"')).filter(|text| is_code(text))
}

/// Returns the source of some folders, without their tests.
pub(super) fn sources<'a>(tree: &'a Tree, folders: &'a [&'a str]) -> impl Iterator<Item = &'a str> {
    let files = tree.files.iter().filter(move |file| is_of_the_product(&file.path, folders));
    // Tests may also name what no longer exists.
    files.filter_map(|file| file.text.split("#[cfg(test)]\nmod tests {").next())
}

fn is_of_the_product(path: &str, folders: &[&str]) -> bool {
    let is_test = path.contains("/tests/") || path.ends_with("/tests.rs");
    path.ends_with(".rs") && !is_test && folders.iter().any(|folder| path.starts_with(folder))
}

pub(super) fn is_code(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c == '_' || c.is_ascii_lowercase())
}
