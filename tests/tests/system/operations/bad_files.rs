//! One damaged or archived file stops neither the backups nor a restore.

use super::{picky_bucket::PickyBucket, site::*};
use axum::http::Method;
use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, Metrics, PASSWORD, Server};
use serde_json::json;

async fn has_stopped_backups(admin: &Caller) -> bool {
    let health = admin.get("/readyz").await.unwrap().expect(200).unwrap();
    health.body["degraded"].to_string().contains("backups_stopped")
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_key_file_and_segment_are_written_again_and_a_damaged_backup_is_passed_over() {
    let backups = Backups::new();
    let [old, new] = [(); 2].map(|()| backups.installation());
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    backups.add_user(&admin, "ann").await;
    charter(&old, &admin, "system backup");

    damage(&backups.files(".keys")[0]);
    backups.add_user(&admin, "bob").await;
    charter(&old, &admin, "system backup");
    backups.add_user(&admin, "cy").await;
    server.stop().unwrap();
    damage(backups.files(".segment").last().unwrap());
    assert_eq!(doctor_on(&old, "backups")[0]["result"], "WRONG");
    let server = Server::start(&old).await.unwrap();
    until("the segment is written again", async || doctor_on(&old, "backups")[0]["result"] == "ok").await;
    server.stop().unwrap();
    let newest = backups.files(".backup").pop().unwrap();
    damage(&newest);

    let name = newest.file_name().unwrap().to_str().unwrap();
    assert!(doctor_on(&old, "backups").iter().any(|row| row["detail"].as_str().unwrap().contains(name)));
    let report = printed(&on_host(&new, "system restore --keep-credentials"));
    assert!(report["backup"] != name && report["unread"].to_string().contains(name), "{report}");
    let server = Server::start(&new).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    for username in ["ann", "bob", "cy"] {
        assert_eq!(get(&admin, &format!("users/{username}")).await["username"], username);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn archived_backup_is_named_and_skipped_and_stopped_backups_only_degrade_a_server() {
    let bucket = PickyBucket::start().await;
    let [old, new] = [(); 2]
        .map(|()| bucket.configure(Installation::new(DatabaseKind::Sqlite).unwrap(), "CHARTER_BACKUPS"));
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let [oldest, newest] =
        [(); 2].map(|()| tokio::task::block_in_place(|| charter(&old, &admin, "system backup")));
    server.stop().unwrap();
    let oldest = oldest["result"]["file"].as_str().unwrap().rsplit('/').next().unwrap();
    bucket.contents.lock().unwrap().archived.push(oldest.to_owned());

    let listed = printed(&on_host(&old, "system backup ls"));
    assert!(listed[0]["note"].as_str().unwrap().contains("archived"), "{listed}");
    assert_eq!(printed(&on_host(&new, "system restore --preview"))["verdict"]["missing"], json!([]));
    printed(&on_host(
        &new,
        &format!("system restore --preview {}", newest["result"]["file"].as_str().unwrap()),
    ));
    let old = old.with_env("CHARTER_BACKUP_EVERY", "1d").with_env("CHARTER_BACKUP_CHANGES_EVERY", "1s");
    let server = Server::start(&old).await.unwrap();
    let admin = admin.with_url(&server.url);
    let last_backup = async || {
        Metrics::fetch(&admin).await.unwrap().value("charter_last_backup_timestamp_seconds").unwrap()
    };
    until("the newest backup counts", async || {
        last_backup().await > 0.0 && !has_stopped_backups(&admin).await
    })
    .await;
    assert_eq!(bucket.count(".backup"), 2);

    bucket.contents.lock().unwrap().forbidden = Some(Method::GET);

    until("the server is degraded", async || has_stopped_backups(&admin).await).await;
    post(&admin, "groups", json!({"slug": "still-accepted"})).await;
    bucket.contents.lock().unwrap().forbidden = None;
    until("the backups go on", async || !has_stopped_backups(&admin).await).await;
}
