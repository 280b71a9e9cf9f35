//! A server that is killed between its write and its sync leaves a commit that the next one finds by its key.

use crate::durability::fsync_shim::ShimmedInstallation;
use charter_tests::{Caller, Server};
use reqwest::Method;
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn commit_of_a_killed_server_is_synced_before_it_is_acknowledged() {
    let ShimmedInstallation { shim, installation, .. } = ShimmedInstallation::on_sqlite();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let create = |admin: &Caller| {
        admin
            .request(Method::POST, "/api/v1/groups")
            .header("idempotency-key", "once")
            .json(&json!({"slug": "ops"}))
    };
    shim.hold();
    let mark = shim.mark();
    let first = tokio::spawn(create(&admin).send());
    shim.wait_for_entry("begin", mark).await;
    server.kill().unwrap();
    first.await.unwrap().unwrap_err();
    shim.release();

    let killed = shim.mark();
    let server = Server::start(&installation).await.unwrap();
    let admin = admin.with_url(&server.url);
    admin.send(create(&admin)).await.unwrap().expect(201).unwrap();

    assert!(shim.synced_since(killed));
}
