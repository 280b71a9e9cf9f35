//! The tree: the part that is held in memory, and the nodes and roots that are computed from it.
//!
//! Memory holds the nodes from the roots of full tiles of 256 leaves upwards, and the leaves after the last full tile:
//! 64 bytes for 256 events. The leaves of a full tile are read again when they are needed; see [`Nodes`].

use crate::tile::TILE_WIDTH;
use charter_events::Hash;
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// The root of an empty tree: SHA-256 of no bytes.
pub const EMPTY_ROOT: Hash = Hash::new([
    0xe3, 0xb0, 0xc4, 0x42, 0x98, 0xfc, 0x1c, 0x14, 0x9a, 0xfb, 0xf4, 0xc8, 0x99, 0x6f, 0xb9, 0x24, 0x27,
    0xae, 0x41, 0xe4, 0x64, 0x9b, 0x93, 0x4c, 0xa4, 0x95, 0x99, 0x1b, 0x78, 0x52, 0xb8, 0x55,
]);

/// The level of the tiles' roots: a tile has 2⁸ leaves.
const TILE_LEVEL: u32 = 8;

/// Computes the hash of an inner node.
pub fn node(left: &Hash, right: &Hash) -> Hash {
    let mut sha = Sha256::new();
    sha.update([1]);
    sha.update(left.as_bytes());
    sha.update(right.as_bytes());
    Hash::new(sha.finalize().into())
}

/// The root of consecutive leaves. The index of the first has to be a multiple of the least power of two that is not
/// below their number.
pub(super) fn root_of(leaves: &[Hash]) -> Hash {
    match leaves {
        [] => EMPTY_ROOT,
        [one] => *one,
        _ => {
            let (left, right) = leaves.split_at(split(leaves.len()));
            node(&root_of(left), &root_of(right))
        }
    }
}

/// The largest power of two below a count of at least two.
const fn split(count: usize) -> usize {
    let half = count.next_power_of_two() / 2;
    if half == 0 { 1 } else { half }
}

/// An append-only Merkle tree.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tree {
    /// The nodes above the leaves of full tiles, one list for each level: first the roots of the tiles, then of pairs
    /// of them.
    levels: Vec<Vec<Hash>>,
    /// The leaves after the last full tile.
    tail: Vec<Hash>,
}

impl Tree {
    /// The number of leaves, which is the offset of the last event.
    pub fn size(&self) -> u64 {
        self.tiles().saturating_mul(TILE_WIDTH).saturating_add(count(self.tail.len()))
    }

    /// The number of full tiles.
    fn tiles(&self) -> u64 {
        self.levels.first().map_or(0, |tiles| count(tiles.len()))
    }

    /// Appends a leaf: the hash of the next event.
    pub fn push(&mut self, leaf: Hash) {
        self.tail.push(leaf);
        if count(self.tail.len()) < TILE_WIDTH {
            return;
        }
        let mut root = root_of(&self.tail);
        self.tail.clear();
        let mut height = 0;
        loop {
            if self.levels.len() == height {
                self.levels.push(Vec::new());
            }
            let Some(level) = self.levels.get_mut(height) else { return };
            let left = level.last().copied();
            level.push(root);
            match left.filter(|_| level.len().is_multiple_of(2)) {
                Some(left) => root = node(&left, &root),
                None => return,
            }
            height += 1;
        }
    }

    /// The root of the tree.
    pub fn root(&self) -> Hash {
        let tiles = self.tiles();
        let peaks = self.levels.iter().enumerate().filter(|(height, _)| tiles >> height & 1 == 1);
        // From the right, where the lowest peak is: each peak is left of all lower ones.
        let tail = Some(root_of(&self.tail)).filter(|_| !self.tail.is_empty());
        let root = peaks.filter_map(|(_, level)| level.last()).fold(tail, |right, left| match right {
            Some(right) => Some(node(left, &right)),
            None => Some(*left),
        });
        root.unwrap_or(EMPTY_ROOT)
    }

    /// The root of a full tile.
    pub fn tile_root(&self, index: u64) -> Option<Hash> {
        self.upper_node(TILE_LEVEL, index)
    }

    /// The leaves after the last full tile.
    pub fn tail(&self) -> &[Hash] {
        &self.tail
    }

    /// The root of the 2^`level` leaves from `index · 2^level` on, for the levels of the tiles' roots and above; `None`
    /// if the tree has fewer leaves.
    fn upper_node(&self, level: u32, index: u64) -> Option<Hash> {
        let height = usize::try_from(level.checked_sub(TILE_LEVEL)?).ok()?;
        self.levels.get(height)?.get(usize::try_from(index).ok()?).copied()
    }
}

fn count(length: usize) -> u64 {
    u64::try_from(length).unwrap_or(u64::MAX)
}

/// The leaves of this tile are needed and were not loaded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the leaves of tile {tile} are missing")]
pub struct MissingLeaves {
    /// The tile's index, from 0.
    pub tile: u64,
}

/// A tree with the leaves of some of its full tiles. It can compute every node above the tiles or in one of the loaded
/// ones.
#[derive(Debug, Clone)]
pub struct Nodes<'a> {
    tree: &'a Tree,
    leaves: BTreeMap<u64, Vec<Hash>>,
}

impl<'a> Nodes<'a> {
    /// Creates the nodes of a tree. The leaves after the last full tile are loaded.
    pub fn new(tree: &'a Tree) -> Self {
        let last = tree.size() / TILE_WIDTH;
        Self { tree, leaves: BTreeMap::from([(last, tree.tail.clone())]) }
    }

    /// Adds the leaves of a full tile. Returns false, and adds nothing, if the tree was made from other leaves.
    #[must_use]
    pub fn add_tile(&mut self, tile: u64, leaves: Vec<Hash>) -> bool {
        let is_valid =
            count(leaves.len()) == TILE_WIDTH && self.tree.tile_root(tile) == Some(root_of(&leaves));
        if is_valid {
            self.leaves.insert(tile, leaves);
        }
        is_valid
    }

    /// The number of leaves of the tree.
    pub fn size(&self) -> u64 {
        self.tree.size()
    }

    /// Returns a leaf.
    ///
    /// # Errors
    /// [`MissingLeaves`].
    pub fn leaf(&self, index: u64) -> Result<Hash, MissingLeaves> {
        self.range(index, index.saturating_add(1))
    }

    /// Returns the root of the first `size` leaves. `size` must not exceed the size of the tree.
    ///
    /// # Errors
    /// [`MissingLeaves`].
    pub fn root(&self, size: u64) -> Result<Hash, MissingLeaves> {
        if size == self.size() { Ok(self.tree.root()) } else { self.range(0, size) }
    }

    /// The root of the leaves `from..to`. `from` has to be a multiple of the least power of two not below `to − from`.
    pub(super) fn range(&self, from: u64, to: u64) -> Result<Hash, MissingLeaves> {
        let width = to.saturating_sub(from);
        match width {
            0 => return Ok(EMPTY_ROOT),
            _ if width <= TILE_WIDTH && from / TILE_WIDTH == (to - 1) / TILE_WIDTH => {
                return self.root_in_tile(from, to);
            }
            _ => {}
        }
        if width.is_power_of_two()
            && let Some(found) = self.tree.upper_node(width.trailing_zeros(), from / width)
        {
            return Ok(found);
        }
        let half = width.next_power_of_two() / 2;
        let middle = from.saturating_add(half.min(width.saturating_sub(1)));
        Ok(node(&self.range(from, middle)?, &self.range(middle, to)?))
    }

    /// The root of leaves within one tile.
    fn root_in_tile(&self, from: u64, to: u64) -> Result<Hash, MissingLeaves> {
        let tile = from / TILE_WIDTH;
        if (to - from) == TILE_WIDTH
            && let Some(root) = self.tree.tile_root(tile)
        {
            return Ok(root);
        }
        let position = |index: u64| usize::try_from(index - tile * TILE_WIDTH).unwrap_or(usize::MAX);
        let leaves = self.leaves.get(&tile).and_then(|leaves| leaves.get(position(from)..position(to)));
        leaves.map(root_of).ok_or(MissingLeaves { tile })
    }

    /// The hashes of a tile above the leaves: the `width` nodes of level `8 · level` from `index · 256` on; `None` if
    /// the tree has fewer, or for level 0.
    pub fn tile(&self, level: u32, index: u64, width: u64) -> Option<Vec<Hash>> {
        let first = index.checked_mul(TILE_WIDTH)?;
        let level = level.checked_mul(TILE_LEVEL)?;
        (first..first.checked_add(width)?).map(|index| self.tree.upper_node(level, index)).collect()
    }
}
