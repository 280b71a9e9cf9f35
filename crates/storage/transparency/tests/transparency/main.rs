//! The Merkle tree, its proofs, tiles and checkpoints, compared with the definition in RFC 6962 and with other
//! implementations.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

mod formats;
mod interop;
mod rfc6962;

use charter_events::Hash;
use charter_transparency::{MissingLeaves, Nodes, ProofError, TILE_WIDTH, Tree};
use sha2::{Digest, Sha256};

/// Makes leaves that all differ.
fn leaves(count: u64) -> Vec<Hash> {
    (0..count).map(|n| Hash::new(Sha256::digest(n.to_be_bytes()).into())).collect()
}

fn tree(leaves: &[Hash]) -> Tree {
    let mut tree = Tree::default();
    leaves.iter().for_each(|leaf| tree.push(*leaf));
    tree
}

/// Repeats a request and adds the tiles it lacks.
fn with_tiles<T>(
    nodes: &mut Nodes<'_>,
    leaves: &[Hash],
    make_proof: impl Fn(&Nodes<'_>) -> Result<T, ProofError>,
) -> Result<T, ProofError> {
    loop {
        match make_proof(nodes) {
            Err(ProofError::MissingLeaves(MissingLeaves { tile })) => {
                let from = usize::try_from(tile * TILE_WIDTH).unwrap();
                assert!(
                    nodes.add_tile(tile, leaves[from..from + 256].to_vec()),
                    "tile {tile} has the leaves of the tree"
                );
            }
            done => return done,
        }
    }
}
