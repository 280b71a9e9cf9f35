//! Checks the arguments of a call before anything is sent.

use super::error::Error;
use charter_events::{ExternalId, ObjectType};
use std::{fmt::Display, str::FromStr};

/// An object that was written as `type:id`.
pub(super) struct ObjectName<'a> {
    pub(super) object_type: &'a str,
    pub(super) id: &'a str,
}

impl<'a> ObjectName<'a> {
    /// Returns the name for a place that takes only containers. There, a folder is written without its type.
    pub(super) fn as_container(&self) -> String {
        let Self { object_type, id } = *self;
        if object_type == "folder" { id.to_owned() } else { format!("{object_type}:{id}") }
    }

    pub(super) fn typed(&self) -> Result<(ObjectType, ExternalId), Error> {
        Ok((parsed("type", self.object_type)?, parsed("external_id", self.id)?))
    }

    /// An id may contain colons.
    pub(super) fn parse(text: &'a str) -> Result<Self, Error> {
        match text.split_once(':') {
            Some((object_type, id)) if !object_type.is_empty() && !id.is_empty() => {
                Ok(Self { object_type, id })
            }
            _ => Err(Error::invalid_argument(format!("`{text}` is no object: write `type:id`"))),
        }
    }
}

/// Converts the argument for a member of a request. It fails as the server would for that text.
pub(super) fn parsed<T: FromStr<Err: Display>>(member: &str, text: &str) -> Result<T, Error> {
    text.parse().map_err(|fault| Error::invalid_value(member, fault))
}

pub(super) fn optional<T: FromStr<Err: Display>>(
    member: &str,
    text: Option<&str>,
) -> Result<Option<T>, Error> {
    text.map(|text| parsed(member, text)).transpose()
}

pub(super) fn all_parsed<T: FromStr<Err: Display>>(
    member: &str,
    texts: &[impl AsRef<str>],
) -> Result<Vec<T>, Error> {
    texts.iter().map(|text| parsed(member, text.as_ref())).collect()
}

pub(super) fn require_user(user: &str) -> Result<(), Error> {
    if user.is_empty() { Err(Error::invalid_argument("the user is empty")) } else { Ok(()) }
}

/// Builds a path whose segments can't change it.
pub(super) fn path(segments: &[&str]) -> Result<String, Error> {
    crate::request::route(segments).map_err(Error::invalid_argument)
}
