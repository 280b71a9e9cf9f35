//! The author, the time and the reason of a grant or a membership, and the causes of changes.

use super::{Site, assert_has, assert_lacks};
use serde_json::{Value, json};

#[tokio::test]
async fn why_names_who_set_a_deny_but_its_reason_only_to_managers_and_auditors() {
    let site = Site::new().await;
    site.all(&[
        "grant allow bob -p docs.doc.read --on doc:plan",
        "grant deny bob -p docs.doc.edit --on doc:plan --reason 'Legal hold'",
    ])
    .await;
    let bob = site.api.token(site.api.id_of("bob"), None).await;

    let for_administrator = site.run("why bob docs.doc.edit doc:plan").await;
    let for_bob = site.run_as(&bob, "why me docs.doc.edit doc:plan").await;

    assert_has(&for_administrator, "ada at 20");
    assert_has(&for_administrator, ": \"Legal hold\"");
    assert_has(&for_bob, "(you may not see reasons)");
    assert_lacks(&for_bob, "Legal hold");
}

#[tokio::test]
async fn members_and_items_of_a_review_say_who_gave_them() {
    let site = Site::new().await;
    site.all(&[
        "user create sam",
        "group add team sam --reason 'Stands in for Yuki'",
        "grant allow group:team -p docs.doc.read --on doc:plan --reason 'Project start'",
    ])
    .await;
    let review =
        site.api.admin("POST", "/access-reviews", json!({"name": "All", "scope": "global"})).await.ok(201);
    // The review's item keeps its author after the membership has ended.
    site.all(&["group remove team sam", "group add team sam --reason Again"]).await;

    let items = site.run(&format!("review items {}", review.body["id"].as_str().unwrap())).await;

    assert_has(&items, ": \"Stands in for Yuki\"");
    assert_has(&items, ": \"Project start\"");
    assert_has(&site.run("group members team").await, ": \"Again\"");
    assert_has(&site.run("why sam docs.doc.read doc:plan").await, ": \"Again\"");
}

#[tokio::test]
async fn period_names_the_issuer_of_the_grant_that_took_over() {
    let site = Site::new().await;
    let max = site.second_administrator("max").await;
    site.run("grant allow bob -p docs.doc.read --on doc:plan --for 1h --reason 'Approved, CHG-1'").await;
    let approved = site.get("/grants?subject=user:bob").await["items"][0]["id"].as_str().unwrap().to_owned();
    site.run_as(&max, "grant allow bob -p docs.doc.read --on doc:plan --reason 'For good'").await;
    site.api.admin("DELETE", &format!("/grants/{approved}"), Value::Null).await.ok(204);

    for format in ["table", "csv"] {
        let printed =
            site.run(&format!("who docs.doc.read doc:plan --from {} -o {format}", site.api.head())).await;

        assert_has(&printed, "grant on doc:plan (from max at 20");
        assert_has(&printed, "For good");
    }
}

#[tokio::test]
async fn auditor_gets_the_name_of_a_reviewed_folder_that_does_not_inherit() {
    let site = Site::new().await;
    site.all(&["grant allow bob -p docs.doc.read --on folder:sub", "object inherit folder:sub off"]).await;
    let aisha = site.user_with("aisha", &["core.audit.read"]).await;
    let review = site
        .api
        .admin("POST", "/access-reviews", json!({"name": "Sub", "scope": "folder:sub"}))
        .await
        .ok(201);

    let path = format!("/access-reviews/{}", review.body["id"].as_str().unwrap());
    let shown = site.api.by(&aisha, "GET", &path, Value::Null).await.ok(200).body;

    assert_eq!(shown["scope"]["object"]["external_id"], "sub");
}

#[tokio::test]
async fn reviewer_of_break_glass_sees_what_the_user_did_where_the_grant_reached() {
    let site = Site::new().await;
    site.all(&[
        "user create lena",
        "group create leads",
        "group add leads lena",
        "object create doc:other",
        "object transfer doc:other bob",
        "role create fixer -p docs.doc.read -p docs.doc.manage",
        "request eligibility give bob --role fixer --on folder:top --break-glass --approvers leads",
    ])
    .await;
    let [bob, lena] = ["bob", "lena"].map(|name| site.api.id_of(name));
    let bob = site.api.token(bob, None).await;
    let lena = site.api.token(lena, None).await;
    let request = json!({"role": "fixer", "seconds": 600, "break_glass": true, "reason": "The plan is broken, and all are asleep"});
    let id = site.api.by(&bob, "POST", "/escalations", request).await.ok(201).body["id"]
        .as_str()
        .unwrap()
        .to_owned();
    for object in ["plan", "other"] {
        let check = json!({"permission": "docs.doc.read", "object": format!("doc:{object}")});
        site.api.by(&bob, "POST", "/check", check).await.ok(200);
        site.api
            .by(&bob, "PATCH", &format!("/objects/doc/{object}"), json!({"name": format!("New {object}")}))
            .await
            .ok(200);
    }
    site.api.by(&bob, "DELETE", "/objects/doc/plan", Value::Null).await.ok(204);

    let printed = site.run_as(&lena, &format!("request show {id}")).await;

    assert_has(
        &printed,
        "What bob changed in Charter in that time, as far as the grant on folder:top reached:",
    );
    assert_has(&printed, "bob deleted New plan");
    assert_lacks(&printed, "other");
    let checks =
        site.api.by(&lena, "GET", &format!("/escalations/{id}/decisions"), Value::Null).await.ok(200);
    assert_eq!(checks.texts("items", "permission"), ["docs.doc.read"]);
    for part in ["changes", "decisions"] {
        let path = format!("/escalations/{id}/{part}");
        site.api.by(&bob, "GET", &path, Value::Null).await.refused(403, "forbidden");
        let stranger = site.api.user(&format!("stranger-{part}")).await;
        site.api.by(&stranger, "GET", &path, Value::Null).await.refused(404, "not_found");
    }
}

#[tokio::test]
async fn cause_is_the_event_that_decided_and_a_change_keeps_its_id() {
    let site = Site::new().await;
    site.all(&["user create ann", "grant allow ann -p docs.doc.read --on doc:plan"]).await;
    let cursor =
        site.get("/access-changes?permission=docs.doc.read&type=doc&start=now").await["cursor"].clone();
    let of_ann = site.get("/grants?subject=user:ann").await["items"][0]["id"].clone();
    let for_bob = json!({"subject": "user:bob", "permissions": ["docs.doc.read"], "scope": "doc:plan"});
    site.api.admin("POST", "/grants/batch", json!({"revoke": [of_ann], "issue": [for_bob]})).await.ok(200);
    let operations = json!([{"op": "replace", "value": {"displayName": "Robert", "active": false}}]);
    let patch =
        json!({"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": operations});
    site.api.admin("PATCH", &format!("/scim/v2/Users/{}", site.api.id_of("bob")), patch).await.ok(200);
    let feed = format!("feed docs.doc.read --type doc --cursor {}", cursor.as_str().unwrap());

    let printed = site.run(&feed).await;

    for line in [
        "ann lost doc:plan grant.revoked",
        "bob gained doc:plan grant.issued",
        "bob lost doc:plan user.suspended",
    ] {
        assert_has(&printed, line);
    }
    assert_has(&site.run("who docs.doc.read doc:plan --from 0").await, "user.suspended by ada");
    let ids = async || {
        let events = site.run(&format!("{feed} -o jsonl -q")).await;
        events
            .lines()
            .map(|line| serde_json::from_str::<Value>(line).unwrap()["id"].to_string())
            .collect::<Vec<_>>()
    };
    let first = ids().await;
    assert_eq!(first.iter().collect::<std::collections::BTreeSet<_>>().len(), 3);
    assert_eq!(ids().await, first);
}
