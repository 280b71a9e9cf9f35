//! What an application's page shows: its recent checks with the cause of each no, and its customers. Also the warning
//! about a share that the application would not honour.

use crate::{
    integrations::{Docs, READ, create_empty},
    support::Reply,
};
use serde_json::{Value, json};

const MANAGE: &str = "docs.doc.manage";

async fn ask(docs: &Docs, user: &str, permission: &str, object: &str) -> Reply {
    docs.send("POST", "/check", json!({"user": user, "permission": permission, "object": object})).await
}

async fn connection(docs: &Docs) -> Value {
    docs.api.admin("GET", "/integrations/docs/connection", Value::Null).await.ok(200).body
}

async fn newest_check(docs: &Docs) -> Value {
    connection(docs).await["recent_checks"][0].clone()
}

fn share(subject: &str) -> Value {
    json!({"subject": subject, "role": "docs.editor", "scope": "folder:docs"})
}

async fn preview(docs: &Docs, grant: Value) -> Value {
    let request = json!({"method": "POST", "path": "/api/v1/grants", "body": grant});
    docs.api.admin("POST", "/commands/preview", request).await.ok(200).body
}

#[tokio::test]
async fn application_is_not_told_that_a_name_belongs_to_a_person_but_its_page_is() {
    let docs = Docs::new().await;
    docs.api.user("sam").await;
    docs.api.admin("POST", "/grants", share("user:sam")).await.ok(201);

    let mut for_nobody = ask(&docs, "u-2291", READ, "doc:plan").await.ok(200).body;
    let unknown = newest_check(&docs).await;
    let for_sam = ask(&docs, "sam", READ, "doc:plan").await.ok(200).body;
    let unserved = newest_check(&docs).await;

    for_nobody["at"] = for_sam["at"].clone();
    assert_eq!(for_sam, for_nobody);
    assert_eq!(unknown["result"]["kind"], "unknown_user");
    assert_eq!(unknown["user_as_sent"], "u-2291");
    assert_eq!(unserved["result"]["kind"], "not_served");
    assert_eq!(unserved["user"]["username"], "sam");

    docs.api.admin("PUT", "/groups/staff/members/sam", Value::Null).await.ok(204);
    assert_eq!(newest_check(&docs).await, unserved, "the cause is that of the check's time");
    ask(&docs, "sam", READ, "doc:plan").await.ok(200);
    assert_eq!(newest_check(&docs).await["result"]["kind"], "allowed");
}

#[tokio::test]
async fn no_names_the_role_that_lacks_the_permission_the_deny_or_the_suspension() {
    let docs = Docs::new().await;
    docs.apply(json!([{"grant": {"subject": "user:bob", "role": "editor", "scope": "folder:eu"}}])).await;
    ask(&docs, "bob", MANAGE, "doc:plan").await.ok(200);
    let lacking = newest_check(&docs).await["result"].clone();
    assert_eq!(lacking["kind"], "not_set");
    assert_eq!(lacking["other_roles"][0]["slug"], "docs.editor");

    let deny = json!({"subject": "user:bob", "permissions": [READ], "scope": "doc:plan", "effect": "deny"});
    let deny = docs.send("POST", "/grants", deny).await.ok(201).body;
    ask(&docs, "bob", READ, "doc:plan").await.ok(200);
    let denied = newest_check(&docs).await;
    assert_eq!(denied["result"]["deny"]["id"], deny["id"]);

    let suspend = format!("/users/{}/suspend", denied["user"]["id"].as_str().unwrap());
    docs.api.admin("POST", &suspend, Value::Null).await.ok(200);
    ask(&docs, "bob", READ, "doc:plan").await.ok(200);
    assert_eq!(newest_check(&docs).await["result"]["kind"], "inactive");
}

#[tokio::test]
async fn no_names_the_customer_of_which_the_user_is_no_member() {
    let docs = Docs::with_acme().await;
    ask(&docs, "bob", READ, "folder:acme").await.ok(200);
    let result = newest_check(&docs).await["result"].clone();
    assert_eq!(result["kind"], "outside_customer");
    assert_eq!(result["customer"]["object"]["external_id"], "docs:acme");
}

#[tokio::test]
async fn fifty_checks_are_kept_and_errors_do_not_displace_the_last_answer() {
    let docs = Docs::new().await;
    let check = |permission: &str| json!({"permission": permission, "object": "doc:plan"});
    let batch = json!({"user": "bob", "checks": [check(READ), check(MANAGE), check("docs.doc.publish")]});
    docs.send("POST", "/check/batch", batch).await.ok(422);
    let checks = connection(&docs).await["recent_checks"].clone();
    assert_eq!(checks.as_array().unwrap().len(), 2);
    assert_eq!(checks[0]["permission"], "docs.doc.publish");
    assert_eq!(checks[0]["result"]["code"], "unknown_permission");

    for number in 0..51 {
        ask(&docs, "bob", READ, &format!("doc:missing-{number}")).await.ok(404);
    }

    let seen = connection(&docs).await;
    assert_eq!(seen["recent_checks"].as_array().unwrap().len(), 50);
    assert_eq!(seen["recent_checks"][0]["object_as_sent"], "doc:missing-50");
    assert_eq!(seen["last_check"]["permission"], READ);
}

#[tokio::test]
async fn share_with_a_person_whom_the_application_does_not_serve_warns_and_names_the_cure() {
    let docs = Docs::new().await;
    docs.api.user("sam").await;
    let warning = "the application `docs` does not serve `sam`, so its checks get a no despite this grant; \
                   to change that, run `charter application edit docs --acts-for staff --acts-for @people`";

    let previewed = preview(&docs, share("user:sam")).await;
    let changes = json!({"changes": [{"grant": share("user:sam")}], "dry_run": true});
    let changed = docs.api.admin("POST", "/changes", changes).await.ok(200).body;
    let issued = docs.api.admin("POST", "/grants", share("user:sam")).await.ok(201).body;

    for response in [&previewed, &changed, &issued] {
        assert_eq!(response["warnings"], json!([warning]));
    }
    assert_eq!(previewed["unserved"][0]["application"], "docs");
    assert_eq!(previewed["unserved"][0]["cure"]["slug"], "@people");
    assert_eq!(previewed["unserved_summary"], json!([warning]));

    let check = json!({"user": "sam", "permission": READ, "object": "doc:plan"});
    assert_eq!(
        docs.api.admin("POST", "/explain", check.clone()).await.ok(200).body["warnings"],
        json!([warning])
    );
    docs.act_for_members_of("@people").await;
    assert_eq!(docs.api.admin("POST", "/explain", check).await.ok(200).body["warnings"], Value::Null);
}

#[tokio::test]
async fn suspended_person_counts_as_inactive_for_an_application_that_serves_all_people() {
    let docs = Docs::new().await;
    docs.api.user("sam").await;
    docs.act_for_members_of("@people").await;
    docs.api.admin("POST", "/users/sam/suspend", Value::Null).await.ok(200);

    ask(&docs, "sam", READ, "doc:plan").await.ok(200);

    assert_eq!(newest_check(&docs).await["result"]["kind"], "inactive");
    assert_eq!(preview(&docs, share("user:sam")).await["unserved"], Value::Null);
}

#[tokio::test]
async fn only_allows_of_the_applications_permissions_to_unserved_subjects_warn() {
    let docs = Docs::new().await;
    docs.api.user("sam").await;
    for (group, member) in [("support", "sam"), ("leads", "ada")] {
        docs.api.admin("POST", "/groups", json!({"slug": group})).await.ok(201);
        docs.api.admin("PUT", &format!("/groups/{group}/members/{member}"), Value::Null).await.ok(204);
    }
    let keys = |key: &str, scope: &str| json!({"subject": "user:sam", "permissions": [key], "scope": scope});
    let mut deny = keys(READ, "folder:docs");
    deny["effect"] = json!("deny");

    assert_eq!(preview(&docs, share("group:support")).await["unserved"][0]["cure"]["slug"], "support");
    assert_eq!(preview(&docs, keys(READ, "global")).await["unserved"][0]["application"], "docs");
    let harmless = [
        share("user:ada"),
        share("user:docs:bob"),
        share("group:staff"),
        share("group:leads"),
        keys("core.grant.read", "folder:docs"),
        deny,
    ];
    for grant in harmless {
        assert_eq!(preview(&docs, grant.clone()).await["unserved"], Value::Null, "{grant}");
    }
}

#[tokio::test]
async fn name_of_a_user_in_another_callers_spelling_is_refused_with_the_right_spelling() {
    let docs = Docs::new().await;
    let prefixed = ask(&docs, "user:alice", READ, "doc:plan").await.refused(422, "invalid_value");
    assert!(prefixed.text.contains("without `user:`"), "{}", prefixed.text);

    let check = json!({"user": "alice", "permission": READ, "object": "folder:docs"});
    let short = docs.api.admin("POST", "/check", check).await.refused(404, "not_found");
    assert!(short.text.contains("did you mean `docs:alice`?"), "{}", short.text);
}

#[tokio::test]
async fn customers_of_one_application_come_with_their_details() {
    let docs = Docs::with_acme().await;
    let zenith =
        json!({"external_id": "zenith", "parent": "folder:docs", "administrator": "bob", "role": "admin"});
    let report = json!({"type": "doc", "external_id": "report", "parent": "folder:zenith"});
    let role = json!({"slug": "zenith/reader", "permissions": [READ]});
    docs.apply(json!([{"customer": zenith}, {"object": report}, {"role": role}])).await;
    let list =
        async |query: &str| docs.api.admin("GET", &format!("/customers?{query}"), Value::Null).await.ok(200);

    create_empty(&docs.api, "wiki").await;
    assert_eq!(list("integration=wiki").await.body["items"], json!([]));
    assert_eq!(list("integration=docs").await.body["items"][1]["details"], Value::Null);
    let details = list("integration=docs&details=true").await.body["items"][1]["details"].clone();
    for count in ["member_count", "object_count", "manager_count", "role_count"] {
        assert_eq!(details[count], 1, "{count}");
    }
    assert_eq!(details["managers"][0]["username"], "docs:bob");
    docs.send_for("bob", "GET", "/customers?details=true", Value::Null).await.refused(403, "forbidden");
}
