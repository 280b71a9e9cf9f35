//! Keeps the events that a restore does not append, in the data folder and beside the backups. They may be the only
//! record of a revocation, because the restore deletes their stream. A further restore of the same backup reads them.

use super::backup_files::{FilesInPlace, unreadable};
use crate::exit::{Failure, Outcome, ResultExt, error_chain};
use charter_events::{EventJson, Head};
use charter_replace_file::{Access, Replacement, replace_file};
use charter_replay_tools::roll_forward::{Recovery, Sources};
use charter_store::snapshot_files::make_dir;
use std::{
    fs::{self, File},
    io::{self, BufRead, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
};

/// A file in the place of the backups is held in memory. This size has about a million events.
const IN_PLACE_BYTES_MAX: u64 = 768 << 20;

#[derive(Clone, Copy)]
enum Kind {
    /// The events that lacked proof.
    Unproven,
    /// The events of a restore by which the operator abandoned any.
    Abandoned,
    SignedHeads,
}

const KINDS: [Kind; 3] = [Kind::Unproven, Kind::Abandoned, Kind::SignedHeads];

/// The files for the restores of one backup.
pub(super) struct Evidence {
    folder: PathBuf,
    backup: Head,
}

impl Evidence {
    pub(super) fn new(data_folder: &Path, backup: Head) -> Self {
        Self { folder: data_folder.join("lost"), backup }
    }

    fn name(&self, kind: Kind) -> String {
        let ending = match kind {
            Kind::Unproven => ".ndjson",
            Kind::Abandoned => "-abandoned.ndjson",
            Kind::SignedHeads => "-heads.json",
        };
        format!("after-{}-{:.8}{ending}", self.backup.offset, self.backup.hash.to_string())
    }

    fn path(&self, kind: Kind) -> PathBuf {
        self.folder.join(self.name(kind))
    }

    pub(super) fn has_abandoned_events(&self) -> bool {
        self.path(Kind::Abandoned).exists()
    }

    pub(super) fn file_for(&self, recovery: &Recovery) -> PathBuf {
        self.path(if recovery.is_deliberate { Kind::Abandoned } else { Kind::Unproven })
    }

    /// Adds what earlier runs have kept, and returns whether there was anything.
    pub(super) async fn read(&self, files: Option<&FilesInPlace>, sources: &mut Sources) -> Outcome<bool> {
        let mut has_any = false;
        for kind in KINDS {
            let path = self.path(kind);
            if path.exists() {
                let read = File::open(&path).and_then(|file| add(kind, &mut BufReader::new(file), sources));
                read.context(format_args!("read `{}`", path.display()))?;
                has_any = true;
            }
            let Some(files) = files else { continue };
            let name = self.name(kind);
            if let Some(bytes) = files
                .place
                .read_evidence(self.backup.log_id, &name)
                .await
                .map_err(|error| unreadable(&error))?
            {
                add(kind, &mut bytes.as_slice(), sources)
                    .context(format_args!("read the file `…{name}` in `{}`", files.place))?;
                has_any = true;
            }
        }
        Ok(has_any)
    }

    /// Writes the evidence durably into the data folder. It includes what earlier runs have found.
    pub(super) fn keep(&self, recovery: &Recovery) -> io::Result<()> {
        if !recovery.remainder.has_evidence() {
            return Ok(());
        }
        make_dir(&self.folder)?;
        if !recovery.signed_notes().is_empty() {
            replace_file(
                &self.path(Kind::SignedHeads),
                &serde_json::to_vec(recovery.signed_notes())?,
                Access::OwnerOnly,
            )?;
        }
        let file = self.file_for(recovery);
        let mut out = BufWriter::new(Replacement::begin(&file.with_extension("new"), Access::OwnerOnly)?);
        for event in recovery.evidence() {
            // Only a forged payload has line breaks, and they are white space there.
            writeln!(out, "{}", serde_json::to_string(&EventJson::new(&event?)?)?.replace('\n', " "))?;
        }
        out.into_inner().map_err(io::IntoInnerError::into_error)?.finish(&file)
    }

    /// Copies the files of the data folder into the place. Returns the files that are too large for that.
    pub(super) async fn copy_to(&self, files: &FilesInPlace) -> Outcome<Vec<PathBuf>> {
        let mut too_large = Vec::new();
        for kind in KINDS.into_iter().filter(|kind| self.path(*kind).exists()) {
            let path = self.path(kind);
            if fs::metadata(&path)?.len() > IN_PLACE_BYTES_MAX {
                too_large.push(path);
                continue;
            }
            let copied =
                files.place.put_evidence(self.backup.log_id, &self.name(kind), &fs::read(path)?).await;
            copied.map_err(|error| {
                Failure::error(format!("the left-out events can't be kept: {}", error_chain(&error)))
            })?;
        }
        Ok(too_large)
    }
}

fn add(kind: Kind, input: &mut dyn BufRead, sources: &mut Sources) -> io::Result<()> {
    if matches!(kind, Kind::SignedHeads) {
        sources.add_signed_heads(serde_json::from_reader(input)?);
        return Ok(());
    }
    input
        .lines()
        .try_for_each(|line| sources.add_event(&serde_json::from_str::<EventJson<'_>>(&line?)?.into_event()))
}
