//! Everything on a real S3 server, and the cases that need to see or to disturb the requests.

use crate::{
    X, Y, app_in, buckets,
    collection::{self, history, keeping},
    damage, deploy, id, lineage, objects,
    proxy::{Proxy, Reply},
    refusal, stored, uploaded,
};
use charter_deploy_bucket::{App, Bucket, Collection, Error, Values};
use charter_test_services::S3;
use std::future::ready;

pub(crate) fn open(server: &S3, port: u16, prefix: &str) -> App {
    let credentials = Values::from_pairs(server.credentials()).unwrap();
    app_in(Bucket::open(&server.address_through(port, prefix), Some(&credentials)).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs SeaweedFS: make test SUITE=deploys"]
async fn everything_holds_on_s3() {
    let server = S3::start().unwrap();
    buckets::run_on_s3(&server).await;
    lineage::run_on_s3(&server).await;
    damage::run_on_s3(&server).await;
    collection::run_on_s3(&server).await;
    deploy_of_rules_copies_inside_the_server(&server).await;
    lost_response_is_no_conflict(&server).await;
    lost_response_is_no_conflict_after_the_next_deploy(&server).await;
    lost_refusal_is_still_a_conflict(&server).await;
    collection_deletes_the_manifest_first_and_stops_when_current_changes(&server).await;
    wrong_credentials_are_an_error_and_not_an_empty_bucket(&server).await;
}

async fn deploy_of_rules_copies_inside_the_server(server: &S3) {
    let direct = open(server, server.port(), "copies");
    deploy(&direct, &["actor room=A", "config room=A=1"]).await;
    let proxy = Proxy::start(server.port(), "PUT", "", ready(Reply::Original)).await;

    let plan = deploy(&open(server, proxy.port, "copies"), &["access room=internal"]).await;

    let writes = proxy.seen("PUT", "");
    let expected = [
        ("/room.wasm", "x-amz-copy-source: ", false),
        ("/room.config", "x-amz-copy-source: ", false),
        ("/manifest", "if-none-match: *", true),
        ("/current", "if-match: ", true),
    ];
    assert_eq!(writes.len(), expected.len());
    for (write, (file, header, has_body)) in writes.iter().zip(expected) {
        assert!(write.path().ends_with(file) && write.head.contains(header), "{file}: {}", write.path());
        assert_eq!(write.body_bytes > 0, has_body, "{file}");
    }
    assert!(proxy.seen("GET", ".wasm").is_empty());
    direct.load(&plan.target.version).await.unwrap();
}

/// The client repeats the write, and the server refuses that because of the first one.
async fn lost_response_is_no_conflict(server: &S3) {
    for (code, current) in [("actor room=A", format!("{X} 1")), ("actor room=B", format!("{Y} 2"))] {
        let proxy = Proxy::start(server.port(), "PUT", "/current", ready(Reply::ServerError)).await;
        let app = open(server, proxy.port, "lost");
        let plan = uploaded(&app, &[code]).await;

        assert_eq!(app.switch(&plan).await, Ok(()));

        assert_eq!(proxy.seen("PUT", "/current").len(), 2);
        assert_eq!(stored(&app, "current").await, current);
    }
}

async fn lost_response_is_no_conflict_after_the_next_deploy(server: &S3) {
    let direct = open(server, server.port(), "built-upon");
    let plan = uploaded(&direct, &["actor room=A"]).await;
    let next_deploy = async move {
        deploy(&direct, &["actor room=B"]).await;
        Reply::ServerError
    };
    let proxy = Proxy::start(server.port(), "PUT", "/current", next_deploy).await;
    let app = open(server, proxy.port, "built-upon");

    assert_eq!(app.switch(&plan).await, Ok(()));

    assert_eq!(stored(&app, "current").await, format!("{Y} 2"));
}

async fn lost_refusal_is_still_a_conflict(server: &S3) {
    let direct = open(server, server.port(), "refused");
    history(&direct, "A").await;
    let plan = uploaded(&direct, &["actor room=C"]).await;
    history(&direct, "B").await;
    let proxy = Proxy::start(server.port(), "PUT", "/current", ready(Reply::ServerError)).await;

    assert_eq!(open(server, proxy.port, "refused").switch(&plan).await, Err(Error::Conflict));

    assert_eq!(stored(&direct, "current").await, format!("{Y} 2"));
}

/// "the manifest first", and "re-reads current before each version it deletes, and stops if it changed"
async fn collection_deletes_the_manifest_first_and_stops_when_current_changes(server: &S3) {
    let direct = open(server, server.port(), "collected");
    history(&direct, "ABC").await;
    // This name is listed before the manifest.
    direct.bucket().put(&crate::key(&format!("{Y}/clock.wasm")), "text".into()).await.unwrap();
    let other_deploy = async move {
        history(&direct, "D").await;
        Reply::Original
    };
    let proxy = Proxy::start(server.port(), "DELETE", "", other_deploy).await;
    let app = open(server, proxy.port, "collected");

    let collection = app.collect(keeping(0)).await.unwrap();

    assert_eq!(collection, Collection { deleted: vec![id(Y)], was_interrupted: true });
    assert_eq!(
        proxy.seen("DELETE", "").iter().map(|request| request.path()).collect::<Vec<_>>(),
        ["manifest", "clock.wasm", "room.wasm"]
            .map(|file| format!("/charter/collected/apps/acme/chat/{Y}/{file}"))
    );
    assert!(objects(&app).await.contains(&format!("{X}/manifest")));
}

async fn wrong_credentials_are_an_error_and_not_an_empty_bucket(server: &S3) {
    let wrong = Values::from_file(b"AWS_SECRET_ACCESS_KEY=hunter2").unwrap();
    let credentials = Values::from_pairs(server.credentials()).unwrap().overridden_by(&wrong);
    let app = app_in(Bucket::open(&server.address("none"), Some(&credentials)).unwrap());

    let message = refusal(app.current().await);

    assert!(message.contains("403") && !message.contains("hunter2"), "{message}");
}
