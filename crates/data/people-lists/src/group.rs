//! A group as a file names it.

use crate::{
    distinguished_name::DistinguishedName,
    person::slug_like,
    table::{LineFault, shown},
};
use charter_events::{QualifiedSlug, unicode::comparable};

/// A group of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    /// The slug that the file has, or that follows from the group's name or address.
    pub slug: QualifiedSlug,
    /// The name, if the file has one that says more than the slug.
    pub name: Option<String>,
    /// What tells the group from others with its name.
    pub origin: Origin,
}

/// Which group of a directory a group is.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Origin {
    /// The directory's id of the group, which survives a new name.
    pub id: Option<String>,
    /// `dn:` and the distinguished name, or `mail:` and the address.
    pub place: Option<String>,
}

impl Group {
    /// Reads a cell of the column `slug`. The home keeps its case, because it is an external id.
    pub(crate) fn of_slug(written: &str) -> Result<Self, LineFault> {
        let invalid = || LineFault::NoSlug(shown(written));
        let (home, local) = written.split_at(written.rfind('/').map_or(0, |slash| slash + 1));
        let local = slug_like(local).filter(|_| !local.contains(char::is_whitespace)).ok_or_else(invalid)?;
        let slug = format!("{home}{local}").parse().map_err(|_| invalid())?;
        Ok(Self { slug, name: None, origin: Origin::default() })
    }

    /// Reads a name, an address or a distinguished name.
    pub(crate) fn of_name(written: &str) -> Result<Self, LineFault> {
        let (name, place) = match (DistinguishedName::parse(written), address_name(written)) {
            (Some(parsed), _) => (parsed.value.clone(), Some(format!("dn:{}", parsed.key()))),
            (None, Some(name)) => (name.to_owned(), Some(format!("mail:{}", comparable(written)))),
            (None, None) => (written.to_owned(), None),
        };
        let local = slug_like(&name).ok_or(LineFault::NoGroup)?;
        Ok(Self {
            name: Some(shown(&name).trim().to_owned()).filter(|name| name != local.as_str()),
            slug: QualifiedSlug { home: None, local },
            origin: Origin { id: None, place },
        })
    }

    /// Returns a text that differs for two groups of a file that would get the same slug.
    pub(crate) fn identity(&self, written: &str) -> String {
        self.origin.place.clone().or_else(|| self.origin.id.clone()).unwrap_or_else(|| comparable(written))
    }
}

fn address_name(written: &str) -> Option<&str> {
    written.split_once('@').filter(|_| !written.contains(' ')).map(|(name, _)| name)
}
