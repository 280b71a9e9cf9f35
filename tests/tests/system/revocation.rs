//! A permission that is revoked on one server is denied by another, although the request names no version. `make bench`
//! measures how long that takes, and `faults` checks that it is denied at once if the request names the version.

use charter_tests::{DatabaseKind, Fleet, Installation, eventually};
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn revocation_reaches_the_other_server() {
    let fleet = Fleet::start(Installation::new(DatabaseKind::Postgres).unwrap(), 2).await.unwrap();
    let on_first = fleet.admin(0).unwrap();
    let on_second = fleet.admin(1).unwrap();
    let question = json!({"user": "alice", "permission": "core.user.read"});
    on_first.post("/api/v1/users", &json!({"username": "alice"})).await.unwrap().expect(201).unwrap();

    let grant = json!({"subject": "user:alice", "permissions": ["core.user.read"], "scope": "global"});
    let granted = on_first.post("/api/v1/grants", &grant).await.unwrap().expect(201).unwrap();
    let check = on_second.request(reqwest::Method::POST, "/api/v1/check").json(&question);
    let check = check.header("policy-version-min", granted.version.unwrap());
    let checked = on_second.send(check).await.unwrap().expect(200).unwrap();
    assert_eq!(checked.body["allowed"], true, "{checked:?}");

    let revoked = on_first.delete(&format!("/api/v1/grants/{}", granted.text("id").unwrap())).await.unwrap();
    assert!(revoked.status < 300, "{revoked:?}");
    let is_denied = async || {
        let checked = on_second.post("/api/v1/check", &question).await.unwrap().expect(200).unwrap();
        checked.body["allowed"] == false
    };
    eventually("the second server denies the permission", 10, is_denied).await.unwrap();
    fleet.stop_and_verify().unwrap();
}
