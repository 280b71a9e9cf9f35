//! Each way in which providers are known to take access away does that.

use super::{Provider, ScimReply};
use crate::support::Api;
use serde_json::{Value, json};

async fn is_active(directory: &Provider<'_>, at: &str) -> bool {
    directory.get(at).await.ok(200).body["active"] == true
}

#[tokio::test]
async fn each_spelling_of_inactive_suspends() {
    let api = Api::populated().await;
    let directory = Provider::admin(&api).await;
    let at = format!("Users/{}", directory.user("lea").await);
    let set = |value: Value| json!([{"op": "Replace", "path": "active", "value": value}]);
    for value in [
        json!([{"$ref": null, "value": "False"}]),
        json!({"value": false}),
        json!({"active": "false"}),
        json!([false]),
        json!(0),
    ] {
        directory.patch(&at, set(value.clone())).await.ok(200);
        assert!(!is_active(&directory, &at).await, "{value}");
        directory.patch(&at, set(json!([{"$ref": null, "value": "True"}]))).await.ok(200);
        assert!(is_active(&directory, &at).await);
    }
    for invalid in [
        json!({"schemas": ["urn:scim:schemas:core:1.0"], "active": false}),
        json!({"Operations": set(json!(false))}),
    ] {
        let reply = directory.send("PATCH", &at, invalid).await.scim_error(400, Some("invalidSyntax"));
        assert!(reply.text.contains("the user is suspended"), "{}", reply.text);
        assert!(!is_active(&directory, &at).await);
        directory.patch(&at, set(json!(true))).await.ok(200);
    }
}

#[tokio::test]
async fn each_spelling_of_a_removal_removes_only_that_member() {
    let api = Api::populated().await;
    let directory = Provider::admin(&api).await;
    let lea = directory.user("lea").await;
    let max = directory.user("max").await;
    let at = format!("Groups/{}", directory.group("Crew", &[&lea, &max]).await);
    let by_path = |path: String| json!({"op": "remove", "path": path});
    let by_value = |op: &str, value: Value| json!({"op": op, "path": "members", "value": value});
    for operation in [
        by_path(format!("members[value eq {lea}]")),
        by_path(format!("members[value eq '{lea}']")),
        by_path(format!("members[value eq \"{}\"]", lea.to_uppercase())),
        by_path(format!("members[value eq {lea} and type eq \"User\"]")),
        by_path(format!("members[value eq \"{lea}\"].value")),
        by_value("remove", json!([lea])),
        by_value("remove", json!(lea)),
        by_value("remove", json!([{"value": lea.to_uppercase()}])),
        by_value("remove", json!([{"$ref": format!("https://example.org/scim/v2/Users/{lea}")}])),
        by_value("add", json!([{"value": lea, "operation": "delete"}])),
        by_value("replace", json!([{"value": lea, "operation": "delete"}])),
        json!({"op": "remove", "value": {"members": [{"value": lea}]}}),
        json!({"name": "removeMember", "op": "Remove", "path": "members", "value": [{"$ref": null, "value": lea}]}),
        json!({"op": "replace", "path": format!("members[value eq \"{lea}\"]"), "value": []}),
    ] {
        let reply = directory.patch(&at, json!([operation])).await.ok(200);
        assert_eq!(reply.members(), [max.as_str()], "{operation}");
        directory.patch(&at, json!([by_value("add", json!([{"value": lea}]))])).await.ok(200);
    }
}
