//! A wall clock that a test sets while its programs run, by libfaketime. Their monotonic clock stays right.

use std::{fs, path::PathBuf};

/// The wall clock of the programs that get its variables.
#[derive(Debug)]
pub struct SettableClock {
    folder: tempfile::TempDir,
}

impl SettableClock {
    /// Creates a clock that is right.
    ///
    /// # Errors
    /// Fails if its file can't be written.
    pub fn new() -> anyhow::Result<Self> {
        let clock = Self { folder: tempfile::tempdir()? };
        clock.set_offset(0)?;
        Ok(clock)
    }

    /// Returns the variables that give a program this clock.
    ///
    /// # Errors
    /// Fails if libfaketime is not installed.
    pub fn variables(&self) -> anyhow::Result<Vec<(&'static str, String)>> {
        let mut variables = crate::tools::wrong_clock("+0")?.to_vec();
        variables.retain(|(name, _)| *name != "FAKETIME");
        variables.push(("FAKETIME_TIMESTAMP_FILE", self.file().display().to_string()));
        // The library reads the file again after this many seconds.
        variables.push(("FAKETIME_CACHE_DURATION", "1".to_owned()));
        Ok(variables)
    }

    /// Makes the clock wrong by some seconds. Programs see that within two seconds.
    ///
    /// # Errors
    /// Fails if its file can't be written.
    pub fn set_offset(&self, seconds: i64) -> anyhow::Result<()> {
        let next = self.folder.path().join("next");
        fs::write(&next, format!("{seconds:+}\n"))?;
        Ok(fs::rename(next, self.file())?)
    }

    fn file(&self) -> PathBuf {
        self.folder.path().join("offset")
    }
}
