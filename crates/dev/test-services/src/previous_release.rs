//! The files of the previous release, from the history of the clone. `tests/compat/previous-release` names its commit.

use crate::tool::{Tool, checkout};
use anyhow::{Context, ensure};
use std::process::{Command, Stdio};
use tempfile::TempDir;

const COMMIT: &str = include_str!("../../../../tests/compat/previous-release");

/// Returns a temporary folder with the previous release's files. `paths` selects them as git's patterns do.
///
/// # Errors
/// Fails if the clone lacks that release, or if a path matches none of its files.
pub fn files_of_previous_release(paths: &[&str]) -> anyhow::Result<TempDir> {
    Tool::HISTORY.require()?;
    let folder = tempfile::tempdir().context("create a folder for the previous release")?;
    let mut git = Command::new("git");
    git.current_dir(checkout()).args(["archive", COMMIT.trim(), "--"]).args(paths).stdout(Stdio::piped());
    let mut git = git.spawn().context("start git")?;
    let archive = git.stdout.take().context("read the output of git")?;
    let tar = Command::new("tar").arg("-x").current_dir(folder.path()).stdin(archive).status();
    ensure!(git.wait()?.success(), "git could not read the commit {}", COMMIT.trim());
    ensure!(tar.context("start tar")?.success(), "tar could not unpack the previous release");
    Ok(folder)
}
