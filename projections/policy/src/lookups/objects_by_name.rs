//! Narrows a search by name down to candidates. Each query takes search keys, and returns in order of creation all
//! objects that fit and some that don't. The first one builds the index, so call them on a thread that may block.

use crate::{
    ObjectView, Policy,
    containers::index::ObjectIx,
    state::name_index::{BLOCK_OBJECTS, Block, Places},
};

impl Policy {
    /// Returns the objects that may have each of the search keys in their name or external id.
    pub fn candidates_with_all(&self, keys: Vec<String>) -> impl Iterator<Item = ObjectView<'_>> {
        self.name_candidates(move |block| {
            keys.iter().map(|key| block.candidates(key)).fold(Places::ALL, Places::intersection)
        })
    }

    /// Returns the objects that may have one of the search keys in their name or external id.
    pub fn candidates_with_any(&self, keys: Vec<String>) -> impl Iterator<Item = ObjectView<'_>> {
        self.name_candidates(move |block| {
            keys.iter().map(|key| block.candidates(key)).fold(Places::default(), Places::union)
        })
    }

    /// Returns the folders that may have a search key in their name or external id.
    pub fn candidate_folders_with(&self, key: String) -> impl Iterator<Item = ObjectView<'_>> {
        self.name_candidates(move |block| block.candidates(&key).intersection(block.folders))
            .filter(|view| view.is_folder)
    }

    fn name_candidates(&self, select: impl Fn(&Block) -> Places) -> impl Iterator<Item = ObjectView<'_>> {
        (0..self.object_count().div_ceil(BLOCK_OBJECTS)).flat_map(move |number| {
            let block = self.objects.names.block(number, || self.index_block(number));
            let places = block.map_or(Places::ALL, &select);
            places.in_order().filter_map(move |place| self.object_in_block(number, place))
        })
    }

    fn index_block(&self, number: usize) -> Block {
        let mut block = Block::empty();
        for place in 0..BLOCK_OBJECTS {
            let Some(view) = self.object_in_block(number, place) else { continue };
            block.add_text(place, view.name.as_str());
            if let Some(external_id) = view.external_id {
                block.add_text(place, external_id.as_str());
            }
            if view.is_folder {
                block.add_folder(place);
            }
        }
        block
    }

    fn object_in_block(&self, number: usize, place: usize) -> Option<ObjectView<'_>> {
        self.object_view(ObjectIx((number * BLOCK_OBJECTS + place) as u32))
    }
}
