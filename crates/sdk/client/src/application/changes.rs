//! What an application changes: objects and sharing.

use super::{
    arguments::{ObjectName, path},
    charter::Charter,
    error::Error,
};
use crate::request::Request;
use charter_api_types::ItemResult;
use charter_events::Timestamp;
use reqwest::Method;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

/// What a grant gives.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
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
}

#[derive(Serialize)]
struct GrantItem<'a> {
    subject: &'a str,
    scope: &'a str,
    #[serde(flatten)]
    access: &'a Access,
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<Timestamp>,
}

#[derive(Serialize)]
struct Changes<'a, Item> {
    changes: &'a [Item],
    dry_run: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    check: Option<Guard<'a>>,
}

/// The application's own check, which takes the place of Charter's guards.
#[derive(Serialize)]
struct Guard<'a> {
    permission: &'a str,
    object: &'a str,
}

#[derive(Deserialize)]
struct Results<Row> {
    results: Vec<Row>,
}

/// An object, a role or a user in a response.
#[derive(Deserialize)]
struct Resource {
    id: String,
}

impl Charter {
    /// Creates an object in a folder. A user who is acted for owns it. A name stays in the log as plain text.
    pub async fn create(&self, object: &str, parent: &str, name: Option<&str>) -> Result<(), Error> {
        let ObjectName { object_type, id } = ObjectName::parse(object)?;
        ObjectName::parse(parent)?;
        let body = json!({"type": object_type, "external_id": id, "parent": parent, "name": name});
        self.change(post("/objects", &body)?).await
    }

    /// Like [`Self::create`], but the user who is acted for gets a role on the object, in place of owning it.
    pub async fn create_with_role(
        &self,
        object: &str,
        parent: &str,
        name: Option<&str>,
        role: &str,
    ) -> Result<(), Error> {
        let ObjectName { object_type, id } = ObjectName::parse(object)?;
        ObjectName::parse(parent)?;
        let body = json!({"type": object_type, "external_id": id, "parent": parent, "name": name,
                          "creator_role": role});
        self.change(post("/objects", &body)?).await
    }

    /// Moves an object to another folder.
    pub async fn move_to(&self, object: &str, parent: &str) -> Result<(), Error> {
        let ObjectName { object_type, id } = ObjectName::parse(object)?;
        ObjectName::parse(parent)?;
        let path = path(&["objects", object_type, id, "move"])?;
        self.change(post(&path, &json!({"parent": parent}))?.if_match("*")).await
    }

    /// Deletes an object with its grants.
    pub async fn delete(&self, object: &str) -> Result<(), Error> {
        let ObjectName { object_type, id } = ObjectName::parse(object)?;
        self.apply_one(json!({"object": {"type": object_type, "external_id": id}, "remove": true})).await
    }

    /// Allows a subject some access to an object, or changes the end of the same grant.
    pub async fn share(
        &self,
        object: &str,
        subject: &str,
        access: &Access,
        expires_at: Option<Timestamp>,
    ) -> Result<(), Error> {
        ObjectName::parse(object)?;
        self.apply_one(json!({"grant": GrantItem { subject, scope: object, access, expires_at }})).await
    }

    /// Revokes the grant with exactly this access, if it exists.
    pub async fn unshare(&self, object: &str, subject: &str, access: &Access) -> Result<(), Error> {
        ObjectName::parse(object)?;
        let grant = GrantItem { subject, scope: object, access, expires_at: None };
        self.apply_one(json!({"grant": grant, "remove": true})).await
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
        let access = json!({"subject": subject, "scope": object, "role": role, "expires_at": expires_at});
        self.apply_one(json!({"access": access})).await
    }

    /// Revokes all that is allowed to a subject on the object itself. A user who is acted for leaves a share this way.
    pub async fn remove_access(&self, object: &str, subject: &str) -> Result<(), Error> {
        ObjectName::parse(object)?;
        self.apply_one(json!({"access": {"subject": subject, "scope": object}, "remove": true})).await
    }

    /// States 1 to 1,000 items, all or none, and returns what became of each. An item is a
    /// [`ChangeItem`](crate::types::ChangeItem), or any JSON that `POST /changes` takes, such as an object whose member
    /// `ceiling` has [`CeilingTerms`](crate::types::CeilingTerms).
    pub async fn apply(&self, changes: &[impl Serialize]) -> Result<Vec<ItemResult>, Error> {
        self.send_changes(Changes { changes, dry_run: false, check: None }).await
    }

    /// Returns what [`Self::apply`] would do, and changes nothing.
    pub async fn dry_run(&self, changes: &[impl Serialize]) -> Result<Vec<ItemResult>, Error> {
        self.send_changes(Changes { changes, dry_run: true, check: None }).await
    }

    /// Like [`Self::apply`], but only if the user who is acted for has a permission on an object. The items are then
    /// judged as the application's own, within the object's nearest home. The history names the user and the check.
    pub async fn apply_guarded(
        &self,
        permission: impl AsRef<str>,
        object: &str,
        changes: &[impl Serialize],
    ) -> Result<Vec<ItemResult>, Error> {
        let check = Some(self.guard(permission.as_ref(), object)?);
        self.send_changes(Changes { changes, dry_run: false, check }).await
    }

    /// Returns what [`Self::apply_guarded`] would do, and changes nothing.
    pub async fn dry_run_guarded(
        &self,
        permission: impl AsRef<str>,
        object: &str,
        changes: &[impl Serialize],
    ) -> Result<Vec<ItemResult>, Error> {
        let check = Some(self.guard(permission.as_ref(), object)?);
        self.send_changes(Changes { changes, dry_run: true, check }).await
    }

    fn guard<'a>(&self, permission: &'a str, object: &'a str) -> Result<Guard<'a>, Error> {
        if self.acts_for.is_none() {
            return Err(Error::invalid_argument("a guarded change needs a client that acts for a user"));
        }
        ObjectName::parse(object)?;
        Ok(Guard { permission, object })
    }

    pub(super) async fn change(&self, request: Request) -> Result<(), Error> {
        let fits = |resource: &Resource| !resource.id.is_empty();
        self.transport.send(request, self.acts_for.as_deref(), fits).await.map(drop)
    }

    pub(super) async fn apply_one(&self, item: Value) -> Result<(), Error> {
        self.apply(&[item]).await.map(drop)
    }

    /// Like [`Self::apply`], for a caller that reads a member of the results which [`ItemResult`] lacks.
    pub(super) async fn apply_as<Row: DeserializeOwned>(&self, changes: &[Value]) -> Result<Vec<Row>, Error> {
        self.send_changes(Changes { changes, dry_run: false, check: None }).await
    }

    async fn send_changes<Row: DeserializeOwned>(
        &self,
        body: Changes<'_, impl Serialize>,
    ) -> Result<Vec<Row>, Error> {
        let count = body.changes.len();
        let request = post("/changes", &body)?;
        let fits = |response: &Results<Row>| response.results.len() == count;
        Ok(self.transport.send(request, self.acts_for.as_deref(), fits).await?.results)
    }
}

pub(super) fn post(path: &str, body: &impl Serialize) -> Result<Request, Error> {
    Request::new(Method::POST, path).json(body).map_err(Error::invalid_argument)
}
