//! Reads signed checkpoints from the files that the command line names.

use crate::exit::{Failure, Outcome, ResultExt, error_chain};
use charter_transparency::{Checkpoint, NOTE_BYTES_MAX, NoteError, SignedNote, VerifierKey};
use std::{
    fs::File,
    io::Read,
    path::{Path, PathBuf},
};

/// The signed checkpoints in these files.
pub(super) struct CheckpointFiles {
    files: Vec<(PathBuf, SignedNote)>,
    /// The checkpoints in them, in the order of the files.
    pub(super) checkpoints: Vec<Checkpoint>,
}

impl CheckpointFiles {
    pub(super) fn read(paths: &[PathBuf]) -> Outcome<Self> {
        let mut new = Self { files: Vec::new(), checkpoints: Vec::new() };
        for path in paths {
            let invalid_checkpoint = |error: NoteError| invalid_checkpoint(path, &error);
            let note: SignedNote = read_text(path, NOTE_BYTES_MAX)?.parse().map_err(invalid_checkpoint)?;
            new.checkpoints.push(Checkpoint::from_note(&note).map_err(invalid_checkpoint)?);
            new.files.push((path.clone(), note));
        }
        Ok(new)
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Returns the first one, if there is any.
    pub(super) fn first(&self) -> Option<&SignedNote> {
        self.files.first().map(|(_, note)| note)
    }

    /// Checks that each checkpoint is signed with the key, and belongs to the key's log.
    pub(super) fn check(&self, key: &VerifierKey) -> Outcome<()> {
        for ((path, note), checkpoint) in self.files.iter().zip(&self.checkpoints) {
            note.check(key).map_err(|error| invalid_checkpoint(path, &error))?;
            if checkpoint.origin != key.name() {
                return Err(invalid_checkpoint(path, &NoteError::NotSigned));
            }
        }
        Ok(())
    }
}

fn invalid_checkpoint(path: &Path, error: &NoteError) -> Failure {
    Failure::error(format!("the checkpoint in `{}` is not valid: {}", path.display(), error_chain(error)))
}

/// Reads the text in a file, up to one byte more than the limit.
pub(super) fn read_text(path: &Path, bytes_max: usize) -> Outcome<String> {
    let mut text = String::new();
    let limit = u64::try_from(bytes_max).unwrap_or(u64::MAX).saturating_add(1);
    let file = File::open(path).context(format_args!("read `{}`", path.display()))?;
    file.take(limit).read_to_string(&mut text).context(format_args!("read `{}`", path.display()))?;
    Ok(text)
}
