//! The way from the name of an application to its first check.

use crate::support::{Api, Reply};
use serde_json::{Value, json};

async fn draft(api: &Api, name: &str, types: Value) -> Reply {
    api.admin("POST", "/application-draft", json!({"name": name, "types": types})).await
}

#[tokio::test]
async fn names_are_taken_as_people_type_them_and_only_the_admin_gets_further_actions() {
    let api = Api::new().await;
    let types = json!([{"name": " Open  Order", "actions": ["Edit", "read", "pay out", "edit"]}]);
    let draft = draft(&api, "Web Shop ", types).await.ok(200).body;
    let permissions = draft["catalog"]["permissions"].as_array().unwrap();
    assert_eq!(permissions.len(), 5);
    assert_eq!(permissions[4]["description"], "Pay out an open order");
    let holders = |key: &str| -> Vec<&Value> {
        let has_key = |role: &&Value| role["permissions"].as_array().unwrap().contains(&json!(key));
        draft["roles"].as_array().unwrap().iter().filter(has_key).map(|role| &role["slug"]).collect()
    };
    assert_eq!(holders("web-shop.open-order.read"), ["viewer", "editor", "admin"]);
    assert_eq!(holders("web-shop.open-order.edit"), ["editor", "admin"]);
    assert_eq!(holders("web-shop.open-order.pay-out"), ["admin"]);
}

#[tokio::test]
async fn description_that_gives_no_catalog_is_refused_with_the_cause() {
    let api = Api::new().await;
    for (types, cause) in [
        (json!([]), "at least one kind"),
        (json!([{"name": "Folder"}]), "comes with Charter"),
        (json!([{"name": "page"}, {"name": "Page"}]), "named twice"),
        (json!([{"name": "$(id)"}]), "only the letters"),
        (json!([{"name": "a".repeat(41)}]), "at most 40"),
        (json!(vec![json!({"name": "page"}); 21]), "at most 20"),
    ] {
        let refused = draft(&api, "Docs", types).await.ok(422);
        assert!(refused.text.contains(cause), "{}", refused.text);
    }
}

#[tokio::test]
async fn server_remembers_why_a_call_was_refused_until_a_check_is_answered() {
    let api = Api::new().await;
    let catalog = draft(&api, "Docs", json!([{"name": "page"}])).await.ok(200).body["catalog"].clone();
    let new = json!({"name": "docs", "folder": "docs", "catalog": catalog});
    let created = api.admin("POST", "/integrations", new).await.ok(201);
    let token = created.body["secret"].as_str().unwrap();
    let seen = async || api.admin("GET", "/integrations/docs/connection", Value::Null).await.ok(200).body;
    let check = |permission: &str| json!({"user": "ada", "permission": permission, "object": "folder:docs"});

    api.admin("POST", "/check", check("docs.page.create")).await.ok(200);
    assert_eq!(seen().await["last_check"], Value::Null);
    api.by(token, "POST", "/check", check("docs.page.raed")).await.ok(422);
    assert_eq!(seen().await["last_refusal"]["code"], "unknown_permission");
    api.by(token, "POST", "/check", check("docs.page.create")).await.ok(200);
    let after = seen().await;
    assert_eq!(after["last_check"]["allowed"], false);
    assert_eq!(after["last_check"]["user"], Value::Null, "the application does not act for Ada");
    assert_eq!(after["last_refusal"], Value::Null);

    let reader = api.user("reader").await;
    api.grant("user:reader", &["core.module.read"], "global").await;
    api.by(&reader, "GET", "/integrations/docs/connection", Value::Null).await.refused(403, "forbidden");
}

#[tokio::test]
async fn service_without_the_permission_to_check_is_told_so_whether_or_not_the_object_exists() {
    let api = Api::new().await;
    let service = api.user("panel").await;
    api.admin("POST", "/objects", json!({"type": "folder", "external_id": "wiki", "name": "Wiki"}))
        .await
        .ok(201);
    for object in ["folder:wiki", "folder:none"] {
        let check = json!({"user": "ada", "permission": "core.folder.read", "object": object});
        let refused = api.by(&service, "POST", "/check", check).await.refused(404, "not_found");
        assert!(refused.text.contains("you need core.decision.read"), "{}", refused.text);
    }
}

#[tokio::test]
async fn guided_steps_take_over_no_catalog_and_no_folder() {
    let api = Api::populated().await;
    api.admin("POST", "/objects", json!({"type": "folder", "external_id": "wiki", "name": "Wiki"}))
        .await
        .ok(201);
    for name in ["Minecraft", "Wiki", "core"] {
        draft(&api, name, json!([{"name": "page"}])).await.refused(409, "name_taken");
    }
}
