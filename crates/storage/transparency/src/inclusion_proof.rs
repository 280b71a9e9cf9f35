//! A self-contained proof of inclusion as text (C2SP `tlog-proof`): the event's record, its index, the path to the
//! root, and a signed checkpoint with that root. To verify it, only the log's public key is needed.

use crate::{
    checkpoint::Checkpoint,
    note::{NOTE_BYTES_MAX, NoteError, SignedNote, VerifierKey},
    proof::{ProofError, check_inclusion},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use charter_events::Hash;
use sha2::{Digest, Sha256};
use std::{fmt, str::FromStr};

/// The longest proof that is accepted, in bytes.
pub const PROOF_BYTES_MAX: usize = NOTE_BYTES_MAX + 64 * 1024;

const FIRST_LINE: &str = "c2sp.org/tlog-proof@v1";
/// The longest path in a tree of 2⁶³ leaves.
const PATH_MAX: usize = 63;
const WRONG: NoteError =
    NoteError::Malformed("a proof must have `c2sp.org/tlog-proof@v1`, extra, index, hashes and a checkpoint");

/// Why a proof is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InclusionProofError {
    /// The checkpoint is malformed or not signed by the log's key.
    #[error("the checkpoint is not valid: {0}")]
    Note(#[from] NoteError),
    /// The record is not in the signed tree.
    #[error(transparent)]
    Proof(#[from] ProofError),
}

/// A self-contained proof that an event is in a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InclusionProof {
    /// The event's canonical record; SHA-256(0x00 ‖ record) is the leaf.
    pub record: Vec<u8>,
    /// The leaf's index, from 0: the event's offset minus one.
    pub index: u64,
    /// The hashes from the leaf to the root.
    pub path: Vec<Hash>,
    /// The signed checkpoint.
    pub note: SignedNote,
}

impl InclusionProof {
    /// Checks the signature, and that the record is in the signed tree. Returns the checkpoint.
    ///
    /// # Errors
    /// [`InclusionProofError`].
    pub fn check(&self, key: &VerifierKey) -> Result<Checkpoint, InclusionProofError> {
        self.note.check(key)?;
        let checkpoint = Checkpoint::from_note(&self.note)?;
        if checkpoint.origin != key.name() {
            return Err(NoteError::NotSigned.into());
        }
        let mut sha = Sha256::new();
        sha.update([0]);
        sha.update(&self.record);
        let leaf = Hash::new(sha.finalize().into());
        check_inclusion(&leaf, self.index, checkpoint.size, &self.path, &checkpoint.root)?;
        Ok(checkpoint)
    }
}

impl fmt::Display for InclusionProof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{FIRST_LINE}\nextra {}\nindex {}", STANDARD.encode(&self.record), self.index)?;
        for hash in &self.path {
            writeln!(f, "{}", STANDARD.encode(hash.as_bytes()))?;
        }
        write!(f, "\n{}", self.note)
    }
}

impl FromStr for InclusionProof {
    type Err = NoteError;

    fn from_str(text: &str) -> Result<Self, NoteError> {
        if text.len() > PROOF_BYTES_MAX {
            return Err(NoteError::Malformed("it is too long"));
        }
        let (head, note) = text.split_once("\n\n").ok_or(WRONG)?;
        let mut lines = head.split('\n');
        if lines.next() != Some(FIRST_LINE) {
            return Err(WRONG);
        }
        let mut after = |word: &str| lines.next().and_then(|line| line.strip_prefix(word)).ok_or(WRONG);
        let record = STANDARD.decode(after("extra ")?).map_err(|_| WRONG)?;
        let number = after("index ")?;
        let index: u64 = number.parse().map_err(|_| WRONG)?;
        let hash = |line| STANDARD.decode(line).ok().and_then(|bytes| bytes.try_into().ok()).map(Hash::new);
        let path = lines.map(|line| hash(line).ok_or(WRONG)).collect::<Result<Vec<_>, _>>()?;
        if number != index.to_string() || path.len() > PATH_MAX {
            return Err(WRONG);
        }
        Ok(Self { record, index, path, note: note.parse()? })
    }
}
