//! An application can send a request again or late, and can find what only Charter still has.

use crate::{
    integrations::{Docs, READ, create_empty, share_with},
    support::Reply,
};
use serde_json::{Value, json};

const PAST: &str = "2001-01-01T00:00:00Z";

fn outcomes(reply: Reply) -> Vec<String> {
    reply.ok(200).texts("results", "outcome")
}

#[tokio::test]
async fn share_that_has_ended_gives_nothing_and_holds_back_no_revocation() {
    let docs = Docs::new().await;
    docs.apply(json!([{"grant": share_with("bob")}])).await;
    let mut ended = share_with("ada");
    ended["expires_at"] = PAST.into();

    let late = docs.apply(json!([{"grant": ended}, {"grant": share_with("bob"), "remove": true}])).await;

    assert_eq!(late, ["unchanged", "removed"]);
    assert!(!docs.reads_plan("bob").await);
}

#[tokio::test]
async fn end_in_the_past_replaces_a_longer_share_under_the_guards() {
    let docs = Docs::new().await;
    docs.apply(json!([{"grant": share_with("bob")}])).await;
    let mut ended = share_with("bob");
    ended["expires_at"] = PAST.into();
    let request = json!({"changes": [{"grant": ended}]});

    docs.send_for("ada", "POST", "/changes", request.clone()).await.refused(404, "not_found");
    assert_eq!(outcomes(docs.send_for("alice", "POST", "/changes", request).await), ["changed"]);

    assert!(!docs.reads_plan("bob").await);
}

#[tokio::test]
async fn grant_and_role_can_be_stated_again_after_their_permission_is_deprecated() {
    let docs = Docs::new().await;
    docs.apply(json!([{"grant": share_with("bob")}])).await;
    docs.send("PUT", "/catalog/docs", json!({"permissions": []})).await.ok(200);

    assert_eq!(docs.apply(json!([{"grant": share_with("bob")}])).await, ["unchanged"]);
    let role = json!({"slug": "editor", "scope": "object", "permissions": [READ]});
    docs.send("POST", "/roles", role).await.refused(409, "name_taken");

    let new_grant = json!({"changes": [{"grant": share_with("ada")}]});
    docs.send("POST", "/changes", new_grant).await.refused(422, "deprecated_permission");
}

#[tokio::test]
async fn viewer_leaves_their_share_but_not_a_deny_or_the_share_of_another_user() {
    let docs = Docs::new().await;
    let mut deny = share_with("bob");
    deny["effect"] = "deny".into();
    deny["permissions"] = json!(["docs.doc.manage"]);
    docs.apply(json!([{"grant": share_with("bob")}, {"grant": share_with("ada")}, {"grant": deny}])).await;
    let remove_as_bob = |grant: Value| {
        docs.send_for("bob", "POST", "/changes", json!({"changes": [{"grant": grant, "remove": true}]}))
    };

    remove_as_bob(deny).await.refused(403, "forbidden");
    remove_as_bob(share_with("ada")).await.refused(403, "forbidden");
    assert_eq!(outcomes(remove_as_bob(share_with("bob")).await), ["removed"]);
    assert_eq!(outcomes(remove_as_bob(share_with("bob")).await), ["unchanged"]);

    assert!(!docs.reads_plan("bob").await);
}

#[tokio::test]
async fn sign_up_makes_no_twin_of_a_person_from_the_directory() {
    for group in ["staff", "@people"] {
        let docs = Docs::new().await;
        let api = &docs.api;
        api.admin("POST", "/users", json!({"username": "lena", "external_id": "X"})).await.ok(201);
        api.admin("PUT", "/groups/staff/members/lena", Value::Null).await.ok(204);
        docs.act_for_members_of(group).await;
        let sign_up = json!({"user": {"external_id": "X", "display_name": "Lena"}});

        assert_eq!(docs.apply(json!([sign_up, {"grant": share_with("X")}])).await, ["unchanged", "created"]);
        assert!(docs.reads_plan("X").await);
        let twin = json!({"username": "twin", "external_id": "X"});
        docs.send("POST", "/users", twin).await.refused(422, "reserved_name");
        docs.send("PATCH", "/users/bob", json!({"external_id": "X"})).await.refused(422, "reserved_name");

        api.admin("POST", "/users/lena/suspend", Value::Null).await.ok(200);
        assert_eq!(docs.apply(json!([sign_up])).await, ["unchanged"], "{group}");
        assert!(!docs.reads_plan("X").await);
    }
}

#[tokio::test]
async fn integration_lists_only_what_it_has_created() {
    let docs = Docs::new().await;
    let all_users = json!({"subject": "group:@users", "permissions": [READ], "scope": "doc:plan"});
    docs.apply(json!([{"group": {"slug": "team"}}, {"grant": all_users}])).await;
    let other = create_empty(&docs.api, "other").await;
    let of_other = json!({"changes": [{"user": {"external_id": "u-1"}}, {"group": {"slug": "theirs"}}]});
    docs.api.by(&other, "POST", "/changes", of_other).await.ok(200);
    let listed = async |path: &str, member: &str| {
        docs.send("GET", path, Value::Null).await.ok(200).texts("items", member)
    };

    assert_eq!(listed("/users", "username").await, ["alice", "bob"]);
    assert_eq!(listed("/groups", "slug").await, ["docs.team"]);
    assert_eq!(listed("/roles", "slug").await, ["docs.editor"]);

    let first_page = docs.send("GET", "/users?limit=1", Value::Null).await.ok(200);
    let second_page = format!("/users?limit=1&cursor={}", first_page.body["next"].as_str().unwrap());
    assert_eq!(listed(&second_page, "username").await, ["bob"]);
    for path in ["/users?q=ada", "/users?group=staff", "/groups?q=staff", "/roles?sort=slug"] {
        docs.send("GET", path, Value::Null).await.refused(403, "integration_boundary");
    }
    for path in ["/users", "/groups", "/roles"] {
        docs.send_for("ada", "GET", path, Value::Null).await.refused(403, "integration_boundary");
        let past = docs.send("GET", &format!("{path}?as_of={}", docs.api.head()), Value::Null).await;
        assert_eq!(past.status, 403, "{path}: {}", past.text);
    }
}
