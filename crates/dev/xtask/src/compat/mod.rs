//! `cargo xtask compat`: compares what the previous release documented with what this checkout documents. A difference
//! that can break a program passes only if `CHANGELOG.md` has its upgrade step.

mod api;
mod charts;
mod commands;
mod proto;
mod reference;
mod surface;
#[cfg(test)]
mod tests;
mod tokens;
mod wit;

use crate::tree::Tree;
use charter_test_services::{UpgradeStep, files_of_previous_release};
use surface::{Break, Surface};

/// The files that describe the interfaces.
const PATHS: [&str; 7] = [
    "crates/server/openapi.json",
    "docs/reference",
    "*/Chart.yaml",
    "*/values.yaml",
    "*/values.schema.json",
    "*.proto",
    "*.wit",
];

struct Interface {
    read: fn(&Tree) -> anyhow::Result<Surface>,
    /// Whether an upgrade step is about a break. Without this function, no step excuses a break.
    is_named: Option<fn(&Break, &UpgradeStep) -> bool>,
}

const INTERFACES: [Interface; 6] = [
    Interface { read: api::surface, is_named: Some(api::is_named) },
    Interface { read: commands::surface, is_named: Some(commands::is_named) },
    Interface { read: reference::surface, is_named: Some(reference::is_named) },
    Interface { read: charts::surface, is_named: Some(charts::is_named) },
    // Installed modules and deployed actors are stored data, which every later release has to run.
    Interface { read: proto::surface, is_named: None },
    Interface { read: wit::surface, is_named: None },
];

/// Returns a fault for each break that has no upgrade step.
pub(crate) fn check() -> anyhow::Result<Vec<String>> {
    faults(&previous_release()?, &Tree::read()?, &UpgradeStep::read_all()?)
}

fn previous_release() -> anyhow::Result<Tree> {
    Tree::read_folder(files_of_previous_release(&PATHS)?.path())
}

fn faults(previous: &Tree, now: &Tree, steps: &[UpgradeStep]) -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    for Interface { read, is_named } in INTERFACES {
        for broken in read(previous)?.broken_by(&read(now)?) {
            match is_named {
                Some(is_named) if steps.iter().any(|step| is_named(&broken, step)) => {}
                Some(_) => faults.push(format!("{broken}, and no upgrade step of `CHANGELOG.md` names that")),
                None => {
                    faults.push(format!("{broken}, so modules or actors that users have stored would fail"))
                }
            }
        }
    }
    Ok(faults)
}
