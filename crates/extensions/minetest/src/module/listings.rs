//! The responses that list a folder of a world, and the backups. `items` has the names, and `entries` their details.

use crate::tasks::{FolderEntry, Listing};
use serde_json::{Value, json};
use std::cmp::Reverse;

fn names_of(entries: &[FolderEntry]) -> Value {
    entries.iter().map(|entry| entry.name.as_str()).collect()
}

pub(crate) fn of_folder(entries: &[FolderEntry]) -> Value {
    json!({"items": names_of(entries), "entries": entries})
}

/// The `entries` begin with the newest.
pub(crate) fn of_backups(mut entries: Listing) -> Value {
    let names = names_of(&entries);
    entries.sort_by_key(|entry| Reverse(entry.modified_at));
    json!({"items": names, "entries": entries})
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listing(output: Value) -> Listing {
        serde_json::from_value(output).unwrap()
    }

    #[test]
    fn backups_keep_their_names_in_order_and_have_the_newest_entry_first() {
        let entry = |name, time| json!({"name": name, "folder": false, "bytes": 1, "modified_at": time});
        let older = entry("a.tar", "2030-01-01T00:00:00Z");
        let newer = entry("b.tar", "2030-01-02T00:00:00Z");
        assert_eq!(
            of_backups(listing(json!([older, newer]))),
            json!({"items": ["a.tar", "b.tar"], "entries": [newer, older]})
        );
    }
}
