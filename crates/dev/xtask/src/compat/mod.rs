//! `cargo xtask compat`: checks that this build is compatible with earlier ones. Their interfaces are listed in
//! `tests/compat/offered`.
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
use anyhow::Context;
use charter_testkit::{Promises, Surface, promises};
use std::process::Command;

/// The tests that compare interfaces which only other crates can check.
const OTHER_TESTS: &str = "test(/compat/) & !package(charter-xtask)";

const FOLLOWER_EXPORTS: &str = "follower-exports.txt";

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
            file: FOLLOWER_EXPORTS,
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
    faults_of(&interfaces()?)
}

fn faults_of(interfaces: &[Interface]) -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    for Interface { file, now, why } in interfaces {
        let promises = Promises::read(file)?;
        faults.extend(promises.broken_by(now, why));
        if *file == FOLLOWER_EXPORTS {
            faults.extend(undecided_methods_of_policy(&promises.surface, now));
        }
    }
    Ok(faults)
}

/// Returns a fault for each new method of `Policy` that is neither hidden nor promised. The follower exports `Policy`,
/// so the next release would otherwise promise the server's helpers too.
fn undecided_methods_of_policy(promised: &Surface, now: &Surface) -> Vec<String> {
    let methods = now.entries().filter(|entry| entry.starts_with("charter_policy::Policy::"));
    let fault = |method| {
        format!(
            "`{method}` is new: mark it `#[doc(hidden)]` if only the server needs it, or promise it to followers \
             by adding it to `{}/{FOLLOWER_EXPORTS}`",
            promises::FOLDER
        )
    };
    methods.filter(|method| !promised.has(method)).map(fault).collect()
}

/// Runs the tests that compare the other interfaces, and returns whether they pass. They print their faults. With
/// `adds_promises`, they also add this build's interfaces to their lists.
pub(crate) fn run_other_tests(adds_promises: bool) -> anyhow::Result<bool> {
    let mut make = Command::new("make");
    make.current_dir(root()).args(["--silent", "tests", &format!("FILTER={OTHER_TESTS}")]);
    if adds_promises {
        make.env("COMPAT_WRITE", "1");
    }
    Ok(make.status().context("start make")?.success())
}

/// Adds the libraries' interfaces to the lists, unless there are faults. Returns the faults.
pub(crate) fn write() -> anyhow::Result<Vec<String>> {
    let interfaces = interfaces()?;
    let faults = faults_of(&interfaces)?;
    if faults.is_empty() {
        for Interface { file, now, .. } in &interfaces {
            Promises::read(file)?.write(now).with_context(|| format!("write `{file}`"))?;
        }
    }
    Ok(faults)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interfaces_are_compatible_with_earlier_builds() {
        let faults = check().unwrap();
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    }

    #[test]
    fn removed_item_of_each_release_is_reported() {
        // Each item was first offered by another release, from 0.1.0 to 0.5.0.
        let items = [
            "POST /api/v1/check",
            "POST /api/v1/escalations",
            "POST /api/v1/access-reviews",
            "GET /api/v1/ceilings",
            "charter_policy::Policy::has_left",
        ];
        let mut interfaces = interfaces().unwrap();
        for item in items {
            assert!(interfaces.iter_mut().any(|interface| interface.now.remove(item)), "{item}");
        }

        let faults = faults_of(&interfaces).unwrap();

        for item in items {
            assert!(faults.iter().any(|fault| fault.starts_with(&format!("`{item}` is gone"))), "{faults:?}");
        }
    }

    #[test]
    fn new_method_of_policy_is_hidden_or_promised_on_purpose() {
        let promised = Surface::parse("charter_policy::Policy::check");
        let now =
            Surface::parse("charter_policy::Policy::check\ncharter_policy::Policy::new\ncharter_policy::A");

        let faults = undecided_methods_of_policy(&promised, &now);

        assert_eq!(faults.len(), 1);
        assert!(faults[0].starts_with("`charter_policy::Policy::new` is new"), "{faults:?}");
    }
}
