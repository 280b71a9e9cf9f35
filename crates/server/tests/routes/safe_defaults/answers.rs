//! No answer is a yes that means nothing, and no success takes nothing away.

use super::{Site, default_config};
use crate::support::Api;
use serde_json::{Value, json};

const PLATFORM_WIDE: &str = "core.user.delete";
const READ: &str = "minecraft.server.read";

/// Returns a site where `bob` owns `server:s2`.
async fn with_owner() -> Site {
    let site = Site::new().await;
    site.user_without_token("bob").await;
    let transfer = json!({"transfers": [{"object": "server:s2", "owner": "bob"}]});
    site.admin("POST", "/grants/batch", transfer).await.ok(200);
    site
}

#[tokio::test]
async fn platform_wide_permission_is_refused_on_an_object() {
    let site = with_owner().await;
    let on_object = json!({"user": "bob", "permission": PLATFORM_WIDE, "object": "server:s2"});
    let on_type = json!({"user": "bob", "permission": PLATFORM_WIDE, "type": "server"});
    for (path, question) in [
        ("/check", on_object.clone()),
        (
            "/check",
            json!({"user": "ada", "permission": PLATFORM_WIDE, "object": "server:new", "parent": "folder:eu",
                   "private": false}),
        ),
        ("/explain", on_object),
        ("/who-can", json!({"permission": PLATFORM_WIDE, "object": "server:s2"})),
        ("/allowed-objects", on_type.clone()),
        ("/filter", on_type),
    ] {
        let refusal = site.admin("POST", path, question).await.refused(422, "type_mismatch");
        assert_eq!(refusal.body["field"], "permission", "{path}");
    }
    let all = site.admin("POST", "/effective", json!({"user": "bob", "object": "server:s2"})).await.ok(200);
    assert!(!all.text.contains(PLATFORM_WIDE) && all.text.contains(READ));

    let evaluation = json!({
        "subject": {"type": "user", "id": "bob"},
        "action": {"name": PLATFORM_WIDE},
        "resource": {"type": "server", "id": "s2"},
    });
    assert_eq!(site.admin("POST", "/access/v1/evaluation", evaluation).await.ok(200).body["decision"], false);
}

#[tokio::test]
async fn batch_refuses_only_the_row_that_does_not_apply() {
    let site = with_owner().await;
    let checks = [PLATFORM_WIDE, READ].map(|key| json!({"permission": key, "object": "server:s2"}));
    let batch = json!({"user": "bob", "checks": checks});
    let short = site.admin("POST", "/check/batch/short", batch.clone()).await.ok(200).body;
    assert_eq!([&short["allowed"], &short["does_not_apply"]], [&json!([false, true]), &json!([0])]);
    let full = site.admin("POST", "/check/batch", batch).await.ok(200).body;
    let rows: Vec<[&Value; 2]> = full["results"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| [&it["allowed"], &it["does_not_apply"]])
        .collect();
    assert_eq!(json!(rows), json!([[false, true], [true, null]]));
}

#[tokio::test]
async fn own_check_beyond_the_share_of_the_decision_log_is_refused() {
    let mut config = default_config();
    config.decision_log.days = 90;
    let api = Api::populated_with(config).await;
    let nina = api.user("nina").await;
    api.grant("user:nina", &[READ], "folder:eu").await;
    for batch in 0..10 {
        let check = |row| {
            let object = format!("server:{batch}-{row}");
            json!({"permission": READ, "object": object, "parent": "folder:eu", "private": false})
        };
        let checks: Vec<Value> = (0..1_000).map(check).collect();
        api.by(&nina, "POST", "/check/batch/short", json!({"checks": checks})).await.ok(200);
    }

    let check = json!({"user": "nina", "permission": READ, "object": "server:s1"});
    for (path, question) in [
        ("/check", check.clone()),
        ("/effective", json!({"object": "server:s1"})),
        ("/filter", json!({"permission": READ, "type": "server"})),
        ("/allowed-objects", json!({"permission": READ, "type": "server"})),
    ] {
        let refusal = api.by(&nina, "POST", path, question).await.refused(429, "rate_limited");
        assert!(refusal.header("retry-after").parse::<u32>().unwrap() <= 3_600);
    }
    assert_eq!(api.admin("POST", "/check", check).await.ok(200).body["allowed"], true);
    let recorded = api.admin("GET", "/decisions?object=server:s1", Value::Null).await.ok(200);
    assert_eq!(recorded.ids("items").len(), 1);
    assert!(!recorded.text.contains("dropped"), "{}", recorded.text);
}

#[tokio::test]
async fn deny_that_leaves_the_access_says_so_first() {
    let site = Site::new().await;
    site.user_without_token("bob").await;
    site.admin("POST", "/groups", json!({"slug": "team"})).await.ok(201);
    site.admin("PUT", "/groups/team/members/bob", Value::Null).await.ok(204);
    let on_folder = site.grant("group:team", &[READ], "folder:eu").await;
    let own = site.grant("user:bob", &[READ], "server:s2").await;
    let deny = async |subject: &str, scope: &str| {
        let grant = json!({"subject": subject, "permissions": [READ], "scope": scope, "effect": "deny"});
        site.admin("POST", "/grants", grant).await.ok(201).body
    };

    let platform_wide = deny("user:bob", "global").await;
    assert_eq!(platform_wide["leaves_access"], true);
    let warnings: Vec<String> = serde_json::from_value(platform_wide["warnings"].clone()).unwrap();
    let kept = |place: &str, grant: &str| {
        format!("bob still has `{READ}` on {place}: the grant {grant} wins, because it is nearer")
    };
    assert!(warnings[..2].contains(&kept("folder:eu", &on_folder)), "{warnings:?}");
    assert!(warnings[..2].contains(&kept("server:s2", &own)), "{warnings:?}");
    assert!(warnings[2].starts_with("to stop a user everywhere, suspend them"), "{warnings:?}");

    let of_group = deny("group:team", "server:s2").await;
    assert!(of_group["warnings"][0].as_str().unwrap().ends_with("because it is the user's own"));
    assert_eq!(deny("user:ada", "folder:eu").await["leaves_access"], true);
    assert_eq!(deny("user:bob", "folder:eu").await["leaves_access"], Value::Null);
}
