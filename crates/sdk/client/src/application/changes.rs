//! What an application changes: objects and sharing.

use super::{
    arguments::{ObjectName, all_parsed, optional, parsed, path},
    charter::Charter,
    error::Error,
};
use crate::request::Request;
use charter_api_types::{
    AccessItem, ChangeItem, ChangesRequest, ChangesResponse, GrantCreate, GuardingCheck, ItemResult,
    MoveRequest, ObjectCreate, ObjectItem,
};
use charter_events::{PermissionKey, Timestamp};
use reqwest::Method;
use serde::{Deserialize, Serialize};

/// What a grant gives.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Access {
    /// The role with this slug or id.
    Role(String),
    /// These permissions.
    Permissions(Vec<String>),
}

impl Access {
    /// Returns the access of a role.
    pub fn role(slug: impl Into<String>) -> Self {
        Self::Role(slug.into())
    }

    /// Returns the access of single permissions.
    pub fn permissions(keys: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self::Permissions(keys.into_iter().map(|key| key.as_ref().to_owned()).collect())
    }

    /// Returns the members `role` and `permissions` of a request.
    pub(super) fn members(&self) -> Result<(Option<String>, Option<Vec<PermissionKey>>), Error> {
        Ok(match self {
            Self::Role(role) => (Some(role.clone()), None),
            Self::Permissions(keys) => (None, Some(all_parsed("permissions", keys)?)),
        })
    }

    fn to_grant(&self, object: &str, subject: &str) -> Result<GrantCreate, Error> {
        ObjectName::parse(object)?;
        let (role, permissions) = self.members()?;
        Ok(GrantCreate { role, permissions, ..GrantCreate::new(subject, object) })
    }
}

/// What [`Charter::create`] may also be told.
#[derive(Debug, Clone, Copy, Default)]
#[must_use]
pub struct CreateOptions<'a> {
    name: Option<&'a str>,
    creator_role: Option<&'a str>,
}

impl<'a> CreateOptions<'a> {
    /// Gives the object a display name, which stays in the log as plain text.
    pub const fn name(self, name: &'a str) -> Self {
        Self { name: Some(name), ..self }
    }

    /// Gives the user who is acted for this role on the object, in place of making them its owner.
    pub const fn creator_role(self, role: &'a str) -> Self {
        Self { creator_role: Some(role), ..self }
    }
}

/// An object, a role or a user in a response.
#[derive(Deserialize)]
struct Resource {
    id: String,
}

impl Charter {
    /// Creates an object in a folder. A user who is acted for owns it.
    pub async fn create(&self, object: &str, parent: &str, options: CreateOptions<'_>) -> Result<(), Error> {
        let (object_type, external_id) = ObjectName::parse(object)?.typed()?;
        ObjectName::parse(parent)?;
        let mut body = ObjectCreate::new(object_type);
        body.external_id = Some(external_id);
        body.parent = Some(parent.to_owned());
        body.name = optional("name", options.name)?;
        body.creator_role = options.creator_role.map(str::to_owned);
        self.change(post("/objects", &body)?).await
    }

    /// Moves an object to another folder.
    pub async fn move_to(&self, object: &str, parent: &str) -> Result<(), Error> {
        let ObjectName { object_type, id } = ObjectName::parse(object)?;
        ObjectName::parse(parent)?;
        let path = path(&["objects", object_type, id, "move"])?;
        self.change(post(&path, &MoveRequest { parent: Some(parent.to_owned()) })?.if_match("*")).await
    }

    /// Deletes an object with its grants.
    pub async fn delete(&self, object: &str) -> Result<(), Error> {
        let (object_type, external_id) = ObjectName::parse(object)?.typed()?;
        self.apply_one(ChangeItem::removal(ObjectItem::new(object_type, external_id))).await
    }

    /// Allows a subject some access to an object, or changes the end of the same grant.
    pub async fn share(
        &self,
        object: &str,
        subject: &str,
        access: &Access,
        expires_at: Option<Timestamp>,
    ) -> Result<(), Error> {
        self.apply_one(GrantCreate { expires_at, ..access.to_grant(object, subject)? }.into()).await
    }

    /// Takes a role or permissions from the subject's shares of the object, also from a share with further permissions.
    /// It fails with `invalid_state` if one of the permissions comes from a role.
    pub async fn unshare(&self, object: &str, subject: &str, access: &Access) -> Result<(), Error> {
        self.apply_one(ChangeItem::removal(access.to_grant(object, subject)?)).await
    }

    /// Makes a role the only thing that is allowed to a subject on the object itself. An owner stays the owner.
    pub async fn set_role(
        &self,
        object: &str,
        subject: &str,
        role: &str,
        expires_at: Option<Timestamp>,
    ) -> Result<(), Error> {
        ObjectName::parse(object)?;
        let mut access = AccessItem::new(subject, object);
        access.role = Some(role.to_owned());
        access.expires_at = expires_at;
        self.apply_one(access.into()).await
    }

    /// Revokes all that is allowed to a subject on the object itself. A user who is acted for leaves a share this way.
    pub async fn remove_access(&self, object: &str, subject: &str) -> Result<(), Error> {
        ObjectName::parse(object)?;
        self.apply_one(ChangeItem::removal(AccessItem::new(subject, object))).await
    }

    /// States 1 to 1,000 items, all or none, and returns what became of each.
    pub async fn apply(&self, changes: &[ChangeItem]) -> Result<Vec<ItemResult>, Error> {
        self.send_changes(changes, false, None).await
    }

    /// Returns what [`Self::apply`] would do, and changes nothing.
    pub async fn dry_run(&self, changes: &[ChangeItem]) -> Result<Vec<ItemResult>, Error> {
        self.send_changes(changes, true, None).await
    }

    /// Like [`Self::apply`], but only if the user who is acted for has a permission on an object. The items are then
    /// judged as the application's own, within the object's nearest home. The history names the user and the check.
    pub async fn apply_guarded(
        &self,
        permission: impl AsRef<str>,
        object: &str,
        changes: &[ChangeItem],
    ) -> Result<Vec<ItemResult>, Error> {
        let check = Some(self.guard(permission.as_ref(), object)?);
        self.send_changes(changes, false, check).await
    }

    /// Returns what [`Self::apply_guarded`] would do, and changes nothing.
    pub async fn dry_run_guarded(
        &self,
        permission: impl AsRef<str>,
        object: &str,
        changes: &[ChangeItem],
    ) -> Result<Vec<ItemResult>, Error> {
        let check = Some(self.guard(permission.as_ref(), object)?);
        self.send_changes(changes, true, check).await
    }

    fn guard(&self, permission: &str, object: &str) -> Result<GuardingCheck, Error> {
        if self.acts_for.is_none() {
            return Err(Error::invalid_argument("a guarded change needs a client that acts for a user"));
        }
        ObjectName::parse(object)?;
        Ok(GuardingCheck { permission: parsed("check.permission", permission)?, object: object.to_owned() })
    }

    pub(super) async fn change(&self, request: Request) -> Result<(), Error> {
        let fits = |resource: &Resource| !resource.id.is_empty();
        self.transport.send(request, self.acts_for.as_deref(), fits).await.map(drop)
    }

    pub(super) async fn apply_one(&self, item: ChangeItem) -> Result<(), Error> {
        self.apply(&[item]).await.map(drop)
    }

    async fn send_changes(
        &self,
        changes: &[ChangeItem],
        dry_run: bool,
        check: Option<GuardingCheck>,
    ) -> Result<Vec<ItemResult>, Error> {
        let mut body = ChangesRequest::new(changes.to_vec());
        body.dry_run = dry_run;
        body.check = check;
        let request = post("/changes", &body)?;
        let fits = |response: &ChangesResponse| response.results.len() == changes.len();
        Ok(self.transport.send(request, self.acts_for.as_deref(), fits).await?.results)
    }
}

pub(super) fn post(path: &str, body: &impl Serialize) -> Result<Request, Error> {
    Request::new(Method::POST, path).json(body).map_err(Error::invalid_argument)
}
