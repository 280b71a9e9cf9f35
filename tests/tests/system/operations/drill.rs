//! Access is taken away after a backup, the database is lost, and the backup is restored.

use super::site::*;
use charter_control::{Clock, SystemClock};
use charter_test_services::{Database, Nats};
use charter_tests::{
    ADMIN, Caller, DatabaseKind, Installation, Log, PASSWORD, Server, Stream, on_both_databases,
};
use serde_json::{Value, json};
use std::path::Path;

const LOSERS: [&str; 4] = ["revoked", "suspended", "member", "denied"];
const TAKE_OVER: &str = "restore --take-over --admin ada";

fn configured(installation: Installation, backups: &Path, nats: &str) -> Installation {
    installation
        .with_nats(nats)
        .with_env("CHARTER_BACKUPS", backups.to_str().unwrap())
        .with_env("CHARTER_PASSWORD", PASSWORD)
}

/// New machines, with a database that has no schema yet.
fn empty(kind: DatabaseKind) -> Installation {
    let database = (kind == DatabaseKind::Postgres).then(|| Database::fresh("drill").unwrap());
    let owner_url = database.as_ref().map(|database| database.owner_url.clone());
    Installation::unmigrated(database)
        .unwrap()
        .with_env("CHARTER_MIGRATION_URL", owner_url.unwrap_or_default())
}

async fn back_up_and_take_access_away(installation: &Installation, admin: &Caller) {
    let run = |arguments: &str| charter(installation, admin, arguments);
    for user in LOSERS.into_iter().chain(["keeps", "late"]) {
        post(admin, "users", json!({"username": user})).await;
    }
    post(admin, "groups", json!({"slug": "readers"})).await;
    run("group add readers member");
    let allow = async |subject: &str| {
        post(admin, "grants", json!({"subject": subject, "permissions": [PERMISSION], "scope": "global"}))
            .await
    };
    let grant = allow("user:revoked").await;
    for subject in ["user:suspended", "group:readers", "user:denied", "user:keeps"] {
        allow(subject).await;
    }
    run("user create robot --kind service");
    run("token create needed --user robot --only core.folder.read");
    let leaked = run("token create leaked --user robot");
    run("backup");

    run(&format!("grant revoke {}", grant["id"].as_str().unwrap()));
    run("user suspend suspended");
    run("group remove readers member");
    run(&format!("grant deny denied -p {PERMISSION}"));
    run(&format!("token revoke {} --user robot", leaked["token"]["id"].as_str().unwrap()));
    allow("user:late").await;
}

fn with_outcome<'a>(report: &'a Value, outcome: &str) -> Vec<&'a str> {
    let events = report["later_events"].as_array().unwrap().iter();
    events.filter(|event| event["outcome"] == outcome).map(|event| event["text"].as_str().unwrap()).collect()
}

async fn assert_no_access_is_back(admin: &Caller) {
    for user in LOSERS.into_iter().chain(["late"]) {
        assert!(!may_read(admin, user).await, "{user}");
    }
    assert!(may_read(admin, "keeps").await);
}

async fn stream_keeps_revoked_access_from_coming_back(lost: Installation) {
    let nats = Nats::start().unwrap();
    let backups = tempfile::tempdir().unwrap();
    let new = configured(empty(lost.kind()), backups.path(), &nats.url());
    let lost = configured(lost, backups.path(), &nats.url());
    let server = Server::start(&lost).await.unwrap();
    let admin = server.set_up().await.unwrap();
    back_up_and_take_access_away(&lost, &admin).await;
    let log = Log::read(&admin, 0).await.unwrap();
    let stream = Stream::connect(&nats.url(), log.id).await.unwrap();
    stream.wait_for_sequence(log.head(), 60).await.unwrap();
    server.kill().unwrap();
    drop(lost);
    stream.publish_foreign("grant.issued", "{}").await.unwrap();

    nats.stop().unwrap();
    assert!(
        stderr(&on_host(&new, TAKE_OVER)).contains("nothing was changed, because the stream can't be read")
    );
    nats.restart().unwrap();

    let preview = printed(&on_host(&new, "restore --preview"));
    assert!(!new.data_folder(0).join("lost").exists());
    let report = printed(&on_host(&new, TAKE_OVER));
    let server = Server::start(&new).await.unwrap();

    let repeated = [
        "Revoked the allow of core.folder.read for revoked everywhere",
        "Suspended suspended",
        "Removed member from the group readers",
        "Issued the deny of core.folder.read for denied everywhere",
        "Revoked a token of robot",
    ];
    assert_eq!(with_outcome(&preview, "to_repeat"), repeated);
    assert_eq!(with_outcome(&report, "repeated"), repeated);
    assert_eq!(report["missing_events"], 1);
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert_no_access_is_back(&admin).await;
    let restored = Log::read(&admin, 0).await.unwrap();
    stream.wait_for_sequence(restored.head(), 60).await.unwrap();
    stream.check_equals(&restored).await.unwrap();
    server.stop().unwrap();

    // A further run has only the evidence, repeats nothing twice, and leaves the new stream alone.
    let again = printed(&on_host(&new, "restore --take-over"));
    assert!(repeated.iter().all(|text| with_outcome(&again, "in_place").contains(text)), "{again}");
    stream.check_equals(&restored).await.unwrap();
}

async fn old_store_serves_too_and_credentials_are_replaced_in_bulk(old: Installation) {
    let backups = tempfile::tempdir().unwrap();
    let new = configured(empty(old.kind()), backups.path(), "none");
    let old = configured(old, backups.path(), "none");
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    back_up_and_take_access_away(&old, &admin).await;
    let name = std::fs::read_dir(backups.path())
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let name = name.filter(|name| name.ends_with(".backup")).max().unwrap();
    // The key file is now ahead of the backup that gets restored.
    charter(&old, &admin, "backup");
    server.stop().unwrap();

    // The first run ends after the backup is written, as an interrupted run does.
    let first = on_host(&new, &format!("restore {name}"));
    let unknown =
        format!("The time from {} until now is unknown", printed(&first)["unknown_after"].as_str().unwrap());
    assert!(
        stderr(&first).contains(&unknown) && stderr(&first).contains("has no recorded decisions"),
        "{first:?}"
    );
    let address = old.database().map_or(old.data_folder(0).display().to_string(), |it| it.server_url.clone());
    printed(&on_host(&new, &format!("{TAKE_OVER} {name} --old-store {address}")));

    let server = Server::start(&new).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert_no_access_is_back(&admin).await;
    charter(&new, &admin, "backup");

    assert_eq!(charter(&new, &admin, "token ls --everyone")[0]["token"]["secret_lost"], true);
    let replaced = charter(&new, &admin, "token replace --everyone");
    assert_eq!(replaced.as_array().unwrap().len(), 1, "{replaced}");
    let robot = Caller::new(&server.url, replaced[0]["secret"].as_str().map(str::to_owned));
    assert_eq!(get(&robot, "user/me").await["user"]["username"], "robot");
    assert_eq!(charter(&new, &admin, "token ls --everyone")[0]["token"]["mask"], json!([PERMISSION]));
    assert_eq!(charter(&new, &admin, "token replace --everyone"), json!([]));
    let links = charter(&new, &admin, "user reset-link --everyone");
    assert_eq!(links.as_array().unwrap().iter().filter(|row| row["link"].is_string()).count(), 5, "{links}");
}

on_both_databases!(
    ignore = "needs NATS: make test SUITE=databases",
    stream_keeps_revoked_access_from_coming_back,
);
on_both_databases!(old_store_serves_too_and_credentials_are_replaced_in_bulk);

#[tokio::test(flavor = "multi_thread")]
async fn reopened_review_is_named_and_its_evidence_shows_the_restore() {
    let backups = tempfile::tempdir().unwrap();
    let [old, new] = [(); 2].map(|()| configured(empty(DatabaseKind::Sqlite), backups.path(), "none"));
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let due_at = SystemClock.now().plus_seconds(86_400);
    let review =
        post(&admin, "access-reviews", json!({"name": "Spring", "scope": "global", "due_at": due_at})).await;
    let path = format!("access-reviews/{}", review["id"].as_str().unwrap());
    let wrong = admin.post(&format!("/api/v1/{path}/answers"), &json!({"keep": [99]})).await.unwrap();
    assert!(wrong.text("detail").unwrap().contains("no such item"), "{wrong:?}");
    charter(&old, &admin, "backup");
    post(&admin, &format!("{path}/close"), json!({})).await;
    server.stop().unwrap();

    assert!(stderr(&on_host(&new, TAKE_OVER)).contains("The review \"Spring\" is open again"));

    let server = Server::start(&new).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    post(&admin, &format!("{path}/close"), json!({})).await;
    let evidence = get(&admin, &format!("{path}/evidence")).await;
    let file = new.secret_file("evidence.json", &evidence.to_string()).unwrap();
    let verified =
        new.run_ok(&["review", "verify", file.to_str().unwrap(), "--key", evidence["key"].as_str().unwrap()]);
    assert!(verified.unwrap().contains("Restored from a backup: "));
}

#[tokio::test(flavor = "multi_thread")]
async fn password_that_was_changed_after_the_backup_is_not_kept() {
    let backups = tempfile::tempdir().unwrap();
    let [old, new] = [(); 2].map(|()| configured(empty(DatabaseKind::Sqlite), backups.path(), "none"));
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    post(&admin, "users", json!({"username": "bob", "password": PASSWORD})).await;
    charter(&old, &admin, "backup");
    post(&admin, "users/bob/credential-reset", json!({"password": "another long password"})).await;
    server.stop().unwrap();

    printed(&on_host(
        &new,
        &format!("restore --keep-passwords --old-store {}", old.data_folder(0).display()),
    ));

    let server = Server::start(&new).await.unwrap();
    server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert!(server.sign_in("bob", PASSWORD).await.is_err());
}
