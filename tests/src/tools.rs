//! Third-party programs that the tests run.

use anyhow::{Context, ensure};
use std::{
    path::{Path, PathBuf},
    process::Command,
};

/// The Python interpreter that has them installed: `CHARTER_TEST_PYTHON`, or the one that `make` installs in this
/// checkout.
pub fn python() -> PathBuf {
    let default_path = || Path::new(env!("CARGO_MANIFEST_DIR")).join("../.venv/bin/python3");
    std::env::var_os("CHARTER_TEST_PYTHON").map_or_else(default_path, PathBuf::from)
}

fn require_file(program: PathBuf) -> anyhow::Result<PathBuf> {
    ensure!(
        program.is_file(),
        "`{}` is missing: install it with `make need-checks`, or name a Python that has it in CHARTER_TEST_PYTHON",
        program.display()
    );
    Ok(program)
}

/// Prepares `schemathesis`, which generates requests from an OpenAPI document. It is installed beside the Python
/// interpreter.
///
/// # Errors
/// Fails if it is not installed. The error says how to install it.
pub fn schemathesis() -> anyhow::Result<Command> {
    let settings = Path::new(env!("CARGO_MANIFEST_DIR")).join("tools/schemathesis.toml");
    let mut command = Command::new(require_file(python().with_file_name("schemathesis"))?);
    command.arg("--config-file").arg(settings);
    Ok(command)
}

/// Prepares the script that checks the SCIM routes of a server with a third-party client.
///
/// # Errors
/// Fails if Python is not installed. The error says how to install it.
pub fn scim_check() -> anyhow::Result<Command> {
    let mut command = Command::new(require_file(python())?);
    command.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tools/scim_check.py"));
    Ok(command)
}

/// Returns the variables with which libfaketime shifts the clock of a program.
pub fn wrong_clock(offset: &str) -> anyhow::Result<[(&'static str, String); 3]> {
    let library = Command::new("faketime").args(["-m", "now", "printenv", "LD_PRELOAD"]).output()?.stdout;
    Ok([
        ("LD_PRELOAD", str::from_utf8(&library)?.trim().to_owned()),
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
