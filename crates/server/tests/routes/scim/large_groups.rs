//! A provider that sends all members of a large group in one request.

use super::{GROUP, Provider, ScimReply};
use crate::support::Api;
use charter_http::BODY_BYTES_MAX;
use serde_json::{Value, json};

const READ: &str = "minecraft.server.read";

/// Creates users, and returns their ids, sorted.
async fn create_users(provider: &Provider<'_>, count: usize) -> Vec<String> {
    let names: Vec<String> = (0..count).map(|number| format!("u{number}")).collect();
    let earlier = provider.found_ids("/Users").await.len();
    for part in names.chunks(1_000) {
        let users: Value =
            part.iter().map(|name| json!({"user": {"external_id": name, "username": name}})).collect();
        provider.api.admin("POST", "/changes", json!({"changes": users})).await.ok(200);
    }
    let mut ids = Vec::new();
    while ids.len() < count {
        let start = earlier + ids.len() + 1;
        ids.extend(provider.found_ids(&format!("/Users?attributes=id&count=500&startIndex={start}")).await);
    }
    ids.sort();
    ids
}

/// Lists members with everything that providers say about each member.
fn members(ids: &[String]) -> Value {
    let member = |id: &String| {
        let address = format!("https://charter.example.org/scim/v2/Users/{id}");
        json!({"value": id, "display": "firstname.lastname@subsidiary.example.org", "type": "User", "$ref": address})
    };
    ids.iter().map(member).collect()
}

fn group(ids: &[String]) -> Value {
    json!({"schemas": [GROUP], "displayName": "Staff", "externalId": "staff", "members": members(ids)})
}

/// Fills, replaces and empties a group in each form that providers use. The provider is no administrator, and the group
/// has grants, so each member passes the guards within the provider's budget of work.
async fn synchronizes_group_of(size: usize) {
    let api = Api::populated().await;
    let provider = Provider::delegate(&api).await;
    let all = create_users(&provider, 2 * size).await;
    let (first, second) = all.split_at(size);

    let created = provider.send("POST", "/Groups", group(first)).await.ok(201);

    assert_eq!(created.members(), first);
    let at = format!("/Groups/{}", created.body["id"].as_str().unwrap());
    api.grant("user:provider", &[READ], "global").await;
    for scope in ["global", "folder:eu", "server:s1"] {
        api.grant("group:staff", &[READ], scope).await;
    }
    assert_eq!(provider.send("PUT", &at, group(second)).await.ok(200).members(), second);

    let add = |id: &String| json!({"op": "add", "path": "members", "value": [{"value": id}]});
    let remove = |id: &String| json!({"op": "remove", "path": format!("members[value eq \"{id}\"]")});
    let one_by_one = first.iter().map(add).chain(second.iter().map(remove)).collect();
    assert_eq!(provider.patch(&at, one_by_one).await.ok(200).members(), first);

    let as_list = |op: &str, ids: &[String]| json!([{"op": op, "path": "members", "value": members(ids)}]);
    assert!(provider.patch(&at, as_list("remove", first)).await.ok(200).members().is_empty());
    let with_stranger = [second, &["00000000-0000-7000-8000-000000000009".to_owned()]].concat();
    let head = api.head();
    provider.patch(&at, as_list("add", &with_stranger)).await.scim_error(400, Some("invalidValue"));
    api.unchanged_since(head);
    assert_eq!(provider.patch(&at, as_list("add", second)).await.ok(200).members(), second);
}

#[tokio::test]
async fn group_takes_more_members_at_once_than_a_batch_has_commands() {
    synchronizes_group_of(1_001).await;
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn group_takes_ten_thousand_members_in_one_request() {
    synchronizes_group_of(10_000).await;
}

#[tokio::test]
async fn large_message_has_limits_of_values_and_searches() {
    let api = Api::new().await;
    let provider = Provider::delegate(&api).await;
    let at = format!("/Groups/{}", provider.group("Staff", &[]).await);
    let with_extension =
        |value: Value| json!({"schemas": [GROUP], "displayName": "Staff", "urn:example:more": value});

    provider.send("PUT", &at, with_extension("x".repeat(3 * BODY_BYTES_MAX).into())).await.ok(200);

    let refused = provider.send("PUT", &at, with_extension(json!(vec![1_000; 250_000]))).await;
    assert!(refused.scim_error(400, Some("invalidSyntax")).text.contains("more than 250000 values"));
    let search = json!({"op": "remove", "path": "members[type eq \"User\"]"});
    provider.patch(&at, json!(vec![&search; 1_000])).await.ok(200);
    provider.patch(&at, json!(vec![&search; 1_001])).await.scim_error(400, Some("invalidSyntax"));
}
