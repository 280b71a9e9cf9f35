//! The checkout that this program was built from, and the commands that it runs there.

use anyhow::{Context, ensure};
use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(3).map(Path::to_path_buf).unwrap_or_default()
}

/// Returns how to get each tool that `tests/tools/setup.sh` could not provide, by the tool's name.
pub(crate) fn missing_tools() -> anyhow::Result<BTreeMap<String, String>> {
    let folder = root().join("target/tools/missing");
    let mut hints = BTreeMap::new();
    if folder.exists() {
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            hints.insert(entry.file_name().display().to_string(), fs::read_to_string(entry.path())?);
        }
    }
    Ok(hints)
}

/// Returns what a command prints. Fails if the command fails.
pub(crate) fn output_of(command: &mut Command) -> anyhow::Result<String> {
    let output = command.output().with_context(|| format!("start {command:?}"))?;
    ensure!(output.status.success(), "{command:?} failed: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}
