//! Reads a list of items, and counts it meanwhile, because each item takes a kilobyte of memory.

use crate::change_items::ChangeItem;
use serde::{
    Deserialize, Deserializer,
    de::{Error, SeqAccess, Visitor},
};
use std::fmt;

/// The most items of one request.
pub const ITEMS_MAX: usize = 1_000;

pub(crate) fn counted_items<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<ChangeItem>, D::Error> {
    deserializer.deserialize_seq(ItemCounter)
}

pub(crate) fn optional_counted_items<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Vec<ChangeItem>>, D::Error> {
    #[derive(Deserialize)]
    #[serde(transparent)]
    struct Counted(#[serde(deserialize_with = "counted_items")] Vec<ChangeItem>);

    Ok(Option::<Counted>::deserialize(deserializer)?.map(|counted| counted.0))
}

struct ItemCounter;

impl<'de> Visitor<'de> for ItemCounter {
    type Value = Vec<ChangeItem>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut sequence: A) -> Result<Self::Value, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = sequence.next_element()? {
            if items.len() == ITEMS_MAX {
                return Err(Error::invalid_length(
                    ITEMS_MAX + 1,
                    &format!("at most {ITEMS_MAX} items").as_str(),
                ));
            }
            items.push(item);
        }
        Ok(items)
    }
}
