//! A company with the department `eu`, and the users who do the jobs.

use crate::{
    help_desks::{SCIM_PAGE, role_in},
    safe_defaults::default_config,
    scim::Provider,
    support::{Api, Reply},
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const HOMES_PAGE: &str = include_str!("../../../../../docs/administer/homes.md");
pub(super) const READ: &str = "minecraft.server.read";
pub(super) const RESTART: &str = "minecraft.server.restart";

/// `ada` is the administrator, `head` owns the home `eu`, and `lead` manages that home.
pub(super) struct Company {
    pub(super) api: Api,
    tokens: BTreeMap<&'static str, String>,
}

impl Company {
    pub(super) async fn new() -> Self {
        let api = Api::populated_with(default_config()).await;
        let mut tokens = BTreeMap::from([("ada", api.admin.clone())]);
        for name in ["head", "lead", "kim", "lou", "max", "noa"] {
            tokens.insert(name, api.user(name).await);
        }
        let company = Self { api, tokens };
        let home = json!({"type": "folder", "external_id": "eu", "home": true, "owner": "head"});
        let member =
            ["minecraft.server.read", "minecraft.server.create", "core.group.read", "core.folder.read"];
        company.change("ada", json!({"object": home})).await.ok(200);
        company
            .create_role("team-lead", "object", &role_in(HOMES_PAGE.split_once("## Who manages").unwrap().1))
            .await;
        company.create_role("member", "object", &member).await;
        company.give_role("ada", "user:lead", "team-lead", "folder:eu").await.ok(201);
        company
    }

    pub(super) async fn send(&self, user: &str, method: &str, path: &str, body: Value) -> Reply {
        self.api.by(&self.tokens[user], method, path, body).await
    }

    pub(super) async fn post(&self, user: &str, path: &str, body: Value) -> Reply {
        self.send(user, "POST", path, body).await
    }

    pub(super) async fn change(&self, user: &str, item: Value) -> Reply {
        self.post(user, "/changes", json!({"changes": [item]})).await
    }

    pub(super) async fn add_member(&self, user: &str, group: &str, member: &str) -> Reply {
        self.change(user, json!({"member": {"group": group, "user": member}})).await
    }

    pub(super) async fn create_role(&self, slug: &str, scope: &str, permissions: &[&str]) {
        self.post("ada", "/roles", json!({"slug": slug, "scope": scope, "permissions": permissions}))
            .await
            .ok(201);
    }

    pub(super) async fn give_role(&self, user: &str, subject: &str, role: &str, scope: &str) -> Reply {
        self.post(user, "/grants", json!({"subject": subject, "role": role, "scope": scope})).await
    }

    /// Returns the new object as `type:id`.
    pub(super) async fn create(&self, user: &str, object_type: &str, parent: &str) -> String {
        let new = json!({"type": object_type, "name": "New", "parent": parent});
        format!(
            "{object_type}:{}",
            self.post(user, "/objects", new).await.ok(201).body["id"].as_str().unwrap()
        )
    }

    pub(super) async fn act_on(&self, user: &str, object: &str, action: &str, body: Value) -> Reply {
        self.post(user, &format!("/objects/{}/{action}", object.replace(':', "/")), body).await
    }

    pub(super) async fn can(&self, user: &str, permission: &str, object: &str) -> bool {
        let check = json!({"user": user, "permission": permission, "object": object});
        self.post("ada", "/check", check).await.ok(200).body["allowed"] == true
    }

    pub(super) fn in_days(&self, days: u32) -> Value {
        json!(self.api.control.now().plus_seconds(days * 86_400))
    }

    pub(super) async fn leaver_findings(&self) -> Vec<Value> {
        leaver_findings(&self.api).await
    }
}

pub(super) async fn leaver_findings(api: &Api) -> Vec<Value> {
    let findings = api.admin("GET", "/findings", Value::Null).await.ok(200).body;
    findings["leavers"]["items"].as_array().cloned().unwrap_or_default()
}

/// Creates the directory of the manual.
pub(super) async fn manuals_directory(api: &Api) -> Provider<'_> {
    api.admin("POST", "/users", json!({"username": "provisioning", "kind": "service"})).await.ok(201);
    api.grant("user:provisioning", &role_in(SCIM_PAGE), "global").await;
    let issued = api.admin("POST", "/users/provisioning/tokens", json!({"name": "directory"})).await.ok(201);
    Provider { api, token: issued.body["secret"].as_str().unwrap().to_owned() }
}

pub(super) async fn change_members(directory: &Provider<'_>, group: &str, op: &str, user: &str) -> Reply {
    let operation = json!([{"op": op, "path": "members", "value": [{"value": user}]}]);
    directory.patch(&format!("/Groups/{group}"), operation).await
}

pub(super) async fn set_active(directory: &Provider<'_>, user: &str, active: bool) -> Reply {
    directory
        .patch(&format!("Users/{user}"), json!([{"op": "replace", "path": "active", "value": active}]))
        .await
}
