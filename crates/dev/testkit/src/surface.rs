//! Compares what one build offers to its users with what a later build offers.
//!
//! Each line describes one entry, such as a flag or a response member, and its traits:
//!
//! ```text
//! charter user ls --limit: value, default 100
//! POST /api/v1/users body: !kind
//! ```
//!
//! A trait that begins with `!` is a demand: every user of the entry must satisfy it. A later build may offer more and
//! demand less. It breaks compatibility if an entry or a trait is missing, or if an existing entry has a new demand.
//! New entries may have any demands, because no program uses them yet.
//!
//! Owns the lines and their comparison. Must not know what the entries mean or where they are stored.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

/// The prefix of a trait that is a demand.
const DEMAND: char = '!';

/// Every entry that a build offers, with its traits.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Surface {
    entries: BTreeMap<String, BTreeSet<String>>,
}

impl Surface {
    /// Parses lines. Empty lines and comments that begin with `#` are skipped.
    pub fn parse(text: &str) -> Self {
        let mut surface = Self::default();
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let (entry, traits) = line.split_once(": ").unwrap_or((line, ""));
            surface.offer(entry);
            traits.split(", ").filter(|text| !text.is_empty()).for_each(|text| surface.put(entry, text));
        }
        surface
    }

    /// Adds an entry.
    pub fn offer(&mut self, entry: &str) {
        self.entries.entry(entry.to_owned()).or_default();
    }

    /// Adds a trait that later builds must keep.
    pub fn offer_with(&mut self, entry: &str, what: &str) {
        self.put(entry, what);
    }

    /// Adds a demand of an entry.
    pub fn demand(&mut self, entry: &str, what: &str) {
        self.put(entry, &format!("{DEMAND}{what}"));
    }

    fn put(&mut self, entry: &str, text: &str) {
        assert!(!entry.contains(": ") && !text.contains(", "), "`{entry}: {text}` can't be read back");
        self.entries.entry(entry.to_owned()).or_default().insert(text.to_owned());
    }

    /// Returns the entries in byte order.
    pub fn entries(&self) -> impl Iterator<Item = &str> {
        self.entries.keys().map(String::as_str)
    }

    /// Whether there is such an entry.
    pub fn has(&self, entry: &str) -> bool {
        self.entries.contains_key(entry)
    }

    /// Removes an entry, so that a test can check who is affected.
    pub fn remove(&mut self, entry: &str) -> bool {
        self.entries.remove(entry).is_some()
    }

    /// Returns what a later build breaks, one sentence for each breach. `why` describes who is affected.
    pub fn broken_by(&self, later: &Self, why: &str) -> Vec<String> {
        let mut breaks = Vec::new();
        for (entry, before) in &self.entries {
            let Some(now) = later.entries.get(entry) else {
                breaks.push(format!("`{entry}` is gone: {why}"));
                continue;
            };
            let missing = before.iter().filter(|text| !text.starts_with(DEMAND) && !now.contains(*text));
            breaks.extend(missing.map(|text| format!("`{entry}` no longer has `{text}`: {why}")));
            let new = now.difference(before).filter_map(|text| text.strip_prefix(DEMAND));
            breaks.extend(new.map(|text| format!("`{entry}` newly demands `{text}`: {why}")));
        }
        breaks
    }
}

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

    const SURFACE: &str = "# a comment\n\na --one: !b, value\na --two\na: !--one\n";

    fn broken(later: &str) -> Vec<String> {
        Surface::parse(SURFACE).broken_by(&Surface::parse(later), "it hurts")
    }

    #[test]
    fn surface_text_round_trips() {
        let surface = Surface::parse(SURFACE);
        assert_eq!(surface.to_string(), "a: !--one\na --one: !b, value\na --two\n");
        assert_eq!(Surface::parse(&surface.to_string()), surface);
    }

    #[test]
    fn added_offers_and_removed_demands_break_nothing() {
        let same: Vec<String> = Vec::new();
        assert_eq!(broken(SURFACE), same);
        assert_eq!(broken("a\na --one: value, repeated\na --two: switch\na --three: !x\nb: !c\n"), same);
    }

    #[test]
    fn removed_offers_and_new_demands_are_reported() {
        for (later, expected) in [
            ("a\na --one: value\n", "`a --two` is gone: it hurts"),
            ("a\na --one\na --two\n", "`a --one` no longer has `value`: it hurts"),
            ("a: !--two\na --one: value\na --two\n", "`a` newly demands `--two`: it hurts"),
        ] {
            assert_eq!(broken(later), [expected]);
        }
    }
}
