//! Empty and padded values: text is trimmed, and blank text means that the value is absent.

use super::{GROUP, Provider, ScimReply, USER, percent_encode};
use crate::support::Api;
use serde_json::{Value, json};

const BLANKS: [&str; 3] = ["", " ", "\t\u{a0}\r\n"];

fn replace(path: &str, value: impl Into<Value>) -> Value {
    json!([{"op": "replace", "path": path, "value": value.into()}])
}

async fn found(provider: &Provider<'_>, resources: &str, filter: &str) -> Vec<String> {
    provider.found_ids(&format!("/{resources}?filter={}", percent_encode(filter))).await
}

#[tokio::test]
async fn blank_attributes_of_a_user_are_absent() {
    let api = Api::new().await;
    let provider = Provider::delegate(&api).await;
    for (number, blank) in BLANKS.into_iter().enumerate() {
        let user = json!({
            "schemas": [USER], "userName": format!("u{number}"), "displayName": blank, "externalId": blank,
            "active": blank, "name": {"formatted": blank, "givenName": blank, "familyName": blank},
            "emails": [{"value": blank, "type": blank, "primary": true}, {"type": "work"}, {"value": null}],
        });

        let created = provider.send("POST", "/Users", user.clone()).await.ok(201).body;

        for attribute in ["displayName", "externalId", "emails"] {
            assert_eq!(created.get(attribute), None, "{created}");
        }
        assert_eq!(created["active"], true);
        let head = api.head();
        let at = format!("Users/{}", created["id"].as_str().unwrap());
        provider.send("PUT", &at, user).await.ok(200);
        for path in ["displayName", "externalId", "name", "emails", "emails[type eq \"work\"].value"] {
            provider.patch(&at, replace(path, blank)).await.ok(200);
        }
        provider.patch(&at, replace("userName", blank)).await.scim_error(400, Some("invalidValue"));
        api.unchanged_since(head);
    }
}

#[tokio::test]
async fn blank_value_removes_an_attribute_and_hides_no_other_value() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let user = json!({
        "schemas": [USER], "userName": "cher", "displayName": "", "externalId": "c-1",
        "name": {"formatted": " ", "givenName": "Cher ", "familyName": ""},
        "emails": [{"value": "", "primary": true}, {"value": "cher@example.org", "type": "home", "primary": ""}],
    });
    let created = provider.send("POST", "/Users", user).await.ok(201).body;
    assert_eq!(created["displayName"], "Cher");
    let at = format!("Users/{}", created["id"].as_str().unwrap());
    let added = provider.patch(&at, json!([{"op": "add", "path": "emails", "value": [{"value": ""}]}])).await;
    assert_eq!(added.ok(200).body["emails"][0]["value"], "cher@example.org");

    let blanks =
        json!({"displayName": "", "externalId": " ", "emails": [{"value": ""}], "active": " False "});
    let patched = provider.patch(&at, replace("", blanks)).await.ok(200).body;

    for attribute in ["displayName", "externalId", "emails"] {
        assert_eq!(patched.get(attribute), None, "{patched}");
    }
    assert_eq!(patched["active"], false);
}

#[tokio::test]
async fn padded_user_is_stored_trimmed_and_found_as_it_was_sent() {
    let api = Api::new().await;
    let provider = Provider::delegate(&api).await;
    let user = json!({
        "schemas": [USER], "userName": " anna@example.org ", "displayName": "Anna Berg\u{a0}", "externalId": "a-1 ",
        "emails": [{"value": "home@example.org", "type": "home"}, {"value": "anna@example.org\n", "type": "work "}],
    });

    let created = provider.send("POST", "/Users", user.clone()).await.ok(201).body;

    let stored =
        ["/userName", "/displayName", "/externalId", "/emails/0/value"].map(|at| created.pointer(at));
    assert_eq!(json!(stored), json!(["anna@example.org", "Anna Berg", "a-1", "anna@example.org"]));
    let id = created["id"].as_str().unwrap();
    for filter in [
        r#"userName eq " anna@example.org ""#,
        r#"externalId eq "a-1 ""#,
        r#"externalId eq "a-1""#,
        r#"displayName eq "Anna Berg ""#,
        r#"emails[type eq "work"].value eq "anna@example.org\n""#,
    ] {
        assert_eq!(found(&provider, "Users", filter).await, [id], "{filter}");
    }
    let head = api.head();
    provider.send("PUT", &format!("Users/{id}"), user).await.ok(200);
    api.unchanged_since(head);
}

/// Earlier releases stored an external id with its spaces, and Charter's own API still does.
#[tokio::test]
async fn external_id_that_is_stored_with_spaces_still_identifies_its_user() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let created =
        api.admin("POST", "/users", json!({"username": "bea", "external_id": "b-1 "})).await.ok(201);
    let id = created.body["id"].as_str().unwrap();
    let user = |name: &str| json!({"schemas": [USER], "userName": name, "externalId": "b-1 "});
    let head = api.head();

    provider.send("PUT", &format!("Users/{id}"), user("bea")).await.ok(200);
    provider.send("POST", "/Users", user("beatrice")).await.scim_error(409, Some("uniqueness"));

    api.unchanged_since(head);
    assert_eq!(found(&provider, "Users", r#"externalId eq "b-1 ""#).await, [id]);
}

#[tokio::test]
async fn group_takes_padded_and_blank_values_and_always_has_members() {
    let api = Api::new().await;
    let provider = Provider::delegate(&api).await;
    let anna = provider.user("anna").await;
    let group =
        json!({"schemas": [GROUP], "displayName": " Sales ", "externalId": "", "members": [{"value": ""}]});

    let created = provider.send("POST", "/Groups", group).await.ok(201).body;

    assert_eq!(created["displayName"], "Sales");
    assert_eq!(created.get("externalId"), None);
    assert_eq!(created["members"], json!([]));
    let id = created["id"].as_str().unwrap();
    assert_eq!(found(&provider, "Groups", r#"displayName eq " Sales ""#).await, [id]);
    assert_eq!(provider.get("/Groups").await.ok(200).body["Resources"][0]["members"], json!([]));
    let at = format!("/Groups/{id}");
    assert_eq!(
        provider.get(&format!("{at}?excludedAttributes=members")).await.ok(200).body.get("members"),
        None
    );

    let members = json!([{"value": format!(" {anna} "), "type": "", "display": ""}, {"value": " "}]);
    assert_eq!(
        provider.patch(&at, replace("members", members.clone())).await.ok(200).members(),
        [anna.as_str()]
    );
    // A list without any id does not say who is to leave. Nor does a refused request remove a padded member.
    let head = api.head();
    provider
        .patch(&at, replace("members", json!([{"value": ""}])))
        .await
        .scim_error(400, Some("invalidValue"));
    let unnamed = json!({"schemas": [GROUP], "displayName": " ", "members": members});
    provider.send("PUT", &at, unnamed).await.scim_error(400, Some("invalidValue"));
    api.unchanged_since(head);
    let remove = json!([{"op": "remove", "path": format!("members[value eq \"{anna} \"]")}]);
    assert_eq!(provider.patch(&at, remove).await.ok(200).body["members"], json!([]));
}
