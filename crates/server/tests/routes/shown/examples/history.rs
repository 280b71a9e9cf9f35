//! The sentences of the history, and the signs in the log.

use super::{Site, assert_has, assert_lacks};
use crate::support::PASSWORD;
use charter_control::RequestMeta;
use charter_events::Via;
use serde_json::{Value, json};

#[tokio::test]
async fn history_says_whose_link_set_a_password() {
    let site = Site::new().await;
    let hana = site.user_with("hana", &["core.user.edit", "core.user.read"]).await;
    let link = site.api.by(&hana, "POST", "/users/bob/reset-link", Value::Null).await.ok(200).body;
    let reset = json!({"secret": link["secret"], "password": PASSWORD});
    assert!(site.api.call("POST", "/password/reset").json(&reset).send().await.status < 300);

    let printed = site.run("audit --subject bob").await;

    assert_has(&printed, "hana made a reset link for bob, and was shown the link");
    assert_has(&printed, "the password of bob was set with a link that hana had made");
}

#[tokio::test]
async fn history_does_not_blame_a_link_that_the_user_did_not_use() {
    let site = Site::new().await;
    let hana = site.user_with("hana", &["core.user.edit", "core.user.read"]).await;
    site.api.set_chosen_password("bob").await;
    site.api.by(&hana, "POST", "/users/bob/reset-link", Value::Null).await.ok(200);
    let session = json!({"username": "bob", "password": PASSWORD});
    let session = site.api.call("POST", "/session").json(&session).send().await.ok(201).body;
    let change = json!({"current": PASSWORD, "new": format!("{PASSWORD} again")});
    let changed = site.api.by(session["secret"].as_str().unwrap(), "PUT", "/user/me/password", change).await;
    assert!(changed.status < 300, "{}", changed.text);

    let printed = site.run("audit --subject bob").await;

    assert_has(&printed, "bob set their own password");
    assert_lacks(&printed, "a link that hana");
}

#[tokio::test]
async fn history_says_what_an_invitation_gave_and_what_a_review_revoked() {
    let site = Site::new().await;
    site.all(&["grant allow bob -p docs.doc.edit --on doc:plan", "user invite nora --same-access-as bob"])
        .await;
    let review =
        site.api.admin("POST", "/access-reviews", json!({"name": "Plan", "scope": "doc:plan"})).await.ok(201);
    let answers = format!("/access-reviews/{}/answers", review.body["id"].as_str().unwrap());
    site.api.admin("POST", &answers, json!({"revoke": [1], "note": "left"})).await.ok(200);

    let printed = site.run("audit").await;

    assert_has(&printed, "ada invited nora, with membership of group:team; docs.doc.edit on doc:plan");
    assert_has(&printed, "ada kept 0 items and revoked 1 in the access review \"Plan\"");
    let answered = &site.get("/audit/commands?limit=1").await["items"][0]["main"]["new"];
    assert_eq!([&answered["kept"], &answered["revoked"]], [0, 1]);
}

#[tokio::test]
async fn refused_offboarding_is_a_suspension() {
    let site = Site::new().await;
    site.all(&["object transfer doc:plan bob", "grant allow bob -p docs.doc.read --on folder:top"]).await;
    site.api.admin("POST", "/users/bob/offboard", json!({})).await.refused(409, "owns_objects");

    let refused = site.run("audit --subject bob").await;
    site.api.admin("POST", "/users/bob/offboard", json!({"successor": "ada"})).await.ok(200);

    assert_has(&refused, "ada suspended bob, with 1 more change");
    assert_lacks(&refused, "offboarded");
    assert_has(&site.run("audit --subject bob").await, "ada offboarded bob");
}

#[tokio::test]
async fn directory_reactivates_its_user_after_a_leak() {
    let site = Site::new().await;
    let api = &site.api;
    api.admin("POST", "/users", json!({"username": "directory", "kind": "service"})).await.ok(201);
    api.grant(
        "user:directory",
        &["core.user.create", "core.user.edit", "core.user.read", "core.user.suspend"],
        "global",
    )
    .await;
    let issue = async || {
        api.issue_token(api.id_of("ada"), api.id_of("directory"), None).await.secret.expose().to_owned()
    };
    let token = issue().await;
    let person = json!({"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": "kim", "externalId": "7"});
    let created = api.by(&token, "POST", "/scim/v2/Users", person).await.ok(201).body;
    let set_active = async |token: &str, value: bool| {
        let operations = json!([{"op": "replace", "path": "active", "value": value}]);
        let body =
            json!({"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": operations});
        api.by(token, "PATCH", &format!("/scim/v2/Users/{}", created["id"].as_str().unwrap()), body)
            .await
            .ok(200)
            .body
    };
    set_active(&token, false).await;

    api.control.end_leaked_secrets(api.id_of("ada"), &RequestMeta::new(Via::Cli)).await.unwrap();

    assert_eq!(set_active(&issue().await, true).await["active"], true);
}
