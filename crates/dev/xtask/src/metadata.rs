//! Reads the parts of `cargo metadata` that the checks need. Must not know the rules.

use anyhow::{Context, ensure};
use serde::Deserialize;
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    process::Command,
};

/// The workspace's crates and everything they are built from.
#[derive(Debug, Clone, Default)]
pub(crate) struct Workspace {
    pub(crate) crates: Vec<Member>,
    /// The names of all packages that the product is built from, without `bench` and tests.
    pub(crate) built_from: BTreeSet<String>,
}

impl Workspace {
    pub(crate) fn member(&self, name: &str) -> Option<&Member> {
        self.crates.iter().find(|member| member.name == name)
    }
}

/// One crate of the workspace.
#[derive(Debug, Clone, Default)]
pub(crate) struct Member {
    pub(crate) name: String,
    /// The path from the root of the checkout.
    pub(crate) folder: String,
    /// A pure crate has a `clippy.toml` that forbids I/O, clocks and randomness.
    pub(crate) is_pure: bool,
    pub(crate) edges: Vec<Edge>,
}

impl Member {
    pub(crate) fn is_in(&self, folder: &str) -> bool {
        Path::new(&self.folder).starts_with(folder)
    }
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
    workspace_root: PathBuf,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    manifest_path: PathBuf,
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
        let folder = package.manifest_path.parent().unwrap_or(&metadata.workspace_root);
        let is_pure = folder.join("clippy.toml").exists();
        let folder = folder.strip_prefix(&metadata.workspace_root).unwrap_or(folder).display().to_string();
        Member { name: package.name, folder, is_pure, edges: edges.collect() }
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
