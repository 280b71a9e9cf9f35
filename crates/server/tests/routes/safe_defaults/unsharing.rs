//! The removal of a share takes away what it names, or fails.

use crate::{
    comparisons::compare,
    integrations::{Docs, READ},
};
use serde_json::{Value, json};

const CREATE: &str = "docs.doc.create";
const MANAGE: &str = "docs.doc.manage";
const KEYS: [&str; 3] = [READ, CREATE, MANAGE];

fn share(keys: &[&str]) -> Value {
    json!({"grant": {"subject": "user:bob", "scope": "doc:plan", "permissions": keys}})
}

fn editor() -> Value {
    json!({"grant": {"subject": "user:bob", "scope": "doc:plan", "role": "editor"}})
}

fn with(mut item: Value, member: &str, value: &str) -> Value {
    item["grant"][member] = value.into();
    item
}

fn removal(mut item: Value) -> Value {
    item["remove"] = true.into();
    item
}

/// Returns the keys whose bits are set.
fn keys_of(bits: usize) -> Vec<&'static str> {
    KEYS.into_iter().enumerate().filter(|(place, _)| bits & (1 << place) != 0).map(|(_, key)| key).collect()
}

async fn held_by_bob(docs: &Docs) -> Vec<&'static str> {
    let checks = KEYS.map(|key| json!({"permission": key, "object": "doc:plan"}));
    let answer =
        docs.send("POST", "/check/batch/short", json!({"user": "bob", "checks": checks})).await.ok(200);
    let is_allowed = |place: &usize| answer.body["allowed"][place] == true;
    (0..KEYS.len()).filter(is_allowed).map(|place| KEYS[place]).collect()
}

async fn grants_of_bob(docs: &Docs) -> Vec<Value> {
    let listed = docs.send("GET", "/grants?subject=user:bob", Value::Null).await.ok(200);
    listed.body["items"].as_array().unwrap().clone()
}

#[tokio::test]
async fn any_two_shares_lose_exactly_the_named_permissions() {
    let docs = Docs::new().await;
    let leave = json!([removal(json!({"access": {"subject": "user:bob", "scope": "doc:plan"}}))]);
    for first in 1..8 {
        for second in first..8 {
            for taken in 1..8 {
                docs.apply(leave.clone()).await;
                docs.apply(json!([share(&keys_of(first)), share(&keys_of(second))])).await;
                let unshare = json!([removal(share(&keys_of(taken)))]);

                let outcome = if (first | second) & taken == 0 { "unchanged" } else { "removed" };
                assert_eq!(docs.apply(unshare.clone()).await, [outcome], "{first} {second} {taken}");

                assert_eq!(held_by_bob(&docs).await, keys_of((first | second) & !taken));
                assert_eq!(docs.apply(unshare).await, ["unchanged"]);
            }
        }
    }
}

#[tokio::test]
async fn remaining_permissions_keep_their_end() {
    let docs = Docs::new().await;
    docs.apply(json!([with(share(&[READ, MANAGE]), "expires_at", "2999-01-01T00:00:00Z")])).await;
    let before = grants_of_bob(&docs).await;

    docs.send_for("alice", "POST", "/changes", json!({"changes": [removal(share(&[MANAGE]))]})).await.ok(200);

    let [after] = grants_of_bob(&docs).await.try_into().unwrap();
    assert_eq!(after["expires_at"], before[0]["expires_at"]);
    assert_eq!(held_by_bob(&docs).await, [READ]);
}

#[tokio::test]
async fn share_with_a_narrower_reach_is_removed_too() {
    let docs = Docs::new().await;
    for item in [share(&[READ]), editor()] {
        let on_folder = with(item, "scope", "folder:eu");
        docs.apply(json!([with(on_folder.clone(), "child_types", "objects")])).await;
        assert!(docs.reads_plan("bob").await);

        assert_eq!(docs.apply(json!([removal(on_folder)])).await, ["removed"]);

        assert!(!docs.reads_plan("bob").await);
    }
}

#[tokio::test]
async fn permission_of_a_role_can_not_be_taken_away() {
    let docs = Docs::new().await;
    docs.apply(json!([editor()])).await;

    let refused = docs.try_apply(json!([removal(share(&[READ]))])).await.refused(409, "invalid_state");

    assert_eq!(refused.body["field"], "changes[0].grant.permissions");
    assert_eq!(docs.apply(json!([removal(share(&[MANAGE]))])).await, ["unchanged"]);
    assert_eq!(
        docs.apply(json!([removal(share(&[READ])), removal(editor())])).await,
        ["unchanged", "removed"]
    );
}

#[tokio::test]
async fn caller_who_could_not_issue_the_remaining_permissions_is_refused() {
    let docs = Docs::new().await;
    docs.apply(json!([share(&KEYS)])).await;
    let head = docs.api.head();

    docs.send_for("bob", "POST", "/changes", json!({"changes": [removal(share(&[MANAGE]))]})).await.ok(403);

    docs.api.unchanged_since(head);
}

#[tokio::test]
async fn request_that_replaces_a_share_can_be_repeated() {
    for wider in [share(&[READ, MANAGE]), editor()] {
        for is_removal_first in [false, true] {
            let docs = Docs::new().await;
            docs.apply(json!([share(&[READ])])).await;
            let mut items = [wider.clone(), removal(share(&[READ]))];
            items.rotate_left(usize::from(is_removal_first));

            docs.apply(json!(items)).await;

            assert!(docs.reads_plan("bob").await);
            assert_eq!(docs.apply(json!(items)).await, ["unchanged"; 2]);
        }
    }
}

#[tokio::test]
async fn removal_of_a_deny_lifts_no_other_deny() {
    let docs = Docs::new().await;
    docs.apply(json!([share(&KEYS), with(share(&[READ, MANAGE]), "effect", "deny")])).await;

    assert_eq!(docs.apply(json!([removal(with(share(&[READ]), "effect", "deny"))])).await, ["unchanged"]);

    assert_eq!(held_by_bob(&docs).await, [CREATE]);
}

#[tokio::test]
async fn repair_of_a_surplus_share_leaves_the_stated_shares_whole() {
    let docs = Docs::new().await;
    let stated = [share(&[READ, MANAGE]), editor()];
    docs.apply(json!([stated[0], stated[1], share(&[READ])])).await;
    let terms = json!({"container": "folder:eu", "kinds": ["grant"]});

    let differences = compare(&docs, terms.clone(), &stated).await;

    assert!(differences.iter().all(|it| it.get("not_repaired").is_none()), "{differences:?}");
    assert_eq!(grants_of_bob(&docs).await.len(), 2);
    assert_eq!(compare(&docs, terms, &stated).await, Vec::<Value>::new());
}

#[tokio::test]
async fn guarded_removal_takes_from_a_wider_share() {
    let docs = Docs::new().await;
    docs.apply(json!([share(&[READ, MANAGE])])).await;
    let check = json!({"permission": READ, "object": "doc:plan"});

    let request = json!({"check": check, "changes": [removal(share(&[MANAGE]))]});
    docs.send_for("alice", "POST", "/changes", request).await.ok(200);

    assert_eq!(held_by_bob(&docs).await, [READ]);
}
