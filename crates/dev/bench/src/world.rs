//! One size of the workload, with the files that its measurements share.

use crate::questions::Workload;
use anyhow::Context;
use charter_testkit::workload::Size;
use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};
use tempfile::TempDir;

/// How to measure.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// What the workloads follow from
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// Where the report and the files it needs go. Commits are measured on its disk
    #[arg(long, default_value = "target/bench")]
    pub(crate) folder: PathBuf,
    /// How often to repeat each measurement of a server or a database
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..))]
    pub(crate) repeats: u8,
    /// Databases for the replay and the tables
    #[arg(long = "database", value_delimiter = ',', default_value = "sqlite,postgres")]
    pub(crate) databases: Vec<DatabaseKind>,
    /// The program of Cerbos. Without it, Cerbos is not measured
    #[arg(long, value_name = "FILE")]
    pub(crate) cerbos: Option<PathBuf>,
    /// The program of OpenFGA, for the part `documents`. Without it, OpenFGA is not measured
    #[arg(long, value_name = "FILE")]
    pub(crate) openfga: Option<PathBuf>,
    /// The program of SpiceDB, for the part `documents`. Without it, SpiceDB is not measured
    #[arg(long, value_name = "FILE")]
    pub(crate) spicedb: Option<PathBuf>,
    /// The events of the young installation in the part `aging`. The old installation has ten times as many
    #[arg(long, value_name = "COUNT", default_value_t = 300_000)]
    pub(crate) aging_events: u64,
    /// The program that the part `aging` measures, in place of the `charter` beside this program
    #[arg(long, value_name = "FILE")]
    pub(crate) aging_program: Option<PathBuf>,
    /// Keep the generated logs, and use those that an earlier run with the same seed kept
    #[arg(long)]
    pub(crate) keep: bool,
}

/// A database that Charter stores its log in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum DatabaseKind {
    Sqlite,
    Postgres,
}

/// RBAC-W at one size.
pub(crate) struct World<'a> {
    pub(crate) name: String,
    pub(crate) size: Size,
    pub(crate) folder: PathBuf,
    pub(crate) options: &'a Options,
}

impl<'a> World<'a> {
    /// Returns the world of a size's name.
    pub(crate) fn new(name: &str, options: &'a Options) -> anyhow::Result<Self> {
        let size = name.parse().map_err(|error| anyhow::anyhow!("size `{name}`: {error}"))?;
        let name = name.to_uppercase();
        let folder = options.folder.join(&name);
        fs::create_dir_all(&folder).with_context(|| format!("create {}", folder.display()))?;
        Ok(Self { name, size, folder, options })
    }

    /// Returns the events and questions.
    pub(crate) fn workload(&self) -> Workload {
        Workload::rbac(self.size, self.options.seed)
    }

    /// Removes the generated folders, unless they are to be kept.
    pub(crate) fn clear(&self) -> anyhow::Result<()> {
        for folder in ["log", "installation"].map(|name| self.folder.join(name)) {
            if !self.options.keep && folder.exists() {
                fs::remove_dir_all(folder)?;
            }
        }
        Ok(())
    }

    /// Returns a folder that is filled at its first use. It gets its name only when it is complete.
    pub(crate) fn once(
        &self,
        name: &str,
        fill: impl FnOnce(&Path) -> anyhow::Result<()>,
    ) -> anyhow::Result<PathBuf> {
        let folder = self.folder.join(name);
        if !folder.exists() {
            let unfinished = self.private_folder()?;
            fill(unfinished.path())?;
            fs::rename(unfinished.keep(), &folder)?;
        }
        Ok(folder)
    }

    /// Returns a temporary copy of a folder.
    pub(crate) fn copy_of(&self, folder: &Path) -> anyhow::Result<TempDir> {
        let copy = self.private_folder()?;
        copy_folder(folder, copy.path())?;
        Ok(copy)
    }

    /// Returns a temporary folder that only its owner may read, as a data folder requires.
    pub(crate) fn private_folder(&self) -> anyhow::Result<TempDir> {
        let private = std::os::unix::fs::PermissionsExt::from_mode(0o700);
        Ok(tempfile::Builder::new().permissions(private).tempdir_in(&self.folder)?)
    }
}

/// Copies a folder, and waits for the disk, so that writing the copy slows no measurement.
pub(crate) fn copy_folder(from: &Path, to: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            fs::create_dir(&target)?;
            fs::set_permissions(&target, entry.metadata()?.permissions())?;
            copy_folder(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), &target)?;
            File::open(&target)?.sync_all()?;
        }
    }
    Ok(())
}
