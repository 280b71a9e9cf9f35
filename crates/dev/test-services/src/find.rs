//! Finds the programs of the servers. An error names the missing program and how to install it.

use crate::tool::{Tool, installed, path_with_tools};
use anyhow::{Context, bail, ensure};
use std::{
    path::{Path, PathBuf},
    process::Command,
};

/// The oldest version of nats-server that the publisher supports.
const NATS_VERSION_MIN: (u32, u32) = (2, 10);
/// The programs of PostgreSQL that are used.
const POSTGRES_PROGRAMS: &[&str] = &["initdb", "postgres", "psql"];

/// Returns the folder of PostgreSQL's programs: `CHARTER_PG_BIN`, or the one that `pg_config` reports, or the newest of
/// Debian's packages, or one on the path.
///
/// # Errors
/// Fails if PostgreSQL is not installed.
pub fn postgres_bin() -> anyhow::Result<PathBuf> {
    if let Some(folder) = std::env::var_os("CHARTER_PG_BIN").map(PathBuf::from) {
        let missing = POSTGRES_PROGRAMS.iter().find(|name| !folder.join(name).is_file());
        ensure!(
            missing.is_none(),
            "CHARTER_PG_BIN: there is no `{}` in {}",
            missing.unwrap_or(&""),
            folder.display()
        );
        return Ok(folder);
    }
    Tool::POSTGRES.require()?;
    let candidates = pg_config().into_iter().chain(debian()).chain(on_path());
    candidates.into_iter().find(|folder| has_postgres(folder)).context(
        "PostgreSQL is missing: run `make setup`, or set CHARTER_PG_BIN to the folder of its programs",
    )
}

fn has_postgres(folder: &Path) -> bool {
    POSTGRES_PROGRAMS.iter().all(|name| folder.join(name).is_file())
}

fn pg_config() -> Option<PathBuf> {
    let output = Command::new("pg_config").arg("--bindir").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| PathBuf::from(text.trim()))
}

/// Returns the folders of Debian's packages, newest first.
fn debian() -> Vec<PathBuf> {
    let Ok(versions) = std::fs::read_dir("/usr/lib/postgresql") else { return Vec::new() };
    let mut found: Vec<(u32, PathBuf)> = versions
        .flatten()
        .filter_map(|entry| Some((entry.file_name().to_str()?.parse().ok()?, entry.path().join("bin"))))
        .collect();
    found.sort_by_key(|(version, _)| std::cmp::Reverse(*version));
    found.into_iter().map(|(_, folder)| folder).collect()
}

fn on_path() -> Vec<PathBuf> {
    std::env::split_paths(&path_with_tools()).collect()
}

/// Returns the nats-server program: `CHARTER_NATS_SERVER`, or the one that `make` installed in this checkout, or a
/// recent one on the path.
pub(crate) fn nats_server() -> anyhow::Result<PathBuf> {
    if let Some(program) = std::env::var_os("CHARTER_NATS_SERVER").map(PathBuf::from) {
        let version = nats_version(&program).with_context(|| {
            format!("CHARTER_NATS_SERVER: {} does not tell its version", program.display())
        })?;
        ensure!(version >= NATS_VERSION_MIN, "CHARTER_NATS_SERVER: {} is older than 2.10", program.display());
        return Ok(program);
    }
    Tool::NATS.require()?;
    let candidates = on_path().into_iter().map(|folder| folder.join("nats-server"));
    let mut old = None;
    for program in candidates.filter(|program| program.is_file()) {
        match nats_version(&program) {
            Some(version) if version >= NATS_VERSION_MIN => return Ok(program),
            _ => old = old.or(Some(program)),
        }
    }
    let found = old.map(|program| format!(" ({} is too old)", program.display())).unwrap_or_default();
    bail!("nats-server 2.10 or newer is missing{found}: run `make setup`, or set CHARTER_NATS_SERVER")
}

/// Returns the program of SeaweedFS: `CHARTER_SEAWEEDFS`, or the one that `make` installed in this checkout.
pub(crate) fn seaweedfs() -> anyhow::Result<PathBuf> {
    let Some(program) = std::env::var_os("CHARTER_SEAWEEDFS").map(PathBuf::from) else {
        Tool::SEAWEEDFS.require()?;
        return installed("weed");
    };
    // The server runs in its own folder, where a relative path would lead elsewhere.
    program.canonicalize().with_context(|| format!("CHARTER_SEAWEEDFS: {} is missing", program.display()))
}

fn nats_version(program: &Path) -> Option<(u32, u32)> {
    let output = Command::new(program).arg("--version").output().ok()?;
    version_in(&String::from_utf8(output.stdout).ok()?)
}

/// Parses a text such as `nats-server: v2.15.1` to `(2, 15)`.
fn version_in(text: &str) -> Option<(u32, u32)> {
    let (_, version) = text.trim().rsplit_once('v')?;
    let mut parts = version.split('.');
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nats_server_version_is_parsed() {
        for (text, version) in [
            ("nats-server: v2.15.1\n", Some((2, 15))),
            ("nats-server: v2.9.10", Some((2, 9))),
            ("nats-server: v2.11.0-RC.1", Some((2, 11))),
            ("nonsense", None),
            ("", None),
        ] {
            assert_eq!(version_in(text), version, "{text}");
        }
    }
}
