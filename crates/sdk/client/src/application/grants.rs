//! The grants on an object, page by page.

use super::{arguments::ObjectName, charter::Charter, error::Error, pages::Pages};
use charter_api_types::Grant;

/// The grants on an object. It reads a page when it needs one.
#[derive(Debug)]
#[must_use]
pub struct Grants {
    object: String,
    pages: Pages<Grant>,
}

impl Charter {
    /// Begins to read the grants on an object itself, without those of its folders.
    pub fn grants(&self, object: &str) -> Grants {
        let pages = Pages::new(self, "/grants", &[("scope", object.to_owned())]);
        Grants { object: object.to_owned(), pages }
    }
}

impl Grants {
    /// Returns the next grant, or `None` after the last. After an error it can be called again.
    pub async fn try_next(&mut self) -> Result<Option<Grant>, Error> {
        ObjectName::parse(&self.object)?;
        self.pages.try_next().await
    }
}
