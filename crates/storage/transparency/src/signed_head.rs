//! A signed statement of where a log ends. Each event's hash covers its predecessor's, so the statement proves the
//! whole chain to a restore. Unlike a checkpoint, it needs no tree, and so a server can sign it from its first second.

use crate::note::{NoteError, SignedNote, Signer, VerifierKey};
use charter_events::{Hash, LogId, Offset};

/// The same key signs checkpoints. This first line is no log's origin, so neither text passes as the other.
const FIRST_LINE: &str = "charter head v1";

/// The last event of a log at some moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SignedHead {
    pub log_id: LogId,
    pub offset: Offset,
    pub hash: Hash,
}

impl SignedHead {
    /// Signs the head.
    pub fn sign(&self, signer: &Signer) -> SignedNote {
        signer.sign(format!("{FIRST_LINE}\n{}\n{}\n{}\n", self.log_id, self.offset.get(), self.hash))
    }

    /// Reads the head in a note that this key has signed.
    ///
    /// # Errors
    /// [`NoteError`], if the key has not signed the note, or if the note states something else.
    pub fn verified(note: &str, key: &VerifierKey) -> Result<Self, NoteError> {
        let note: SignedNote = note.parse()?;
        note.check(key)?;
        Self::from_text(note.text()).ok_or(NoteError::Malformed("it does not state the head of a log"))
    }

    fn from_text(text: &str) -> Option<Self> {
        let lines: Vec<&str> = text.lines().collect();
        let &[FIRST_LINE, log_id, offset, hash] = lines.as_slice() else { return None };
        let offset = Offset::new(offset.parse().ok()?)?;
        Some(Self { log_id: log_id.parse().ok()?, offset, hash: hash.parse().ok()? })
    }
}
