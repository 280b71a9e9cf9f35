//! The names of groups and roles that belong to a folder.
//!
//! Callers write `europe/on-call`. The log has `<id of the folder>.home.on-call`, which stays the same when the folder
//! is renamed. Every slug in the log is thus unique, and no consumer takes a department's `admins` for the company's.

use crate::{ExternalId, InvalidName, ObjectId, Slug, names::invalid, text::as_text};
use std::{fmt, str::FromStr};

const SEPARATOR: &str = ".home.";
const ID_CHARS: usize = 36;

/// The slug of a home's group or role, as the log has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SlugInHome<'a> {
    /// The folder.
    pub home: ObjectId,
    /// The part that is unique within the folder.
    pub local: &'a str,
}

impl<'a> SlugInHome<'a> {
    /// Reads a stored slug. Returns `None` if the slug names no folder.
    pub fn parse(stored: &'a str) -> Option<Self> {
        let (id, rest) = stored.split_at_checked(ID_CHARS)?;
        let local = rest.strip_prefix(SEPARATOR)?;
        Some(Self { home: id.parse().ok()?, local })
    }

    /// Returns the slug to store.
    ///
    /// # Errors
    /// [`InvalidName`] if the local part is no slug, or leaves no room for the folder.
    pub fn to_slug(self) -> Result<Slug, InvalidName> {
        self.local.parse::<Slug>()?;
        self.to_string()
            .parse()
            .map_err(|_| invalid(self.local, "name", "use at most 86 characters in a home"))
    }
}

impl fmt::Display for SlugInHome<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{SEPARATOR}{}", self.home, self.local)
    }
}

/// The slug of a group or role as a caller writes it: `ops`, or `europe/on-call` in a home.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct QualifiedSlug {
    /// The id or external id of the home. A home that is not a folder has its type in front: `project:7`.
    pub home: Option<ExternalId>,
    /// The rest of the name.
    pub local: Slug,
}

impl FromStr for QualifiedSlug {
    type Err = InvalidName;

    fn from_str(text: &str) -> Result<Self, InvalidName> {
        // An external id may contain slashes, and a slug may not.
        let Some((home, local)) = text.rsplit_once('/') else {
            return Ok(Self { home: None, local: text.parse()? });
        };
        SlugInHome { home: ObjectId::UNKNOWN, local }.to_slug()?;
        Ok(Self { home: Some(home.parse()?), local: local.parse()? })
    }
}

impl From<Slug> for QualifiedSlug {
    fn from(local: Slug) -> Self {
        Self { home: None, local }
    }
}

impl fmt::Display for QualifiedSlug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.home {
            Some(home) => write!(f, "{home}/{}", self.local),
            None => self.local.fmt(f),
        }
    }
}

as_text!(QualifiedSlug);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn written_name_is_split_at_its_last_slash() {
        let name: QualifiedSlug = "docs:a/b/on-call".parse().unwrap();
        assert_eq!(name.to_string(), "docs:a/b/on-call");
        assert_eq!(name.home.unwrap().as_str(), "docs:a/b");
        assert!(format!("eu/{}", "a".repeat(86)).parse::<QualifiedSlug>().is_ok());
        for text in ["/a", "eu/", "eu/A", "eu/-a", "é/a", &format!("eu/{}", "a".repeat(87))] {
            assert!(text.parse::<QualifiedSlug>().is_err(), "{text}");
        }
    }

    #[test]
    fn only_the_stored_form_names_a_folder() {
        let slug = SlugInHome { home: ObjectId::UNKNOWN, local: "a.home.b" };
        assert_eq!(SlugInHome::parse(slug.to_slug().unwrap().as_str()), Some(slug));
        for text in ["eu.home.a".to_owned(), format!("{}.a", slug.home), format!("a{}", "é".repeat(40))] {
            assert_eq!(SlugInHome::parse(&text), None);
        }
    }
}
