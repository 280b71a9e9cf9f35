//! The folder tree as a trait, so that materialised paths can replace parent links without a change to any query.

use crate::{containers::index::ObjectIx, work};

/// The tree of folders.
pub(crate) trait Ancestry {
    /// Returns the folder that contains an object.
    fn parent(&self, object: ObjectIx) -> Option<ObjectIx>;

    /// Returns the direct children of a folder.
    fn contents(&self, folder: ObjectIx) -> impl Iterator<Item = ObjectIx>;

    /// Returns the folders above an object, nearest first.
    fn ancestors(&self, object: ObjectIx) -> impl Iterator<Item = ObjectIx> {
        std::iter::successors(self.parent(object), |folder| self.parent(*folder)).inspect(|_| work::count(1))
    }

    /// Returns the number of folders above an object.
    fn depth(&self, object: ObjectIx) -> usize {
        self.ancestors(object).count()
    }

    /// Whether an object lies in a folder, at any depth.
    fn is_below(&self, object: ObjectIx, folder: ObjectIx) -> bool {
        self.ancestors(object).any(|above| above == folder)
    }

    /// Returns everything below a folder with its distance, 1 for direct children. The folder itself is not included.
    fn below(&self, folder: ObjectIx) -> impl Iterator<Item = (ObjectIx, usize)> {
        let mut waiting: Vec<(ObjectIx, usize)> = self.contents(folder).map(|child| (child, 1)).collect();
        std::iter::from_fn(move || {
            let (object, distance) = waiting.pop()?;
            waiting.extend(self.contents(object).map(|child| (child, distance + 1)));
            Some((object, distance))
        })
    }

    /// Returns the number of levels below an object, 0 if it has no children.
    fn height(&self, object: ObjectIx) -> usize {
        self.below(object).map(|(_, distance)| distance).max().unwrap_or(0)
    }
}
