//! Two installations get the same random changes in an application's folder, and different changes elsewhere. The
//! application's feeds must be equal, apart from cursors, versions and times. Ids count by their first appearance.

use super::site::{READ, Site, second};
use charter_testkit::{Rng, short_or_full};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const STEPS: u32 = 80;
const SUBJECTS: [&str; 5] = ["user:alice", "user:bob", "user:kim", "group:team", "group:staff"];

#[tokio::test]
async fn feed_of_an_application_does_not_depend_on_what_happens_elsewhere() {
    let mut kinds = BTreeSet::new();
    for seed in 0..short_or_full(2, 50) {
        let first = feed_of_world(seed, 1).await;
        let other = feed_of_world(seed, 2).await;
        assert_eq!(first, other, "seed {seed}");
        kinds.extend(first.iter().map(|change| change["cause"]["kind"].to_string()));
    }
    assert_eq!(kinds.len(), 4, "some kind of cause never occurred: {kinds:?}");
}

async fn feed_of_world(seed: u64, world: u64) -> Vec<Value> {
    let site = Site::new().await;
    let mut shared = Rng::part(seed, 0, 0);
    let mut own = Rng::part(seed, 1, world);
    let mut consumer = site.consumer(&site.token, "permission=docs.doc.read");
    let mut changes = consumer.changes().await;
    let mut accepted_elsewhere = 0;
    for step in 0..STEPS {
        site.set_clock(step);
        for _ in 0..own.below(4) {
            accepted_elsewhere += u32::from(change_elsewhere(&site, &mut own, step).await);
        }
        if shared.percent(20) {
            change_from_outside(&site, &mut shared, &format!("reason {}", own.bits())).await;
        } else {
            let reply =
                site.send("POST", "/changes", json!({"changes": [own_item(&mut shared, step)]})).await;
            assert!(reply.status < 500, "{}", reply.text);
        }
        changes.extend(consumer.changes().await);
    }
    assert!(accepted_elsewhere > STEPS / 2, "{accepted_elsewhere}");
    let mut ids = Vec::new();
    changes.iter().map(|change| comparable(json!(change), &mut ids)).collect()
}

fn own_item(rng: &mut Rng, now: u32) -> Value {
    let document = format!("d{}", rng.below(3));
    let folder = *rng.pick(&["folder:eu", "folder:docs"]);
    match rng.below(8) {
        0 | 1 => {
            let inherits = rng.percent(80);
            json!({"object": {"type": "doc", "external_id": document, "parent": folder, "inherits": inherits}})
        }
        2 => json!({"object": {"type": "doc", "external_id": document}, "remove": true}),
        3 => {
            json!({"member": {"group": "team", "user": rng.pick(&["alice", "bob"])}, "remove": rng.percent(30)})
        }
        _ => {
            let start = now + rng.below(3) as u32;
            json!({"grant": {
                "subject": rng.pick(&SUBJECTS),
                "permissions": [READ],
                "scope": if rng.percent(50) { folder.to_owned() } else { format!("doc:{document}") },
                "effect": if rng.percent(75) { "allow" } else { "deny" },
                "not_before": second(start),
                "expires_at": second(start + rng.between(1, 30) as u32),
            }})
        }
    }
}

/// Makes a change that affects the folder. Only its reason differs between the worlds.
async fn change_from_outside(site: &Site, rng: &mut Rng, reason: &str) {
    let (method, path) = *rng.pick(&[
        ("POST", "/users/kim/suspend"),
        ("POST", "/users/kim/reactivate"),
        ("PUT", "/groups/staff/members/kim"),
        ("DELETE", "/groups/staff/members/kim"),
        ("POST", "/objects/doc/plan/move"),
    ]);
    let mut call = site.api.call(method, path).by(&site.api.admin).header("x-reason", reason);
    if path.ends_with("/move") {
        call = call.json(&json!({"parent": rng.pick(&["folder:docs", "folder:docs:eu"])}));
    }
    let reply = call.send().await;
    assert!(reply.status < 500, "{}", reply.text);
}

/// Tries a change that does not affect the folder, and returns whether it was accepted.
async fn change_elsewhere(site: &Site, rng: &mut Rng, now: u32) -> bool {
    let name = format!("other{}", rng.below(3));
    let unique = format!("name{}", rng.bits());
    let administrator = site.api.control.policy().users().next().unwrap().id;
    let (method, path, body) = match rng.below(8) {
        0 => ("POST", "/users".to_owned(), json!({"username": name})),
        1 => ("POST", format!("/users/{name}/suspend"), Value::Null),
        2 => ("POST", "/groups".to_owned(), json!({"slug": name})),
        3 => ("PUT", format!("/groups/{name}/members/kim"), Value::Null),
        4 => ("PATCH", format!("/users/{administrator}"), json!({"username": unique})),
        5 => ("PUT", format!("/objects/folder/{unique}"), json!({"parent": "folder:eu"})),
        _ => {
            let subject = *rng.pick(&["user:kim", "group:staff", "group:@people"]);
            let end = second(now + rng.between(1, 9) as u32);
            let grant =
                json!({"subject": subject, "permissions": [READ], "scope": "folder:eu", "expires_at": end});
            ("POST", "/grants".to_owned(), grant)
        }
    };
    site.api.admin(method, &path, body).await.status < 300
}

fn comparable(value: Value, ids: &mut Vec<String>) -> Value {
    match value {
        Value::Object(mut members) => {
            members.retain(|name, _| !["cursor", "version", "at"].contains(&name.as_str()));
            members.into_iter().map(|(name, member)| (name, comparable(member, ids))).collect()
        }
        Value::Array(items) => items.into_iter().map(|item| comparable(item, ids)).collect(),
        Value::String(text) if charter_control::is_id(&text) => {
            if !ids.contains(&text) {
                ids.push(text.clone());
            }
            json!(ids.iter().position(|id| *id == text))
        }
        other => other,
    }
}
