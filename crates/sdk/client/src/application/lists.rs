//! The lists of an integration, page by page.

use super::{
    arguments::{ObjectName, path},
    charter::Charter,
    error::Error,
    pages::Pages,
};
use charter_api_types::{Group, ObjectRow, Role, User, UserAccess, UserRef};
use serde::de::DeserializeOwned;

/// A list that reads a page when it needs one.
#[derive(Debug)]
#[must_use]
pub struct List<Row>(Pages<Row>);

impl Charter {
    /// Begins to read the users that the integration has created.
    pub fn users(&self) -> List<User> {
        List::new(self, "/users", &[])
    }

    /// Begins to read the groups that the integration has created.
    pub fn groups(&self) -> List<Group> {
        List::new(self, "/groups", &[])
    }

    /// Begins to read the roles that the integration has created.
    pub fn roles(&self) -> List<Role> {
        List::new(self, "/roles", &[])
    }

    /// Begins to read the members of a group.
    pub fn members(&self, group: &str) -> Result<List<UserRef>, Error> {
        Ok(List::new(self, &path(&["groups", group, "members"])?, &[]))
    }

    /// Begins to read the registered objects of a type.
    pub fn objects(&self, object_type: impl AsRef<str>) -> List<ObjectRow> {
        List::new(self, "/objects", &[("type", object_type.as_ref().to_owned())])
    }

    /// Begins to read the users who have a permission on an object. A customer's user gets none of Charter's staff.
    pub fn who_can(&self, permission: impl AsRef<str>, object: &str) -> Result<List<UserAccess>, Error> {
        ObjectName::parse(object)?;
        Ok(List(Pages::of_who_can(self, permission.as_ref(), object)))
    }
}

impl<Row: DeserializeOwned> List<Row> {
    pub(super) fn new(charter: &Charter, path: &str, query: &[(&str, String)]) -> Self {
        Self(Pages::new(charter, path, query))
    }

    /// Returns the next row, or `None` after the last. After an error it can be called again.
    pub async fn try_next(&mut self) -> Result<Option<Row>, Error> {
        self.0.try_next().await
    }
}
