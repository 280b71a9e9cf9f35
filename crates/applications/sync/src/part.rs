//! The parts of an application's data, each of which is compared as a whole.

use std::{collections::BTreeSet, fmt};

/// What a transaction can mark as changed. Ids are the application's own.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    User(String),
    /// All rows whose `container` is NULL.
    Rest,
    Container(String),
}

impl Part {
    pub(crate) fn user(&self) -> Option<&str> {
        match self {
            Self::User(id) => Some(id),
            Self::Rest | Self::Container(_) => None,
        }
    }

    pub(crate) fn container(&self) -> Option<&str> {
        match self {
            Self::Container(id) => Some(id),
            Self::Rest | Self::User(_) => None,
        }
    }
}

/// Parts that are read in one snapshot and repaired together.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Job {
    pub(crate) parts: BTreeSet<Part>,
    /// The objects that Charter has in one of the parts and the tables in another, as `<type>:<id>`.
    pub(crate) moved: BTreeSet<String>,
    /// The users who are to become active, and who no longer await deletion. Only then does the server report the
    /// grants that they have from before.
    pub(crate) restored: BTreeSet<String>,
}

impl Job {
    pub(crate) fn of(parts: impl IntoIterator<Item = Part>) -> Self {
        Self { parts: parts.into_iter().collect(), ..Self::default() }
    }

    pub(crate) fn users(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(Part::user)
    }

    /// Returns the parts that are no users.
    pub(crate) fn places(&self) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(|part| part.user().is_none())
    }
}

impl fmt::Display for Job {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.parts.last() {
            Some(Part::User(id)) => write!(f, "the user `{}`", id.escape_debug())?,
            Some(Part::Container(id)) => write!(f, "the container `{}`", id.escape_debug())?,
            Some(Part::Rest) | None => f.write_str("the rows without a container")?,
        }
        match self.parts.len() {
            0 | 1 => Ok(()),
            count => write!(f, " and {} more", count - 1),
        }
    }
}
