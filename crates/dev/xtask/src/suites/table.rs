//! The table of suites, and what follows from it: which tests run, and what a suite's result depends on. Must not know
//! files or processes.

use serde::Deserialize;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// `tests/suites.toml`, which explains the members.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Table {
    pub(super) covered_by_no_suite: Vec<String>,
    #[serde(rename = "suite")]
    pub(super) suites: Vec<Suite>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Suite {
    pub(super) name: String,
    pub(super) tests: Vec<String>,
    pub(super) short: Vec<String>,
    #[serde(default)]
    pub(super) screens: Vec<String>,
    pub(super) covers: Vec<String>,
}

/// The hash of each file that tests may read, by its path.
pub(super) type FileHashes = BTreeMap<String, String>;

fn begins_with_any(text: &str, beginnings: &[String]) -> bool {
    beginnings.iter().any(|beginning| text.starts_with(beginning))
}

impl Table {
    pub(super) fn suite_of(&self, test: &str) -> Option<&Suite> {
        self.suites.iter().find(|suite| begins_with_any(test, &suite.tests))
    }

    /// Returns a hash of all that the result of a suite depends on.
    pub(super) fn key(&self, suite: &Suite, files: &FileHashes) -> String {
        let is_claimed = |path: &str| {
            begins_with_any(path, &self.covered_by_no_suite)
                || self.suites.iter().any(|suite| begins_with_any(path, &suite.covers))
        };
        let mut key = Sha256::new();
        for (path, hash) in files {
            if begins_with_any(path, &suite.covers) || !is_claimed(path) {
                key.update(format!("{path}\0{hash}\0"));
            }
        }
        hex::encode(key.finalize())
    }
}

/// Returns nextest's filter for all tests but those that the short forms of these suites leave out.
pub(super) fn filter(short_suites: &[&Suite]) -> String {
    let left_out = |suite: &&Suite| format!(" - (({}) - ({}))", any_of(&suite.tests), any_of(&suite.short));
    std::iter::once("all()".to_owned()).chain(short_suites.iter().map(left_out)).collect()
}

fn any_of(beginnings: &[String]) -> String {
    let tests = beginnings.iter().filter_map(|beginning| beginning.split_once(' '));
    let tests = tests.filter(|(program, _)| *program != "step");
    let sets = tests.map(|(program, test)| format!(" | (binary_id(={program}) & test(/^{test}/))"));
    std::iter::once("none()".to_owned()).chain(sets).collect()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::suites) fn table() -> Table {
        let text = r#"
            covered_by_no_suite = ["docs/"]
            suite = [
                { name = "a", tests = ["p a::"], short = ["p a::first"], covers = ["a/", "both/", "docs/a.md"] },
                { name = "b", tests = ["step b"], short = [], covers = ["b/", "both/"] },
            ]"#;
        toml::from_str(text).unwrap()
    }

    #[test]
    fn changed_added_or_removed_file_changes_the_keys_of_the_suites_that_cover_it() {
        let table = table();
        let keys = |files: &FileHashes| table.suites.iter().map(|suite| table.key(suite, files)).collect();
        for (path, expected) in [
            ("a/x.rs", [true, false]),
            ("b/x.rs", [false, true]),
            ("both/x.rs", [true, true]),
            ("docs/a.md", [true, false]),
            ("docs/other.md", [false, false]),
            ("core/x.rs", [true, true]),
            ("ab/x.rs", [true, true]),
        ] {
            let before: Vec<String> = keys(&FileHashes::from([(path.into(), "1".into())]));
            for files in [FileHashes::from([(path.into(), "2".into())]), FileHashes::new()] {
                let after: Vec<String> = keys(&files);
                assert_eq!([before[0] != after[0], before[1] != after[1]], expected, "{path}");
            }
        }
    }

    #[test]
    fn filter_leaves_out_only_the_long_part_of_short_suites() {
        let table = table();
        assert_eq!(filter(&[]), "all()");
        assert_eq!(
            filter(&[&table.suites[0], &table.suites[1]]),
            "all() - ((none() | (binary_id(=p) & test(/^a::/))) - (none() | (binary_id(=p) & test(/^a::first/)))) \
             - ((none()) - (none()))"
        );
    }
}
