//! The calls of the cases, and their outcomes as JSON.

use crate::{
    access_requests::{Asking, Granting, describe, request_ids},
    failure::{Failure, access_of},
    feed::Following,
    questions::{Check, FilterCall, SingleCheck, can_each},
};
use charter_client::{
    application::{Access, Charter, Error, List, Timestamp},
    types::{CatalogApplied, CatalogChange},
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

#[derive(Deserialize)]
#[serde(tag = "call", rename_all = "snake_case")]
pub(crate) enum Call {
    Can(SingleCheck),
    Require(SingleCheck),
    CanEach { user: String, checks: Vec<Check> },
    ApplyCatalog { file: String, dry_run: Option<bool> },
    Catalog { namespace: String },
    Filter(FilterCall),
    Feed(Following),
    Create { object: String, parent: String, name: Option<String> },
    Move { object: String, parent: String },
    Delete { object: String },
    Share(Sharing),
    Unshare(Sharing),
    Apply { changes: Vec<Value>, dry_run: Option<bool> },
    SetRole { object: String, subject: String, role: String, expires_at: Option<Timestamp> },
    RemoveAccess { object: String, subject: String },
    PutRole { slug: String, permissions: Vec<String>, revision: Option<u32> },
    SuspendUser { user: String },
    RestoreUser { user: String },
    DeleteUser { external_id: String, heir: Option<String> },
    Users,
    Groups,
    Roles,
    Members { group: String },
    Grants { object: String },
    RequestAccess(Asking),
    AccessRequest { id: String },
    AccessRequests { view: Option<String> },
    GrantRequest(Granting),
    DeclineRequest { id: String, reason: String },
    WithdrawRequest { id: String },
    Version,
    Observe { version: u64 },
}

#[derive(Deserialize)]
pub(crate) struct Sharing {
    object: String,
    subject: String,
    role: Option<String>,
    permissions: Option<Vec<String>>,
    expires_at: Option<Timestamp>,
}

impl Sharing {
    fn access(&self) -> Result<Access, Failure> {
        access_of(self.role.as_deref(), self.permissions.as_deref())
    }
}

impl Call {
    /// Makes the call. As JSON, `()` is null.
    pub(crate) async fn make(self, client: &Charter) -> Result<Value, Failure> {
        Ok(match self {
            Self::Can(call) => call.can(client).await?.into(),
            Self::Require(call) => call.require(client).await?.into(),
            Self::CanEach { user, checks } => can_each(client, &user, &checks).await?.into(),
            Self::Filter(call) => call.make(client).await?,
            Self::ApplyCatalog { file, dry_run: Some(true) } => {
                outcome_of(&client.dry_run_catalog(&file).await?)
            }
            Self::ApplyCatalog { file, .. } => outcome_of(&client.apply_catalog(&file).await?),
            Self::Catalog { namespace } => json!(client.catalog(&namespace).await?),
            Self::Feed(call) => call.follow(client).await?,
            Self::Create { object, parent, name } => {
                client.create(&object, &parent, name.as_deref()).await?.into()
            }
            Self::Move { object, parent } => client.move_to(&object, &parent).await?.into(),
            Self::Delete { object } => client.delete(&object).await?.into(),
            Self::Share(call) => {
                client.share(&call.object, &call.subject, &call.access()?, call.expires_at).await?.into()
            }
            Self::Unshare(call) => client.unshare(&call.object, &call.subject, &call.access()?).await?.into(),
            Self::Apply { changes, dry_run } => {
                let results = match dry_run {
                    Some(true) => client.dry_run(&changes).await?,
                    Some(false) | None => client.apply(&changes).await?,
                };
                results.iter().map(|result| json!(result.outcome)).collect()
            }
            Self::SetRole { object, subject, role, expires_at } => {
                client.set_role(&object, &subject, &role, expires_at).await?.into()
            }
            Self::RemoveAccess { object, subject } => client.remove_access(&object, &subject).await?.into(),
            Self::PutRole { slug, permissions, revision: None } => {
                client.put_role(&slug, &permissions).await?.into()
            }
            Self::PutRole { slug, permissions, revision: Some(revision) } => {
                client.put_role_at(revision, &slug, &permissions).await?.into()
            }
            Self::SuspendUser { user } => client.suspend_user(&user).await?.into(),
            Self::RestoreUser { user } => client.restore_user(&user).await?.into(),
            Self::DeleteUser { external_id, heir } => {
                client.delete_user(&external_id, heir.as_deref()).await?.into()
            }
            Self::Users => names_in(client.users(), |user| user.external_id.into()).await?,
            Self::Groups => names_in(client.groups(), |group| group.slug.into()).await?,
            Self::Roles => names_in(client.roles(), |role| role.slug.into()).await?,
            Self::Members { group } => {
                names_in(client.members(&group)?, |user| user.external_id.into()).await?
            }
            Self::Grants { object } => grant_ids(client, &object).await?.into(),
            Self::RequestAccess(call) => call.make(client).await?,
            Self::AccessRequest { id } => describe(&client.access_request(id).await?),
            Self::AccessRequests { view } => request_ids(client, view.as_deref()).await?.into(),
            Self::GrantRequest(call) => call.make(client).await?,
            Self::DeclineRequest { id, reason } => describe(&client.decline_request(id, &reason).await?),
            Self::WithdrawRequest { id } => describe(&client.withdraw_request(id).await?),
            Self::Version => client.version().into(),
            Self::Observe { version } => {
                client.observe(version);
                Value::Null
            }
        })
    }
}

fn outcome_of(applied: &CatalogApplied) -> Value {
    let word = |value: Value| value.as_str().unwrap_or_default().to_owned();
    let describe =
        |it: &CatalogChange| format!("{} {} {}", word(json!(it.change)), word(json!(it.kind)), it.name);
    let changes: Vec<String> = applied.changes.iter().map(describe).collect();
    json!({"revision": applied.revision, "outdated": applied.outdated, "changes": changes})
}

async fn names_in<Row: DeserializeOwned>(
    mut list: List<Row>,
    name_of: fn(Row) -> Value,
) -> Result<Value, Error> {
    let mut names = Vec::new();
    while let Some(row) = list.try_next().await? {
        names.push(name_of(row));
    }
    Ok(names.into())
}

async fn grant_ids(client: &Charter, object: &str) -> Result<Vec<String>, Error> {
    let mut grants = client.grants(object);
    let mut ids = Vec::new();
    while let Some(grant) = grants.try_next().await? {
        ids.push(grant.id.to_string());
    }
    Ok(ids)
}
