//! Runs the tests as `tests/suites.toml` divides them. The Makefile calls this program, and each of its steps is a
//! target of the Makefile.
//!
//! Owns which tests run, and the report on them. Must not depend on the product: it is built first, and starts the
//! build of everything else.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command prints its results")]

mod checkout;
mod ci;
mod failed_tests;
mod pattern;
mod records;
mod report;
mod run;
mod selection;
mod table;
mod test_programs;
mod without_nextest;

use anyhow::bail;
use report::{Report, SuiteRun};
use std::process::ExitCode;
use table::{Kind, Suite, Table};

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match run_command(&arguments) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Returns whether all that ran has passed.
fn run_command(arguments: &[&str]) -> anyhow::Result<bool> {
    std::env::set_current_dir(checkout::root())?;
    let table = Table::read()?;
    match arguments {
        ["one", name] => run_suites(&table, &[table.suite(name)?]),
        ["all"] => {
            let suites: Vec<_> = table.suites.iter().filter(|suite| suite.kind != Kind::Long).collect();
            run_suites(&table, &suites)
        }
        ["ci", seconds_used] => ci::run(&table, seconds_used.parse()?),
        _ => bail!("usage: suites one NAME | all | ci SECONDS_USED"),
    }
}

fn run_suites(table: &Table, suites: &[&Suite]) -> anyhow::Result<bool> {
    let mut runs = Vec::new();
    for suite in suites {
        run::suite(table, suite)?;
        runs.push(SuiteRun { suite, records: records::read(&suite.name)?, was_ended: false });
    }
    let report = Report { runs, hints: checkout::missing_tools()?, may_skip: true };
    let mut lines = report.times();
    // After a single suite, the list of all the others would only hide its result.
    if suites.iter().any(|suite| suite.kind == Kind::Basic) {
        lines.extend(report.left_out(table));
    }
    lines.extend(report.verdict());
    println!("\n{}", lines.join("\n"));
    Ok(report.has_passed())
}
