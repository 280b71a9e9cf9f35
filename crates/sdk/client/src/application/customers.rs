//! The customers of an application. Each is a home with the group `<key>/members`, and a ceiling that keeps others out.

use super::{
    arguments::{ObjectName, optional, path, require_user},
    charter::Charter,
    error::{Error, ErrorKind},
    lists::List,
};
use crate::request::Request;
use charter_api_types::{
    AuditEntry, ChangeItem, Customer, CustomerItem, Group, HomeRemoval, ItemOutcome, MemberItem, Role,
};
use reqwest::Method;

/// A customer to create.
#[derive(Debug, Clone, Copy)]
#[must_use]
pub struct NewCustomer<'a> {
    parent: &'a str,
    administrator: &'a str,
    role: &'a str,
    name: Option<&'a str>,
    keep_administrator: Option<bool>,
}

impl<'a> NewCustomer<'a> {
    /// Describes a customer below a folder such as `folder:docs`. The administrator is an existing user, who becomes
    /// the first member of a new customer, and gets the role on the customer's folder.
    pub const fn new(parent: &'a str, administrator: &'a str, role: &'a str) -> Self {
        Self { parent, administrator, role, name: None, keep_administrator: None }
    }

    /// Gives the folder a display name, which stays in the log as plain text.
    pub const fn name(self, name: &'a str) -> Self {
        Self { name: Some(name), ..self }
    }

    /// Makes a user's change fail with `last_administrator` if it would take away the customer's last permanent holder
    /// of `core.grant.manage`.
    pub const fn keep_administrator(self) -> Self {
        Self { keep_administrator: Some(true), ..self }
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
        ObjectName::parse(customer.parent)?;
        let mut item = self.customer_item(key)?;
        item.parent = Some(customer.parent.to_owned());
        item.administrator = Some(customer.administrator.to_owned());
        item.role = Some(customer.role.to_owned());
        item.name = optional("name", customer.name)?;
        item.keep_administrator = customer.keep_administrator;
        self.apply_one(item.into()).await
    }

    fn customer_item(&self, key: &str) -> Result<CustomerItem, Error> {
        path(&[key])?;
        let (object_type, external_id) = ObjectName { object_type: &self.customer_type, id: key }.typed()?;
        Ok(CustomerItem::new(object_type, external_id))
    }

    /// Ends a user's access to a customer. Then the application revokes their shares there, and gives their objects to
    /// the heir. If that clean-up fails, the user is no member all the same: call this again as the application.
    pub async fn remove_member(&self, customer: &str, user: &str, heir: &str) -> Result<(), Error> {
        require_user(user)?;
        require_user(heir)?;
        let mut member = MemberItem::of_customer(self.home(customer)?, user);
        member.heir = Some(heir.to_owned());
        let changes = [ChangeItem::removal(member)];
        let application = Self { acts_for: None, ..self.clone() };
        let mut results = self.apply(&changes).await?;
        // The result of a repeated request does not say whether the first attempt finished the clean-up.
        while results.iter().any(|result| result.unfinished || result.outcome == ItemOutcome::Repeated) {
            results = application.apply(&changes).await?;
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
                return self.apply_one(ChangeItem::removal(self.customer_item(key)?)).await;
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
