//! Encoded slashes and semicolons in a segment. One application takes them for text, another splits the segment there,
//! and a third drops what follows a semicolon. So they pass only where all these readings need the same.

use serde::Deserialize;

/// As they are in a decoded segment.
pub(super) const SEPARATORS: [char; 2] = ['/', ';'];

/// What a route can permit in the part of a path that `**` stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Separator {
    EncodedSlash,
    Semicolon,
}

/// A path with a separator in a segment.
pub(super) struct AmbiguousPath<'a> {
    /// The segments before that one, which all applications read alike.
    pub(super) plain: &'a [String],
    rest: &'a [String],
}

impl<'a> AmbiguousPath<'a> {
    pub(super) fn of(path: &'a [String]) -> Option<Self> {
        let (plain, rest) = path.split_at(path.iter().position(|segment| segment.contains(SEPARATORS))?);
        Some(Self { plain, rest })
    }

    pub(super) fn has_only(&self, permitted: &[Separator]) -> bool {
        let has = |character: char| self.rest.iter().any(|segment| segment.contains(character));
        (permitted.contains(&Separator::EncodedSlash) || !has('/'))
            && (permitted.contains(&Separator::Semicolon) || !has(';'))
    }

    /// Returns what follows the plain segments, split at every separator. In any reading, each further segment begins
    /// with one of these pieces, in this order.
    pub(super) fn pieces(&self) -> impl Iterator<Item = &'a str> {
        self.rest.iter().flat_map(|segment| segment.split(SEPARATORS))
    }
}
