//! Compares what one build offers to its users with what a later build offers.
//!
//! An entry is something that programs use, such as a flag or the member of a response. It has traits, such as a
//! default. A later build may offer more and demand less. It breaks programs if an entry or a trait is missing, or if
//! an existing entry has a new demand. New entries may have any demands, because no program uses them yet.
//!
//! Must not know what the entries mean or where they come from.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

/// The prefix of a trait that is a demand.
const DEMAND: char = '!';

/// Every entry that a build offers, with its traits.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Surface {
    entries: BTreeMap<String, BTreeSet<String>>,
}

/// A difference that can break a program.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Break {
    pub(super) entry: String,
    pub(super) change: Change,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Change {
    Gone,
    Lacks(String),
    Demands(String),
}

impl Surface {
    pub(super) fn offer(&mut self, entry: &str) {
        self.entries.entry(entry.to_owned()).or_default();
    }

    /// Adds a trait that later builds must keep.
    pub(super) fn offer_with(&mut self, entry: &str, what: &str) {
        self.entries.entry(entry.to_owned()).or_default().insert(what.to_owned());
    }

    /// Adds something that every user of the entry must satisfy.
    pub(super) fn demand(&mut self, entry: &str, what: &str) {
        self.offer_with(entry, &format!("{DEMAND}{what}"));
    }

    /// Returns what a later build breaks. The parts of an entry that is gone are not listed again.
    pub(super) fn broken_by(&self, later: &Self) -> Vec<Break> {
        let mut breaks = Vec::new();
        for (entry, before) in &self.entries {
            let changes = match later.entries.get(entry) {
                Some(now) => changes_of_traits(before, now),
                None if self.is_part_of_gone_entry(entry, later) => Vec::new(),
                None => vec![Change::Gone],
            };
            breaks.extend(changes.into_iter().map(|change| Break { entry: entry.clone(), change }));
        }
        breaks
    }

    fn is_part_of_gone_entry(&self, entry: &str, later: &Self) -> bool {
        let mut wholes = entry.match_indices([' ', '.', '[']).filter_map(|(end, _)| entry.get(..end));
        wholes.any(|whole| self.entries.contains_key(whole) && !later.entries.contains_key(whole))
    }

    #[cfg(test)]
    pub(super) fn sentences_about(&self, later: &Self) -> Vec<String> {
        self.broken_by(later).iter().map(Break::to_string).collect()
    }
}

fn changes_of_traits(before: &BTreeSet<String>, now: &BTreeSet<String>) -> Vec<Change> {
    let lacking = before.difference(now).filter(|text| !text.starts_with(DEMAND));
    let demanded = now.difference(before).filter_map(|text| text.strip_prefix(DEMAND));
    let lacking = lacking.map(|text| Change::Lacks(text.clone()));
    lacking.chain(demanded.map(|text| Change::Demands(text.to_owned()))).collect()
}

impl fmt::Display for Break {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entry = &self.entry;
        match &self.change {
            Change::Gone => write!(f, "`{entry}` is gone"),
            Change::Lacks(what) => write!(f, "`{entry}` no longer has `{what}`"),
            Change::Demands(what) => write!(f, "`{entry}` newly demands `{what}`"),
        }
    }
}

#[cfg(test)]
impl fmt::Display for Surface {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (entry, traits) in &self.entries {
            let traits: Vec<&str> = traits.iter().map(String::as_str).collect();
            let colon = if traits.is_empty() { "" } else { ": " };
            writeln!(f, "{entry}{colon}{}", traits.join(", "))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn surface(entries: &[(&str, &str)]) -> Surface {
        let mut surface = Surface::default();
        for (entry, traits) in entries {
            surface.offer(entry);
            traits.split_whitespace().for_each(|text| surface.offer_with(entry, text));
        }
        surface
    }

    fn broken(later: &[(&str, &str)]) -> Vec<String> {
        surface(&[("a", "!--one"), ("a --one", "value")]).sentences_about(&surface(later))
    }

    #[test]
    fn added_offers_and_removed_demands_break_nothing() {
        assert_eq!(broken(&[("a", ""), ("a --one", "value repeated"), ("a --two", "!x")]), [""; 0]);
    }

    #[test]
    fn removed_offers_and_new_demands_are_reported() {
        assert_eq!(broken(&[("a", "")]), ["`a --one` is gone"]);
        assert_eq!(broken(&[]), ["`a` is gone"]);
        assert_eq!(broken(&[("a", ""), ("a --one", "")]), ["`a --one` no longer has `value`"]);
        assert_eq!(broken(&[("a", "!--two"), ("a --one", "value")]), ["`a` newly demands `--two`"]);
    }
}
