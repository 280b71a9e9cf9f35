//! The calls that check, explain and filter.

use charter_client::application::{self, Charter, Error, Filter};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
pub(crate) struct Check {
    permission: String,
    object: String,
    parent: Option<String>,
    private: Option<bool>,
}

impl Check {
    fn to_sdk(&self) -> application::Check<'_> {
        let check = application::Check::new(&self.permission, &self.object);
        let check = self.parent.as_deref().map_or(check, |parent| check.in_parent(parent));
        self.private.map_or(check, |is_private| check.private(is_private))
    }
}

#[derive(Deserialize)]
pub(crate) struct SingleCheck {
    user: String,
    #[serde(flatten)]
    check: Check,
}

impl SingleCheck {
    pub(crate) async fn can(&self, client: &Charter) -> Result<bool, Error> {
        let Check { permission, object, parent, private } = &self.check;
        match (parent, *private) {
            (Some(parent), Some(private)) => {
                client.can_in(&self.user, permission, object, parent, private).await
            }
            (None, None) => client.can(&self.user, permission, object).await,
            _ => Ok(client.check_each(&self.user, &[self.check.to_sdk()]).await? == [true]),
        }
    }

    pub(crate) async fn require(&self, client: &Charter) -> Result<(), Error> {
        let Check { permission, object, parent, private } = &self.check;
        match parent.as_ref().zip(*private) {
            Some((parent, private)) => {
                client.require_in(&self.user, permission, object, parent, private).await
            }
            None => client.require(&self.user, permission, object).await,
        }
    }

    pub(crate) async fn explain(&self, client: &Charter) -> Result<Value, Error> {
        let Check { permission, object, parent, private } = &self.check;
        let explanation = match parent.as_ref().zip(*private) {
            Some((parent, private)) => {
                client.explain_in(&self.user, permission, object, parent, private).await?
            }
            None => client.explain(&self.user, permission, object).await?,
        };
        Ok(json!({"allowed": explanation.decision.allowed, "reason_code": explanation.decision.reason_code}))
    }
}

pub(crate) async fn effective(client: &Charter, user: &str, object: &str) -> Result<Value, Error> {
    let permissions = client.effective(user, object).await?.permissions;
    Ok(permissions.iter().map(|row| (row.permission.to_string(), json!(row.state))).collect())
}

pub(crate) async fn can_each(client: &Charter, user: &str, checks: &[Check]) -> Result<Vec<bool>, Error> {
    let items: Vec<_> = checks.iter().map(Check::to_sdk).collect();
    client.check_each(user, &items).await
}

#[derive(Deserialize)]
pub(crate) struct FilterCall {
    user: String,
    permission: String,
    #[serde(rename = "type")]
    object_type: String,
    within: Option<String>,
    parent_types: Option<Vec<String>>,
    #[serde(default)]
    rows: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    id: String,
    folder: Option<String>,
    parent: Option<String>,
}

impl FilterCall {
    pub(crate) async fn make(&self, client: &Charter) -> Result<Value, Error> {
        let Self { user, permission, object_type, .. } = self;
        let within = self.within.as_deref();
        let filter = match &self.parent_types {
            Some(types) => {
                let types: Vec<&str> = types.iter().map(String::as_str).collect();
                client.filter_by_parents(user, permission, object_type, within, &types).await?
            }
            None => client.filter(user, permission, object_type, within).await?,
        };
        let selects = |row: &Row| match &row.parent {
            Some(parent) => filter.selects_in(&row.id, parent),
            None => filter.selects(&row.id, row.folder.as_deref()),
        };
        let selected: Vec<bool> = self.rows.iter().map(selects).collect();
        let Filter { all, top, parents, container_parents, allow, deny, complete, .. } = filter;
        Ok(json!({
            "all": all, "top": top, "parents": parents, "container_parents": container_parents, "allow": allow,
            "deny": deny, "complete": complete, "selected": selected,
        }))
    }
}
