//! Proofs of inclusion and of consistency: made from a tree, checked without one.

use crate::tree::{MissingLeaves, Nodes, node};
use charter_events::Hash;

/// Why a proof can't be made or is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ProofError {
    /// A tree of this size has no such leaf, or this tree is smaller.
    #[error("a tree of size {size} has no such position")]
    OutOfRange {
        /// The requested size.
        size: u64,
    },
    /// Leaves that the proof needs were not loaded.
    #[error(transparent)]
    MissingLeaves(#[from] MissingLeaves),
    /// The proof does not result in the root.
    #[error("the proof does not lead to the root")]
    Wrong,
}

impl Nodes<'_> {
    /// Proves that the leaf at `index` is in the tree of the first `size` leaves (RFC 6962, 2.1.1).
    ///
    /// # Errors
    /// [`ProofError::OutOfRange`], [`ProofError::Absent`].
    pub fn inclusion(&self, index: u64, size: u64) -> Result<Vec<Hash>, ProofError> {
        if index >= size || size > self.size() {
            return Err(ProofError::OutOfRange { size });
        }
        let mut from = 0;
        let mut to = size;
        let mut path = Vec::new();
        while to - from > 1 {
            let middle = from + (to - from).next_power_of_two() / 2;
            if index < middle {
                path.push(self.range(middle, to)?);
                to = middle;
            } else {
                path.push(self.range(from, middle)?);
                from = middle;
            }
        }
        path.reverse();
        Ok(path)
    }

    /// Proves that the tree of the first `old` leaves is a prefix of the tree of the first `size` leaves (RFC 6962,
    /// 2.1.2). The proof is empty if both are the same or the old tree is empty.
    ///
    /// # Errors
    /// [`ProofError::OutOfRange`], [`ProofError::Absent`].
    pub fn consistency(&self, old: u64, size: u64) -> Result<Vec<Hash>, ProofError> {
        if old > size || size > self.size() {
            return Err(ProofError::OutOfRange { size });
        }
        if old == 0 || old == size {
            return Ok(Vec::new());
        }
        let mut from = 0;
        let mut to = size;
        let mut path = Vec::new();
        while to > old {
            let middle = from + (to - from).next_power_of_two() / 2;
            if old <= middle {
                path.push(self.range(middle, to)?);
                to = middle;
            } else {
                path.push(self.range(from, middle)?);
                from = middle;
            }
        }
        // The verifier already knows the old root if the path ends there.
        if from > 0 {
            path.push(self.range(from, to)?);
        }
        path.reverse();
        Ok(path)
    }
}

/// Checks the proof that a leaf is at `index` of a tree (RFC 9162, 2.1.3.2).
///
/// # Errors
/// [`ProofError::OutOfRange`], [`ProofError::Wrong`].
pub fn check_inclusion(
    leaf: &Hash,
    index: u64,
    size: u64,
    path: &[Hash],
    root: &Hash,
) -> Result<(), ProofError> {
    if index >= size {
        return Err(ProofError::OutOfRange { size });
    }
    let mut position = index;
    let mut last = size - 1;
    let mut found = *leaf;
    for sibling in path {
        if last == 0 {
            return Err(ProofError::Wrong);
        }
        if position & 1 == 1 || position == last {
            found = node(sibling, &found);
            while position & 1 == 0 && position != 0 {
                position >>= 1;
                last >>= 1;
            }
        } else {
            found = node(&found, sibling);
        }
        position >>= 1;
        last >>= 1;
    }
    if last == 0 && found == *root { Ok(()) } else { Err(ProofError::Wrong) }
}

/// Checks the proof that the tree of `old` leaves is a prefix of the tree of `size` leaves (RFC 9162, 2.1.4.2).
///
/// # Errors
/// [`ProofError::OutOfRange`], [`ProofError::Wrong`].
pub fn check_consistency(
    old: u64,
    old_root: &Hash,
    size: u64,
    root: &Hash,
    path: &[Hash],
) -> Result<(), ProofError> {
    if old > size {
        return Err(ProofError::OutOfRange { size });
    }
    let ensure = |valid| if valid { Ok(()) } else { Err(ProofError::Wrong) };
    if old == size {
        return ensure(path.is_empty() && old_root == root);
    }
    if old == 0 {
        return ensure(path.is_empty() && *old_root == crate::EMPTY_ROOT);
    }
    let mut path = path.iter();
    // If the old tree is complete, its root is the first node of the path.
    let first = if old.is_power_of_two() { old_root } else { path.next().ok_or(ProofError::Wrong)? };
    let mut position = old - 1;
    let mut last = size - 1;
    while position & 1 == 1 {
        position >>= 1;
        last >>= 1;
    }
    let mut found_old = *first;
    let mut found = *first;
    for sibling in path {
        if last == 0 {
            return Err(ProofError::Wrong);
        }
        if position & 1 == 1 || position == last {
            found_old = node(sibling, &found_old);
            found = node(sibling, &found);
            while position & 1 == 0 && position != 0 {
                position >>= 1;
                last >>= 1;
            }
        } else {
            found = node(&found, sibling);
        }
        position >>= 1;
        last >>= 1;
    }
    ensure(last == 0 && found_old == *old_root && found == *root)
}
