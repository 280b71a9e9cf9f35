//! Finds the items of other crates that a program reaches through a released crate.
//!
//! Signatures have only the last name of a type, so all items with that name count as reached.

use super::PublicItem;
use std::collections::BTreeSet;

/// Returns the candidates that the released items export or mention, directly or through other candidates.
pub(super) fn reachable_items(released: &[PublicItem], mut candidates: Vec<PublicItem>) -> Vec<PublicItem> {
    let mut names: BTreeSet<String> = released.iter().map(|item| item.name.clone()).collect();
    names.extend(released.iter().flat_map(mentioned_types));
    let mut reached = Vec::new();
    while let Some(position) = candidates.iter().position(|item| names.contains(&item.name)) {
        let item = candidates.swap_remove(position);
        names.extend(mentioned_types(&item));
        reached.push(item);
    }
    reached
}

/// Returns the names of the types and traits in an item's fields and signatures.
fn mentioned_types(item: &PublicItem) -> Vec<String> {
    let lines = item.offers.to_string();
    let descriptions = lines.lines().filter_map(|line| line.split_once(": ")).map(|(_, text)| text);
    let words = descriptions.flat_map(|text| text.split(|character: char| !character.is_alphanumeric()));
    words.filter(|word| word.starts_with(char::is_uppercase)).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_testkit::Surface;

    fn item(name: &str, lines: &str) -> PublicItem {
        PublicItem { name: name.to_owned(), offers: Surface::parse(lines), ..PublicItem::default() }
    }

    #[test]
    fn exports_and_the_types_in_their_signatures_are_reached() {
        let released = [item("Policy", "follower::Policy")];
        let candidates = vec![
            item("Reason", "policy::Reason::Ceiling"),
            item("Ceiling", "policy::Ceiling"),
            item("Decision", "policy::Decision.reason: Option<Reason>"),
            item("Policy", "policy::Policy::check: fn(&Self) -> Decision"),
        ];

        let reached = reachable_items(&released, candidates);

        let names: Vec<_> = reached.iter().map(|item| item.name.as_str()).collect();
        assert_eq!(names, ["Policy", "Decision", "Reason"]);
    }
}
