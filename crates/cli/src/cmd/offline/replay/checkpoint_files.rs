//! Reads signed checkpoints from the files that the command line names.

use crate::exit::{Failure, Outcome, ResultExt, error_chain};
use charter_replay_tools::verify::ReplacedKey;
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

    /// Checks that each checkpoint is signed with one of the keys, and belongs to that key's log.
    pub(super) fn check(&self, keys: &[VerifierKey]) -> Outcome<()> {
        for ((path, note), checkpoint) in self.files.iter().zip(&self.checkpoints) {
            let of_log = keys.iter().filter(|key| key.name() == checkpoint.origin);
            let checked =
                of_log.map(|key| note.check(key)).find(|result| *result != Err(NoteError::NotSigned));
            checked.unwrap_or(Err(NoteError::NotSigned)).map_err(|error| invalid_checkpoint(path, &error))?;
        }
        Ok(())
    }

    /// Returns how many checkpoints have the signature of a replaced key. Fails if such a key has signed more than the
    /// events before its replacement: no server does that.
    pub(super) fn check_replaced(&self, replaced_keys: &[ReplacedKey]) -> Outcome<usize> {
        let mut count = 0;
        for ((path, note), checkpoint) in self.files.iter().zip(&self.checkpoints) {
            let has_signed = |replaced: &&ReplacedKey| {
                replaced.verifier_key.parse::<VerifierKey>().is_ok_and(|key| note.check(&key).is_ok())
            };
            let Some(replaced) = replaced_keys.iter().find(has_signed) else { continue };
            if checkpoint.size >= replaced.at.get() {
                return Err(Failure::error(format!(
                    "the checkpoint in `{}` is not valid: it covers {} events, and its key was replaced at offset {}",
                    path.display(),
                    checkpoint.size,
                    replaced.at
                ))
                .hint("no server has signed it, so the replaced key has leaked"));
            }
            count += 1;
        }
        Ok(count)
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
    // A file that was mailed, or saved on Windows, says the same. No signed text has a carriage return.
    Ok(text.trim_start_matches('\u{feff}').replace("\r\n", "\n"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::{Hash, Offset};
    use charter_store::Key32;
    use charter_transparency::Signer;

    #[test]
    fn replaced_key_vouches_only_for_events_before_its_replacement() {
        let signer = |seed| Signer::new("log", &Key32::new([seed; 32]));
        let replaced = [ReplacedKey {
            verifier_key: signer(1).verifier_key().to_string(),
            at: Offset::new(10).unwrap(),
        }];
        let check = |seed, size| {
            let checkpoint = Checkpoint { origin: "log".to_owned(), size, root: Hash::ZERO };
            let files = vec![(PathBuf::new(), checkpoint.sign(&signer(seed)))];
            CheckpointFiles { files, checkpoints: vec![checkpoint] }.check_replaced(&replaced).ok()
        };

        assert_eq!(check(1, 9), Some(1));
        assert_eq!(check(1, 10), None);
        assert_eq!(check(2, 10), Some(0));
    }
}
