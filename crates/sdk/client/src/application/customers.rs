//! The customers of an application. Each is a home with the group `<key>/members`, and a ceiling that keeps others out.

use super::{
    arguments::{ObjectName, path, require_user},
    charter::Charter,
    error::{Error, ErrorKind},
    lists::List,
};
use crate::request::Request;
use charter_api_types::{AuditEntry, Group, HomeRemoval, ItemOutcome, Role};
use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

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

/// A customer in the list of [`Charter::customers`].
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Customer {
    /// Charter's id of the customer's container.
    pub id: Uuid,
    /// The type of that container, such as `folder`.
    #[serde(rename = "type")]
    pub container_type: String,
    /// The customer's key in your application.
    pub external_id: String,
    /// The display name.
    pub name: String,
    /// Whether Charter keeps users from taking away the customer's last administrator.
    #[serde(default)]
    pub keep_administrator: bool,
}

#[derive(Serialize)]
struct CustomerItem<'a> {
    #[serde(rename = "type")]
    container_type: &'a str,
    external_id: &'a str,
    parent: &'a str,
    administrator: &'a str,
    role: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    keep_administrator: Option<bool>,
}

/// What became of the item that removes a member.
#[derive(Deserialize)]
struct MemberRemoval {
    outcome: ItemOutcome,
    #[serde(default)]
    unfinished: bool,
}

impl MemberRemoval {
    /// The result of a repeated request does not say whether the first attempt finished the clean-up.
    fn may_be_unfinished(&self) -> bool {
        self.unfinished || self.outcome == ItemOutcome::Repeated
    }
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

    fn home(&self, key: &str) -> Result<String, Error> {
        path(&[key])?;
        Ok(format!("{}:{key}", self.customer_type))
    }

    /// Makes `folder:<key>` a home that only the group `<key>/members` can enter. It is safe to repeat. It fails with
    /// `name_taken` if a container with this key is not that customer.
    pub async fn create_customer(&self, key: &str, customer: NewCustomer<'_>) -> Result<(), Error> {
        self.state_customer(key, customer, None).await
    }

    /// Like [`Self::create_customer`]. From then on, a user's change fails with `last_administrator` if it would take
    /// away the customer's last permanent holder of `core.grant.manage`.
    pub async fn create_customer_keeping_administrator(
        &self,
        key: &str,
        customer: NewCustomer<'_>,
    ) -> Result<(), Error> {
        self.state_customer(key, customer, Some(true)).await
    }

    async fn state_customer(
        &self,
        key: &str,
        customer: NewCustomer<'_>,
        keep_administrator: Option<bool>,
    ) -> Result<(), Error> {
        let NewCustomer { parent, administrator, role, name } = customer;
        path(&[key])?;
        ObjectName::parse(parent)?;
        let container_type = &*self.customer_type;
        let item = CustomerItem {
            container_type,
            external_id: key,
            parent,
            administrator,
            role,
            name,
            keep_administrator,
        };
        self.apply_one(json!({"customer": item})).await
    }

    /// Ends a user's access to a customer. Then the application revokes their shares there, and gives their objects to
    /// the heir. If that clean-up fails, the user is no member all the same: call this again as the application.
    pub async fn remove_member(&self, customer: &str, user: &str, heir: &str) -> Result<(), Error> {
        require_user(user)?;
        require_user(heir)?;
        let member = json!({"customer": self.home(customer)?, "user": user, "heir": heir});
        let changes = [json!({"member": member, "remove": true})];
        let application = Self { acts_for: None, ..self.clone() };
        let mut results: Vec<MemberRemoval> = self.apply_as(&changes).await?;
        while results.iter().any(MemberRemoval::may_be_unfinished) {
            results = application.apply_as(&changes).await?;
        }
        Ok(())
    }

    /// Counts what [`Self::remove_customer`] would delete. Returns `None` if there is no such customer.
    pub async fn preview_customer_removal(&self, key: &str) -> Result<Option<HomeRemoval>, Error> {
        let request = Request::new(Method::GET, &path(&["homes", &self.home_name(key), "removal"])?);
        let fits = |step: &HomeRemoval| !step.changes.is_empty();
        match self.transport.send(request, self.acts_for.as_deref(), fits).await {
            // A 404 about anything else, such as a wrong address, must not read as a customer who is gone.
            Err(error) if error.kind() == ErrorKind::NotFound && error.resource() == Some("object") => {
                Ok(None)
            }
            found => found.map(Some),
        }
    }

    /// Deletes a customer with their objects, groups and roles. After an error, call it again.
    pub async fn remove_customer(&self, key: &str) -> Result<(), Error> {
        while let Some(step) = self.preview_customer_removal(key).await? {
            if !step.more {
                let customer = json!({"type": &*self.customer_type, "external_id": key});
                return self.apply_one(json!({"customer": customer, "remove": true})).await;
            }
            self.apply(&step.changes).await?;
        }
        Ok(())
    }

    /// Begins to read all customers, or those of which the user who is acted for is a member.
    pub fn customers(&self) -> List<Customer> {
        List::new(self, "/customers", &[])
    }

    /// Begins to read the groups of a customer.
    pub fn groups_of(&self, customer: &str) -> Result<List<Group>, Error> {
        Ok(List::new(self, "/groups", &[("home", self.home(customer)?)]))
    }

    /// Begins to read the roles that a customer has of their own.
    pub fn roles_of(&self, customer: &str) -> Result<List<Role>, Error> {
        Ok(List::new(self, "/roles", &[("home", self.home(customer)?)]))
    }

    /// Begins to read the changes in a customer's home that the caller may see, newest first.
    pub fn history(&self, customer: &str) -> Result<List<AuditEntry>, Error> {
        path(&[customer])?;
        Ok(List::new(self, &path(&["homes", &self.home_name(customer), "history"])?, &[]))
    }
}
