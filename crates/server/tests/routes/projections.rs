//! `/projections` and `/operations`.

use crate::support::{Api, Reply};
use charter_control::Config;
use charter_events::{Event, Offset};
use charter_policy::Policy;
use charter_tables::{
    ApplyError, Changes, Column, Kind, Projection, RecordedEvent, Spec, TableSpec, Value as Cell,
};
use charter_test_installation::eventually;
use serde_json::{Value, json};
use std::time::Duration;

/// A projection of groups that fails at a group with the slug `bad`.
pub(crate) struct Groups;

/// A reference for configurations.
pub(crate) static GROUPS: Groups = Groups;

static SPEC: Spec = Spec {
    name: "groups",
    about: "All groups.",
    version: 1,
    tables: &[TableSpec {
        name: "test_groups",
        about: "A group.",
        columns: &[
            Column::new("group_id", Kind::Uuid, "The id of the group."),
            Column::new("slug", Kind::Text, "The slug of the group."),
        ],
        key: 1,
        indexes: &[],
    }],
};

impl Projection for Groups {
    fn spec(&self) -> &'static Spec {
        &SPEC
    }

    fn apply(&self, _: &Policy, recorded: RecordedEvent<'_>, out: &mut Changes) -> Result<(), ApplyError> {
        if let Event::GroupCreated(made) = recorded.event {
            if made.slug.as_str() == "bad" {
                return Err(ApplyError { why: "it is bad".to_owned() });
            }
            let row = vec![Cell::Uuid(made.group.as_uuid()), Cell::text(made.slug.as_str())];
            out.put(0, 1, row);
        }
        Ok(())
    }
}

async fn api() -> Api {
    let config = Config::default().with(|config| {
        config.projector.projections = vec![&Groups];
        config.projector.tables_poll_every = Duration::from_millis(5);
    });
    let api = Api::with_config(config).await;
    wait_until(&api, "/projections", |reply| reply.body["items"][0]["status"] == "following").await;
    wait_until(&api, "/projections", |reply| reply.body["items"][0]["operation"].is_null()).await;
    api
}

/// Repeats a request until the response is as expected.
async fn wait_until(api: &Api, path: &str, expected: impl Fn(&Reply) -> bool) -> Reply {
    eventually(path, || api.admin("GET", path, Value::Null), expected).await
}

async fn wait_for_operation(api: &Api, begun: Reply) -> Value {
    let begun = begun.ok(202);
    let at = begun.header("location").strip_prefix("/api/v1").unwrap().to_owned();
    assert_eq!(begun.body["state"], "running");
    wait_until(api, &at, |reply| reply.body["state"] != "running").await.body
}

#[tokio::test]
async fn projection_is_rebuilt_switched_and_rolled_back() {
    let api = api().await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let shown = api.admin("GET", "/projections", Value::Null).await.ok(200).body;
    let groups = &shown["items"][0];
    assert_eq!((groups["name"].as_str(), groups["version"].as_u64()), (Some("groups"), Some(1)));
    assert_eq!(groups["generations"][0]["active"], true);
    let rebuilt =
        wait_for_operation(&api, api.admin("POST", "/projections/groups/rebuild", json!({})).await).await;
    assert_eq!((&rebuilt["state"], &rebuilt["target"]), (&json!("done"), &json!("groups/2")));
    assert!(!rebuilt["asked_by"].is_null());
    api.admin("POST", "/projections/groups/switch", Value::Null).await.refused(409, "nothing_to_switch_to");
    let built = api.admin("POST", "/projections/groups/rebuild", json!({"switch": false})).await;
    assert_eq!(wait_for_operation(&api, built).await["kind"], "projection.build");
    let shown = api.admin("GET", "/projections", Value::Null).await.ok(200).body;
    let generations = shown["items"][0]["generations"].as_array().unwrap();
    let states: Vec<_> =
        generations.iter().map(|one| (&one["number"], &one["active"], &one["new"])).collect();
    let yes = json!(true);
    let no = json!(false);
    let expected = [(json!(1), &no, &no), (json!(2), &yes, &no), (json!(3), &no, &yes)];
    assert_eq!(states, expected.each_ref().map(|(number, active, new)| (number, *active, *new)));
    let switched = api.admin("POST", "/projections/groups/switch", Value::Null).await;
    assert_eq!(wait_for_operation(&api, switched).await["target"], "groups/3");
    let back =
        wait_for_operation(&api, api.admin("POST", "/projections/groups/rollback", Value::Null).await).await;
    assert_eq!((&back["state"], &back["target"]), (&json!("done"), &json!("groups/2")));
    let all = api.admin("GET", "/operations", Value::Null).await.ok(200);
    assert_eq!(all.texts("items", "kind")[0], "projection.rollback");
    let done = format!("/operations/{}", back["id"].as_str().unwrap());
    api.admin("POST", &format!("{done}/cancel"), Value::Null).await.refused(409, "not_running");
    api.admin("POST", &format!("{done}/resume"), Value::Null).await.refused(409, "not_resumable");
}

#[tokio::test]
async fn unknown_projection_or_operation_is_not_found() {
    let api = api().await;
    let unprivileged = api.user("stranger").await;
    let head = api.head();
    for verb in ["rebuild", "switch", "rollback", "skip"] {
        let body = match verb {
            "rebuild" => json!({}),
            "skip" => json!({"offset": 1}),
            _ => Value::Null,
        };
        let path = format!("/projections/nothing/{verb}");
        let error = api.admin("POST", &path, body.clone()).await.refused(404, "not_found").body;
        assert_eq!(error["detail"], "there is no projection `nothing`, only `groups`");
        api.by(&unprivileged, "POST", &path, body).await.refused(403, "forbidden");
    }
    for id in ["00000000-0000-7000-8000-000000000000", "nonsense"] {
        api.admin("GET", &format!("/operations/{id}"), Value::Null).await.refused(404, "not_found");
        api.admin("POST", &format!("/operations/{id}/cancel"), Value::Null).await.refused(404, "not_found");
    }
    api.admin("POST", "/projections/groups/rebuild", json!({"now": true}))
        .await
        .refused(422, "unknown_member");
    assert_eq!(api.admin("GET", "/operations", Value::Null).await.body["items"].as_array().unwrap().len(), 1);
    api.unchanged_since(head);
}

#[tokio::test]
async fn stopped_projection_is_reported_and_continues_after_skip() {
    let api = api().await;
    api.admin("POST", "/groups", json!({"slug": "bad"})).await.ok(201);
    let at = api.control.head().offset.get();
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let stopped = |reply: &Reply| reply.body["items"][0]["status"] == "stopped";
    let shown = wait_until(&api, "/projections", stopped).await.body;
    assert_eq!(shown["items"][0]["generations"][0]["error"], json!({"offset": at, "why": "it is bad"}));
    let expected = json!([format!("projection `groups` stopped at offset {at}")]);
    for _ in 0..5_000 {
        let ready = api.call("GET", "/readyz").send().await.ok(200).body;
        if ready["degraded"] == expected {
            break;
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    assert_eq!(api.call("GET", "/readyz").send().await.body["degraded"], expected);
    let skip = |offset: u64, reason: Option<&'static str>| {
        let call =
            api.call("POST", "/projections/groups/skip").by(&api.admin).json(&json!({"offset": offset}));
        match reason {
            Some(reason) => call.header("x-reason", reason).send(),
            None => call.send(),
        }
    };
    skip(at, None).await.refused(422, "reason_required");
    skip(0, Some("broken")).await.refused(422, "unknown_offset");
    skip(at + 1_000, Some("broken")).await.refused(422, "unknown_offset");
    skip(at - 1, Some("broken")).await.refused(409, "not_stopped_there");
    let request =
        json!({"method": "POST", "path": "/api/v1/projections/groups/skip", "body": {"offset": at}});
    let preview =
        api.call("POST", "/commands/preview").by(&api.admin).header("x-reason", "broken").json(&request);
    let previewed = preview.send().await.ok(200);
    assert_eq!(previewed.texts("events", "type"), ["operations.projection_skipped"]);
    assert!(!api.control.policy().is_skipped("groups", Offset::new(at).unwrap()), "only previewed");
    skip(at, Some("broken")).await.ok(200);
    wait_until(&api, "/projections", |reply| {
        reply.body["items"][0]["status"] == "following" && reply.body["items"][0]["behind"] == 0
    })
    .await;
    skip(at, Some("broken")).await.ok(200);
}

#[tokio::test]
async fn caller_with_read_permission_can_not_cancel_operations() {
    let api = api().await;
    let reader = api.user("reader").await;
    api.grant("user:reader", &["core.projection.read"], "global").await;
    let unprivileged = api.user("nobody").await;
    let begun = api.admin("POST", "/projections/groups/rebuild", json!({})).await.ok(202);
    let at = begun.header("location").strip_prefix("/api/v1").unwrap().to_owned();
    api.by(&reader, "GET", &at, Value::Null).await.ok(200);
    assert_eq!(
        api.by(&reader, "GET", "/operations", Value::Null).await.body["items"].as_array().unwrap().len(),
        2
    );
    api.by(&reader, "POST", &format!("{at}/cancel"), Value::Null).await.refused(403, "forbidden");
    api.by(&reader, "POST", "/projections/groups/rebuild", json!({})).await.refused(403, "forbidden");
    api.by(&unprivileged, "GET", &at, Value::Null).await.refused(404, "not_found");
    let error = api.by(&unprivileged, "GET", "/operations", Value::Null).await.refused(403, "forbidden").body;
    assert_eq!(error["missing"], json!(["core.projection.read"]));
}
