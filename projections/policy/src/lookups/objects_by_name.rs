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
            .filter(|view| view.is_container())
    }

    fn name_candidates(&self, select: impl Fn(&Block) -> Places) -> impl Iterator<Item = ObjectView<'_>> {
        let first_block_from =
            move |number: usize| Some(self.objects_from_block(number).next()? / BLOCK_OBJECTS);
        let blocks = std::iter::successors(first_block_from(0), move |number| first_block_from(number + 1));
        blocks.flat_map(move |number| {
            let block = self.objects.names.block(number, || self.index_block(number));
            let places = match block {
                Some(block) => select(block).intersection(block.existing),
                None => self.existing_places(number),
            };
            places.in_order().filter_map(move |place| self.object_in_block(number, place))
        })
    }

    /// Returns the indexes of the objects in a block and in all later blocks.
    fn objects_from_block(&self, number: usize) -> impl Iterator<Item = usize> {
        self.objects.nodes.indexes_from(number * BLOCK_OBJECTS)
    }

    fn existing_places(&self, number: usize) -> Places {
        let in_block = self.objects_from_block(number).take_while(|index| index / BLOCK_OBJECTS == number);
        Places::of(in_block.map(|index| index % BLOCK_OBJECTS))
    }

    fn index_block(&self, number: usize) -> Block {
        let existing = self.existing_places(number);
        let mut block = Block::new(existing);
        for place in existing.in_order() {
            let Some(view) = self.object_in_block(number, place) else { continue };
            block.add_text(place, view.name.as_str());
            if let Some(external_id) = view.external_id {
                block.add_text(place, external_id.as_str());
            }
            if view.is_container() {
                block.add_folder(place);
            }
        }
        block
    }

    fn object_in_block(&self, number: usize, place: usize) -> Option<ObjectView<'_>> {
        self.object_view(ObjectIx((number * BLOCK_OBJECTS + place) as u32))
    }
}
