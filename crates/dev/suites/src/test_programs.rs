//! Asks the built test programs which tests they have, and why `cargo test` ignores some of those tests.

use crate::checkout;
use anyhow::Context;
use serde::Deserialize;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::Command,
};

pub(crate) struct TestProgram {
    /// The name that nextest gives the program.
    pub(crate) id: String,
    pub(crate) executable: PathBuf,
    /// The folder of the program's package, in which its tests run.
    pub(crate) folder: PathBuf,
    pub(crate) tests: Vec<Test>,
}

pub(crate) struct Test {
    pub(crate) name: String,
    /// The reason in the test's attribute `ignore`, if it has that attribute.
    pub(crate) ignored_because: Option<String>,
}

/// A line that `cargo test --no-run --message-format json` prints for something that it has built.
#[derive(Deserialize)]
struct Artifact {
    package_id: String,
    manifest_path: PathBuf,
    target: Target,
    profile: Profile,
    executable: PathBuf,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: [String; 1],
}

#[derive(Deserialize)]
struct Profile {
    test: bool,
}

impl Artifact {
    /// Returns the name that nextest gives this test program.
    fn id(&self) -> String {
        // The id of a package ends with `#NAME@VERSION`, because no folder has the prefix of the crates' names.
        let package = self.package_id.rsplit(['#', '@']).nth(1).unwrap_or_default();
        let Target { name, kind: [kind] } = &self.target;
        match kind.as_str() {
            "lib" => package.to_owned(),
            "test" => format!("{package}::{name}"),
            _ => format!("{package}::{kind}/{name}"),
        }
    }

    fn folder(&self) -> &Path {
        self.manifest_path.parent().unwrap_or(&self.manifest_path)
    }
}

/// Returns the test programs that cargo's output names, each with its tests.
pub(crate) fn read(printed_by_cargo: &str) -> anyhow::Result<Vec<TestProgram>> {
    let mut programs = Vec::new();
    for artifact in test_artifacts(printed_by_cargo) {
        programs.push(TestProgram {
            id: artifact.id(),
            folder: artifact.folder().to_owned(),
            tests: tests_of(&artifact.executable)?,
            executable: artifact.executable,
        });
    }
    Ok(programs)
}

/// Returns the test programs in cargo's output. Its other lines have other members.
fn test_artifacts(printed: &str) -> Vec<Artifact> {
    let artifacts = printed.lines().filter_map(|line| serde_json::from_str::<Artifact>(line).ok());
    artifacts.filter(|artifact| artifact.profile.test).collect()
}

fn tests_of(executable: &Path) -> anyhow::Result<Vec<Test>> {
    let mut reasons = reasons_of_ignored_tests(executable)?;
    let names = list(executable, &[])?.into_iter();
    Ok(names.map(|name| Test { ignored_because: reasons.remove(&name), name }).collect())
}

fn list(executable: &Path, options: &[&str]) -> anyhow::Result<Vec<String>> {
    let listed =
        checkout::output_of(Command::new(executable).args(["--list", "--format=terse"]).args(options))?;
    Ok(listed.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect())
}

fn reasons_of_ignored_tests(executable: &Path) -> anyhow::Result<BTreeMap<String, String>> {
    let ignored = list(executable, &["--ignored"])?;
    if ignored.is_empty() {
        return Ok(BTreeMap::new());
    }
    // Select only the ignored tests, so that the program prints their reasons and runs nothing. Its list of tests does
    // not have the reasons.
    let options = ["--exact", "--format=pretty", "--color=never"];
    let printed = checkout::output_of(Command::new(executable).args(options).args(&ignored))?;
    let mut reasons = BTreeMap::new();
    for name in ignored {
        let beginning = format!("test {name} ... ignored, ");
        let reason = printed.lines().find_map(|line| line.strip_prefix(&beginning));
        let reason = reason.with_context(|| format!("the test {name} is ignored without a reason"))?;
        reasons.insert(name, reason.to_owned());
    }
    Ok(reasons)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn test_programs_have_the_names_that_nextest_gives_them() {
        let line = |kind: &str, is_test: bool| {
            json!({
                "package_id": "path+file:///a@b/crates/cli#charter-cli@0.4.0",
                "manifest_path": "/a@b/crates/cli/Cargo.toml",
                "target": {"name": "one", "kind": [kind]},
                "profile": {"test": is_test},
                "executable": "/a@b/target/debug/deps/one-1234",
            })
        };
        let finished = json!({"reason": "build-finished", "success": true});
        let lines = [line("lib", true), line("test", true), line("bin", true), line("bin", false), finished];
        let printed = lines.map(|line| line.to_string()).join("\n");
        let ids: Vec<_> = test_artifacts(&printed).iter().map(Artifact::id).collect();
        assert_eq!(ids, ["charter-cli", "charter-cli::one", "charter-cli::bin/one"]);
    }

    #[test]
    fn reasons_are_read_from_a_real_test_program() {
        let tests = tests_of(&std::env::current_exe().unwrap()).unwrap();
        let reason_of = |module: &str| {
            tests.iter().find(|test| test.name.starts_with(module)).unwrap().ignored_because.as_deref()
        };
        assert_eq!(reason_of("ci::changes::"), Some("needs git: make test SUITE=ci"));
        assert_eq!(reason_of("test_programs::"), None);
    }
}
