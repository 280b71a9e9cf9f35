//! Runs the Rust tests on a machine that lacks nextest, which would take minutes to compile. `cargo test` can't take
//! its place: it can't select tests by their program, and the records need a process for each test.

use crate::{
    checkout,
    selection::Selection,
    table::{Kind, Suite},
    test_programs::TestProgram,
};
use anyhow::Context;
use std::{
    process::{Command, Stdio},
    sync::atomic::{AtomicUsize, Ordering},
    thread,
};

/// Returns a command that has the variables of the running suite.
pub(crate) type CommandOfSuite<'a> = dyn Fn(&str) -> Command + Sync + 'a;

struct Test<'a> {
    program: &'a TestProgram,
    name: &'a str,
}

/// Runs the tests of a suite. Returns whether none has failed.
pub(crate) fn run(
    suite: &Suite,
    selections: &[Selection<'_>],
    command: &CommandOfSuite<'_>,
) -> anyhow::Result<bool> {
    let mut tests = Vec::new();
    for Selection { program, chosen, .. } in selections {
        tests.extend(chosen.iter().map(|name| Test { program, name }));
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

fn run_test(test: &Test<'_>, command: &CommandOfSuite<'_>) -> anyhow::Result<bool> {
    let program = &test.program.id;
    // Some tests open two thousand connections. Where the limit can't be raised, they say that they ran out of files.
    let mut recorded = command("bash");
    recorded.args(["-c", r#"ulimit -Sn 4096 2>/dev/null; exec "$@""#, "bash"]);
    recorded.arg(checkout::root().join("tests/tools/record.sh")).arg(&test.program.executable);
    recorded
        .args(["--exact", test.name, "--include-ignored", "--nocapture"])
        .current_dir(&test.program.folder);
    recorded.env("NEXTEST_BINARY_ID", program).env("NEXTEST_TEST_NAME", test.name);
    recorded.env("CARGO_MANIFEST_DIR", &test.program.folder);
    let output = recorded.stdin(Stdio::null()).output().context("start a test")?;
    if output.status.success() {
        println!("done  {program} {}", test.name);
    } else {
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        println!("FAIL  {program} {}\n{printed}", test.name);
    }
    Ok(output.status.success())
}
