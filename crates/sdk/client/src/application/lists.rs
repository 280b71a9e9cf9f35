//! The users, groups, members and roles that an integration has created, page by page.

use super::{arguments::path, charter::Charter, error::Error, pages::Pages};
use charter_api_types::{Group, Role, User, UserRef};
use serde::de::DeserializeOwned;

/// A list that reads a page when it needs one.
#[derive(Debug)]
#[must_use]
pub struct List<Row>(Pages<Row>);

impl Charter {
    /// Begins to read the users that the integration has created.
    pub fn users(&self) -> List<User> {
        List(Pages::new(self, "/users", &[]))
    }

    /// Begins to read the groups that the integration has created.
    pub fn groups(&self) -> List<Group> {
        List(Pages::new(self, "/groups", &[]))
    }

    /// Begins to read the roles that the integration has created.
    pub fn roles(&self) -> List<Role> {
        List(Pages::new(self, "/roles", &[]))
    }

    /// Begins to read the members of a group.
    pub fn members(&self, group: &str) -> Result<List<UserRef>, Error> {
        Ok(List(Pages::new(self, &path(&["groups", group, "members"])?, &[])))
    }
}

impl<Row: DeserializeOwned> List<Row> {
    /// Returns the next row, or `None` after the last. After an error it can be called again.
    pub async fn try_next(&mut self) -> Result<Option<Row>, Error> {
        self.0.try_next().await
    }
}
