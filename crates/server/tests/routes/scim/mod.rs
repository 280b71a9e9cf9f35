//! `/scim/v2`: users and groups as an identity provider sends them.

mod administrators;
mod dialects;
mod filters;
mod groups;
mod guards;
mod large_groups;
mod leavers;
mod messages;
mod namesakes;
mod padding;
mod providers;
mod users;

use crate::support::{Api, Call, Reply};
use serde_json::{Value, json};

pub(crate) const USER: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
pub(crate) const GROUP: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";
pub(crate) const PATCH: &str = "urn:ietf:params:scim:api:messages:2.0:PatchOp";
pub(crate) const SEARCH: &str = "urn:ietf:params:scim:api:messages:2.0:SearchRequest";
pub(crate) const ERROR: &str = "urn:ietf:params:scim:api:messages:2.0:Error";

/// The permissions that a provider needs to synchronize users and groups.
pub(crate) const PROVISIONING: [&str; 9] = [
    "core.user.read",
    "core.user.create",
    "core.user.edit",
    "core.user.suspend",
    "core.user.delete",
    "core.group.read",
    "core.group.create",
    "core.group.edit",
    "core.group.manage",
];

/// An identity provider that calls with a user's token.
pub(crate) struct Provider<'a> {
    pub(crate) api: &'a Api,
    pub(crate) token: String,
}

impl<'a> Provider<'a> {
    /// Calls with a token of the administrator.
    pub(crate) async fn admin(api: &'a Api) -> Self {
        Self { token: api.token(api.id_of("ada"), None).await, api }
    }

    /// Calls with a token of a user who has the permissions for provisioning, and nothing else.
    pub(crate) async fn delegate(api: &'a Api) -> Self {
        let token = api.user("provider").await;
        let role = json!({"slug": "provisioning", "scope": "global", "permissions": PROVISIONING});
        api.admin("POST", "/roles", role).await.ok(201);
        let grant = json!({"subject": "user:provider", "role": "provisioning", "scope": "global"});
        api.admin("POST", "/grants", grant).await.ok(201);
        Self { token, api }
    }

    pub(crate) fn call(&self, method: &str, path: &str) -> Call<'a> {
        self.api.call(method, &scim_path(path)).by(&self.token)
    }

    pub(crate) async fn get(&self, path: &str) -> Reply {
        self.call("GET", path).send().await
    }

    pub(crate) async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.call(method, path).raw("application/scim+json", body.to_string().as_bytes()).send().await
    }

    pub(crate) async fn patch(&self, path: &str, operations: Value) -> Reply {
        self.send("PATCH", path, json!({"schemas": [PATCH], "Operations": operations})).await
    }

    /// Creates a user, and returns their id.
    pub(crate) async fn user(&self, user_name: &str) -> String {
        let made = self.send("POST", "/Users", json!({"schemas": [USER], "userName": user_name})).await;
        made.ok(201).body["id"].as_str().unwrap().to_owned()
    }

    /// Creates a group, and returns its id.
    pub(crate) async fn group(&self, name: &str, members: &[&str]) -> String {
        let members: Vec<Value> = members.iter().map(|user| json!({"value": user})).collect();
        let body = json!({"schemas": [GROUP], "displayName": name, "members": members});
        self.send("POST", "/Groups", body).await.ok(201).body["id"].as_str().unwrap().to_owned()
    }

    /// Returns the ids in a list.
    pub(crate) async fn found_ids(&self, path: &str) -> Vec<String> {
        self.get(path).await.ok(200).ids("Resources")
    }
}

pub(crate) trait ScimReply {
    /// Asserts that the request was refused with a SCIM error.
    fn scim_error(self, status: u16, scim_type: Option<&str>) -> Self;

    /// Returns the ids of a group's members, sorted.
    fn members(&self) -> Vec<String>;
}

impl ScimReply for Reply {
    #[track_caller]
    fn scim_error(self, status: u16, scim_type: Option<&str>) -> Self {
        assert_eq!(self.status, status, "{}", self.text);
        assert_eq!(self.body["scimType"].as_str(), scim_type, "{}", self.text);
        assert_eq!(self.body["schemas"], json!([ERROR]), "{}", self.text);
        assert_eq!(self.body["status"], status.to_string(), "{}", self.text);
        assert!(self.body["detail"].as_str().is_some_and(|detail| !detail.is_empty()), "{}", self.text);
        assert_eq!(self.header("content-type"), "application/scim+json");
        self
    }

    fn members(&self) -> Vec<String> {
        let members = self.body["members"].as_array().cloned().unwrap_or_default();
        let mut ids: Vec<String> =
            members.iter().map(|member| member["value"].as_str().unwrap().to_owned()).collect();
        ids.sort();
        ids
    }
}

/// Returns the full path; a slash at the beginning is optional.
pub(crate) fn scim_path(path: &str) -> String {
    let slash = if path.is_empty() || path.starts_with('/') { "" } else { "/" };
    format!("/scim/v2{slash}{path}")
}

/// Percent-encodes each byte of a text for use in a query.
pub(crate) fn percent_encode(text: &str) -> String {
    text.bytes().map(|byte| format!("%{byte:02X}")).collect()
}
