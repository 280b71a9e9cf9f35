//! The requests of this target, and the names of objects and subjects.

use charter_acl::{Error, Location};
use charter_api_types::{
    AccessSummary, CurrentUser, Grant, Group, Integration, List, ObjectRow, ObjectVersion, RefusedRequests,
    User, UserRef,
};
use charter_client::{Client, Method, Request, Response, Rows, StatusCode, route};
use charter_events::{GroupId, ObjectId};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::collections::BTreeMap;

/// The most rows of a list of grants, objects, roles or permissions.
pub(crate) const ROWS_MAX: usize = 10_000;

/// The name of the built-in group of all people. It can be granted to before the server lists it.
const ALL_PEOPLE: &str = "@people";

pub(crate) const BATCH_ROUTE: &str = "/grants/batch";

/// The texts that the program around this target has its own words for.
#[async_trait::async_trait]
pub trait Narrator: Send + Sync {
    /// Says in one line why a request failed, and what the user can do about it.
    async fn describe_error(&self, error: &charter_client::Error) -> String;

    /// Says who gains and loses. A plan keeps these lines, and is only applied while they stay the same.
    fn describe_summary(&self, summary: &AccessSummary) -> Vec<String>;

    /// Says which recorded requests would be refused.
    fn describe_refused_requests(&self, refused: &RefusedRequests) -> String;
}

pub(crate) struct Api {
    client: Client,
    narrator: Box<dyn Narrator>,
}

/// A user or a group.
#[derive(Debug, Clone)]
pub(crate) struct Identity {
    /// `user:<id>` or `group:<id>`.
    pub(crate) subject: String,
    /// `user:<username>` or `group:<slug>`.
    pub(crate) name: String,
}

impl Identity {
    fn of_group(id: GroupId, slug: &str) -> Self {
        Self { subject: format!("group:{id}"), name: format!("group:{slug}") }
    }
}

/// An object with its grants, as they were read.
pub(crate) struct ObjectState {
    pub(crate) object: ObjectRow,
    pub(crate) grants: Vec<Grant>,
}

impl Api {
    pub(crate) fn new(client: Client, narrator: Box<dyn Narrator>) -> Self {
        Self { client, narrator }
    }

    pub(crate) fn server(&self) -> &str {
        self.client.server()
    }

    pub(crate) fn narrator(&self) -> &dyn Narrator {
        &*self.narrator
    }

    async fn convert<T>(&self, result: Result<T, charter_client::Error>) -> Result<T, Error> {
        match result {
            Ok(value) => Ok(value),
            Err(error) => Err(target_error(&error, self.narrator.describe_error(&error).await)),
        }
    }

    pub(crate) async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<T, Error> {
        self.convert(self.client.get(path, query).await).await
    }

    /// Sends a `POST` request that changes nothing.
    pub(crate) async fn ask<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, Error> {
        self.convert(self.client.ask(path, body).await).await
    }

    pub(crate) async fn change<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
        reason: Option<&str>,
    ) -> Result<Response<T>, Error> {
        let request = self.convert(Request::new(Method::POST, path).json(body)).await?;
        self.convert(self.client.with_reason(reason.map(str::to_owned)).send(request).await).await
    }

    /// Reads the beginning of a list.
    pub(crate) async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
        rows_max: usize,
    ) -> Result<Rows<T>, Error> {
        self.convert(self.client.list(path, query, rows_max).await).await
    }

    /// Reads a whole list. A plan from a part of it would be wrong, so a longer one is an error.
    pub(crate) async fn all<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
        rows_max: usize,
    ) -> Result<Vec<T>, Error> {
        let found = self.list(path, query, rows_max).await?;
        if found.has_more {
            let filter: String =
                query.iter().map(|(name, value)| format!(" with {name} `{value}`")).collect();
            return Err(Error::Failed(format!(
                "`{path}`{filter} has more than {rows_max} rows, which is the limit"
            )));
        }
        Ok(found.rows)
    }

    async fn find<T: DeserializeOwned>(&self, segments: &[&str]) -> Result<Option<T>, Error> {
        let Ok(path) = route(segments) else { return Ok(None) };
        match self.client.get(&path, &[]).await {
            Err(error) if error.status() == Some(StatusCode::NOT_FOUND) => Ok(None),
            found => self.convert(found).await.map(Some),
        }
    }

    /// Only an administrator is sure to see all that lies below a folder: the server hides the rest without a trace.
    pub(crate) async fn sees_everything(&self) -> Result<bool, Error> {
        Ok(self.find::<CurrentUser>(&["user", "me"]).await?.is_some_and(|caller| caller.administrator))
    }

    /// Finds an object by any name that the command line takes.
    pub(crate) async fn object(&self, path: &str) -> Result<Option<ObjectRow>, Error> {
        let is_plausible = |(kind, _): (&str, &str)| kind.len() > 1 && !kind.contains(['/', '\\']);
        if !path.split_once(':').is_some_and(is_plausible) {
            return Ok(None);
        }
        let reference = self.convert(self.client.resolve_object(path).await).await?;
        let Some((object_type, id)) = reference.split_once(':') else { return Ok(None) };
        self.find(&["objects", object_type, id]).await
    }

    pub(crate) async fn grants_on(&self, object: &ObjectRow) -> Result<Vec<Grant>, Error> {
        // Without the permission the list would be empty, and not refused.
        version_of(object, &[])?;
        self.all("/grants", &[("scope", reference_of(object))], ROWS_MAX).await
    }

    pub(crate) async fn state_of(&self, object: ObjectRow) -> Result<ObjectState, Error> {
        Ok(ObjectState { grants: self.grants_on(&object).await?, object })
    }

    /// Adds the folders above `object` to `folders`, as far as the caller sees them.
    pub(crate) async fn read_folders(
        &self,
        object: &ObjectRow,
        folders: &mut BTreeMap<ObjectId, ObjectRow>,
    ) -> Result<(), Error> {
        let mut next = object.parent.clone();
        while let Some(parent) = next.filter(|parent| !folders.contains_key(&parent.id)) {
            let folder = match self.object(&format!("{}:{}", parent.object_type, parent.id)).await {
                Ok(Some(folder)) => folder,
                Ok(None) | Err(Error::Denied(_)) => break,
                Err(error) => return Err(error),
            };
            next = folders.entry(parent.id).or_insert(folder).parent.clone();
        }
        Ok(())
    }

    /// Resolves `user:NAME`, `group:NAME`, or a name that only one of the two has.
    pub(crate) async fn identity(&self, text: &str, location: &Location) -> Result<Identity, Error> {
        let (user, group) = match (text.strip_prefix("user:"), text.strip_prefix("group:")) {
            (None, None) => (Some(text), Some(text)),
            prefixed => prefixed,
        };
        if group.is_some_and(|name| name == ALL_PEOPLE || name == GroupId::ALL_PEOPLE.to_string()) {
            return Ok(Identity::of_group(GroupId::ALL_PEOPLE, ALL_PEOPLE));
        }
        let mut found = Vec::new();
        if let Some(name) = user
            && let Some(user) = self.find::<User>(&["users", name]).await?
        {
            let name = user.username.unwrap_or_else(|| user.id.to_string());
            found.push(Identity { subject: format!("user:{}", user.id), name: format!("user:{name}") });
        }
        if let Some(name) = group {
            match self.find::<Group>(&["groups", name]).await? {
                Some(group) => found.push(Identity::of_group(group.id, &group.slug)),
                None if found.is_empty() => found.extend(self.users_of_application(name).await?),
                None => {}
            }
        }
        let cause = match found.as_slice() {
            [only] => return Ok(only.clone()),
            [] => format!("there is no user or group `{text}`"),
            _ => format!("`{text}` is both a user and a group: write `user:{text}` or `group:{text}`"),
        };
        Err(Error::invalid(location, cause))
    }

    /// Finds the built-in group of an application's users by its name or id. The server shows such a group only after
    /// its first grant, so until then the group is derived from its application.
    async fn users_of_application(&self, name: &str) -> Result<Option<Identity>, Error> {
        let is_id = name.parse::<GroupId>().is_ok();
        if !is_id && !name.starts_with('@') {
            return Ok(None);
        }
        let applications = match self.get::<List<Integration>>("/integrations", &[]).await {
            // An unknown id is far more often that of a deleted group, which needs no further permission to report.
            Err(Error::Denied(_)) if is_id => return Ok(None),
            listed => listed?.items,
        };
        let mut groups = applications.iter().map(|application| {
            Identity::of_group(
                GroupId::all_users_of(application.service.id),
                &format!("@{}.users", application.name),
            )
        });
        let wanted = format!("group:{name}");
        Ok(groups.find(|group| group.name == wanted || group.subject == wanted))
    }
}

/// Returns the name of an object for people.
pub(crate) fn path_of(object: &ObjectRow) -> String {
    format!("{}:{}", object.object_type, object.external_id)
}

/// Returns the name of an object that never stands for another one.
pub(crate) fn reference_of(object: &ObjectRow) -> String {
    format!("{}:{}", object.object_type, object.id)
}

pub(crate) fn name_of(user: &UserRef) -> String {
    user.to_string()
}

/// Describes an object as it was read, so that the server can tell whether it has changed since.
pub(crate) fn version_of(object: &ObjectRow, grants: &[Grant]) -> Result<ObjectVersion, Error> {
    let Some(grant_count) = object.grant_count.and_then(|count| u32::try_from(count).ok()) else {
        return Err(Error::Denied(format!("you need `core.grant.read` on {}", path_of(object))));
    };
    let changed_at = grants.iter().map(|grant| grant.changed_at).fold(object.changed_at, Ord::max);
    Ok(ObjectVersion { object: reference_of(object), changed_at, grant_count })
}

pub(crate) fn to_json(value: &impl Serialize) -> Result<Value, Error> {
    serde_json::to_value(value).map_err(|error| Error::Failed(format!("can't write JSON: {error}")))
}

/// Says what the error of a request means for a target. `message` describes it.
pub fn target_error(error: &charter_client::Error, message: String) -> Error {
    if error.code() == Some("stale") {
        return Error::Moved("another change of one of the objects came first".to_owned());
    }
    match error.status() {
        Some(StatusCode::FORBIDDEN) => Error::Denied(message),
        Some(StatusCode::UNAUTHORIZED) if error.needs_fresh_proof() => Error::Denied(message),
        Some(StatusCode::UNAUTHORIZED) => Error::NotAuthenticated(message),
        Some(StatusCode::CONFLICT | StatusCode::PRECONDITION_FAILED | StatusCode::PRECONDITION_REQUIRED) => {
            Error::Refused(message)
        }
        _ => Error::Failed(message),
    }
}
