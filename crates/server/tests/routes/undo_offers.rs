//! The history offers an undo for the commands that can be undone.

use crate::{apps, factors, integrations::create_empty, support::Api};
use serde_json::{Value, json};

/// Each line has a method, a path and a body. `{id}` is the id in the response to the line before.
const ACCESS: &str = r#"
POST /groups {"slug": "crew"}
POST /roles {"slug": "fixer", "scope": "both", "permissions": ["minecraft.server.read"]}
POST /objects {"type": "folder", "name": "Asia", "external_id": "asia"}
POST /eligibilities {"subject": "group:crew", "role": "fixer", "scope": "folder:asia", "rules": {"approvals": 0}}
DELETE /eligibilities/{id} null
PUT /groups/crew/members/bob null
PATCH /groups/crew {"name": "The crew"}
PATCH /roles/fixer {"name": "The fixer"}
POST /grants {"subject": "group:crew", "role": "fixer", "scope": "server:s1"}
POST /objects/server/s2/transfer {"owner": "bob"}
DELETE /roles/fixer null
DELETE /groups/crew null
"#;

const CEILINGS: &str = r#"
POST /groups {"slug": "crew"}
POST /ceilings {"slug": "never", "scope": "global", "permissions": ["minecraft.server.read"], "binds": ["crew"]}
POST /ceilings {"slug": "never", "scope": "global", "permissions": ["minecraft.server.restart"], "binds": ["crew"]}
POST /ceilings {"slug": "only", "scope": "folder:eu", "excepts": ["crew"]}
DELETE /ceilings/{id} null
POST /ceilings {"slug": "closed", "scope": "folder:eu"}
"#;

const ACCOUNTS: &str = r#"
POST /users/bob/handover {"password": "another good one"}
POST /users {"username": "robot", "kind": "service"}
POST /users/robot/handover {}
POST /users/robot/tokens {"name": "first"}
PATCH /users/robot {"kind": "person"}
PATCH /users/bob {"display_name": "Robert"}
POST /users/robot/suspend null
POST /users/robot/reactivate null
POST /users/bob/offboard {}
"#;

const AGENTS: &str = r#"
POST /agents {"name": "eu-9"}
POST /agents/eu-9/revoke null
DELETE /agents/eu-9 null
"#;

const OF_APPLICATION: &str = r#"
POST /groups {"slug": "team"}
DELETE /groups/{id} null
POST /roles {"slug": "editor", "scope": "object", "permissions": []}
DELETE /roles/{id} null
"#;

/// Sends the requests. After each, it compares the offers for all of them so far with the previews of their undos.
async fn assert_offers_agree(api: &Api, sender: &str, requests: &str) {
    let history = format!("/audit?limit=100&from={}", api.head().get() + 1);
    let mut id = String::new();
    for line in requests.trim().lines() {
        let parts: Vec<_> = line.splitn(3, ' ').collect();
        let body: Value = serde_json::from_str(parts[2]).unwrap();
        let reply = api.by(sender, parts[0], &parts[1].replace("{id}", &id), body).await;
        assert!(reply.status < 300, "{line}: {}", reply.text);
        id = reply.body["id"].as_str().unwrap_or_default().to_owned();

        let page = api.admin("GET", &history, Value::Null).await.ok(200).body;
        let entries = page["items"].as_array().unwrap();
        for command in entries.chunk_by(|one, other| one["command_id"] == other["command_id"]) {
            let is_offered = command.iter().any(|entry| entry["undoable"] == true);
            let body = json!({"offset": command[0]["offset"]});
            let undo = json!({"method": "POST", "path": "/api/v1/history/undo", "body": body});
            let preview = api.admin("POST", "/commands/preview", undo).await;
            assert_eq!(is_offered, preview.status == 200, "after {line}: {}: {}", command[0], preview.text);
        }
    }
}

#[tokio::test]
async fn offers_agree_with_undos_after_each_change() {
    for requests in [ACCESS, CEILINGS, ACCOUNTS, AGENTS] {
        let api = Api::populated().await;
        api.user_without_token("bob").await;
        assert_offers_agree(&api, &api.admin, requests).await;
    }
}

#[tokio::test]
async fn offers_agree_with_undos_of_changes_by_an_application() {
    let api = Api::populated().await;
    let token = create_empty(&api, "docs").await;
    assert_offers_agree(&api, &token, OF_APPLICATION).await;
}

#[tokio::test]
async fn offers_agree_with_undos_of_deploys() {
    let api = Api::populated().await;
    // The first deploy also registers an object type, which alone rules out an undo.
    for app in ["wiki", "forum"] {
        let deploy = format!("POST /apps/acme/{app}/deploy {}", apps::first_deploy());
        assert_offers_agree(&api, &api.admin, &deploy).await;
    }
}

#[tokio::test]
async fn offers_agree_with_undos_of_second_factors() {
    for removal in [
        "DELETE /users/bob/factors null",
        r#"PATCH /users/bob {"kind": "service"}"#,
        "POST /users/bob/offboard {}",
    ] {
        let api = Api::populated().await;
        api.user_without_token("bob").await;
        let bob = api.sign_in("bob").await;
        let addition = format!("POST /user/me/factors {}", factors::confirmation(&api, &bob).await);
        assert_offers_agree(&api, &bob, &addition).await;
        assert_offers_agree(&api, &api.admin, removal).await;
    }
}

#[tokio::test]
async fn undo_of_a_ceiling_is_offered_only_to_an_administrator() {
    let api = Api::populated().await;
    let auditor = api.user("auditor").await;
    api.grant("user:auditor", &["core.audit.read", "core.grant.manage"], "global").await;
    api.admin("POST", "/ceilings", json!({"slug": "closed", "scope": "folder:eu"})).await.ok(200);
    for (caller, is_offered) in [(&api.admin, true), (&auditor, false)] {
        let page = api.by(caller, "GET", "/audit?limit=1", Value::Null).await.ok(200).body;
        assert_eq!(page["items"][0]["undoable"], is_offered);
    }
}

#[tokio::test]
async fn history_names_a_handover_and_offers_no_undo_for_it() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    let requests = r#"
PATCH /users/bob {"display_name": "Robert"}
POST /users/bob/handover {"password": "another good one"}
"#;
    for (request, is_handover) in requests.trim().lines().zip([false, true]) {
        assert_offers_agree(&api, &api.admin, request).await;
        let page = api.admin("GET", "/audit/commands?limit=1", Value::Null).await.ok(200).body;
        let entry = &page["items"][0]["main"];
        assert_eq!(entry["new"]["handover"] == true, is_handover);
        assert_eq!(entry["new"]["summary"] == "handed over the account", is_handover);
        assert_eq!(page["items"][0]["undoable"], !is_handover);
    }
}
