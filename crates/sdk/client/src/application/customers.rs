//! The customers of an application. Each is a home with the group `<key>/members`, and a ceiling that keeps others out.

use super::{
    arguments::{ObjectName, path, require_user},
    charter::Charter,
    error::{Error, ErrorKind},
};
use crate::request::Request;
use charter_api_types::{HomeRemoval, ItemOutcome};
use reqwest::Method;
use serde_json::json;

/// A customer to create.
#[derive(Debug, Clone, Copy)]
pub struct NewCustomer<'a> {
    /// The folder above the customer's folder, such as `folder:docs`.
    pub parent: &'a str,
    /// An existing user, who becomes the first member of a new customer.
    pub administrator: &'a str,
    /// The role that the administrator gets on the folder.
    pub role: &'a str,
    /// The display name of the folder. It stays in the log as plain text.
    pub name: Option<&'a str>,
}

impl Charter {
    /// Returns a copy whose customers are containers of this type, and not folders. With `organisation`, the key `7`
    /// means `organisation:7`, whose members are in the group `organisation:7/members`.
    #[must_use]
    pub fn with_customer_type(&self, container_type: impl AsRef<str>) -> Self {
        Self { customer_type: container_type.as_ref().into(), ..self.clone() }
    }

    fn home_name(&self, key: &str) -> String {
        ObjectName { object_type: &self.customer_type, id: key }.as_container()
    }

    /// Makes `folder:<key>` a home that only the group `<key>/members` can enter. It is safe to repeat.
    pub async fn create_customer(&self, key: &str, customer: NewCustomer<'_>) -> Result<(), Error> {
        let NewCustomer { parent, administrator, role, name } = customer;
        path(&[key])?;
        ObjectName::parse(parent)?;
        let of_type = &*self.customer_type;
        let scope = format!("{of_type}:{key}");
        let group = format!("{}/members", self.home_name(key));
        let name = name.unwrap_or_default();
        let mut changes = vec![
            json!({"object": {"type": of_type, "external_id": key, "parent": parent, "name": name, "home": true}}),
            json!({"group": {"slug": group}}),
            json!({"ceiling": {"slug": "only", "scope": scope, "excepts": [group]}}),
        ];
        let is_new = self
            .dry_run(&changes)
            .await?
            .last()
            .is_some_and(|ceiling| ceiling.outcome == ItemOutcome::Created);
        if is_new {
            changes.push(json!({"member": {"group": group, "user": administrator}}));
            changes.push(
                json!({"grant": {"subject": format!("user:{administrator}"), "scope": scope, "role": role}}),
            );
        }
        self.apply(&changes).await.map(drop)
    }

    /// Ends a user's access to a customer. Then the application revokes their shares there, and gives their objects to
    /// the heir.
    pub async fn remove_member(&self, customer: &str, user: &str, heir: &str) -> Result<(), Error> {
        require_user(user)?;
        require_user(heir)?;
        let member = json!({"group": format!("{}/members", self.home_name(customer)), "user": user});
        self.apply_one(json!({"member": member, "remove": true})).await?;
        let leaver =
            json!({"home": format!("{}:{customer}", self.customer_type), "user": user, "heir": heir});
        Self { acts_for: None, ..self.clone() }.apply_one(json!({"leaver": leaver})).await
    }

    /// Counts what [`Self::remove_customer`] would delete. Returns `None` if there is no such customer.
    pub async fn preview_customer_removal(&self, key: &str) -> Result<Option<HomeRemoval>, Error> {
        let request = Request::new(Method::GET, &path(&["homes", &self.home_name(key), "removal"])?);
        let fits = |step: &HomeRemoval| !step.changes.is_empty();
        match self.transport.send(request, self.acts_for.as_deref(), fits).await {
            // An earlier release of Charter lacks the route, which must not read as a customer who is gone.
            Err(error) if error.kind() == ErrorKind::NotFound && error.resource() == Some("object") => {
                Ok(None)
            }
            found => found.map(Some),
        }
    }

    /// Deletes a customer with their objects, groups and roles. After an error, call it again.
    pub async fn remove_customer(&self, key: &str) -> Result<(), Error> {
        while let Some(step) = self.preview_customer_removal(key).await? {
            self.apply(&step.changes).await?;
            if !step.more {
                break;
            }
        }
        Ok(())
    }
}
