//! Suspending, restoring and deleting the users of an application.

use super::{
    arguments::{parsed, path, require_user},
    charter::Charter,
    error::Error,
};
use crate::request::Request;
use charter_api_types::{ChangeItem, UserItem};
use reqwest::Method;

impl Charter {
    /// Denies a user everything, until they are restored. They keep their objects, shares and groups.
    pub async fn suspend_user(&self, user: &str) -> Result<(), Error> {
        self.change(Request::new(Method::POST, &path(&["users", user, "suspend"])?)).await
    }

    /// Ends the suspension of a user.
    pub async fn restore_user(&self, user: &str) -> Result<(), Error> {
        self.change(Request::new(Method::POST, &path(&["users", user, "reactivate"])?)).await
    }

    /// Erases the user with this external id for good. Their objects go to the heir or, without one, to the
    /// application.
    pub async fn delete_user(&self, external_id: &str, heir: Option<&str>) -> Result<(), Error> {
        require_user(external_id)?;
        let mut user = UserItem::new(parsed("external_id", external_id)?);
        user.objects = heir.map(|heir| format!("user:{heir}"));
        user.erase = true;
        self.apply_one(ChangeItem::removal(user)).await
    }
}
