//! Many changes for one user at once: an invitation with access, a colleague's access, and offboarding.

use crate::support::Api;
use serde_json::{Value, json};

const RESTART: &str = "minecraft.server.restart";
const READ: &str = "minecraft.server.read";

/// Kofi is in a group that restarts the servers in Europe. They read all servers, but are denied `server:s2`.
async fn with_kofi() -> Api {
    let api = Api::populated().await;
    api.user("kofi").await;
    for group in ["crew", "support"] {
        api.admin("POST", "/groups", json!({"slug": group})).await.ok(201);
    }
    api.admin("PUT", "/groups/crew/members/kofi", Value::Null).await.ok(204);
    api.grant("group:crew", &[RESTART], "folder:eu").await;
    api.grant("user:kofi", &[READ], "global").await;
    let deny = json!({"subject": "user:kofi", "permissions": [READ], "scope": "server:s2", "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    api
}

async fn access_of(api: &Api, user: &str) -> Vec<bool> {
    let mut answers = Vec::new();
    for (permission, object) in [(RESTART, "server:s1"), (READ, "server:s1"), (READ, "server:s2")] {
        let check = json!({"user": user, "permission": permission, "object": object});
        answers.push(api.admin("POST", "/check", check).await.ok(200).body["allowed"] == true);
    }
    answers
}

#[tokio::test]
async fn copy_has_groups_allows_and_denies_and_is_made_once() {
    let api = with_kofi().await;
    api.user("jun").await;
    let copy = || api.admin("POST", "/users/jun/copy-access", json!({"from": "kofi"}));

    assert_eq!(copy().await.ok(200).body, json!({"groups": 1, "grants": 2}));

    assert_eq!(access_of(&api, "jun").await, [true, true, false]);
    let head = api.head();
    assert_eq!(copy().await.ok(200).body, json!({"groups": 0, "grants": 0}));
    api.unchanged_since(head);
}

#[tokio::test]
async fn copy_gives_nothing_that_its_caller_lacks_or_can_not_read() {
    let api = with_kofi().await;
    let desk = api.user("desk").await;
    let copy = || api.by(&desk, "POST", "/users/desk/copy-access", json!({"from": "kofi"}));
    api.grant(
        "user:desk",
        &["core.user.read", "core.group.read", "core.group.manage", "core.grant.manage"],
        "global",
    )
    .await;
    copy().await.refused(403, "forbidden");
    api.grant("user:desk", &["core.grant.read"], "global").await;
    let head = api.head();
    copy().await.refused(403, "not_held");
    api.unchanged_since(head);
}

#[tokio::test]
async fn invitation_with_access_is_one_command_and_is_withdrawn_in_one() {
    let api = with_kofi().await;
    let head = api.head();
    api.admin("POST", "/invitations", json!({"username": "jun", "groups": ["crew", "none"]}))
        .await
        .refused(404, "not_found");
    api.unchanged_since(head);
    let mut secrets = Vec::new();
    for name in ["jun", "lee"] {
        let invitation = json!({"username": name, "groups": ["crew", "support"], "same_access_as": "kofi"});
        secrets.push(api.admin("POST", "/invitations", invitation).await.ok(201).body["secret"].clone());
    }
    let accept = |secret: &Value| {
        api.call("POST", "/invitations/accept")
            .json(&json!({"secret": secret, "password": "a good long password"}))
            .send()
    };

    accept(&secrets[0]).await.ok(201);
    assert_eq!(api.admin("POST", "/users/lee/offboard", json!({})).await.ok(200).body["status"], "erased");

    assert_eq!(access_of(&api, "jun").await, [true, true, false]);
    assert_eq!(api.admin("GET", "/groups/support", Value::Null).await.body["members"], 1);
    assert!(accept(&secrets[1]).await.status >= 400);
}

#[tokio::test]
async fn new_account_gets_a_colleague_s_access_without_what_is_left_out() {
    let api = with_kofi().await;
    let crew = api.admin("GET", "/groups/crew", Value::Null).await.ok(200).body["id"].take();
    let new = |leave_out: Value| json!({"username": "jun", "same_access_as": "kofi", "leave_out": leave_out});
    let head = api.head();
    for route in ["/users", "/invitations"] {
        api.admin("POST", route, new(json!([api.id_of("kofi")]))).await.refused(422, "invalid_value");
    }
    api.unchanged_since(head);

    api.admin("POST", "/users", new(json!([crew]))).await.ok(201);

    assert_eq!(access_of(&api, "jun").await, [false, true, false]);
}

#[tokio::test]
async fn group_says_who_gave_each_grant_and_who_added_one_member() {
    let api = with_kofi().await;
    api.user("jun").await;
    api.admin("PUT", "/groups/crew/members/jun", Value::Null).await.ok(204);

    let group = api.admin("GET", "/groups/crew?details=true", Value::Null).await.ok(200).body;
    let path = format!("/groups/crew/memberships?user={}", api.id_of("jun"));
    let members = api.admin("GET", &path, Value::Null).await.ok(200).body;

    assert!(group["gives"]["grants"][0]["origin"]["offset"].is_u64(), "{group}");
    assert_eq!(members["items"].as_array().unwrap().len(), 1);
    assert_eq!(members["items"][0]["username"], "jun");
}

#[tokio::test]
async fn offboarding_ends_the_tokens_that_the_user_issued() {
    let api = with_kofi().await;
    api.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);
    api.grant("user:kofi", &["core.user.edit"], "global").await;
    api.issue_token(api.id_of("kofi"), api.id_of("robot"), None).await;
    api.admin("POST", "/objects/server/s2/transfer", json!({"owner": "kofi"})).await.ok(200);
    let has = api.admin("GET", "/users/kofi/belongings", Value::Null).await.ok(200).body;
    assert_eq!(
        (&has["objects"][0]["name"], &has["issued_tokens"][0]["user"]["username"]),
        (&json!("Two"), &json!("robot"))
    );
    api.admin("POST", "/users/kofi/offboard", json!({})).await.refused(409, "owns_objects");

    let left =
        api.admin("POST", "/users/kofi/offboard", json!({"successor": "ada", "delete": true})).await.ok(200);

    assert_eq!(left.body["status"], "awaiting_deletion");
    let nothing = json!({"owns_objects": false, "object_count": 0, "objects": [], "groups": [], "grant_count": 0,
        "eligibility_count": 0, "token_count": 0, "issued_tokens": [],
        "kept_accounts": {"count": 0, "items": [], "privileged_count": 0, "acceptable_count": 0}});
    assert_eq!(api.admin("GET", "/users/kofi/belongings", Value::Null).await.ok(200).body, nothing);
}

#[tokio::test]
async fn refused_offboarding_still_suspends_and_removes_as_far_as_its_caller_may() {
    let api = with_kofi().await;
    let session = api.token(api.id_of("kofi"), None).await;
    api.admin("POST", "/objects/server/s2/transfer", json!({"owner": "kofi"})).await.ok(200);
    api.admin("PUT", "/groups/support/members/kofi", Value::Null).await.ok(204);
    api.grant("group:support", &[RESTART], "global").await;
    let desk = api.user("desk").await;
    let offboard = || api.by(&desk, "POST", "/users/kofi/offboard", json!({"successor": "desk"}));
    api.grant("user:desk", &["core.user.read", "core.user.edit", "core.group.manage"], "global").await;
    let head = api.head();
    offboard().await.refused(403, "forbidden");
    api.unchanged_since(head);
    api.grant("user:desk", &["core.user.suspend"], "global").await;

    let refused = offboard().await.refused(403, "forbidden");

    assert!(refused.text.contains("the user is suspended, and 1 membership has ended"), "{}", refused.text);
    api.by(&session, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
    let kofi = api.admin("GET", "/users/kofi", Value::Null).await.ok(200);
    assert_eq!(kofi.texts("groups", "slug"), ["support"]);
    assert!(kofi.body.get("has_left").is_none());
}

#[tokio::test]
async fn unfit_successor_keeps_no_leaver_but_a_preview_changes_nothing() {
    let api = with_kofi().await;
    api.user("jun").await;
    api.admin("POST", "/objects/server/s1/transfer", json!({"owner": "kofi"})).await.ok(200);
    let ceiling = json!({"slug": "only-crew", "scope": "folder:eu", "excepts": ["crew"]});
    api.admin("POST", "/ceilings", ceiling).await.ok(200);
    for (body, status, code) in [
        (json!({"successor": "jun"}), 409, "above_ceiling"),
        (json!({"successor": "june"}), 404, "not_found"),
        (json!({}), 409, "owns_objects"),
    ] {
        let head = api.head();
        let preview = json!({"method": "POST", "path": "/api/v1/users/kofi/offboard", "body": body});
        api.admin("POST", "/commands/preview", preview).await.refused(status, code);
        api.admin("POST", "/users/kofi/schedule-deletion", json!({})).await.refused(409, "owns_objects");
        api.admin("POST", "/users/ada/offboard", body.clone()).await;
        api.unchanged_since(head);

        api.admin("POST", "/users/kofi/offboard", body).await.refused(status, code);

        assert_eq!(api.admin("GET", "/users/kofi", Value::Null).await.body["status"], "suspended");
        api.admin("POST", "/users/kofi/reactivate", Value::Null).await.ok(200);
    }
}
