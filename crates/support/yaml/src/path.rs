//! The path from the root of a document to a value, for messages and for the rule on members without a value.

use crate::error::shown;
use std::fmt;

#[derive(Clone, Copy)]
pub(crate) enum Path<'a> {
    Root,
    Member { parent: &'a Path<'a>, name: &'a str },
    Item { parent: &'a Path<'a>, index: usize },
}

impl<'a> Path<'a> {
    /// Returns the names of the members on the path, without the positions in lists.
    pub(crate) fn names(&self) -> Vec<&'a str> {
        match *self {
            Self::Root => Vec::new(),
            Self::Item { parent, .. } => parent.names(),
            Self::Member { parent, name } => [parent.names(), vec![name]].concat(),
        }
    }
}

impl fmt::Display for Path<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Root => Ok(()),
            Self::Member { parent: Self::Root, name } => formatter.write_str(&shown(name)),
            Self::Member { parent, name } => write!(formatter, "{parent}.{}", shown(name)),
            Self::Item { parent, index } => write!(formatter, "{parent}[{index}]"),
        }
    }
}
