//! Grants that are issued and revoked as one change.

use crate::support::Api;
use serde_json::{Value, json};

const READ: &str = "minecraft.server.read";
const RESTART: &str = "minecraft.server.restart";

fn to_bob(effect: &str, key: &str, scope: &str) -> Value {
    json!({"subject": "user:bob", "effect": effect, "permissions": [key], "scope": scope})
}

async fn grants_of_bob(api: &Api) -> Vec<(Value, Value)> {
    let list = api.admin("GET", "/grants?subject=user:bob", Value::Null).await.ok(200).body;
    let items = list["items"].as_array().unwrap().iter();
    items.map(|grant| (grant["effect"].clone(), grant["permissions"].clone())).collect()
}

#[tokio::test]
async fn batch_is_previewed_made_repeated_and_undone_as_one_change() {
    let api = Api::populated().await;
    api.user("bob").await;
    let old = api.grant("user:bob", &[READ, RESTART], "server:s1").await;
    let issue = [to_bob("allow", READ, "server:s1"), to_bob("deny", RESTART, "server:s1")];
    let batch = json!({"issue": issue, "revoke": [old]});
    let before = grants_of_bob(&api).await;

    let described = json!({"method": "POST", "path": "/api/v1/grants/batch", "body": batch});
    let preview = api.admin("POST", "/commands/preview", described).await.ok(200);
    assert_eq!(preview.texts("changes", "permission"), [RESTART]);
    let send =
        || api.call("POST", "/grants/batch").by(&api.admin).header("idempotency-key", "k").json(&batch);
    let made = send().send().await.ok(200);
    assert_eq!(made.texts("issued", "effect"), ["allow", "deny"]);
    assert_eq!(
        grants_of_bob(&api).await,
        [(json!("allow"), json!([READ])), (json!("deny"), json!([RESTART]))]
    );
    let head = api.head();
    assert_eq!(send().send().await.ok(200).ids("issued"), made.ids("issued"));
    api.unchanged_since(head);

    api.admin("POST", "/history/undo", json!({"offset": head})).await.ok(200);
    assert_eq!(grants_of_bob(&api).await, before);
}

#[tokio::test]
async fn one_refused_step_refuses_the_batch() {
    let api = Api::populated().await;
    let _ = api.user("bob").await;
    let olga = api.user("olga").await;
    api.grant("user:olga", &["core.grant.manage", READ], "server:s1").await;
    let elsewhere = api.grant("user:bob", &[READ], "server:s2").await;
    let allowed = to_bob("allow", READ, "server:s1");
    let head = api.head();
    let send = |batch| api.by(&olga, "POST", "/grants/batch", batch);

    send(json!({"issue": [allowed, to_bob("allow", RESTART, "server:s1")]})).await.refused(403, "not_held");
    let hidden = send(json!({"issue": [allowed], "revoke": [elsewhere]})).await.refused(404, "not_found");
    let missing = send(json!({"issue": [allowed], "revoke": [crate::route_fixture::MISSING_ID]})).await;
    assert_eq!(hidden.text, missing.text);
    send(json!({"issue": vec![allowed; 401]})).await.refused(422, "limit_exceeded");
    send(json!({})).await.refused(422, "empty");
    api.unchanged_since(head);
}

#[tokio::test]
async fn batch_changes_inheritance_and_owner_in_the_same_command() {
    let api = Api::populated().await;
    let _ = api.user("bob").await;
    let olga = api.user("olga").await;
    api.grant("user:olga", &["core.grant.manage", READ], "server:s1").await;
    let object = async || {
        let object = api.admin("GET", "/objects/server/s1", Value::Null).await.ok(200).body;
        (object["inherits"].clone(), object["owner"]["username"].clone())
    };
    let before = object().await;
    let head = api.head();
    let inheritance = json!([{"object": "server:s1", "inherits": false}]);
    let transfers = json!([{"object": "server:s1", "owner": "bob"}]);

    api.by(&olga, "POST", "/grants/batch", json!({"inheritance": inheritance}))
        .await
        .refused(403, "not_held");
    api.by(&olga, "POST", "/grants/batch", json!({"transfers": transfers})).await.ok(403);
    api.unchanged_since(head);

    let issue = [to_bob("allow", READ, "server:s1")];
    let batch = json!({"issue": issue, "inheritance": inheritance, "transfers": transfers});
    api.admin("POST", "/grants/batch", batch).await.ok(200);
    assert_eq!(object().await, (json!(false), json!("bob")));
    api.admin("POST", "/history/undo", json!({"offset": api.head()})).await.ok(200);
    assert_eq!((object().await, grants_of_bob(&api).await), (before, vec![]));
}

#[tokio::test]
async fn batch_is_refused_if_an_object_is_not_as_the_caller_saw_it() {
    let api = Api::populated().await;
    let _ = api.user("bob").await;
    let olga = api.user("olga").await;
    let first = api.grant("user:olga", &["core.grant.manage", READ], "server:s2").await;
    let batch = async |object: &str| {
        let row = api.admin("GET", &format!("/objects/server/{object}"), Value::Null).await.ok(200).body;
        let object = format!("server:{object}");
        let seen = json!({"object": object, "changed_at": api.head(), "grant_count": row["grant_count"]});
        json!({"issue": [to_bob("allow", READ, "server:s2")], "unchanged": [seen]})
    };
    let send = |batch| api.admin("POST", "/grants/batch", batch);
    api.by(&olga, "POST", "/grants/batch", batch("s2").await).await.ok(403);
    api.by(&olga, "POST", "/grants/batch", batch("s1").await).await.refused(404, "not_found");

    let before_revocation = batch("s2").await;
    let before_replacement = batch("s2").await;
    api.admin("POST", "/grants/batch", json!({"revoke": [first]})).await.ok(200);
    send(before_revocation).await.refused(412, "stale");
    api.grant("user:olga", &[RESTART], "server:s2").await;
    send(before_replacement).await.refused(412, "stale");
    let before_inheritance = batch("s2").await;
    api.admin("POST", "/objects/server/s2/inheritance", json!({"inherits": false})).await.ok(200);
    send(before_inheritance).await.refused(412, "stale");

    let current = batch("s2").await;
    api.grant("user:olga", &[RESTART], "server:s1").await;
    send(current).await.ok(200);
}

#[tokio::test]
async fn preview_is_limited_to_rows_or_to_a_permission_of_the_caller() {
    let api = Api::populated().await;
    let _ = api.user("bob").await;
    let olga = api.user("olga").await;
    let own = api.grant("user:olga", &["core.grant.manage", READ, RESTART], "server:s1").await;
    let preview = |member: &str, value: Value| {
        let described = json!({"method": "POST", "path": "/api/v1/grants/batch", "body": {"revoke": [own]}, member: value});
        api.by(&olga, "POST", "/commands/preview", described)
    };

    let one = preview("own_permission", json!("core.grant.manage")).await.ok(200);
    assert_eq!(one.texts("changes", "permission"), ["core.grant.manage"]);
    assert_eq!(one.body["complete"], true);
    let two = preview("rows", json!(2)).await.ok(200);
    assert_eq!((two.texts("changes", "permission").len(), &two.body["complete"]), (2, &json!(false)));
    preview("rows", json!(10_001)).await.refused(422, "invalid_value");
    assert!(
        preview("own_permission", json!("no.such.key"))
            .await
            .ok(200)
            .texts("changes", "permission")
            .is_empty()
    );
}

#[tokio::test]
async fn grants_can_be_listed_by_their_end() {
    let api = Api::populated().await;
    api.user("bob").await;
    for end in [json!("2101-01-01T00:00:00Z"), json!("2102-01-01T00:00:00Z"), Value::Null] {
        let grant =
            json!({"subject": "user:bob", "permissions": [READ], "scope": "global", "expires_at": end});
        api.admin("POST", "/grants", grant).await.ok(201);
    }

    let list = api.admin("GET", "/grants?expires_before=2102-01-01T00:00:00Z", Value::Null).await.ok(200);

    let ends = list.texts("items", "expires_at");
    assert!(ends.len() == 1 && ends[0].starts_with("2101"), "{ends:?}");
    api.admin("GET", "/grants?expires_before=soon", Value::Null).await.ok(400);
}
