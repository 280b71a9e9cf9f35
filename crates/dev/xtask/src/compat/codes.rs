//! The error codes. Those that the server responds with are declared in tables. Other programs send their codes as
//! text, so those are searched for in the source, as are warnings and the reasons against an undo.

use crate::tree::Tree;
use charter_commands::REFUSALS;
use charter_http::ErrorCode;
use charter_server::FEATURES;
use charter_testkit::Surface;

/// The folders whose source has codes as text.
pub(crate) const FOLDERS: &[&str] = &[
    "crates/acl/acl-agent/src/",
    "crates/commands/src/history/",
    "crates/deploys/actors/src/",
    "crates/deploys/deploy-bucket/src/",
    "crates/deploys/deploy-host/src/routes/",
    "crates/modules/agent/src/",
    "crates/modules/minetest/src/",
    "crates/modules/module-sdk/src/",
    "crates/sdk/bus-nats/src/",
    "crates/sdk/follower/src/",
    "projections/policy/src/features/",
];

/// Returns the codes of all tables but that of the refusals.
pub(crate) fn declared() -> impl Iterator<Item = ErrorCode> {
    charter_http::code_tables(FEATURES).into_iter().flat_map(|table| table.codes).copied()
}

/// Returns all error codes.
pub(super) fn surface(tree: &Tree) -> Surface {
    let mut surface = codes_in_source(tree);
    for code in declared() {
        surface.offer(code.name());
    }
    for code in REFUSALS {
        surface.offer_with(code.as_str(), &format!("{:?}", code.class()));
    }
    surface
}

/// Returns every string in the source that could be a code.
fn codes_in_source(tree: &Tree) -> Surface {
    let mut surface = Surface::default();
    literals(tree, FOLDERS).for_each(|code| surface.offer(code));
    surface
}

/// Returns the strings of lower-case letters and `_` in the source of some folders.
pub(crate) fn literals<'a>(tree: &'a Tree, folders: &'a [&'a str]) -> impl Iterator<Item = &'a str> {
    sources(tree, folders).flat_map(|source| source.split('"')).filter(|text| is_code(text))
}

/// Returns the source of some folders, without their tests.
pub(crate) fn sources<'a>(tree: &'a Tree, folders: &'a [&'a str]) -> impl Iterator<Item = &'a str> {
    let files = tree.files.iter().filter(move |file| is_of_the_product(&file.path, folders));
    // Tests may also name what no longer exists.
    files.filter_map(|file| file.text.split("#[cfg(test)]\nmod tests {").next())
}

fn is_of_the_product(path: &str, folders: &[&str]) -> bool {
    let is_test = path.contains("/tests/") || path.ends_with("/tests.rs");
    path.ends_with(".rs") && !is_test && folders.iter().any(|folder| path.starts_with(folder))
}

pub(crate) fn is_code(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c == '_' || c.is_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::File;

    #[test]
    fn code_that_only_a_test_names_is_missing() {
        let tree = |text: &str| {
            let path = "crates/modules/agent/src/connection.rs".to_owned();
            let test = "#[cfg(test)]\nmod tests {\n    const A: &str = \"not_found\";\n}\n";
            Tree { files: vec![File { path, text: format!("{text}\n{test}") }], ..Tree::default() }
        };
        let before = codes_in_source(&tree("f(\"not_found\")"));
        let breaks = |text: &str| before.broken_by(&codes_in_source(&tree(text)), "programs ask for it");
        assert_eq!(breaks("f(\"not_found\", \"new\")"), Vec::<String>::new());
        assert_eq!(breaks("f(\"missing\")"), ["`not_found` is gone: programs ask for it"]);
    }
}
