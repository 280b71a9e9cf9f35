//! The table of suites, and what each suite needs.

use crate::checkout;
use anyhow::Context;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

/// `tests/suites.toml`, which explains the members.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Table {
    pub(crate) compile_seconds: u64,
    #[cfg_attr(not(test), expect(dead_code, reason = "a test compares it with the files of the checkout"))]
    covered_by_no_suite: Vec<String>,
    #[serde(default)]
    tools_of_steps: BTreeMap<String, Vec<String>>,
    #[serde(rename = "suite")]
    pub(crate) suites: Vec<Suite>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Kind {
    /// What `make test` runs: all tests that no other suite has.
    Basic,
    /// CI runs it after every change.
    Always,
    /// CI runs it before the other suites whose paths have changed.
    Linter,
    #[default]
    Ordinary,
    /// It repeats tests of other suites in another way, and `make test-all` leaves it out.
    Long,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Suite {
    pub(crate) name: String,
    pub(crate) about: String,
    pub(crate) kind: Kind,
    pub(crate) seconds: u64,
    tools: Vec<String>,
    pub(crate) programs: Vec<String>,
    pub(crate) before: Vec<String>,
    pub(crate) tests: Vec<String>,
    pub(crate) steps: Vec<String>,
    pub(crate) variables: BTreeMap<String, String>,
    pub(crate) covers: Vec<String>,
}

impl Suite {
    pub(crate) fn has_rust_tests(&self) -> bool {
        self.steps.is_empty() || !self.tests.is_empty()
    }

    /// Returns the command that runs the suite. The reasons of the suite's ignored tests end with this command.
    pub(crate) fn command(&self) -> String {
        match self.kind {
            Kind::Basic => "make test".to_owned(),
            _ => format!("make test SUITE={}", self.name),
        }
    }
}

impl Table {
    pub(crate) fn read() -> anyhow::Result<Self> {
        let text = std::fs::read_to_string(checkout::root().join("tests/suites.toml"));
        toml::from_str(&text.context("open tests/suites.toml")?).context("read tests/suites.toml")
    }

    pub(crate) fn suite(&self, name: &str) -> anyhow::Result<&Suite> {
        self.suites.iter().find(|suite| suite.name == name).with_context(|| {
            let names: Vec<_> = self.suites.iter().map(|suite| suite.name.as_str()).collect();
            format!("there is no suite `{name}`. The suites are: {}", names.join(", "))
        })
    }

    pub(crate) fn tools_of_step(&self, step: &str) -> &[String] {
        self.tools_of_steps.get(step).map_or(&[], Vec::as_slice)
    }

    /// Returns the tools of a suite's tests and of all its steps.
    pub(crate) fn tools_of<'a>(&'a self, suite: &'a Suite) -> BTreeSet<&'a str> {
        let of_steps = suite.before.iter().chain(&suite.steps).flat_map(|step| self.tools_of_step(step));
        let runner = suite.has_rust_tests().then_some("nextest");
        suite.tools.iter().chain(of_steps).map(String::as_str).chain(runner).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pattern;
    use std::{fs, path::Path};

    /// Folders with built or downloaded files, which git ignores.
    const IGNORED: [&str; 5] = [".git", "target", "node_modules", "test-results", "__pycache__"];

    fn files_in(folder: &Path) -> Vec<String> {
        let mut files = Vec::new();
        for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
            if IGNORED.iter().any(|name| entry.file_name() == *name) {
                continue;
            }
            if entry.file_type().unwrap().is_dir() {
                files.extend(files_in(&entry.path()));
            } else {
                files.push(entry.path().strip_prefix(checkout::root()).unwrap().display().to_string());
            }
        }
        files
    }

    #[test]
    fn every_file_is_covered_or_declared_to_need_no_suite_and_every_path_exists() {
        let table = Table::read().unwrap();
        let files = files_in(&checkout::root());
        let covered = table.suites.iter().flat_map(|suite| &suite.covers);
        let patterns: Vec<_> = covered.chain(&table.covered_by_no_suite).cloned().collect();
        // People keep files of their own in the top folder, such as the data of `make run`.
        let top_folder = |path: &str| path.split_once('/').map(|(top, _)| top.to_owned());
        let source_folders: BTreeSet<_> = patterns.iter().filter_map(|path| top_folder(path)).collect();
        let sources =
            files.iter().filter(|file| top_folder(file).is_some_and(|top| source_folders.contains(&top)));
        let unclaimed: Vec<_> = sources.filter(|file| !pattern::any_matches(&patterns, file)).collect();
        assert!(unclaimed.is_empty(), "tests/suites.toml has to say which suite covers {unclaimed:#?}");
        for path in &patterns {
            assert!(files.iter().any(|file| pattern::matches(path, file)), "no file matches `{path}`");
        }
    }

    #[test]
    fn every_suite_is_complete_and_names_known_tools_and_steps() {
        let table = Table::read().unwrap();
        let tools = fs::read_to_string(checkout::root().join("tests/tools/tools.sh")).unwrap();
        let read = |file| fs::read_to_string(checkout::root().join(file)).unwrap();
        let makefile =
            ["Makefile", "tests/steps.mk", "packaging/packages.mk", "crates/dev/tasks.mk"].map(read).concat();
        let rules = makefile.lines().filter_map(|line| Some(line.split_once(':')?.0));
        let targets: BTreeSet<_> = rules.flat_map(|targets| targets.split(' ')).collect();
        for suite in &table.suites {
            assert!(!suite.name.is_empty() && !suite.about.is_empty() && suite.seconds > 0, "{suite:?}");
            let is_whole = |tests: &String| tests.ends_with(" *") || tests.ends_with("::");
            assert!(suite.tests.iter().all(is_whole), "name whole programs or modules: {:?}", suite.tests);
            for tool in table.tools_of(suite) {
                assert!(tools.contains(&format!("\ntool {tool} ")), "{}: {tool}", suite.name);
            }
            for step in suite.before.iter().chain(&suite.steps) {
                assert!(targets.contains(step.as_str()), "{}: {step}", suite.name);
            }
        }
    }

    #[test]
    fn basic_suite_installs_no_server_browser_or_linter() {
        let table = Table::read().unwrap();
        let basic = table.suite("basic").unwrap();
        assert_eq!(table.tools_of(basic), BTreeSet::from(["curl", "history", "nextest", "vectors"]));
        assert!(basic.programs.is_empty());
    }
}
