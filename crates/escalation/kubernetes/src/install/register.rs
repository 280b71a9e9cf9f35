//! What Charter needs: the catalog, the objects, a role for each role of the cluster, and the connector's user. What
//! exists stays as it is, so this can run again after every change of the settings.

use crate::{
    charter::{Charter, CharterError},
    program::print,
    settings::Settings,
};
use anyhow::Context;
use charter_api_types::Permission;
use charter_client::StatusCode;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const TYPES: [&str; 2] = ["cluster", "namespace"];

pub(crate) async fn register(charter: &Charter, settings: &Settings) -> anyhow::Result<()> {
    let name = settings.own_name();
    let targets = settings.targets();
    let catalog = catalog(charter, settings).await?;
    charter.put("/catalog/kubernetes", catalog).await.context("can't register the catalog")?;
    let folder = format!("folder:{name}");
    let places = settings.namespaces.keys().map(|namespace| settings.object(Some(namespace)));
    for object in [folder.clone(), settings.object(None)].into_iter().chain(places) {
        let (object_type, id) = object.split_once(':').context("an object has no type")?;
        let parent = (object != folder).then_some(&folder);
        let body = json!({"type": object_type, "external_id": id, "name": id, "parent": parent});
        create(charter, "/objects", body, &object).await?;
    }
    let roles: BTreeMap<_, _> =
        targets.iter().map(|target| (target.charter_role(), target.permission())).collect();
    for (slug, permission) in roles {
        let body = json!({"slug": slug, "scope": "object", "permissions": [permission]});
        create(charter, "/roles", body, &format!("role {slug}")).await?;
    }
    create(charter, "/users", json!({"username": name, "kind": "service"}), &format!("service {name}"))
        .await?;
    let on_folder = (&*folder, ["core.decision.read", "core.escalation.read"]);
    for (scope, keys) in [on_folder, ("global", ["core.group.read", "core.user.read"])] {
        let body = json!({"subject": format!("user:{name}"), "permissions": keys, "scope": scope, "effect": "allow"});
        create(charter, "/grants", body, &format!("its grant of {} on {scope}", keys.join(" and "))).await?;
    }
    Ok(())
}

async fn create(charter: &Charter, path: &str, body: Value, what: &str) -> anyhow::Result<()> {
    match charter.post::<Value>(path, body).await {
        Ok(_) => print(&format!("Created {what}.")),
        Err(CharterError::Refused { status: StatusCode::CONFLICT, code, .. })
            if code.ends_with("_taken") || code.starts_with("already_") =>
        {
            Ok(())
        }
        Err(error) => Err(error).with_context(|| format!("can't create {what}")),
    }
}

/// All clusters share the catalog, so the roles of the others stay in it.
async fn catalog(charter: &Charter, settings: &Settings) -> anyhow::Result<Value> {
    let mut permissions = BTreeMap::new();
    let mut add = |key: String, description: String, types: Value| {
        permissions
            .insert(key.clone(), json!({"key": key, "description": description, "object_types": types}));
    };
    for known in charter.list::<Permission>("/permissions?namespace=kubernetes").await? {
        if !known.deprecated {
            add(known.key.to_string(), known.description, json!(known.object_types));
        }
    }
    for target in settings.targets() {
        add(target.permission(), format!("Have the Kubernetes role {}", target.role), json!(TYPES));
    }
    let object_types = TYPES.map(|name| {
        let key = |action| format!("kubernetes.{name}.{action}");
        add(key("read"), format!("See a {name} in Charter"), json!([name]));
        add(key("create"), format!("Add a {name} to Charter"), json!(["folder"]));
        add(key("manage"), format!("Rename or delete a {name} in Charter"), json!([name]));
        json!({"name": name, "read": key("read"), "create": key("create"), "manage": key("manage")})
    });
    Ok(json!({"permissions": permissions.into_values().collect::<Vec<_>>(), "object_types": object_types}))
}
