//! The calls that create and remove a customer.

use charter_client::application::{Charter, Error, NewCustomer};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
pub(crate) struct Creating {
    key: String,
    parent: String,
    administrator: String,
    role: String,
    name: Option<String>,
    #[serde(default)]
    keep_administrator: bool,
}

impl Creating {
    pub(crate) async fn make(&self, client: &Charter) -> Result<(), Error> {
        let Self { key, parent, administrator, role, name, keep_administrator } = self;
        let mut customer = NewCustomer::new(parent, administrator, role);
        if let Some(name) = name {
            customer = customer.name(name);
        }
        if *keep_administrator {
            customer = customer.keep_administrator();
        }
        client.create_customer(key, customer).await
    }
}

#[derive(Deserialize)]
pub(crate) struct Removing {
    key: String,
    #[serde(default)]
    dry_run: bool,
}

impl Removing {
    pub(crate) async fn make(&self, client: &Charter) -> Result<Value, Error> {
        if !self.dry_run {
            return Ok(client.remove_customer(&self.key).await?.into());
        }
        let content = client.preview_customer_removal(&self.key).await?.unwrap_or_default();
        Ok(json!({"objects": content.objects, "groups": content.groups, "roles": content.roles}))
    }
}
