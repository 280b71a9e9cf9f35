//! Keeps the events that a restore does not append in the data folder. They may be the only record of a revocation,
//! because the restore deletes their stream.

use charter_events::{EventJson, Head};
use charter_replace_file::{Access, Replacement, replace_file};
use charter_replay_tools::roll_forward::{Recovery, Sources};
use charter_store::snapshot_files::make_dir;
use std::{
    fs::{self, File},
    io::{self, BufRead, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
};

/// The files for the restores of one backup.
pub(super) struct Evidence {
    /// The events that lacked proof.
    unproven: PathBuf,
    /// The events of a restore by which the operator abandoned any.
    abandoned: PathBuf,
    signed_heads: PathBuf,
}

impl Evidence {
    pub(super) fn new(data_folder: &Path, backup: Head) -> Self {
        let folder = data_folder.join("lost");
        let name = format!("after-{}-{:.8}", backup.offset, backup.hash.to_string());
        Self {
            unproven: folder.join(format!("{name}.ndjson")),
            abandoned: folder.join(format!("{name}-abandoned.ndjson")),
            signed_heads: folder.join(format!("{name}-heads.json")),
        }
    }

    pub(super) fn has_abandoned_events(&self) -> bool {
        self.abandoned.exists()
    }

    pub(super) fn file_for(&self, recovery: &Recovery) -> &Path {
        if recovery.is_deliberate { &self.abandoned } else { &self.unproven }
    }

    /// Adds what earlier runs have kept, and returns whether there were any events.
    pub(super) fn read(&self, sources: &mut Sources) -> io::Result<bool> {
        let files: Vec<_> =
            [&self.unproven, &self.abandoned].into_iter().filter(|file| file.exists()).collect();
        for file in &files {
            for line in BufReader::new(File::open(file)?).lines() {
                sources.add_event(&serde_json::from_str::<EventJson<'_>>(&line?)?.into_event())?;
            }
        }
        if self.signed_heads.exists() {
            sources.add_signed_heads(serde_json::from_slice(&fs::read(&self.signed_heads)?)?);
        }
        Ok(!files.is_empty())
    }

    /// Writes the evidence durably. It includes what earlier runs have found.
    pub(super) fn keep(&self, recovery: &Recovery) -> io::Result<()> {
        if !recovery.remainder.has_evidence() {
            return Ok(());
        }
        let file = self.file_for(recovery);
        file.parent().map(make_dir).transpose()?;
        if !recovery.signed_notes().is_empty() {
            replace_file(
                &self.signed_heads,
                &serde_json::to_vec(recovery.signed_notes())?,
                Access::OwnerOnly,
            )?;
        }
        let mut out = BufWriter::new(Replacement::begin(&file.with_extension("new"), Access::OwnerOnly)?);
        for event in recovery.evidence() {
            // Only a forged payload has line breaks, and they are white space there.
            writeln!(out, "{}", serde_json::to_string(&EventJson::new(&event?)?)?.replace('\n', " "))?;
        }
        out.into_inner().map_err(io::IntoInnerError::into_error)?.finish(file)
    }
}
