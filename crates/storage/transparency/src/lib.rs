//! The Merkle tree over a log's events (RFC 6962): its root, proofs, tiles, and signed checkpoints.
//!
//! Owns the arithmetic and the formats. Leaf `offset − 1` is the event's hash, which already is SHA-256(0x00 ‖
//! canonical record) ([`charter_store::chain`]); an inner node is SHA-256(0x01 ‖ left ‖ right). The formats are those
//! of C2SP: `tlog-tiles`, `tlog-checkpoint`, `signed-note` and `tlog-proof`, so that other tools can read them. Leaves
//! are read only through the port of the log ([`read`]). Must not know any database, nor when a checkpoint is made.

mod checkpoint;
mod inclusion_proof;
mod note;
mod proof;
pub mod read;
mod signed_head;
mod tile;
mod tree;

pub use checkpoint::{Checkpoint, origin};
pub use inclusion_proof::{InclusionProof, InclusionProofError, PROOF_BYTES_MAX};
pub use note::{NOTE_BYTES_MAX, NoteError, Signature, SignedNote, Signer, VerifierKey};
pub use proof::{ProofError, check_consistency, check_inclusion};
pub use signed_head::SignedHead;
pub use tile::{InvalidTile, TILE_WIDTH, TileId};
pub use tree::{EMPTY_ROOT, MissingLeaves, Nodes, Tree, node};
