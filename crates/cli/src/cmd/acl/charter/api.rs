//! The requests that this target reads with, and the names of objects and subjects.

use crate::{
    client::{Client, route},
    cmd::object_names,
    exit::{Exit, Failure},
};
use charter_acl::{Error, Location};
use charter_api_types::{CurrentUser, Grant, Group, ObjectRow, ObjectVersion, User, UserRef};
use charter_events::ObjectId;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::collections::BTreeMap;

/// The most rows of a list of grants, objects, roles or permissions.
pub(super) const ROWS_MAX: usize = 10_000;

pub(super) struct Api {
    pub(super) client: Client,
}

/// A user or a group.
#[derive(Debug, Clone)]
pub(super) struct Identity {
    /// `user:<id>` or `group:<id>`.
    pub(super) subject: String,
    /// `user:<username>` or `group:<slug>`.
    pub(super) name: String,
}

/// An object with its grants, as they were read.
pub(super) struct ObjectState {
    pub(super) object: ObjectRow,
    pub(super) grants: Vec<Grant>,
}

impl Api {
    /// Reads a whole list. A plan from a part of it would be wrong, so a longer one is an error.
    pub(super) async fn all<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
        rows_max: usize,
    ) -> Result<Vec<T>, Error> {
        let found = self.client.list(path, query, rows_max).await.map_err(to_error)?;
        if found.has_more {
            let filter: String =
                query.iter().map(|(name, value)| format!(" with {name} `{value}`")).collect();
            return Err(Error::Failed(format!(
                "`{path}`{filter} has more than {rows_max} rows, which is the limit"
            )));
        }
        found.rows.into_iter().map(from_json).collect()
    }

    async fn find<T: DeserializeOwned>(&self, segments: &[&str]) -> Result<Option<T>, Error> {
        let Ok(path) = route(segments) else { return Ok(None) };
        match self.client.get(&path, &[]).await {
            Err(failure) if failure.status == Some(404) => Ok(None),
            found => from_json(found.map_err(to_error)?.body).map(Some),
        }
    }

    /// Only an administrator is sure to see all that lies below a folder: the server hides the rest without a trace.
    pub(super) async fn sees_everything(&self) -> Result<bool, Error> {
        Ok(self.find::<CurrentUser>(&["user", "me"]).await?.is_some_and(|caller| caller.administrator))
    }

    /// Finds an object by any name that the command line takes.
    pub(super) async fn object(&self, path: &str) -> Result<Option<ObjectRow>, Error> {
        let is_plausible = |(kind, _): (&str, &str)| kind.len() > 1 && !kind.contains(['/', '\\']);
        if !path.split_once(':').is_some_and(is_plausible) {
            return Ok(None);
        }
        let reference = object_names::resolve(&self.client, path).await.map_err(to_error)?;
        let Some((object_type, id)) = reference.split_once(':') else { return Ok(None) };
        self.find(&["objects", object_type, id]).await
    }

    pub(super) async fn grants_on(&self, object: &ObjectRow) -> Result<Vec<Grant>, Error> {
        // Without the permission the list would be empty, and not refused.
        version_of(object, &[])?;
        self.all("/grants", &[("scope", reference_of(object))], ROWS_MAX).await
    }

    pub(super) async fn state_of(&self, object: ObjectRow) -> Result<ObjectState, Error> {
        Ok(ObjectState { grants: self.grants_on(&object).await?, object })
    }

    /// Adds the folders above `object` to `folders`, as far as the caller sees them.
    pub(super) async fn read_folders(
        &self,
        object: &ObjectRow,
        folders: &mut BTreeMap<ObjectId, ObjectRow>,
    ) -> Result<(), Error> {
        let mut next = object.parent.as_ref().map(|parent| parent.id);
        while let Some(id) = next.filter(|id| !folders.contains_key(id)) {
            let folder = match self.object(&format!("folder:{id}")).await {
                Ok(Some(folder)) => folder,
                Ok(None) | Err(Error::Denied(_)) => break,
                Err(error) => return Err(error),
            };
            next = folder.parent.as_ref().map(|parent| parent.id);
            folders.insert(id, folder);
        }
        Ok(())
    }

    /// Resolves `user:NAME`, `group:NAME`, or a name that only one of the two has.
    pub(super) async fn identity(&self, text: &str, location: &Location) -> Result<Identity, Error> {
        let (user, group) = match (text.strip_prefix("user:"), text.strip_prefix("group:")) {
            (None, None) => (Some(text), Some(text)),
            prefixed => prefixed,
        };
        let mut found = Vec::new();
        if let Some(name) = user
            && let Some(user) = self.find::<User>(&["users", name]).await?
        {
            let name = user.username.unwrap_or_else(|| user.id.to_string());
            found.push(Identity { subject: format!("user:{}", user.id), name: format!("user:{name}") });
        }
        if let Some(name) = group
            && let Some(group) = self.find::<Group>(&["groups", name]).await?
        {
            found.push(Identity {
                subject: format!("group:{}", group.id),
                name: format!("group:{}", group.slug),
            });
        }
        let cause = match found.as_slice() {
            [only] => return Ok(only.clone()),
            [] => format!("there is no user or group `{text}`"),
            _ => format!("`{text}` is both a user and a group: write `user:{text}` or `group:{text}`"),
        };
        Err(Error::invalid(location, cause))
    }
}

/// Returns the name of an object for people.
pub(super) fn path_of(object: &ObjectRow) -> String {
    format!("{}:{}", object.object_type, object.external_id)
}

/// Returns the name of an object that never stands for another one.
pub(super) fn reference_of(object: &ObjectRow) -> String {
    format!("{}:{}", object.object_type, object.id)
}

pub(super) fn name_of(user: &UserRef) -> String {
    user.username.clone().unwrap_or_else(|| user.id.to_string())
}

/// Describes an object as it was read, so that the server can tell whether it has changed since.
pub(super) fn version_of(object: &ObjectRow, grants: &[Grant]) -> Result<ObjectVersion, Error> {
    let Some(grant_count) = object.grant_count.and_then(|count| u32::try_from(count).ok()) else {
        return Err(Error::Denied(format!("you need `core.grant.read` on {}", path_of(object))));
    };
    let changed_at = grants.iter().map(|grant| grant.changed_at).fold(object.changed_at, Ord::max);
    Ok(ObjectVersion { object: reference_of(object), changed_at, grant_count })
}

pub(super) fn from_json<T: DeserializeOwned>(value: Value) -> Result<T, Error> {
    serde_json::from_value(value)
        .map_err(|error| Error::Failed(format!("can't understand the server's response: {error}")))
}

pub(super) fn to_json(value: &impl Serialize) -> Result<Value, Error> {
    serde_json::to_value(value).map_err(|error| Error::Failed(format!("can't write JSON: {error}")))
}

pub(in crate::cmd::acl) fn to_error(failure: Failure) -> Error {
    if failure.code.as_deref() == Some("stale") {
        return Error::Moved("another change of one of the objects came first".to_owned());
    }
    let message = [vec![failure.message], failure.hints].concat().join("; ");
    match failure.exit {
        Exit::Denied => Error::Denied(message),
        Exit::NotAuthenticated => Error::NotAuthenticated(message),
        Exit::Conflict => Error::Refused(message),
        _ => Error::Failed(message),
    }
}
