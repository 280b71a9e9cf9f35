//! The schedule, the metrics, the doctor and the listing say what the place of the backups really holds.

use super::{picky_bucket::PickyBucket, site::*};
use axum::http::{Method, StatusCode};
use charter_tests::{Caller, DatabaseKind, Installation, Metrics, Server};
use serde_json::{Value, json};

fn installation() -> Installation {
    Installation::new(DatabaseKind::Sqlite).unwrap()
}

async fn metric(admin: &Caller, name: &str) -> f64 {
    Metrics::fetch(admin).await.unwrap().value(name).unwrap()
}

fn doctor_on_backups(installation: &Installation) -> Value {
    doctor_on(installation, "backups").remove(0)
}

#[tokio::test(flavor = "multi_thread")]
async fn new_place_is_reported_as_empty_and_gets_a_backup_at_once() {
    let [first, second] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let site = installation().with_env("CHARTER_BACKUPS", first.path().to_str().unwrap());
    let server = Server::start(&site).await.unwrap();
    let admin = server.set_up().await.unwrap();
    charter(&site, &admin, "system backup");
    server.stop().unwrap();
    assert_eq!(doctor_on_backups(&site)["result"], "ok");

    let site = site.with_env("CHARTER_BACKUPS", second.path().to_str().unwrap());
    assert!(
        doctor_on_backups(&site)["detail"].as_str().unwrap().contains("has no backup of this installation")
    );
    let site = site.with_env("CHARTER_BACKUP_EVERY", "1d");
    let server = Server::start(&site).await.unwrap();
    let admin = admin.with_url(&server.url);
    until("a backup is taken", async || metric(&admin, "charter_last_backup_timestamp_seconds").await > 0.0)
        .await;

    assert_eq!(printed(&on_host(&site, "system backup ls"))[0]["kind"], "backup");
}

#[tokio::test(flavor = "multi_thread")]
async fn server_on_an_empty_disk_warns_of_the_lost_backups_and_adds_none() {
    let backups = tempfile::tempdir().unwrap();
    let [lost, empty, new] = [(); 3].map(|()| {
        let site = installation().with_env("CHARTER_BACKUPS", backups.path().to_str().unwrap());
        site.with_env("CHARTER_BACKUP_EVERY", "1d").with_env("CHARTER_BACKUP_CHANGES_EVERY", "1s")
    });
    let server = Server::start(&lost).await.unwrap();
    post(&server.set_up().await.unwrap(), "groups", json!({"slug": "real"})).await;
    server.stop().unwrap();
    let listed = printed(&on_host(&lost, "system backup ls"));
    let log_id = listed[0]["log_id"].as_str().unwrap();

    let server = Server::start(&empty).await.unwrap();
    until("the server warns", async || server.output().contains("backups of another installation")).await;
    server.stop().unwrap();
    assert_eq!(printed(&on_host(&lost, "system backup ls")), listed);

    let server = Server::start(&empty).await.unwrap();
    server.set_up().await.unwrap();
    server.stop().unwrap();
    let unsure = on_host(&new, "system restore --preview");
    assert_eq!(stderr(&unsure).matches("` has ").count(), 3, "the place and both logs are named: {unsure:?}");
    assert!(stderr(&unsure).contains(log_id));
    assert_eq!(printed(&on_host(&new, &format!("system restore --preview {log_id}")))["log_id"], log_id);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes long: make test SUITE=slow"]
async fn bucket_needs_only_put_get_list_and_delete_and_its_refusals_are_reported() {
    let bucket = PickyBucket::start().await;
    let for_keys = PickyBucket::start().await;
    let [site, new] = [(); 2].map(|()| {
        for_keys.configure(bucket.configure(installation(), "CHARTER_BACKUPS"), "CHARTER_BACKUP_KEYS")
    });
    let site = site.with_env("CHARTER_BACKUP_CHANGES_EVERY", "1s");
    let server = Server::start(&site).await.unwrap();
    let admin = server.set_up().await.unwrap();
    bucket.contents.lock().unwrap().fails_slowly = true;
    tokio::task::block_in_place(|| charter(&site, &admin, "system backup"));
    server.stop().unwrap();
    assert_eq!([bucket.count(".backup"), bucket.count(".keys"), bucket.count(".secrets")], [1, 0, 0]);
    assert_eq!([for_keys.count(".keys"), for_keys.count(".secrets")], [1, 1]);
    assert_eq!(printed(&on_host(&new, "system restore --keep-credentials"))["missing_secrets"], json!([]));

    bucket.contents.lock().unwrap().forbidden = Some(Method::PUT);
    let finding = doctor_on_backups(&site);
    assert!(
        finding["result"] == "WRONG" && finding["detail"].as_str().unwrap().contains("s3:PutObject"),
        "{finding}"
    );

    bucket.contents.lock().unwrap().forbidden = Some(Method::DELETE);
    let site = site.with_env("CHARTER_BACKUP_EVERY", "1s").with_env("CHARTER_BACKUP_DAYS", "0");
    let server = Server::start(&site).await.unwrap();
    until("the refusal is logged", async || server.output().contains("s3:DeleteObject")).await;
    let metrics = Metrics::fetch(&admin.with_url(&server.url)).await.unwrap();
    assert!(metrics.value("charter_backup_failures_total{step=\"deletion\"}").unwrap() > 0.0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes long: make test SUITE=slow"]
async fn bucket_that_refuses_checksums_takes_backups() {
    for status in [StatusCode::BAD_REQUEST, StatusCode::NOT_IMPLEMENTED] {
        let bucket = PickyBucket::start().await;
        bucket.contents.lock().unwrap().refuses_checksums = Some(status);
        let [site, new] = [(); 2].map(|()| bucket.configure(installation(), "CHARTER_BACKUPS"));
        let server = Server::start(&site).await.unwrap();
        let admin = server.set_up().await.unwrap();

        tokio::task::block_in_place(|| charter(&site, &admin, "system backup"));

        server.stop().unwrap();
        assert_eq!(bucket.count(".backup"), 1);
        assert_eq!(
            printed(&on_host(&new, "system restore --keep-credentials"))["missing_secrets"],
            json!([])
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn foreign_keys_in_the_bucket_stop_neither_a_backup_nor_a_restore() {
    let bucket = PickyBucket::start().await;
    for key in ["charter//notes.txt", "/notes.txt", "a/../notes.txt", "notes&#x1;.txt"] {
        bucket.contents.lock().unwrap().objects.insert(key.to_owned(), "a note".into());
    }
    let [old, new] = [(); 2].map(|()| bucket.configure(installation(), "CHARTER_BACKUPS"));
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();

    tokio::task::block_in_place(|| charter(&old, &admin, "system backup"));

    server.stop().unwrap();
    let report = tokio::task::block_in_place(|| printed(&on_host(&new, "system restore")));
    assert_eq!(report["users_with_key"], 1);
}
