//! Undo over HTTP: it is a command like any other.

use crate::support::Api;
use charter_store::{CredentialKind, SecretStore};
use serde_json::{Value, json};

const KEY: &str = "minecraft.server.restart";

/// Revokes a grant of `bob`, and returns the offset of the revocation.
async fn with_revoked_grant() -> (Api, u64) {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    let grant = api.grant("user:bob", &[KEY], "server:s2").await;
    api.admin("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
    let at = api.head().get();
    (api, at)
}

async fn may_restart(api: &Api) -> bool {
    let question = json!({"user": "bob", "permission": KEY, "object": "server:s2"});
    api.admin("POST", "/check", question).await.ok(200).body["allowed"].as_bool().unwrap()
}

/// Returns the last event of the log.
async fn last_event(api: &Api) -> Value {
    let path = format!("/events?after={}", api.head().get() - 1);
    serde_json::from_str(&api.admin("GET", &path, Value::Null).await.ok(200).text).unwrap()
}

#[tokio::test]
async fn undo_of_revocation_restores_grant_and_is_recorded() {
    let (api, at) = with_revoked_grant().await;
    assert!(!may_restart(&api).await);
    let call = api.call("POST", "/history/undo").by(&api.admin).header("x-reason", "it was the wrong one");
    let reply = call.json(&json!({"offset": at})).send().await.ok(200);
    assert_eq!((&reply.body["undone_first"], &reply.body["undone_last"]), (&json!(at), &json!(at)));
    assert_eq!((&reply.body["first"], &reply.body["last"]), (&json!(at + 1), &json!(at + 3)));
    assert_eq!(reply.header("policy-version"), (at + 3).to_string());
    assert!(may_restart(&api).await);
    let event = last_event(&api).await;
    assert_eq!(event["type"], "history.grant_restored");
    assert_eq!(event["reason"], "it was the wrong one");
    // An undo can be undone like any other command.
    api.admin("POST", "/history/undo", json!({"offset": at + 1})).await.ok(200);
    assert!(!may_restart(&api).await);
    assert_eq!(last_event(&api).await["type"], "grant.revoked");
}

#[tokio::test]
async fn undo_by_any_event_reverses_its_whole_command() {
    let (api, _) = with_revoked_grant().await;
    api.admin("POST", "/groups", json!({"slug": "ops", "name": "Ops"})).await.ok(201);
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    api.grant("group:ops", &[KEY], "server:s2").await;
    let head = api.head().get();
    api.admin("DELETE", "/groups/ops", Value::Null).await.ok(204);
    assert_eq!(api.head().get(), head + 3, "a grant, a membership, the group");
    let reply = api.admin("POST", "/history/undo", json!({"offset": head + 2})).await.ok(200);
    assert_eq!(
        (&reply.body["undone_first"], &reply.body["undone_last"]),
        (&json!(head + 1), &json!(head + 3))
    );
    assert!(may_restart(&api).await);
}

#[tokio::test]
async fn undo_of_unknown_offset_is_refused() {
    let (api, at) = with_revoked_grant().await;
    let head = api.head();
    for (offset, code) in [(0, "before_first_event"), (at + 1, "beyond_head"), (u64::MAX, "beyond_head")] {
        let reply = api.admin("POST", "/history/undo", json!({"offset": offset})).await.refused(422, code);
        assert_eq!(reply.body["field"], "offset", "{}", reply.text);
    }
    for body in [json!({}), json!({"offset": "3"}), json!({"offset": 3, "more": 1}), json!({"offset": -1})] {
        assert_eq!(api.admin("POST", "/history/undo", body).await.status, 422);
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn refused_undo_names_the_events_that_block_it() {
    let (api, _) = with_revoked_grant().await;
    let head = api.head().get();
    let s1 = "/objects/server/s1";
    api.admin("DELETE", s1, Value::Null).await.ok(204);
    let reply = api.admin("POST", "/history/undo", json!({"offset": head + 1})).await;
    let reply = reply.refused(409, "not_undoable");
    let events = reply.body["events"].as_array().unwrap();
    assert_eq!(events.len(), 2, "{}", reply.text);
    assert_eq!((&events[1]["type"], &events[1]["reason"]), (&json!("object.deleted"), &json!("deleted")));
    assert_eq!(events[1]["offset"], json!(head + 2));
    let first = api.admin("POST", "/history/undo", json!({"offset": 1})).await.refused(409, "not_undoable");
    assert_eq!(first.body["events"][0]["reason"], "beginning");
}

#[tokio::test]
async fn undo_of_undone_or_superseded_change_is_refused() {
    let (api, at) = with_revoked_grant().await;
    api.admin("POST", "/history/undo", json!({"offset": at})).await.ok(200);
    let head = api.head();
    let again = api.admin("POST", "/history/undo", json!({"offset": at})).await.refused(409, "not_undoable");
    assert_eq!(again.body["events"][0]["reason"], "already");
    api.unchanged_since(head);
    api.admin("PATCH", "/objects/server/s2", json!({"name": "Second"})).await.ok(200);
    let renamed = api.head().get();
    api.admin("PATCH", "/objects/server/s2", json!({"name": "Third"})).await.ok(200);
    let late =
        api.admin("POST", "/history/undo", json!({"offset": renamed})).await.refused(409, "not_undoable");
    assert_eq!(late.body["events"][0]["reason"], "superseded");
}

#[tokio::test]
async fn undo_of_change_that_was_made_again_later_is_refused() {
    let (api, _) = with_revoked_grant().await;
    api.admin("POST", "/users/bob/suspend", Value::Null).await.ok(200);
    let suspended = api.head().get();
    api.admin("POST", "/users/bob/reactivate", Value::Null).await.ok(200);
    api.admin("POST", "/users/bob/suspend", Value::Null).await.ok(200);
    let head = api.head();
    let reply = api.admin("POST", "/history/undo", json!({"offset": suspended})).await;
    assert_eq!(reply.refused(409, "not_undoable").body["events"][0]["reason"], "superseded");
    api.unchanged_since(head);
    // The later change can be undone.
    api.admin("POST", "/history/undo", json!({"offset": head.get()})).await.ok(200);
    assert_eq!(api.admin("GET", "/users/bob", Value::Null).await.ok(200).body["status"], "active");
}

#[tokio::test]
async fn undo_needs_the_permissions_of_the_reversing_command() {
    let (api, at) = with_revoked_grant().await;
    let carol = api.user("carol").await;
    let head = api.head().get();
    // Without permission to read the log, every offset gets the same response.
    for offset in [at, head + 100] {
        let reply = api.by(&carol, "POST", "/history/undo", json!({"offset": offset})).await;
        assert_eq!(reply.refused(403, "forbidden").body["missing"], json!(["core.audit.read"]));
    }
    api.grant("user:carol", &["core.audit.read"], "global").await;
    api.by(&carol, "POST", "/history/undo", json!({"offset": at})).await.refused(404, "not_found");
    api.grant("user:carol", &["core.grant.manage"], "server:s2").await;
    let reply = api.by(&carol, "POST", "/history/undo", json!({"offset": at})).await;
    let reply = reply.refused(403, "not_held");
    assert_eq!(reply.body["missing"], json!([KEY]));
    assert!(reply.body["detail"].as_str().unwrap().contains(&format!("offset {at}")), "{}", reply.text);
    api.grant("user:carol", &[KEY], "server:s2").await;
    api.by(&carol, "POST", "/history/undo", json!({"offset": at})).await.ok(200);
    assert!(may_restart(&api).await);
}

#[tokio::test]
async fn undo_repeated_with_same_key_gets_the_first_result() {
    let (api, at) = with_revoked_grant().await;
    let send = |offset: u64| {
        let call = api.call("POST", "/history/undo").by(&api.admin).header("idempotency-key", "once");
        call.json(&json!({"offset": offset})).send()
    };
    let first = send(at).await.ok(200);
    let head = api.head();
    assert_eq!(send(at).await.ok(200).body, first.body);
    api.unchanged_since(head);
    send(at - 1).await.refused(422, "idempotency_key_reused");
}

#[tokio::test]
async fn undo_of_token_issue_revokes_the_token() {
    let api = Api::populated().await;
    let bob = api.user_without_token("bob").await;
    let token = api.token(bob, None).await;
    let at = api.head().get();
    api.by(&token, "GET", "/user/me", Value::Null).await.ok(200);
    api.admin("POST", "/history/undo", json!({"offset": at})).await.ok(200);
    api.by(&token, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
    let stored = api.store.credentials_of(bob, CredentialKind::Token).await.unwrap();
    assert!(stored.is_empty(), "the stored credential is deleted, too");
}

#[tokio::test]
async fn preview_of_undo_shows_effect_or_refusal() {
    let (api, at) = with_revoked_grant().await;
    let head = api.head();
    let preview_body =
        |offset: u64| json!({"method": "POST", "path": "/api/v1/history/undo", "body": {"offset": offset}});
    let previewed = api.admin("POST", "/commands/preview", preview_body(at)).await.ok(200);
    assert_eq!(
        previewed.texts("events", "type"),
        ["history.undone", "grant.issued", "history.grant_restored"]
    );
    let change = &previewed.body["changes"][0];
    assert_eq!((&change["user"]["username"], &change["permission"]), (&json!("bob"), &json!(KEY)));
    let refusal = api.admin("POST", "/commands/preview", preview_body(1)).await.refused(409, "not_undoable");
    assert_eq!(refusal.body["events"][0]["reason"], "beginning");
    api.unchanged_since(head);
    assert!(!may_restart(&api).await);
}

#[tokio::test]
async fn preview_of_undo_warns_of_eligibilities_that_do_not_return() {
    let (api, revoked) = with_revoked_grant().await;
    let preview_body =
        |offset: u64| json!({"method": "POST", "path": "/api/v1/history/undo", "body": {"offset": offset}});
    let plain = api.admin("POST", "/commands/preview", preview_body(revoked)).await.ok(200);
    assert!(!plain.text.contains("withdrew"), "{}", plain.text);

    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.admin("POST", "/roles", json!({"slug": "fixer", "scope": "both", "permissions": [KEY]}))
        .await
        .ok(201);
    for (subject, method, path, body) in [
        ("group:ops", "DELETE", "/groups/ops", Value::Null),
        ("user:bob", "POST", "/users/bob/offboard", json!({})),
        ("user:ada", "DELETE", "/roles/fixer", Value::Null),
    ] {
        let eligibility =
            json!({"subject": subject, "role": "fixer", "scope": "global", "rules": {"approvals": 0}});
        api.admin("POST", "/eligibilities", eligibility).await.ok(200);
        let reply = api.admin(method, path, body).await;
        assert!(reply.status < 300, "{path}: {}", reply.text);
        let preview = api.admin("POST", "/commands/preview", preview_body(api.head().get())).await.ok(200);
        let warnings = preview.body["warnings"].to_string();
        assert!(warnings.contains("withdrew 1 eligibility,"), "{path}: {}", preview.text);
    }
}

#[tokio::test]
async fn undo_lifts_no_suspension_that_was_repeated_later() {
    let password = json!({"password": "a temporary sentence"});
    for (later, body, status) in
        [("suspend", json!({}), 409), ("offboard", json!({}), 409), ("credential-reset", password, 200)]
    {
        let api = Api::populated().await;
        api.user_without_token("bob").await;
        let helper = api.user("helper").await;
        api.grant("user:helper", &["core.user.suspend", "core.user.read"], "global").await;
        assert!(api.by(&helper, "POST", "/users/bob/suspend", json!({})).await.status < 300);
        let suspension = api.head().get();
        assert!(api.admin("POST", &format!("/users/bob/{later}"), body).await.status < 300);

        let reply = api.admin("POST", "/history/undo", json!({"offset": suspension})).await;

        assert_eq!(reply.status, status, "{later}: {}", reply.text);
    }
}

#[tokio::test]
async fn undo_gives_nothing_back_to_a_user_who_was_offboarded_later() {
    let (api, revocation) = with_revoked_grant().await;
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    for member in ["bob", "ada"] {
        api.admin("PUT", &format!("/groups/crew/members/{member}"), Value::Null).await.ok(204);
    }
    api.admin("DELETE", "/groups/crew", Value::Null).await.ok(204);
    let deletion = api.head().get();
    let undo = json!({"method": "POST", "path": "/api/v1/history/undo", "body": {"offset": deletion}});
    let whole = api.admin("POST", "/commands/preview", undo.clone()).await.ok(200);
    assert!(!whole.text.contains("does not reverse"), "{}", whole.text);
    api.admin("POST", "/users/bob/offboard", json!({})).await.ok(200);

    let partial = api.admin("POST", "/commands/preview", undo).await.ok(200);
    let warnings = partial.body["warnings"].to_string();
    assert!(warnings.contains("does not reverse `group.member_removed` at offset"), "{warnings}");
    assert!(warnings.contains("its user has been offboarded since\""), "{warnings}");
    api.admin("POST", "/history/undo", json!({"offset": revocation})).await.refused(409, "not_undoable");
    api.admin("POST", "/history/undo", json!({"offset": deletion})).await.ok(200);

    let members = api.admin("GET", "/groups/crew/members", Value::Null).await.ok(200);
    assert_eq!(members.texts("items", "username"), ["ada"]);
}
