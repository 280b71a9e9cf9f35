//! Proofs from a tree whose leaves are in a log. The tiles that a proof needs are read from the log, and used only if
//! the tree was made from the same hashes.

use crate::{
    proof::ProofError,
    tile::TILE_WIDTH,
    tree::{MissingLeaves, Nodes, Tree},
};
use charter_events::{Hash, Offset};
use charter_store::{LogStore, StoreError};

/// Why leaves can't be read, or no proof can be made from them.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The log can't be read.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The requested index or size does not exist.
    #[error(transparent)]
    Proof(#[from] ProofError),
    /// The hashes in the log differ from those the tree was made from.
    #[error("the events from offset {from} on were changed")]
    Changed {
        /// The first offset of the tile. It is unknown which of its 256 events was changed.
        from: Offset,
    },
}

/// Reads the leaves of a tile, as many as the tree has there.
///
/// # Errors
/// [`ReadError::Store`], [`ReadError::Changed`]; [`ReadError::Proof`] if the tree has no leaves in this tile.
pub async fn leaves<L: LogStore + ?Sized>(log: &L, tree: &Tree, tile: u64) -> Result<Vec<Hash>, ReadError> {
    if tile == tree.size() / TILE_WIDTH {
        return Ok(tree.tail().to_vec());
    }
    let Some(root) = tree.tile_root(tile) else {
        return Err(ProofError::OutOfRange { size: tree.size() }.into());
    };
    let before = tile.checked_mul(TILE_WIDTH).and_then(Offset::new).unwrap_or(Offset::MAX);
    let width = usize::try_from(TILE_WIDTH).unwrap_or(usize::MAX);
    let leaves = log.hashes(before, width).await?;
    if leaves.len() == width && crate::tree::root_of(&leaves) == root {
        return Ok(leaves);
    }
    Err(ReadError::Changed { from: before.plus(1).unwrap_or(Offset::MAX) })
}

/// Returns the leaf at `index` and the proof that it is in the tree of the first `size` leaves.
///
/// # Errors
/// [`ReadError`].
pub async fn inclusion<L: LogStore + ?Sized>(
    log: &L,
    tree: &Tree,
    index: u64,
    size: u64,
) -> Result<(Hash, Vec<Hash>), ReadError> {
    with_tiles(log, tree, |nodes| {
        let path = nodes.inclusion(index, size)?;
        Ok((nodes.leaf(index)?, path))
    })
    .await
}

/// Returns the proof that the tree of the first `old` leaves is a prefix of the tree of the first `size` leaves.
///
/// # Errors
/// [`ReadError`].
pub async fn consistency<L: LogStore + ?Sized>(
    log: &L,
    tree: &Tree,
    old: u64,
    size: u64,
) -> Result<Vec<Hash>, ReadError> {
    with_tiles(log, tree, |nodes| nodes.consistency(old, size)).await
}

/// Repeats a request and loads the tiles it lacks: at most three, those of both ends and of the leaf.
async fn with_tiles<T, L: LogStore + ?Sized>(
    log: &L,
    tree: &Tree,
    make_proof: impl Fn(&Nodes<'_>) -> Result<T, ProofError>,
) -> Result<T, ReadError> {
    let mut nodes = Nodes::new(tree);
    loop {
        match make_proof(&nodes) {
            Err(ProofError::MissingLeaves(MissingLeaves { tile })) => {
                let read = leaves(log, tree, tile).await?;
                if !nodes.add_tile(tile, read) {
                    return Err(ProofError::OutOfRange { size: tree.size() }.into());
                }
            }
            done => return Ok(done?),
        }
    }
}
