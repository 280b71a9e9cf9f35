//! What Charter needs: the catalog, the objects, a role for each role of the cluster, and the connector's user. What
//! exists stays as it is, so this can run again after every change of the settings.

use crate::{charter::Charter, program::print, settings::Settings};
use anyhow::{Context, ensure};
use charter_api_types::{Permission, REPORT_PERMISSION};
use charter_events::CorePermission;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const TYPES: [&str; 2] = ["cluster", "namespace"];

pub(crate) async fn register(charter: &Charter, settings: &Settings) -> anyhow::Result<()> {
    ensure!(!settings.standalone, "a standalone cluster has nothing to register");
    let name = settings.own_name();
    let targets = [settings.targets(), settings.group_targets()].concat();
    let catalog = catalog(charter, settings).await?;
    charter.put("/catalog/kubernetes", catalog).await.context("can't register the catalog")?;
    create_objects(charter, settings).await?;
    let roles: BTreeMap<_, _> =
        targets.iter().map(|target| (target.charter_role(), target.permission())).collect();
    for (slug, permission) in roles {
        let body = json!({"slug": slug, "scope": "object", "permissions": [permission]});
        create(charter, "/roles", body, &format!("role {slug}")).await?;
    }
    create(charter, "/users", json!({"username": name, "kind": "service"}), &format!("service {name}"))
        .await?;
    let grant = async |keys: &[&str], scope: &str| {
        let body = json!({"subject": format!("user:{name}"), "permissions": keys, "scope": scope, "effect": "allow"});
        create(charter, "/grants", body, &format!("its grant of {} on {scope}", keys.join(" and "))).await
    };
    grant(
        &[CorePermission::DecisionRead.as_str(), CorePermission::EscalationRead.as_str()],
        &settings.folder(),
    )
    .await?;
    grant(&[CorePermission::GroupRead.as_str(), CorePermission::UserRead.as_str()], "global").await?;
    grant(&[REPORT_PERMISSION], &settings.folder()).await?;
    for group in settings.namespace_groups.keys() {
        grant(&["kubernetes.namespace.create", "kubernetes.namespace.read"], &settings.group_folder(group))
            .await?;
    }
    Ok(())
}

async fn create_objects(charter: &Charter, settings: &Settings) -> anyhow::Result<()> {
    let folder = settings.folder();
    let mut objects = vec![folder.clone(), settings.object(None)];
    objects.extend(settings.namespaces.keys().map(|namespace| settings.object(Some(namespace))));
    objects.extend(settings.namespace_groups.keys().map(|group| settings.group_folder(group)));
    for object in objects {
        let parent = (object != folder).then_some(folder.as_str());
        if charter.create_object(&object, parent).await.with_context(|| format!("can't create {object}"))? {
            print(&format!("Created {object}."))?;
        }
    }
    Ok(())
}

async fn create(charter: &Charter, path: &str, body: Value, what: &str) -> anyhow::Result<()> {
    if charter.create(path, body).await.with_context(|| format!("can't create {what}"))? {
        print(&format!("Created {what}."))?;
    }
    Ok(())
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
    for target in [settings.targets(), settings.group_targets()].concat() {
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
