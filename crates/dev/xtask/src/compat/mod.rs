//! `cargo xtask compat`: checks that this build is compatible with earlier ones. Their interfaces are listed in
//! `tests/compat`, in a folder for each build.
//!
//! The interfaces of the libraries are compared here. Only the program knows its command line, so its own tests compare
//! that, and this command runs them.

mod api;
mod charts;
pub(crate) mod codes;
pub(crate) mod metrics;
mod proto;
mod rust_items;
pub(crate) mod schema;
mod settings_files;
mod tables;
mod tokens;
mod wit;

use crate::tree::{Tree, root};
use anyhow::{Context, ensure};
use charter_testkit::Surface;
use std::{fs, process::Command};

/// The tests that compare interfaces which only other crates can check.
const OTHER_TESTS: &str = "test(/compat/) & !package(charter-xtask)";

/// The file of the earlier interface, this build's interface, and the reason why it must remain compatible.
struct Interface {
    file: &'static str,
    now: Surface,
    why: &'static str,
}

fn interfaces() -> anyhow::Result<Vec<Interface>> {
    let document = serde_json::to_value(charter_http::openapi(charter_server::FEATURES))
        .context("write the API's document")?;
    let tree = Tree::read()?;
    Ok(vec![
        Interface { file: "api.txt", now: api::surface(&document), why: "clients of the API rely on it" },
        Interface {
            file: "codes.txt",
            now: codes::surface(&tree),
            why: "programs decide by this code of a problem what to do",
        },
        Interface { file: "tables.txt", now: tables::surface(), why: "people's SQL queries read it" },
        Interface {
            file: "proto.txt",
            now: proto::surface(&tree)?,
            why: "modules, agents and servers speak it",
        },
        Interface {
            file: "wit.txt",
            now: wit::surface(&tree)?,
            why: "deployed actors were built against it",
        },
        Interface {
            file: "settings-files.txt",
            now: settings_files::surface(&tree)?,
            why: "people's files of settings have it",
        },
        Interface {
            file: "other-metrics.txt",
            now: metrics::surface(&tree),
            why: "dashboards and alarms read it",
        },
        Interface {
            file: "sdk-rust.txt",
            now: rust_items::surface(&tree, rust_items::CLIENT)?,
            why: "programs use it",
        },
        Interface {
            file: "crates.txt",
            now: rust_items::surface(&tree, rust_items::OTHER_LIBRARIES)?,
            why: "programs use it",
        },
        Interface {
            file: "follower-exports.txt",
            now: rust_items::follower_exports(&tree)?,
            why: "programs reach it through the follower",
        },
        Interface {
            file: "exhaustive-types.txt",
            now: rust_items::exhaustive_types(&tree)?,
            why: "a program that lists all variants or fields would no longer compile",
        },
        Interface {
            file: "chart-charter.txt",
            now: charts::surface(&tree, "crates/cli/deploy/chart")?,
            why: "people's files of values rely on it",
        },
        Interface {
            file: "chart-kubernetes.txt",
            now: charts::surface(&tree, "crates/escalation/kubernetes/deploy/chart")?,
            why: "people's files of values rely on it",
        },
    ])
}

/// Returns a fault for each incompatible change of the libraries' interfaces.
pub(crate) fn check() -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    for Interface { file, now, why } in interfaces()? {
        let lists = lists_named(file)?;
        ensure!(!lists.is_empty(), "no folder of `tests/compat` has `{file}`");
        for list in lists {
            let text = fs::read_to_string(root().join(&list)).with_context(|| format!("read `{list}`"))?;
            faults.extend(Surface::parse(&text).broken_by(&now, &format!("{why} ({list})")));
        }
    }
    Ok(faults)
}

/// Returns the path of a list for each earlier build that has it.
fn lists_named(file: &str) -> anyhow::Result<Vec<String>> {
    let mut lists = Vec::new();
    for build in fs::read_dir(root().join("tests/compat")).context("read `tests/compat`")? {
        let build = build?;
        if build.path().join(file).exists() {
            lists.push(format!("tests/compat/{}/{file}", build.file_name().display()));
        }
    }
    lists.sort();
    Ok(lists)
}

/// Runs the tests that compare the other interfaces, and returns whether they pass. They print their faults.
pub(crate) fn run_other_tests() -> anyhow::Result<bool> {
    let mut make = Command::new("make");
    make.current_dir(root()).args(["--silent", "tests", &format!("FILTER={OTHER_TESTS}")]);
    Ok(make.status().context("start make")?.success())
}

/// Writes this build's interfaces to a folder, in the format of `tests/compat`.
pub(crate) fn write(folder: &std::path::Path) -> anyhow::Result<Vec<String>> {
    for Interface { file, now, .. } in interfaces()? {
        fs::write(folder.join(file), now.to_string()).with_context(|| format!("write `{file}`"))?;
    }
    Ok(Vec::new())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interfaces_are_compatible_with_earlier_builds() {
        let faults = check().unwrap();
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    }
}
