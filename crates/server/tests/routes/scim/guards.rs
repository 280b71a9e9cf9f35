//! An identity provider is a user like any other: the guards are those of the other routes, and a refused request gives
//! nothing.

use super::{GROUP, Provider, ScimReply, USER};
use crate::support::Api;
use charter_commands::EraseUser;
use charter_control::{Request, RequestMeta};
use charter_events::{UserId, Via};
use charter_policy::Caller;
use serde_json::{Value, json};

/// Creates the groups `Administrators` and `Readers`, each with a role, and a user without a group. Returns their ids,
/// the user first.
async fn prepared(api: &Api) -> (String, String, String) {
    let admin = Provider::admin(api).await;
    let bob = admin.user("bob").await;
    let strong = admin.group("Administrators", &[]).await;
    let weak = admin.group("Readers", &[]).await;
    for (group, role) in [(&strong, "administrator"), (&weak, "provisioning")] {
        let grant = json!({"subject": format!("group:{group}"), "role": role, "scope": "global"});
        api.admin("POST", "/grants", grant).await.ok(201);
    }
    (bob, strong, weak)
}

#[tokio::test]
async fn adding_member_to_stronger_group_is_refused() {
    let api = Api::new().await;
    let delegate = Provider::delegate(&api).await;
    let (bob, strong, weak) = prepared(&api).await;
    let own = delegate.api.id_of("provider").to_string();
    let head = api.head();
    for user in [&bob, &own] {
        let at = format!("/Groups/{strong}");
        for operation in [
            json!({"op": "add", "path": "members", "value": [{"value": user}]}),
            json!({"op": "replace", "path": "members", "value": [{"value": user}]}),
            json!({"op": "add", "value": {"displayName": "Renamed", "members": [{"value": user}]}}),
        ] {
            let refused = delegate.patch(&at, json!([operation])).await.scim_error(403, None);
            assert!(refused.body["detail"].as_str().unwrap().contains("missing: *"), "{}", refused.text);
        }
        let put = json!({"schemas": [GROUP], "displayName": "Renamed", "members": [{"value": user}]});
        delegate.send("PUT", &at, put).await.scim_error(403, None);
    }
    api.unchanged_since(head);
    // The delegate may give permissions that they hold themselves.
    let add = json!([{"op": "add", "path": "members", "value": [{"value": bob}]}]);
    assert_eq!(delegate.patch(&format!("/Groups/{weak}"), add).await.ok(200).members(), [bob.as_str()]);
}

#[tokio::test]
async fn refused_member_change_leaves_the_whole_group_unchanged() {
    let api = Api::new().await;
    let delegate = Provider::delegate(&api).await;
    let (bob, strong, _) = prepared(&api).await;
    let admin = Provider::admin(&api).await;
    admin
        .patch(
            &format!("/Groups/{strong}"),
            json!([{"op": "add", "path": "members", "value": [{"value": bob}]}]),
        )
        .await
        .ok(200);
    let head = api.head();
    let at = format!("/Groups/{strong}");
    let removal = json!([{"op": "replace", "path": "externalId", "value": "x"},
                      {"op": "remove", "path": format!("members[value eq \"{bob}\"]")}]);
    delegate.patch(&at, removal).await.scim_error(403, None);
    api.unchanged_since(head);
    assert_eq!(admin.get(&at).await.ok(200).members(), [bob.as_str()]);
    assert!(admin.get(&at).await.ok(200).body.get("externalId").is_none());
}

#[tokio::test]
async fn change_or_deletion_of_stronger_user_is_refused() {
    let api = Api::new().await;
    let delegate = Provider::delegate(&api).await;
    let ada = api.id_of("ada").to_string();
    let at = format!("Users/{ada}");
    let head = api.head();
    for operations in [
        json!([{"op": "replace", "path": "userName", "value": "mine"}]),
        json!([{"op": "add", "path": "externalId", "value": "mine"}]),
        json!([{"op": "add", "path": "emails", "value": [{"value": "mine@example.com"}]}]),
        json!([{"op": "replace", "path": "active", "value": false}]),
        json!([{"op": "replace", "value": {"displayName": "x", "active": false}}]),
    ] {
        delegate.patch(&at, operations).await.scim_error(403, None);
    }
    delegate.call("DELETE", &at).send().await.scim_error(403, None);
    api.unchanged_since(head);
    // The last administrator can't be suspended or deleted by any caller.
    let admin = Provider::admin(&api).await;
    let head = api.head();
    admin
        .patch(&at, json!([{"op": "replace", "path": "active", "value": false}]))
        .await
        .scim_error(409, None);
    let both = json!([{"op": "replace", "path": "displayName", "value": "x"},
                      {"op": "replace", "path": "active", "value": false}]);
    admin.patch(&at, both).await.scim_error(409, None);
    admin.call("DELETE", &at).send().await.scim_error(409, None);
    api.unchanged_since(head);
}

#[tokio::test]
async fn change_that_is_refused_in_part_changes_nothing() {
    let api = Api::new().await;
    let weak = api.user("clerk").await;
    api.grant("user:clerk", &["core.user.read", "core.user.edit"], "global").await;
    let admin = Provider::admin(&api).await;
    let bob = admin.user("bob").await;
    let clerk = Provider { api: &api, token: weak };
    let head = api.head();
    let both = json!([{"op": "add", "path": "displayName", "value": "Bob"},
                      {"op": "replace", "path": "active", "value": false}]);
    clerk.patch(&format!("Users/{bob}"), both).await.scim_error(403, None);
    api.unchanged_since(head);
    let new = json!({"schemas": [GROUP], "displayName": "G", "members": [{"value": bob}]});
    api.grant("user:clerk", &["core.group.read", "core.group.create"], "global").await;
    let head = api.head();
    clerk.send("POST", "/Groups", new).await.scim_error(403, None);
    api.grant("user:clerk", &["core.user.create"], "global").await;
    let after_grant = api.head();
    let new = json!({"schemas": [USER], "userName": "x", "active": false});
    clerk.send("POST", "/Users", new).await.scim_error(403, None);
    api.unchanged_since(after_grant);
    assert!(after_grant > head);
    assert!(
        admin
            .found_ids(&format!("/Users?filter={}", super::percent_encode("userName eq \"x\"")))
            .await
            .is_empty()
    );
}

#[tokio::test]
async fn write_without_read_permission_is_refused() {
    let api = Api::new().await;
    let admin = Provider::admin(&api).await;
    let bob = admin.user("bob").await;
    let group = admin.group("Ops", &[]).await;
    let token = api.user("blind").await;
    let keys =
        ["core.user.create", "core.user.edit", "core.group.create", "core.group.manage", "core.group.edit"];
    api.grant("user:blind", &keys, "global").await;
    let blind = Provider { api: &api, token };
    let head = api.head();
    let user = json!({"schemas": [USER], "userName": "new"});
    blind.send("POST", "/Users", user.clone()).await.scim_error(403, None);
    blind.send("PUT", &format!("Users/{bob}"), user).await.scim_error(403, None);
    let patch = json!([{"op": "replace", "path": "displayName", "value": "x"}]);
    blind.patch(&format!("Users/{bob}"), patch.clone()).await.scim_error(403, None);
    blind.patch(&format!("/Groups/{group}"), patch).await.scim_error(403, None);
    blind
        .send("POST", "/Groups", json!({"schemas": [GROUP], "displayName": "x"}))
        .await
        .scim_error(403, None);
    blind.send("POST", "/.search", json!({"schemas": [super::SEARCH]})).await.scim_error(403, None);
    api.unchanged_since(head);
}

/// The names of a user whom another caller has deleted stay taken until the user is erased, because the user can be
/// restored. A user who is created later is a new one.
#[tokio::test]
async fn user_recreated_after_erasure_inherits_nothing() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let new = json!({"schemas": [USER], "userName": "alice@example.com", "externalId": "00u1"});
    let made = provider.send("POST", "/Users", new.clone()).await.ok(201);
    let old = made.body["id"].as_str().unwrap().to_owned();
    let user = UserId::new(old.parse().unwrap());
    let group = provider.group("Ops", &[&old]).await;
    api.grant(&format!("user:{old}"), &["core.user.read"], "global").await;
    let deleted = Provider { api: &api, token: api.token(user, None).await };
    deleted.get("/Users").await.ok(200);
    let other_provider = Provider::delegate(&api).await;
    let soon = api.control.now().saturating_add_micros(50_000);
    let schedule = json!({"erase_at": soon});
    api.admin("POST", &format!("/users/{old}/schedule-deletion"), schedule).await.ok(200);
    let namesake = json!({"schemas": [USER], "userName": "alice@example.com", "externalId": "00u2"});
    other_provider.send("POST", "/Users", namesake).await.scim_error(409, Some("uniqueness"));
    deleted.get("/Users").await.scim_error(401, None);
    tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    let erase = EraseUser { user }.into();
    api.control.submit(Request::new(Caller::System, erase, RequestMeta::new(Via::System))).await.unwrap();
    let again = provider.send("POST", "/Users", new).await.ok(201);
    assert_ne!(again.body["id"], old.as_str());
    assert!(again.body.get("groups").is_none(), "{}", again.text);
    assert!(provider.get(&format!("/Groups/{group}")).await.ok(200).members().is_empty());
    let grants = format!("/grants?subject=user:{}", again.body["id"].as_str().unwrap());
    assert_eq!(api.admin("GET", &grants, Value::Null).await.ok(200).body["items"], json!([]));
    deleted.get("/Users").await.scim_error(401, None);
}

#[tokio::test]
async fn response_without_permission_does_not_reveal_existence() {
    let api = Api::new().await;
    let admin = Provider::admin(&api).await;
    let bob = admin.user("bob").await;
    let group = admin.group("Ops", &[]).await;
    let unprivileged = Provider { token: api.user("nobody").await, api: &api };
    let missing = "00000000-0000-7000-8000-000000000009";
    for (kind, existing) in [("Users", bob), ("Groups", group)] {
        let one = unprivileged.get(&format!("/{kind}/{existing}")).await.scim_error(403, None);
        let other = unprivileged.get(&format!("/{kind}/{missing}")).await.scim_error(403, None);
        assert_eq!(one.text, other.text);
    }
    let head = api.head();
    api.call("GET", "/scim/v2/Users").send().await.scim_error(401, None);
    api.unchanged_since(head);
    assert_eq!(
        unprivileged.get("/ServiceProviderConfig").await.ok(200).body["patch"],
        json!({"supported": true})
    );
    let _: Value = unprivileged.get("/Nothing").await.scim_error(404, None).body;
}

#[tokio::test]
async fn allow_of_its_own_group_does_not_keep_the_directory_from_removing_a_member() {
    let api = Api::populated().await;
    let person = Provider::delegate(&api).await;
    let service =
        api.admin("POST", "/users", json!({"username": "directory", "kind": "service"})).await.ok(201);
    let grant = json!({"subject": "user:directory", "role": "provisioning", "scope": "global"});
    api.admin("POST", "/grants", grant).await.ok(201);
    let token = api.token(service.body["id"].as_str().unwrap().parse().unwrap(), None).await;
    let directory = Provider { api: &api, token };
    let leaver = directory.user("leaver").await;
    let provisioned = directory.group("Sales", &[&leaver]).await;
    let with_deny = directory.group("Interns", &[&leaver]).await;
    let of_person = person.group("Board", &[&leaver]).await;
    for group in [&provisioned, &of_person] {
        api.grant(&format!("group:{group}"), &["core.folder.read"], "global").await;
    }
    let deny = json!({"subject": format!("group:{with_deny}"), "permissions": ["core.folder.read"],
        "scope": "folder:eu", "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    let change = async |sender: &Provider<'_>, group: &str, op: &str| {
        let operations = json!([{"op": op, "path": "members", "value": [{"value": leaver}]}]);
        sender.patch(&format!("/Groups/{group}"), operations).await
    };

    change(&person, &provisioned, "remove").await.scim_error(403, None);
    assert!(change(&directory, &provisioned, "remove").await.ok(200).members().is_empty());

    change(&directory, &provisioned, "add").await.scim_error(403, None);
    change(&directory, &with_deny, "remove").await.scim_error(403, None);
    change(&directory, &of_person, "remove").await.scim_error(403, None);
    change(&person, &of_person, "remove").await.scim_error(403, None);
}
