//! Where a decision comes from: the scopes that were evaluated, the grants that decided, and those that lost.

use crate::support::{Api, Reply};
use serde_json::{Value, json};

const READ: &str = "minecraft.server.read";
const RESTART: &str = "minecraft.server.restart";

/// `bob` is in `ops`, which may restart platform-wide and is denied that in `folder:eu`. Returns both grants.
async fn denied_in_folder() -> (Api, String, String) {
    let api = Api::populated().await;
    api.user("bob").await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    let allow = api.grant("group:ops", &[RESTART], "global").await;
    let deny =
        json!({"subject": "group:ops", "effect": "deny", "permissions": [RESTART], "scope": "folder:eu"});
    let deny = api.admin("POST", "/grants", deny).await.ok(201).body["id"].as_str().unwrap().to_owned();
    (api, allow, deny)
}

fn scope_names(reply: &Reply) -> Vec<&str> {
    let scopes = reply.body["scopes"].as_array().unwrap().iter();
    scopes.map(|scope| scope["object"]["name"].as_str().or(scope["kind"].as_str()).unwrap()).collect()
}

fn restart_entry(access: &Reply) -> &Value {
    let entries = access.body["subjects"][0]["permissions"].as_array().unwrap();
    entries.iter().find(|entry| entry["permission"] == RESTART).unwrap()
}

#[tokio::test]
async fn explanation_has_the_scopes_and_the_grants_that_lost() {
    let (api, allow, deny) = denied_in_folder().await;
    let question = json!({"user": "bob", "permission": RESTART, "object": "server:s1"});

    let why = api.admin("POST", "/explain", question.clone()).await.ok(200);

    assert_eq!(scope_names(&why), ["One", "Europe", "global"]);
    assert_eq!((why.ids("grants"), why.ids("overruled")), (vec![deny], vec![allow]));
    api.admin("POST", "/objects/server/s1/inheritance", json!({"inherits": false})).await.ok(200);
    let why = api.admin("POST", "/explain", question).await.ok(200);
    assert_eq!((scope_names(&why), why.ids("overruled").len()), (vec!["One"], 0));
}

#[tokio::test]
async fn access_of_one_subject_names_the_source_of_each_permission() {
    let (api, allow, deny) = denied_in_folder().await;
    for subject in ["user:bob", "group:ops"] {
        let path = format!("/objects/server/s1/access?subject={subject}");
        let access = api.admin("GET", &path, Value::Null).await.ok(200);

        let entry = restart_entry(&access);
        assert_eq!(entry["state"], "denied", "{subject}");
        assert_eq!(entry["source"]["scope"]["object"]["name"], "Europe");
        assert_eq!(
            (&entry["source"]["grants"], &entry["source"]["overruled"]),
            (&json!([deny]), &json!([allow]))
        );
        assert_eq!(
            (access.ids("own").len(), access.ids("inherited")),
            (0, vec![deny.clone(), allow.clone()])
        );
    }
    api.grant("user:bob", &[RESTART], "server:s1").await;
    let who =
        api.admin("POST", "/who-can", json!({"permission": RESTART, "object": "server:s1"})).await.ok(200);
    assert_eq!(who.body["users"][1]["scope"]["object"]["name"], "One");
}

#[tokio::test]
async fn sources_leave_out_what_the_caller_may_not_see() {
    let (api, ..) = denied_in_folder().await;
    let outer = json!({"type": "folder", "name": "World", "external_id": "world"});
    api.admin("POST", "/objects", outer).await.ok(201);
    api.admin("POST", "/objects/folder/eu/move", json!({"parent": "folder:world"})).await.ok(200);
    let olga = api.user("olga").await;
    api.grant("user:olga", &[READ, "core.grant.read", "core.decision.read"], "server:s1").await;
    let question = json!({"user": "bob", "permission": RESTART, "object": "server:s1"});
    let access = async |name: &str| {
        let path = format!("/objects/server/s1/access?subject=user:{name}");
        api.by(&olga, "GET", &path, Value::Null).await.ok(200)
    };

    let why = api.by(&olga, "POST", "/explain", question).await.ok(200);

    assert_eq!((scope_names(&why), why.ids("overruled").len()), (vec!["One", "hidden", "global"], 0));
    // A caller who can't share learns nothing about a user without a grant there.
    assert_eq!(access("bob").await.text, access("unknown").await.text);
    api.grant("user:olga", &["core.grant.manage"], "server:s1").await;
    let shared = access("bob").await;
    let source = &restart_entry(&shared)["source"];
    assert_eq!((&source["scope"], &source["overruled"]), (&json!({"kind": "hidden"}), &json!([])));
}

#[tokio::test]
async fn reader_of_grants_does_not_learn_the_groups_of_a_user() {
    let (api, ..) = denied_in_folder().await;
    let olga = api.user("olga").await;
    api.grant("user:olga", &[READ, "core.grant.read"], "server:s1").await;
    api.grant("user:bob", &[RESTART], "server:s1").await;
    let of_group = api.grant("group:ops", &[READ, RESTART], "server:s1").await;

    let access =
        api.by(&olga, "GET", "/objects/server/s1/access?subject=user:bob", Value::Null).await.ok(200);

    assert_eq!(restart_entry(&access), &json!({"permission": RESTART, "state": "allowed"}));
    assert!(!access.text.contains(&of_group), "{}", access.text);
}

#[tokio::test]
async fn escalation_names_its_hidden_object_and_role_only_until_it_ends() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    let bob = api.sign_in("bob").await;
    let role = json!({"slug": "restarter", "name": "Restarter", "scope": "object", "permissions": [RESTART]});
    api.admin("POST", "/roles", role).await.ok(201);
    let eligibility =
        json!({"subject": "user:bob", "role": "restarter", "scope": "server:s1", "rules": {"approvals": 0}});
    api.admin("POST", "/eligibilities", eligibility).await.ok(200);
    let details = |reply: &Reply| {
        json!(
            ["role_display_name", "scope_display_name", "role_permissions"].map(|member| &reply.body[member])
        )
    };

    let request = json!({"role": "restarter", "seconds": 60, "reason": "it hangs"});
    let active = api.by(&bob, "POST", "/escalations", request).await.ok(201);

    assert_eq!(details(&active), json!(["Restarter", "One", [RESTART]]));
    let grants = api.admin("GET", "/grants?subject=user:bob", Value::Null).await.ok(200);
    assert_eq!(grants.body["items"][0]["escalation_grant"], true);
    let revoke = format!("/escalations/{}/revoke", active.body["id"].as_str().unwrap());
    assert_eq!(details(&api.by(&bob, "POST", &revoke, json!({})).await.ok(200)), json!([null, null, []]));
    let auditor = api.user("audrey").await;
    api.grant("user:audrey", &["core.audit.read"], "global").await;
    let then = |path: &str| format!("{path}?as_of={}", active.header("policy-version"));
    let escalations = api.by(&auditor, "GET", &then("/escalations"), Value::Null).await.ok(200);
    assert_eq!(escalations.texts("items", "state"), ["active"], "an auditor sees it as it was");
    let eligibilities = api.by(&auditor, "GET", &then("/eligibilities"), Value::Null).await.ok(200);
    assert_eq!(eligibilities.texts("items", "role"), ["restarter"]);
}
