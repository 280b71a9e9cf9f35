//! Third-party programs that the tests run.

use anyhow::Context;
use charter_test_services::{Tool, installed};
use std::{
    path::{Path, PathBuf},
    process::Command,
};

/// The Python interpreter that has the clients of the API: `CHARTER_TEST_PYTHON`, or the one of `make setup`.
///
/// # Errors
/// Fails if it is not installed.
pub fn python() -> anyhow::Result<PathBuf> {
    Tool::API_CLIENTS.require()?;
    let named = std::env::var_os("CHARTER_TEST_PYTHON").map(PathBuf::from);
    named.map_or_else(|| installed("python-with-clients"), Ok)
}

/// Prepares `schemathesis`, which generates requests from an OpenAPI document.
///
/// # Errors
/// Fails if it is not installed. The error says how to install it.
pub fn schemathesis() -> anyhow::Result<Command> {
    let settings = Path::new(env!("CARGO_MANIFEST_DIR")).join("tools/schemathesis.toml");
    let mut command = Command::new(python()?);
    command.args(["-c", "from schemathesis.cli import schemathesis; schemathesis()"]);
    command.arg("--config-file").arg(settings);
    Ok(command)
}

/// Prepares the script that checks the SCIM routes of a server with a third-party client.
///
/// # Errors
/// Fails if Python is not installed. The error says how to install it.
pub fn scim_check() -> anyhow::Result<Command> {
    let mut command = Command::new(python()?);
    command.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tools/scim_check.py"));
    Ok(command)
}

/// Returns the variables with which libfaketime shifts the clock of a program.
pub fn wrong_clock(offset: &str) -> anyhow::Result<[(&'static str, String); 3]> {
    Tool::FAKETIME.require()?;
    let unpacked = Tool::FAKETIME.folder().join("libfaketimeMT.so.1");
    let library = if unpacked.exists() {
        unpacked.display().to_string()
    } else {
        let printed = Command::new("faketime").args(["-m", "now", "printenv", "LD_PRELOAD"]).output()?.stdout;
        str::from_utf8(&printed)?.trim().to_owned()
    };
    Ok([
        ("LD_PRELOAD", library),
        ("FAKETIME", offset.to_owned()),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
    ])
}

/// Returns the block of a page in `docs` whose first line is a comment that begins with this name.
///
/// # Errors
/// Fails if there is none.
pub fn documented_file(page: &str, name: &str) -> anyhow::Result<String> {
    let text = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs").join(page))?;
    let mut blocks = text.split("```").filter_map(|block| Some(block.split_once('\n')?.1));
    let found = blocks.find(|block| block.starts_with(&format!("# {name}")));
    found.map(str::to_owned).with_context(|| format!("{page} has no `{name}`"))
}

/// A process that is killed when this is dropped.
pub struct Background(pub std::process::Child);

impl Drop for Background {
    fn drop(&mut self) {
        // This fails if the process has exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
