//! Runs the Rust tests on a machine that lacks nextest, which would take minutes to compile. `cargo test` can't take
//! its place: it can't select tests by their program, and the records need a process for each test.

use crate::{
    checkout,
    table::{Kind, Suite, Table},
};
use anyhow::Context;
use serde::Deserialize;
use std::{
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::atomic::{AtomicUsize, Ordering},
    thread,
};

/// Returns a command that has the variables of the running suite.
pub(crate) type CommandOfSuite<'a> = dyn Fn(&str) -> Command + Sync + 'a;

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

struct Test<'a> {
    program: &'a Artifact,
    name: String,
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

/// Runs the tests of a suite. Returns whether none has failed.
pub(crate) fn run(table: &Table, suite: &Suite, command: &CommandOfSuite<'_>) -> anyhow::Result<bool> {
    let built =
        checkout::output_of(command("make").args(["--no-print-directory", "--silent", "test-artifacts"]))?;
    let programs = test_programs(&built);
    let mut tests = Vec::new();
    for program in &programs {
        let listed =
            checkout::output_of(Command::new(&program.executable).args(["--list", "--format=terse"]))?;
        let names = listed.lines().filter_map(|line| line.strip_suffix(": test"));
        let chosen = names.filter(|name| table.has_test(suite, &format!("{} {name}", program.id())));
        tests.extend(chosen.map(|name| Test { program, name: name.to_owned() }));
    }
    anyhow::ensure!(!tests.is_empty(), "cargo has built no test of the suite {}", suite.name);

    // Other suites have tests that must run alone, and only the settings of nextest say which.
    let at_once = if suite.kind == Kind::Basic { thread::available_parallelism()?.get() + 1 } else { 1 };
    println!("Running {} tests without nextest, {at_once} at a time.", tests.len());
    let next = AtomicUsize::new(0);
    let work = || -> anyhow::Result<bool> {
        let mut has_passed = true;
        while let Some(test) = tests.get(next.fetch_add(1, Ordering::Relaxed)) {
            has_passed &= run_test(test, command)?;
        }
        Ok(has_passed)
    };
    thread::scope(|scope| {
        let workers: Vec<_> = (0..at_once).map(|_| scope.spawn(work)).collect();
        let mut has_passed = true;
        for worker in workers {
            has_passed &= worker.join().ok().context("a thread that runs tests has panicked")??;
        }
        Ok(has_passed)
    })
}

/// Returns the test programs in cargo's output. Its other lines have other members.
fn test_programs(printed: &str) -> Vec<Artifact> {
    let artifacts = printed.lines().filter_map(|line| serde_json::from_str::<Artifact>(line).ok());
    artifacts.filter(|artifact| artifact.profile.test).collect()
}

fn run_test(test: &Test<'_>, command: &CommandOfSuite<'_>) -> anyhow::Result<bool> {
    let program = test.program.id();
    // Some tests open two thousand connections. Where the limit can't be raised, they say that they ran out of files.
    let mut recorded = command("bash");
    recorded.args(["-c", r#"ulimit -Sn 4096 2>/dev/null; exec "$@""#, "bash"]);
    recorded.arg(checkout::root().join("tests/tools/record.sh")).arg(&test.program.executable);
    recorded.args(["--exact", &test.name, "--nocapture"]).current_dir(test.program.folder());
    recorded.env("NEXTEST_BINARY_ID", &program).env("NEXTEST_TEST_NAME", &test.name);
    recorded.env("CARGO_MANIFEST_DIR", test.program.folder());
    let output = recorded.stdin(Stdio::null()).output().context("start a test")?;
    if output.status.success() {
        println!("done  {program} {}", test.name);
    } else {
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        println!("FAIL  {program} {}\n{printed}", test.name);
    }
    Ok(output.status.success())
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
        let ids: Vec<_> = test_programs(&printed).iter().map(Artifact::id).collect();
        assert_eq!(ids, ["charter-cli", "charter-cli::one", "charter-cli::bin/one"]);
    }
}
