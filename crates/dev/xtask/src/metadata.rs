//! Reads the parts of `cargo metadata` that the checks need. Must not know the rules.

use anyhow::{Context, ensure};
use serde::Deserialize;
use std::{collections::BTreeSet, process::Command};

/// The workspace's crates and everything they are built from.
#[derive(Debug, Clone, Default)]
pub(crate) struct Workspace {
    /// The workspace's own crates.
    pub(crate) crates: Vec<Member>,
    /// The names of all packages that the product is built from, without `bench` and tests.
    pub(crate) built_from: BTreeSet<String>,
}

/// One crate of the workspace.
#[derive(Debug, Clone, Default)]
pub(crate) struct Member {
    pub(crate) name: String,
    /// Its direct dependencies.
    pub(crate) edges: Vec<Edge>,
}

/// One direct dependency.
#[derive(Debug, Clone)]
pub(crate) struct Edge {
    /// The name of the package.
    pub(crate) on: String,
    /// Whether only tests and examples use it.
    pub(crate) dev: bool,
}

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
    kind: Option<String>,
}

/// Runs cargo without network access, and without changing the lock file.
pub(crate) fn read() -> anyhow::Result<Workspace> {
    let metadata = cargo(&["metadata", "--format-version=1", "--no-deps"])?;
    let metadata: Metadata = serde_json::from_slice(&metadata).context("read cargo metadata")?;
    let crates = metadata.packages.into_iter().map(|package| {
        let edges = package.dependencies.into_iter();
        let edges = edges.map(|d| Edge { on: d.name, dev: d.kind.as_deref() == Some("dev") });
        Member { name: package.name, edges: edges.collect() }
    });
    let built_from = ["tree", "--workspace", "--exclude=charter-bench", "--edges=normal,build"];
    let lines = cargo(&[&built_from[..], &["--prefix=none", "--format={p}"]].concat())?;
    let lines = String::from_utf8_lossy(&lines);
    let names = lines.lines().filter_map(|line| line.split(' ').next());
    Ok(Workspace { crates: crates.collect(), built_from: names.map(str::to_owned).collect() })
}

/// Returns what cargo prints.
pub(crate) fn cargo(args: &[&str]) -> anyhow::Result<Vec<u8>> {
    let program = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(program);
    command.args(args).args(["--locked", "--offline"]).current_dir(crate::tree::root());
    let output = command.output().context("run cargo")?;
    ensure!(output.status.success(), "cargo {}: {}", args.join(" "), String::from_utf8_lossy(&output.stderr));
    Ok(output.stdout)
}
