//! Runs one suite: installs its tools, compiles what it needs, and runs its tests and steps.

use crate::{
    checkout,
    records::{self, BUILD_STEP, Outcome, TESTS_STEP},
    selection,
    table::{Suite, Table},
    test_programs, without_nextest,
};
use anyhow::Context;
use std::{process::Command, time::Instant};

/// Runs the suite, and leaves the outcome of each test and step in the suite's records.
pub(crate) fn suite(table: &Table, suite: &Suite) -> anyhow::Result<()> {
    println!("\n== {}: {}", suite.name, suite.about);
    records::clear(&suite.name)?;
    let runner = Runner { table, suite };
    if !runner.install_and_build()? {
        return Ok(());
    }
    for step in &suite.before {
        runner.step(step)?;
    }
    if suite.has_rust_tests() {
        runner.rust_tests()?;
    }
    for step in &suite.steps {
        runner.step(step)?;
    }
    Ok(())
}

struct Runner<'a> {
    table: &'a Table,
    suite: &'a Suite,
}

impl Runner<'_> {
    /// Installs the tools while the compiler runs. Returns whether both have succeeded.
    fn install_and_build(&self) -> anyhow::Result<bool> {
        let mut setup = self.recorded("setup");
        setup.args(["tests/tools/setup.sh", "--if-possible"]).args(self.table.tools_of(self.suite));
        let mut installing = setup.spawn().context("start tests/tools/setup.sh")?;
        // A step that needs programs has them built by its own target.
        let built = self.suite.has_rust_tests().then(|| self.make(BUILD_STEP).status()).transpose();
        let installed = installing.wait()?;
        let is_built = built.context("start make")?.is_none_or(|status| status.success());
        Ok(is_built && installed.success())
    }

    /// Runs a target of the Makefile, or records it as skipped if one of its tools is missing.
    fn step(&self, step: &str) -> anyhow::Result<()> {
        let missing = checkout::missing_tools()?;
        if let Some(tool) = self.table.tools_of_step(step).iter().find(|tool| missing.contains_key(*tool)) {
            let skipped = Outcome::Skipped { missing_tool: tool.clone() };
            return records::add_step(&self.suite.name, step, &skipped, 0.0);
        }
        // The records have the outcome.
        self.make(step).status().context("start make")?;
        Ok(())
    }

    fn rust_tests(&self) -> anyhow::Result<()> {
        let mut build = self.command("make");
        let built = checkout::output_of(build.args(["--no-print-directory", "--silent", "test-artifacts"]))?;
        let programs = test_programs::read(&built)?;
        let selections = programs.iter().map(|program| selection::select(self.table, self.suite, program));
        let selections = selections.collect::<anyhow::Result<Vec<_>>>()?;
        if !checkout::missing_tools()?.contains_key("nextest") {
            let mut tests = self.make(TESTS_STEP);
            tests.env("FILTER", selection::nextest_filter(&selections)).status().context("start make")?;
            return Ok(());
        }
        let began = Instant::now();
        let has_passed = without_nextest::run(self.suite, &selections, &|program| self.command(program))?;
        let outcome = if has_passed { Outcome::Passed } else { Outcome::Failed };
        records::add_step(&self.suite.name, TESTS_STEP, &outcome, began.elapsed().as_secs_f64())
    }

    fn make(&self, target: &str) -> Command {
        let mut command = self.recorded(target);
        command.args(["make", "--no-print-directory", "--silent", target]);
        command
    }

    /// Returns a command that runs its further arguments as a step, and records the outcome.
    fn recorded(&self, step: &str) -> Command {
        let mut command = self.command("tests/tools/record.sh");
        command.args(["--step", step]);
        command
    }

    /// Returns a command with the variables that tell the Makefile and the tests what this suite has.
    fn command(&self, program: &str) -> Command {
        let programs = self.suite.programs.iter().map(String::as_str);
        let available: Vec<_> = self.table.tools_of(self.suite).into_iter().chain(programs).collect();
        let mut command = Command::new(program);
        command.env("CHARTER_TEST_RECORDS", records::file_of(&self.suite.name));
        command.env("CHARTER_TEST_TOOLS", available.join(" "));
        command.env("WITH", self.suite.programs.join(" "));
        command.envs(&self.suite.variables);
        command
    }
}
