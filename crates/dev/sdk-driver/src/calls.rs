//! The calls of the cases, and their outcomes as JSON.

use crate::{
    access_requests::{Asking, Granting, describe, request_ids},
    changes::{Applying, CatalogFile, Guarding, RoleTerms, Sharing},
    comparisons::Comparing,
    customers::{Creating, Removing},
    failure::Failure,
    feed::Following,
    lists::{self, grant_ids, names_in},
    questions::{Check, FilterCall, SingleCheck, can_each, effective},
};
use charter_client::application::{Charter, CreateOptions, Timestamp};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
#[serde(tag = "call", rename_all = "snake_case")]
pub(crate) enum Call {
    Can(SingleCheck),
    Require(SingleCheck),
    CanEach { user: String, checks: Vec<Check> },
    Explain(SingleCheck),
    Effective { user: String, object: String },
    WhoCan { permission: String, object: String },
    ApplyCatalog(CatalogFile),
    Catalog { namespace: String },
    Filter(FilterCall),
    Feed(Following),
    Create { object: String, parent: String, name: Option<String> },
    Move { object: String, parent: String },
    Delete { object: String },
    Share(Sharing),
    Unshare(Sharing),
    Apply(Applying),
    ApplyGuarded(Guarding),
    Compare(Comparing),
    Request { method: String, path: String, body: Option<Value> },
    SetRole { object: String, subject: String, role: String, expires_at: Option<Timestamp> },
    RemoveAccess { object: String, subject: String },
    PutRole(RoleTerms),
    SuspendUser { user: String },
    RestoreUser { user: String },
    DeleteUser { external_id: String, heir: Option<String> },
    Users,
    Groups { customer: Option<String> },
    Roles { customer: Option<String> },
    Objects { r#type: String },
    CreateCustomer(Creating),
    RemoveMember { customer: String, user: String, heir: String },
    RemoveCustomer(Removing),
    Customers,
    History { customer: String },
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

impl Call {
    /// Makes the call. As JSON, `()` is null.
    pub(crate) async fn make(self, client: &Charter) -> Result<Value, Failure> {
        Ok(match self {
            Self::Can(call) => call.can(client).await?.into(),
            Self::Require(call) => call.require(client).await?.into(),
            Self::CanEach { user, checks } => can_each(client, &user, &checks).await?.into(),
            Self::Filter(call) => call.make(client).await?,
            Self::Explain(call) => call.explain(client).await?,
            Self::Effective { user, object } => effective(client, &user, &object).await?,
            Self::WhoCan { permission, object } => {
                names_in(client.who_can(permission, &object)?, |row| row.user.external_id.into()).await?
            }
            Self::ApplyCatalog(call) => call.make(client).await?,
            Self::Catalog { namespace } => json!(client.catalog(&namespace).await?),
            Self::Feed(call) => call.follow(client).await?,
            Self::Create { object, parent, name } => {
                let options = CreateOptions::default();
                client
                    .create(&object, &parent, name.as_deref().map_or(options, |name| options.name(name)))
                    .await?
                    .into()
            }
            Self::Move { object, parent } => client.move_to(&object, &parent).await?.into(),
            Self::Delete { object } => client.delete(&object).await?.into(),
            Self::Share(call) => call.share(client).await?.into(),
            Self::Unshare(call) => call.unshare(client).await?.into(),
            Self::Apply(call) => call.make(client).await?,
            Self::ApplyGuarded(call) => call.make(client).await?,
            Self::Compare(call) => call.make(client).await?,
            Self::Request { method, path, body } => {
                client.request(method.parse().or(Err(Failure::Inexpressible))?, &path, body.as_ref()).await?
            }
            Self::SetRole { object, subject, role, expires_at } => {
                client.set_role(&object, &subject, &role, expires_at).await?.into()
            }
            Self::RemoveAccess { object, subject } => client.remove_access(&object, &subject).await?.into(),
            Self::PutRole(call) => call.make(client).await?.into(),
            Self::SuspendUser { user } => client.suspend_user(&user).await?.into(),
            Self::RestoreUser { user } => client.restore_user(&user).await?.into(),
            Self::DeleteUser { external_id, heir } => {
                client.delete_user(&external_id, heir.as_deref()).await?.into()
            }
            Self::Users => names_in(client.users(), |user| user.external_id.into()).await?,
            Self::Groups { customer } => lists::groups(client, customer.as_deref()).await?,
            Self::Roles { customer } => lists::roles(client, customer.as_deref()).await?,
            Self::Objects { r#type } => {
                names_in(client.objects(r#type), |row| row.external_id.into()).await?
            }
            Self::CreateCustomer(call) => call.make(client).await?.into(),
            Self::RemoveMember { customer, user, heir } => {
                client.remove_member(&customer, &user, &heir).await?.into()
            }
            Self::RemoveCustomer(call) => call.make(client).await?,
            Self::Customers => lists::customers(client).await?,
            Self::History { customer } => {
                names_in(client.history(&customer)?, |row| row.type_name.into()).await?
            }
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
            Self::Observe { version } => observe(client, version),
        })
    }
}

fn observe(client: &Charter, version: u64) -> Value {
    client.observe(version);
    Value::Null
}
