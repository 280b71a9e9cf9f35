//! A directory never gives one person another's account, although it reuses names.

use super::{
    Provider, ScimReply, USER,
    leavers::{directory, findings, set, status},
};
use crate::support::{Api, PASSWORD};
use serde_json::{Value, json};

fn person(user_name: &str, external_id: Option<&str>) -> Value {
    json!({"schemas": [USER], "userName": user_name, "externalId": external_id})
}

async fn create(directory: &Provider<'_>, person: Value) -> String {
    directory.send("POST", "/Users", person).await.ok(201).body["id"].as_str().unwrap().to_owned()
}

async fn username(api: &Api, id: &str) -> String {
    let user = api.admin("GET", &format!("/users/{id}"), Value::Null).await.ok(200);
    user.body["username"].as_str().unwrap().to_owned()
}

async fn grant_count(api: &Api, id: &str) -> usize {
    let grants = api.admin("GET", &format!("/grants?subject=user:{id}"), Value::Null).await.ok(200);
    grants.body["items"].as_array().unwrap().len()
}

#[tokio::test]
async fn new_hire_with_the_names_of_a_deleted_user_gets_nothing_and_the_leaver_stays_out() {
    for (leaver, new_hire) in [
        (person("jsmith@example.org", Some("jsmith")), person("jsmith@example.org", Some("jsmith"))),
        (person("jsmith@example.org", Some("1")), person("JSmith@example.org", Some("2"))),
        (person("john@example.org", Some("jsmith")), person("jane@example.org", Some("jsmith"))),
        (person("jsmith", Some("jsmith")), person("jsmith", Some("jsmith"))),
        (person("jsmith", None), person("jsmith", None)),
    ] {
        let api = Api::populated().await;
        let directory = directory(&api).await;
        let john = create(&directory, leaver).await;
        let johns_username = username(&api, &john).await;
        api.sign_in(&johns_username).await;
        let token = api.token(api.id_of(&johns_username), None).await;
        api.grant(&format!("user:{john}"), &["core.folder.read"], "folder:eu").await;
        directory.call("DELETE", &format!("Users/{john}")).send().await.ok(204);

        let jane = create(&directory, new_hire.clone()).await;

        assert_ne!(jane, john);
        assert_ne!(username(&api, &jane).await, johns_username);
        assert_eq!(grant_count(&api, &jane).await, 0);
        assert_eq!(status(&api, &john).await, "awaiting_deletion");
        assert_eq!(api.by(&token, "GET", "/user/me", Value::Null).await.status, 401);
        for name in [&json!(johns_username), &new_hire["userName"]] {
            let sign_in = json!({"username": name, "password": PASSWORD});
            assert_eq!(api.call("POST", "/session").json(&sign_in).send().await.status, 401);
        }
        assert_eq!(findings(&api).await, [format!("namesake {}", username(&api, &john).await)]);

        api.admin("POST", &format!("/users/{jane}/copy-access"), json!({"from": john})).await.ok(200);
        assert_eq!(grant_count(&api, &jane).await, 1);
        api.admin("POST", &format!("/users/{john}/restore"), Value::Null).await.ok(200);
        assert!(findings(&api).await.is_empty());
    }
}

#[tokio::test]
async fn names_can_come_from_two_deleted_accounts_but_not_from_one_that_is_in_use() {
    let api = Api::new().await;
    let directory = directory(&api).await;
    let first = create(&directory, person("ann@example.org", Some("1"))).await;
    let second = create(&directory, person("bea@example.org", Some("2"))).await;
    let mixed = person("ann@example.org", Some("2"));
    directory.call("DELETE", &format!("Users/{first}")).send().await.ok(204);
    let head = api.head();
    directory.send("POST", "/Users", mixed.clone()).await.scim_error(409, Some("uniqueness"));
    api.unchanged_since(head);
    directory.call("DELETE", &format!("Users/{second}")).send().await.ok(204);

    let new = create(&directory, mixed).await;

    assert!(new != first && new != second);
    assert_eq!(findings(&api).await.len(), 2);
}

#[tokio::test]
async fn directory_does_not_give_a_suspended_account_another_external_id() {
    for is_offboarded in [false, true] {
        let api = Api::new().await;
        let directory = directory(&api).await;
        let at = format!("Users/{}", create(&directory, person("lea", Some("1"))).await);
        directory.patch(&at, json!([set("active", false)])).await.ok(200);
        if is_offboarded {
            api.admin("POST", "/users/lea/offboard", json!({})).await.ok(200);
        }
        let head = api.head();

        directory.patch(&at, json!([{"op": "remove", "path": "externalId"}])).await.scim_error(409, None);
        directory
            .patch(&at, json!([set("externalId", "2"), set("active", true)]))
            .await
            .scim_error(409, None);

        api.unchanged_since(head);
        assert_eq!(findings(&api).await, ["refused_request lea"]);
    }
}
