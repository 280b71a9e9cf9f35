//! The requests that identity providers document or are known to send, where they go beyond the standard.

use super::{Provider, ScimReply, USER, percent_encode};
use crate::support::Api;
use serde_json::{Value, json};

const DIRECTORY_ID: &str = "0a21f0f2-8d2a-4f8e-bf98-7363c4aed4ef";

fn anna() -> Value {
    json!({
        "schemas": [USER], "userName": "anna@example.org", "externalId": DIRECTORY_ID, "active": true,
        "displayName": "Anna Berg (Contractor)", "name": {"givenName": "Anna", "familyName": "Berg"},
        "emails": [{"primary": true, "type": "work", "value": "anna@example.org"}],
    })
}

impl Provider<'_> {
    async fn create(&self, user: Value) -> String {
        self.send("POST", "/Users", user).await.ok(201).body["id"].as_str().unwrap().to_owned()
    }

    async fn users_where(&self, filter: &str) -> Vec<String> {
        self.found_ids(&format!("/Users?filter={}", percent_encode(filter))).await
    }

    /// Reads a resource through Charter's own API.
    async fn native(&self, path: &str) -> Value {
        self.api.call("GET", path).by(&self.token).send().await.ok(200).body
    }
}

#[tokio::test]
async fn okta_renames_a_group_with_its_id_in_the_value() {
    let api = Api::new().await;
    let okta = Provider::delegate(&api).await;
    let id = okta.group("Sales", &[]).await;
    let path = format!("/Groups/{id}");
    let rename = |id: &str| json!([{"op": "replace", "value": {"id": id, "displayName": "New name"}}]);
    okta.patch(&path, rename(DIRECTORY_ID)).await.scim_error(400, Some("mutability"));
    okta.patch(&path, rename(&id)).await;
    assert_eq!(okta.get(&path).await.body["displayName"], "New name");
}

#[tokio::test]
async fn okta_suspends_a_user_with_read_only_attributes_in_the_value() {
    let api = Api::new().await;
    let okta = Provider::delegate(&api).await;
    let id = okta.create(anna()).await;
    let value = json!({"id": id, "groups": [], "meta": {"resourceType": "User"}, "active": false});
    let patched = okta.patch(&format!("Users/{id}"), json!([{"op": "replace", "value": value}])).await;
    assert_eq!(patched.ok(200).body["active"], false);
}

#[tokio::test]
async fn keycloak_creates_a_user_whose_external_id_is_a_uuid() {
    let api = Api::new().await;
    let keycloak = Provider::delegate(&api).await;
    let id = keycloak.create(anna()).await;
    assert_eq!(keycloak.users_where(&format!("externalId eq \"{DIRECTORY_ID}\"")).await, [id.as_str()]);
    let impostor = json!({"schemas": [USER], "userName": "eve", "externalId": id});
    let refused = keycloak.send("POST", "/Users", impostor).await;
    assert_eq!(refused.status, 400, "the id of a user is no external id: {}", refused.text);
}

#[tokio::test]
async fn entra_suspends_a_user_and_repeats_attributes_that_are_not_kept() {
    let api = Api::new().await;
    let entra = Provider::delegate(&api).await;
    let id = entra.create(anna()).await;
    let operations = json!([
        {"op": "Add", "path": "emails[type eq \"other\"].value", "value": "a.berg@example.org"},
        {"op": "Add", "path": "name.givenName", "value": "Anna"},
        {"op": "Add", "path": "name.familyName", "value": "Berg"},
        {"op": "Add", "path": "name.formatted", "value": "Anna Berg"},
        {"op": "Replace", "path": "active", "value": "False"},
    ]);
    let user = entra.patch(&format!("Users/{id}?aadOptscim062020"), operations).await.ok(200).body;
    assert_eq!(user["active"], false);
    assert_eq!(user["displayName"], "Anna Berg (Contractor)");
    assert_eq!(user["emails"][0]["value"], "anna@example.org");
}

#[tokio::test]
async fn entra_finds_a_user_by_work_address() {
    let api = Api::new().await;
    let entra = Provider::delegate(&api).await;
    let id = entra.create(anna()).await;
    assert_eq!(entra.users_where(r#"emails[type eq "work"].value eq "anna@example.org""#).await, [id]);
    assert!(entra.users_where(r#"emails[type eq "work"].value eq "bea@example.org""#).await.is_empty());
}

/// By default, Entra ID sends the part of the address before the `@` as `externalId`.
#[tokio::test]
async fn entra_is_told_to_map_the_object_id_when_a_nickname_is_taken() {
    let api = Api::new().await;
    let entra = Provider::delegate(&api).await;
    let user = |name: &str, id: &str| json!({"schemas": [USER], "userName": name, "externalId": id});
    entra.create(user("sam@example.org", "sam")).await;
    for namesake in [user("sam@example.net", "sam"), user("ada@example.org", "ada")] {
        let refused = entra.send("POST", "/Users", namesake).await.scim_error(409, Some("uniqueness"));
        assert!(refused.text.contains("map `objectId` to `externalId`"), "{}", refused.text);
    }
    let same_name = entra.send("POST", "/Users", user("sam@example.org", DIRECTORY_ID)).await;
    assert!(!same_name.scim_error(409, Some("uniqueness")).text.contains("objectId"));
    entra.create(user("sam@example.net", DIRECTORY_ID)).await;
}

#[tokio::test]
async fn authentik_filters_without_quotes() {
    let api = Api::new().await;
    let authentik = Provider::delegate(&api).await;
    let id = authentik.create(anna()).await;
    assert_eq!(authentik.users_where("userName eq anna@example.org").await, [id]);
    let group = authentik.group("Sales EU", &[]).await;
    assert_eq!(authentik.found_ids("/Groups?filter=displayName%20eq%20Sales%20EU").await, [group]);
}

#[tokio::test]
async fn unknown_parameters_and_extensions_are_ignored() {
    let api = Api::new().await;
    let provider = Provider::delegate(&api).await;
    for path in ["/Schemas?count=100", "/ResourceTypes?startIndex=1", "/Users?aadOptscim062020"] {
        provider.get(path).await.ok(200);
    }
    let extension = "urn:example:custom:1.0:User";
    let id = provider
        .create(json!({"schemas": [USER, extension], "userName": "bea", extension: {"floor": 3}}))
        .await;
    let operation = json!({"op": "replace", "path": format!("{extension}:floor"), "value": 4});
    assert_eq!(
        provider.patch(&format!("Users/{id}"), json!([operation])).await.ok(200).body.get(extension),
        None
    );
}

#[tokio::test]
async fn names_in_any_script_become_readable_usernames_and_slugs() {
    let api = Api::new().await;
    let provider = Provider::delegate(&api).await;
    for (name, username) in [
        ("иван@example.org", "ivan-example.org"),
        ("李雷@example.org", "li-lei-example.org"),
        ("Иван Петров", "ivan-petrov"),
    ] {
        let id = provider.user(name).await;
        assert_eq!(provider.native(&format!("/users/{id}")).await["username"], username);
    }
    for (name, slug) in [("Продажи", "prodazhi"), ("Ärzte", "arzte")] {
        let id = provider.group(name, &[]).await;
        assert_eq!(provider.native(&format!("/groups/{id}")).await["slug"], slug);
    }
}
