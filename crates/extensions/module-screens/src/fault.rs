//! Why a description is refused, and where.

use std::fmt::{self, Display};

/// The first fault of a description.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("`{place}`: {reason}")]
pub struct InvalidScreens {
    /// The member, such as `objects[0].tabs[1].name`. A dot stands for the whole.
    pub place: String,
    /// What is wrong with it.
    pub reason: String,
}

pub(crate) type Result<T = ()> = std::result::Result<T, InvalidScreens>;

/// The way from the top of a description to one of its members.
#[derive(Default)]
pub(crate) struct Place(String);

impl Place {
    pub(crate) fn at(&self, member: &str) -> Self {
        Self(if self.0.is_empty() { member.to_owned() } else { format!("{}.{member}", self.0) })
    }

    pub(crate) fn fault(&self, reason: impl Display) -> InvalidScreens {
        InvalidScreens { place: self.to_string(), reason: reason.to_string() }
    }

    pub(crate) fn require(&self, holds: bool, reason: impl Display) -> Result {
        if holds { Ok(()) } else { Err(self.fault(reason)) }
    }

    /// Checks the length of the list at this place, and then each item.
    pub(crate) fn each<T>(&self, items: &[T], most: usize, check: impl Fn(&T, &Self) -> Result) -> Result {
        self.require(items.len() <= most, format_args!("has {} items, and may have {most}", items.len()))?;
        let at_index = |index| Self(format!("{}[{index}]", self.0));
        items.iter().enumerate().try_for_each(|(index, item)| check(item, &at_index(index)))
    }

    pub(crate) fn require_some<T>(&self, items: &[T]) -> Result {
        self.require(!items.is_empty(), "must not be empty")
    }

    pub(crate) fn require_distinct<'a>(&self, names: impl IntoIterator<Item = &'a String>) -> Result {
        let mut seen = std::collections::HashSet::new();
        let repeated = names.into_iter().find(|name| !seen.insert(*name));
        repeated.map_or(Ok(()), |name| Err(self.fault(format_args!("has {} twice", quoted(name)))))
    }
}

impl Display for Place {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(if self.0.is_empty() { "." } else { &self.0 })
    }
}

/// Makes what a module wrote fit for a terminal and a log.
pub(crate) fn printable(text: &str) -> String {
    const CHARS_MAX: usize = 300;
    text.chars().filter(|it| is_printable(*it)).take(CHARS_MAX).collect()
}

pub(crate) fn quoted(text: &str) -> String {
    format!("`{}`", printable(text))
}

/// Characters that override the direction of writing would change how the text around them reads.
pub(crate) fn is_printable(character: char) -> bool {
    !character.is_control() && !matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}
