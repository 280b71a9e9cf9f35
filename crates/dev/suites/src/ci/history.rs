//! What earlier runs of CI in this checkout have found out about each suite.

use crate::checkout;
use anyhow::Context;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::PathBuf,
};

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct History {
    /// The latest green run of each suite, by the suite's name.
    pub(super) green: BTreeMap<String, GreenRun>,
    /// The suites that have failed, and have not been green since.
    pub(super) failed: BTreeSet<String>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct GreenRun {
    pub(super) commit: String,
    /// In seconds since 1970.
    pub(super) ended_at: u64,
    pub(super) seconds: u64,
}

fn file() -> PathBuf {
    checkout::root().join("target/suite-history.json")
}

impl History {
    pub(super) fn read() -> anyhow::Result<Self> {
        if !file().exists() {
            return Ok(Self::default());
        }
        serde_json::from_slice(&fs::read(file())?).with_context(|| format!("read {}", file().display()))
    }

    pub(super) fn write(&self) -> anyhow::Result<()> {
        // A run that is killed must not leave half a file to the next run.
        let new = file().with_extension("new");
        fs::write(&new, serde_json::to_vec_pretty(self)?)?;
        fs::rename(new, file()).with_context(|| format!("write {}", file().display()))
    }
}
