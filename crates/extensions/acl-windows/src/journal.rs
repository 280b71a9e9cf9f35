//! What a file server can't remember: each set's managed entries, and the descriptors before and after each apply.
//!
//! Every target has a folder. `N.steps.json` and then `N.json` are written before apply number N changes anything.

use crate::{
    path::ObjectPath,
    steps::{Managed, Steps},
    text::{file_error, read_file, write_file},
};
use charter_acl::Error;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use sha2::{Digest, Sha256};
use std::{
    collections::BTreeMap,
    fs::{self, File, TryLockError},
    io::ErrorKind,
    path::{Path, PathBuf},
};

/// One apply or undo.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Run {
    pub(crate) id: u64,
    pub(crate) set: String,
    pub(crate) at: String,
    pub(crate) by: String,
    pub(crate) reason: Option<String>,
    /// The run that this one reverses.
    pub(crate) undoes: Option<u64>,
    /// The digest of the plan's steps. The run's own steps differ from them if files came or went.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) plan: Option<String>,
    pub(crate) changed_objects: usize,
    pub(crate) is_complete: bool,
}

#[derive(Debug)]
pub(crate) struct Journal {
    folder: PathBuf,
}

impl Journal {
    /// `volume` is the same for all users of one share or file.
    pub(crate) fn new(state: &Path, volume: &str) -> Self {
        let digest: Vec<u8> = Sha256::digest(volume).into_iter().take(8).collect();
        Self { folder: state.join(hex::encode(digest)) }
    }

    /// Keeps other applies of this target out until the returned file is closed.
    pub(crate) fn lock(&self) -> Result<File, Error> {
        let path = self.folder.join("lock");
        let file = fs::create_dir_all(&self.folder).and_then(|()| File::create(&path));
        let file = file.map_err(|error| file_error(&path, error))?;
        match file.try_lock() {
            Ok(()) => Ok(file),
            Err(TryLockError::WouldBlock) => {
                Err(Error::Failed("another apply is changing this target".into()))
            }
            Err(TryLockError::Error(error)) => Err(file_error(&path, error)),
        }
    }

    pub(crate) fn managed(&self, set: &str) -> Result<Managed, Error> {
        Ok(self.read(&managed_file(set)?)?.unwrap_or_default())
    }

    /// Returns the paths on which other sets than `own` manage entries, each with that set.
    pub(crate) fn paths_of_others(&self, own: &str) -> Result<BTreeMap<ObjectPath, String>, Error> {
        let mut paths = BTreeMap::new();
        for set in self.names()?.iter().filter_map(|name| name.strip_prefix("set-")).filter(|set| *set != own)
        {
            paths.extend(self.managed(set)?.paths().map(|path| (path.clone(), set.to_owned())));
        }
        Ok(paths)
    }

    /// Returns all runs, newest first.
    pub(crate) fn runs(&self) -> Result<impl Iterator<Item = Result<Run, Error>>, Error> {
        Ok(self.ids()?.into_iter().rev().map(|id| self.run(id)))
    }

    pub(crate) fn run(&self, id: u64) -> Result<Run, Error> {
        let missing = || Error::Failed(format!("{} has no apply {id}", self.folder.display()));
        self.read(&format!("{id}.json"))?.ok_or_else(missing)
    }

    pub(crate) fn steps(&self, id: u64) -> Result<Steps, Error> {
        let name = format!("{id}.steps.json");
        self.read(&name)?.ok_or_else(|| file_error(&self.folder.join(name), "the file is missing"))
    }

    /// Returns the set's newest run.
    pub(crate) fn last_run(&self, set: &str) -> Result<Option<Run>, Error> {
        self.runs()?.find(|run| !matches!(run, Ok(run) if run.set != set)).transpose()
    }

    pub(crate) fn next_id(&self) -> Result<u64, Error> {
        Ok(self.ids()?.last().map_or(1, |id| id.saturating_add(1)))
    }

    /// Records a run before its first write. Until it is finished, the set manages its old and its new entries, so
    /// that a new plan after an interruption still removes both.
    pub(crate) fn begin(&self, run: &Run, steps: &Steps) -> Result<(), Error> {
        self.write(&format!("{}.steps.json", run.id), steps)?;
        let changed_objects = steps.objects.iter().filter(|step| step.is_change()).count();
        self.write(&format!("{}.json", run.id), &Run { changed_objects, ..run.clone() })?;
        self.write(&managed_file(&run.set)?, &steps.managed_before.union(&steps.managed_after)?)
    }

    pub(crate) fn finish(&self, id: u64, steps: &Steps) -> Result<(), Error> {
        let run = Run { is_complete: true, ..self.run(id)? };
        self.write(&managed_file(&run.set)?, &steps.managed_after)?;
        self.write(&format!("{id}.json"), &run)
    }

    fn ids(&self) -> Result<Vec<u64>, Error> {
        let mut ids: Vec<u64> = self.names()?.iter().filter_map(|name| name.parse().ok()).collect();
        ids.sort_unstable();
        Ok(ids)
    }

    /// Returns the names of the files, without `.json`.
    fn names(&self) -> Result<Vec<String>, Error> {
        let files: Vec<_> = match fs::read_dir(&self.folder).and_then(Iterator::collect) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            files => files.map_err(|error| file_error(&self.folder, error))?,
        };
        let name = |file: &fs::DirEntry| Some(file.file_name().to_str()?.strip_suffix(".json")?.to_owned());
        Ok(files.iter().filter_map(name).collect())
    }

    fn read<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, Error> {
        let path = self.folder.join(name);
        match read_file(&path) {
            Ok(bytes) => serde_json::from_slice(&bytes).map(Some).map_err(|error| file_error(&path, error)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(file_error(&path, error)),
        }
    }

    fn write(&self, name: &str, value: &impl Serialize) -> Result<(), Error> {
        let path = self.folder.join(name);
        let bytes = serde_json::to_vec(value).map_err(|error| file_error(&path, error))?;
        write_file(&path, &bytes).map_err(|error| file_error(&path, error))
    }
}

/// The name comes from a plan file, so it is checked again.
fn managed_file(set: &str) -> Result<String, Error> {
    if !set.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') {
        return Err(Error::Failed(format!("{set:?} is not the name of a set")));
    }
    Ok(format!("set-{set}.json"))
}
