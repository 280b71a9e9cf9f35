//! The workspace's own checks and generators: `cargo xtask layers | tidy | schemas | openapi | asyncapi | manual |
//! compat | services`.
//!
//! Owns the checks of the whole source tree. Must know nothing of the product but its schemas and its API document.
//! Each check is also a test, so CI needs no further step.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command prints its results")]

mod asyncapi;
mod compat;
mod frozen_schemas;
mod guarantees;
mod layers;
mod links;
mod manual;
mod metadata;
mod module_cycles;
mod openapi;
mod readers;
mod schemas;
mod shared_build;
mod targets;
mod tidy;
mod tree;
mod tuples;

use clap::{Parser, Subcommand};
use std::process::ExitCode;

#[derive(Parser)]
#[command(name = "cargo xtask", about = "Checks and generators of the workspace")]
struct Cli {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Fail on a dependency against the order of the layers, on cycles of modules, and on crates that compile twice.
    Layers,
    /// Fail on files that break the rules of the house, and list those that grow too long.
    Tidy,
    /// Write `event-schemas/`: one JSON Schema for each version of each event type, and the index.
    Schemas {
        /// Write nothing; fail when a file is not what would be written.
        #[arg(long)]
        check: bool,
        /// Freeze every version that is not yet: from now on it may gain optional members only.
        #[arg(long, conflicts_with = "check")]
        freeze: bool,
    },
    /// Write `crates/server/openapi.json`.
    Openapi {
        /// Write nothing; fail when the file is not what would be written.
        #[arg(long)]
        check: bool,
    },
    /// Write `event-schemas/asyncapi.yaml`.
    Asyncapi {
        /// Write nothing; fail when the file is not what would be written.
        #[arg(long)]
        check: bool,
    },
    /// Write the manual's tables of permissions, events, errors, routes, metrics and limits.
    Manual {
        /// Write nothing; fail when a table is outdated, or something is not listed.
        #[arg(long)]
        check: bool,
    },
    /// Fail when something that the previous release documented has changed without a step in the changelog.
    Compat,
    /// Start a PostgreSQL and a NATS server on loopback, and print their URLs or run a command with them.
    Services(charter_test_services::Arguments),
}

fn main() -> ExitCode {
    run(Cli::parse().task).unwrap_or_else(|error| {
        eprintln!("error: {}", error.chain().map(ToString::to_string).collect::<Vec<_>>().join(": "));
        ExitCode::FAILURE
    })
}

/// Returns success if there are no faults.
fn run(task: Task) -> anyhow::Result<ExitCode> {
    let passed = match task {
        Task::Layers => report("layers", &[layers::check_workspace()?, shared_build::check()?].concat()),
        Task::Tidy => {
            let tree = tree::Tree::read()?;
            for file in tidy::long_files(&tree) {
                println!("tidy: growing long: {file}");
            }
            report("tidy", &[tidy::check(&tree), targets::check(&tree)?].concat())
        }
        Task::Schemas { check: true, .. } => report("schemas", &schemas::check()?),
        Task::Schemas { freeze, .. } => {
            let task = if freeze { schemas::Task::Freeze } else { schemas::Task::Write };
            report("schemas", &schemas::write(task)?)
        }
        Task::Openapi { check: true } => report("openapi", &openapi::check()?),
        Task::Openapi { check: false } => report("openapi", &openapi::write()?),
        Task::Asyncapi { check: true } => report("asyncapi", &asyncapi::check()?),
        Task::Asyncapi { check: false } => report("asyncapi", &asyncapi::write()?),
        Task::Manual { check: true } => report("manual", &manual::check()?),
        Task::Manual { check: false } => report("manual", &manual::write()?),
        Task::Compat => report("compat", &compat::check()?),
        Task::Services(arguments) => return charter_test_services::run(&arguments),
    };
    Ok(if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Prints one line for each fault. Returns whether there is none.
fn report(task: &str, faults: &[String]) -> bool {
    for fault in faults {
        println!("{task}: {fault}");
    }
    match faults.len() {
        0 => println!("{task}: good"),
        count => println!("{task}: {count} fault(s)"),
    }
    faults.is_empty()
}
