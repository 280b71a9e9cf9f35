//! The server takes and deletes its own backups, in a folder or a bucket.

use super::site::*;
use charter_test_services::{Nats, S3};
use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, Log, Metrics, PASSWORD, Server, Stream};
use serde_json::json;

async fn metric(admin: &Caller, name: &str) -> f64 {
    Metrics::fetch(admin).await.unwrap().value(name).unwrap()
}

/// Lets the schedule run, and restores its newest backup elsewhere.
async fn scheduled_backups_can_be_restored(with_place: impl Fn(Installation) -> Installation) {
    let [old, new] = [(); 2].map(|()| {
        let installation = with_place(Installation::new(DatabaseKind::Sqlite).unwrap());
        installation.with_env("CHARTER_PASSWORD", PASSWORD).with_env("CHARTER_DECISION_DAYS", "7")
    });
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    assert!(may_read(&admin, ADMIN).await);
    assert!(server.sign_in(ADMIN, "not the right password").await.is_err());
    assert_eq!(metric(&admin, "charter_last_backup_timestamp_seconds").await, 0.0);
    server.stop().unwrap();

    let old = old
        .with_env("CHARTER_STEP_UP", "all")
        .with_env("CHARTER_BACKUP_EVERY", "1s")
        .with_env("CHARTER_BACKUP_DAYS", "0");
    let server = Server::start(&old).await.unwrap();
    until("an old backup is deleted", async || server.output().contains("an old backup was deleted")).await;
    assert!(!server.output().contains("ERROR"), "{}", server.output());
    server.stop().unwrap();

    printed(&on_host(&new, "system restore --take-over --admin ada"));
    let server = Server::start(&new).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert!(metric(&admin, "charter_last_backup_timestamp_seconds").await > 0.0);
    assert!(get(&admin, "decisions").await["items"].to_string().contains(PERMISSION));
    assert!(get(&admin, "sign-ins").await["items"].as_array().unwrap().len() > 1);
    charter(&new, &admin, "system backup");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes long: make test SUITE=slow"]
async fn folder_gets_backups() {
    let backups = tempfile::tempdir().unwrap();
    let foreign = backups.path().join(format!("charter-{}-{:020}-0123456789ab.backup", uuid::Uuid::nil(), 1));
    let folder = backups.path().to_str().unwrap();
    scheduled_backups_can_be_restored(|installation| installation.with_env("CHARTER_BACKUPS", folder)).await;

    std::fs::write(foreign, "").unwrap();
    let unsure = on_host(
        &Installation::new(DatabaseKind::Sqlite).unwrap(),
        &format!("system restore --backups {folder}"),
    );
    assert!(stderr(&unsure).contains("backups of several installations"), "{unsure:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SeaweedFS: make test SUITE=operations"]
async fn bucket_gets_backups() {
    let s3 = S3::start().unwrap();
    scheduled_backups_can_be_restored(|installation| {
        let installation = installation.with_env("CHARTER_BACKUPS", s3.address("backups"));
        s3.credentials().into_iter().fold(installation, |all, (name, value)| all.with_env(&name, value))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_is_trimmed_up_to_the_oldest_backup() {
    let nats = Nats::start().unwrap();
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_nats(nats.url());
    let installation =
        installation.with_env("CHARTER_BACKUP_EVERY", "1d").with_env("CHARTER_NATS_TRIM", "true");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    until("a backup is taken", async || metric(&admin, "charter_last_backup_timestamp_seconds").await > 0.0)
        .await;
    let oldest =
        printed(&on_host(&installation, "system restore --trial trial"))["restored"].as_u64().unwrap();
    post(&admin, "groups", json!({"slug": "later"})).await;
    charter(&installation, &admin, "system backup");
    until("the stream is trimmed", async || server.output().contains("the stream was trimmed")).await;
    post(&admin, "groups", json!({"slug": "last"})).await;
    server.stop().unwrap();

    let server = Server::start(&installation).await.unwrap();
    let admin = admin.with_url(&server.url);
    let log = Log::read(&admin, 0).await.unwrap();
    let jetstream = async_nats::jetstream::new(async_nats::connect(nats.url()).await.unwrap());
    let stream = jetstream.get_stream(format!("CHARTER_{}", log.id.as_uuid().simple())).await.unwrap();
    let state = &stream.cached_info().state;
    // A replica that returns later would apply a limit on the number of messages to newer events.
    assert_eq!(stream.cached_info().config.max_messages, -1);
    assert_eq!(state.first_sequence..=state.last_sequence, oldest + 1..=log.head());
    until("no event counts as missing", async || {
        metric(&admin, "charter_stream_missing_events").await == 0.0
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_that_forbids_purges_is_not_trimmed() {
    let nats = Nats::start().unwrap();
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_nats(nats.url());
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    server.stop().unwrap();

    let installation =
        installation.with_env("CHARTER_BACKUP_EVERY", "1d").with_env("CHARTER_NATS_TRIM", "true");
    let server = Server::start(&installation).await.unwrap();
    until("the server warns", async || server.output().contains("it forbids purges")).await;

    let log = Log::read(&admin.with_url(&server.url), 0).await.unwrap();
    let stream = Stream::connect(&nats.url(), log.id).await.unwrap();
    stream.wait_for_sequence(log.head(), 60).await.unwrap();
    stream.check_equals(&log).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn offline_backup_leaves_no_gap_in_the_decision_log_on_postgres() {
    let backups = tempfile::tempdir().unwrap();
    let installation =
        Installation::new(DatabaseKind::Postgres).unwrap().with_env("CHARTER_DECISION_DAYS", "7");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    // The backup waits for this lock, until the server has seen its lease.
    let log_id = Log::read(&admin, 0).await.unwrap().id;
    let lock = std::fs::File::create(backups.path().join(format!("charter-{log_id}.keys.lock"))).unwrap();
    lock.lock().unwrap();
    let mut command = installation.command().unwrap();
    let mut backup =
        command.args(["system", "backup", "--offline", "--backups"]).arg(backups.path()).spawn().unwrap();
    until("the lease is seen", async || metric(&admin, "charter_servers").await == 2.0).await;
    assert_eq!(get(&admin, "decisions").await["coverage"]["gaps"], json!([]));
    drop(lock);
    assert!(backup.wait().unwrap().success());

    until("the backup is known", async || {
        metric(&admin, "charter_last_backup_timestamp_seconds").await > 0.0
    })
    .await;
    assert_eq!(get(&admin, "decisions").await["coverage"]["gaps"], json!([]));
    let examined =
        printed(&on_host(&installation, &format!("system doctor --backups {}", backups.path().display())));
    assert!(examined.to_string().contains("can restore the installation as of"), "{examined}");
}
