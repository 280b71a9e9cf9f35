//! Translates between the name `europe/on-call` and the slug under which that group or role is stored.

use crate::{Caller, Policy};
use charter_events::{InvalidName, ObjectId, QualifiedSlug, Slug, SlugInHome};
use std::borrow::Cow;

impl Policy {
    /// Returns the slug to store for a name. For a missing folder the slug has an id that commands report as they
    /// report a hidden folder.
    ///
    /// # Errors
    /// [`InvalidName`] if the name is too long for a home.
    pub fn slug_to_store(&self, caller: &Caller, name: &QualifiedSlug) -> Result<Slug, InvalidName> {
        let Some(key) = &name.home else { return Ok(name.local.clone()) };
        let home = self.container_by_name(caller, key.as_str()).unwrap_or(ObjectId::UNKNOWN);
        SlugInHome { home, local: name.local.as_str() }.to_slug()
    }

    /// Returns the text by which to look up a group or role. A name without a home stays as it is.
    pub fn slug_to_look_up<'t>(&self, caller: &Caller, text: &'t str) -> Cow<'t, str> {
        let in_home = text
            .rsplit_once('/')
            .and_then(|(key, local)| Some(SlugInHome { home: self.container_by_name(caller, key)?, local }));
        in_home.map_or(Cow::Borrowed(text), |slug| Cow::Owned(slug.to_string()))
    }

    /// Returns a stored slug as the caller writes it.
    pub fn slug_for(&self, caller: &Caller, stored: &str) -> String {
        let Some(slug) = SlugInHome::parse(stored).filter(|slug| self.is_home(slug.home)) else {
            return stored.to_owned();
        };
        format!("{}/{}", self.container_name(caller, slug.home), slug.local)
    }
}
