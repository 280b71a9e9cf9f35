//! A server does not start on a log that has lost events, until the operator agrees. The evidence is kept.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_test_services::Nats;
use charter_tests::{
    ADMIN, Caller, DatabaseKind, Installation, Log, PASSWORD, Server, Stream, eventually, on_both_databases,
};
use serde_json::{Value, json};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Output,
};

const WAIT_SECONDS_MAX: u64 = 60;

on_both_databases!(
    ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases",
    log_that_lost_its_end_waits_for_the_operator,
);

async fn create_group(admin: &Caller, slug: &str) -> u64 {
    admin.post("/api/v1/groups", &json!({"slug": slug})).await.unwrap().expect(201).unwrap().version.unwrap()
}

async fn wait_until_followed(admin: &Caller) {
    eventually("the projections follow the log", WAIT_SECONDS_MAX, async || {
        let all = admin.get("/api/v1/projections").await.unwrap();
        let follows =
            |one: &Value| one["status"] == "following" && one["behind"] == 0 && one["operation"].is_null();
        all.body["items"].as_array().is_some_and(|all| all.iter().all(follows))
    })
    .await
    .unwrap();
}

async fn wait_for_reason(server: &Server, code: &str) {
    let anonymous = Caller::new(&server.url, None);
    let is_reported = async || {
        anonymous
            .get("/readyz")
            .await
            .is_ok_and(|ready| ready.code() == code || ready.body["degraded"].to_string().contains(code))
    };
    let waited = eventually(code, WAIT_SECONDS_MAX, is_reported).await;
    assert!(waited.is_ok(), "no {code}: {}", server.output());
}

fn head_of(installation: &Installation) -> u64 {
    let verified = installation.run_ok(&["system", "verify", "-o", "json"]).unwrap();
    serde_json::from_str::<Value>(&verified).unwrap()["head"].as_u64().unwrap()
}

#[track_caller]
fn assert_fails(ran: &Output, code: i32, text: &str) {
    let printed = String::from_utf8_lossy(&[ran.stdout.as_slice(), &ran.stderr].concat()).into_owned();
    assert!(ran.status.code() == Some(code) && printed.contains(text), "{}: {printed}", ran.status);
}

/// Returns what `accept-loss` shows in the data folder of a server.
fn shown_loss(installation: &Installation, server: usize) -> Value {
    let mut command = installation.command_for_server(server).unwrap();
    let ran = command.args(["system", "accept-loss", "-o", "json"]).output().unwrap();
    assert_fails(&ran, 3, "charter system accept-loss ");
    serde_json::from_slice(&ran.stdout).unwrap()
}

/// Saves the log of a stopped installation, and returns its head.
fn save_log(installation: &Installation) -> u64 {
    let data = installation.data_folder(0);
    match installation.database() {
        Ok(database) => drop(database.sql("CREATE TABLE public.saved AS TABLE log.log_head").unwrap()),
        Err(_) => drop(fs::copy(data.join("charter.db"), data.join("saved")).unwrap()),
    }
    head_of(installation)
}

/// Sets the log back to where it was saved, and nothing else.
fn lose_events(installation: &Installation) {
    const CUT: &str = "ALTER TABLE log.events DISABLE TRIGGER ALL; ALTER TABLE log.log_head DISABLE TRIGGER ALL; \
        DELETE FROM log.log_head; INSERT INTO log.log_head TABLE public.saved; \
        DELETE FROM log.events WHERE \"offset\" > (SELECT head FROM log.log_head); \
        ALTER TABLE log.events ENABLE TRIGGER ALL; ALTER TABLE log.log_head ENABLE TRIGGER ALL";
    let data = installation.data_folder(0);
    match installation.database() {
        Ok(database) => drop(database.sql(CUT).unwrap()),
        Err(_) => {
            remove_starting_with(&data, "charter.db");
            fs::copy(data.join("saved"), data.join("charter.db")).unwrap();
        }
    }
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}

fn remove_starting_with(folder: &Path, prefix: &str) {
    for path in files_in(folder) {
        if path.file_name().unwrap().to_str().unwrap().starts_with(prefix) {
            if path.is_dir() { fs::remove_dir_all(path).unwrap() } else { fs::remove_file(path).unwrap() }
        }
    }
}

/// The events that a log has lost.
struct Lost {
    admin: Caller,
    stream: Stream,
    first: u64,
    last: u64,
}

/// Creates an installation whose log lacks its last events, which everything else has seen.
async fn lose_end(installation: &Installation, nats: &Nats) -> Lost {
    let data = installation.data_folder(0);
    let server = Server::start(installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    create_group(&admin, "kept").await;
    wait_until_followed(&admin).await;
    server.stop().unwrap();
    let first = save_log(installation) + 1;
    let server = Server::start(installation).await.unwrap();
    let admin = admin.with_url(&server.url);
    create_group(&admin, "lost-1").await;
    let last = create_group(&admin, "lost-2").await;
    wait_until_followed(&admin).await;
    let mut checkpoint = String::new();
    eventually("the head is signed, and written down without a shutdown", WAIT_SECONDS_MAX, async || {
        checkpoint = admin.get_text("/api/v1/log/checkpoint").await.unwrap_or_default();
        let head = fs::read_to_string(data.join("head.json")).unwrap_or_default();
        checkpoint.contains(&format!("\n{last}\n")) && head.contains(&format!("\"offset\":{last},"))
    })
    .await
    .unwrap();
    fs::create_dir(data.join("checkpoints")).unwrap();
    fs::write(data.join("checkpoints/today"), checkpoint).unwrap();
    let stream = Stream::connect(&nats.url(), Log::read(&admin, 0).await.unwrap().id).await.unwrap();
    stream.wait_for_sequence(last, WAIT_SECONDS_MAX).await.unwrap();
    server.stop().unwrap();
    installation.run_ok(&["system", "accept-loss"]).unwrap();
    lose_events(installation);
    Lost { admin, stream, first, last }
}

async fn log_that_lost_its_end_waits_for_the_operator(installation: Installation) {
    let nats = Nats::start().unwrap();
    let installation = installation.with_nats(nats.url()).with_env("CHARTER_PASSWORD", PASSWORD);
    let is_sqlite = installation.kind() == DatabaseKind::Sqlite;
    let Lost { admin, stream, first, last } = lose_end(&installation, &nats).await;
    let events = format!("events {first} to {last}");
    let snapshot = format!("snapshots/{last:020}.snapshot");
    let mut files = vec!["checkpoints/today", "head.json", &snapshot];
    files.extend(is_sqlite.then_some("tables.db"));
    let mut evidence: Vec<String> = files.iter().map(|file| format!("`{file}`")).collect();
    evidence.push("the stream".to_owned());
    evidence.extend((!is_sqlite).then(|| "the tables".to_owned()));
    assert_eq!(shown_loss(&installation, 0)["evidence"], json!(evidence));
    assert_fails(&installation.run(&["system", "doctor", "--no-fold"]).unwrap(), 1, &events);
    assert_fails(&installation.run(&["system", "recover-admin", "--username", ADMIN]).unwrap(), 5, &events);

    let server = Server::start_unready(&installation).await.unwrap();

    let admin = admin.with_url(&server.url);
    let ready = admin.get("/readyz").await.unwrap().expect(503).unwrap();
    assert!(ready.code() == "events_lost" && ready.text("detail").unwrap().contains(&events), "{ready:?}");
    for path in ["/api/v1/check", "/api/v1/groups"] {
        assert_eq!(admin.post(path, &json!({"slug": "refused"})).await.unwrap().code(), "events_lost");
    }
    server.wait_for_output(&events).await.unwrap();
    stream.delete().await.unwrap();
    let fewer = format!("{last}-{last}");
    assert_fails(&installation.run(&["system", "accept-loss", &fewer]).unwrap(), 5, "nothing was accepted");
    assert_eq!(head_of(&installation), first - 1);

    let range = format!("{first}-{last}");
    let accepted =
        installation.run_ok(&["system", "accept-loss", &range, "--reason", "drill", "-o", "json"]).unwrap();

    server.wait_for_readiness(true, WAIT_SECONDS_MAX).await.unwrap();
    let accepted: Value = serde_json::from_str(&accepted).unwrap();
    assert_eq!(accepted["evidence"], json!(evidence), "the deleted stream is remembered");
    let kept = Path::new(accepted["kept_in"].as_str().unwrap());
    assert!(files.iter().all(|file| kept.join(file).is_file()), "{:?}", files_in(kept));
    assert!(fs::read_to_string(kept.join("accepted.json")).unwrap().contains("drill"));
    for slug in ["lost-1", "after-1", "after-2"] {
        create_group(&admin, slug).await;
    }
    wait_until_followed(&admin).await;
    let found = admin.get("/api/v1/groups?q=lost").await.unwrap().expect(200).unwrap();
    assert_eq!(found.body["items"].as_array().unwrap().len(), 1, "{found:?}");
    server.stop().unwrap();
    installation.run_ok(&["system", "doctor", "--no-fold"]).unwrap();
    // Another server has seen the same events, whose offsets are now those of others.
    if !is_sqlite {
        let other = installation.data_folder(1);
        fs::create_dir(&other).unwrap();
        fs::copy(kept.join("head.json"), other.join("head.json")).unwrap();
        let shown = shown_loss(&installation, 1);
        assert_eq!((&shown["first"], &shown["last"]), (&json!(first), &json!(last)));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn stream_that_was_unreachable_at_the_start_stops_the_server_later() {
    let nats = Nats::start().unwrap();
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_nats(nats.url());
    let Lost { admin, first, last, .. } = lose_end(&installation, &nats).await;
    for prefix in ["checkpoints", "head.json", "snapshots", "tables.db"] {
        remove_starting_with(&installation.data_folder(0), prefix);
    }
    nats.stop().unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = admin.with_url(&server.url);
    admin.get("/api/v1/groups/kept").await.unwrap().expect(200).unwrap();

    nats.restart().unwrap();

    wait_for_reason(&server, "events_lost").await;
    admin.get("/api/v1/groups/kept").await.unwrap().expect(503).unwrap();
    admin.post("/api/v1/groups", &json!({"slug": "refused"})).await.unwrap().expect(503).unwrap();
    server.stop().unwrap();
    // The next start remembers it, also without NATS.
    let without_nats = installation.with_nats("none");
    let server = Server::start_unready(&without_nats).await.unwrap();
    wait_for_reason(&server, "events_lost").await;
    server.stop().unwrap();
    let installation = without_nats.with_nats(nats.url());
    installation.run_ok(&["system", "accept-loss", &format!("{first}-{last}")]).unwrap();
    let server = Server::start_unready(&installation).await.unwrap();
    wait_for_reason(&server, "stream_forked").await;
    create_group(&admin.with_url(&server.url), "after").await;
    server.kill().unwrap();
}

/// Creates a data folder with a backup, and events after it. Returns the backup's file.
async fn back_up(installation: &Installation) -> String {
    Server::start(installation).await.unwrap().stop().unwrap();
    let file = installation.run_ok(&["system", "backup", "--offline", "-o", "name"]).unwrap();
    let server = Server::start(installation).await.unwrap();
    wait_until_followed(&server.set_up().await.unwrap()).await;
    server.stop().unwrap();
    file.trim().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_new_log_is_created_beside_the_files_of_another() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let data = installation.data_folder(0);
    let backup = back_up(&installation).await;
    let events = format!("events 1 to {}", head_of(&installation));
    remove_starting_with(&data, "charter.db");
    // An earlier build wrote no such file.
    remove_starting_with(&data, "head.json");
    assert_fails(&installation.run(&["system", "doctor"]).unwrap(), 1, &events);
    fs::write(data.join("charter.db"), "").unwrap();

    let server = Server::start_unready(&installation).await.unwrap();

    wait_for_reason(&server, "events_lost").await;
    let output = server.wait_for_output(&events).await.unwrap();
    assert!(server.setup_code.is_none(), "{output}");
    server.stop().unwrap();
    assert_eq!(fs::metadata(data.join("charter.db")).unwrap().len(), 0);
    // A restore is an agreement, and keeps the evidence too.
    let restored = installation.run(&["system", "restore", &backup]).unwrap();
    assert_fails(&restored, 0, "With this restore, events ");
    assert!(files_in(&data.join("lost")).iter().any(|kept| kept.join("tables.db").is_file()));
    Server::start(&installation).await.unwrap().stop().unwrap();
    // The folder of another installation does not take this log.
    let other = Installation::new(DatabaseKind::Sqlite).unwrap();
    Server::start(&other).await.unwrap().stop().unwrap();
    remove_starting_with(&other.data_folder(0), "charter.db");
    assert_fails(&other.run(&["system", "restore", &backup]).unwrap(), 5, "events 1 to ");
}

/// Leaves what a process leaves that is killed while it creates a store: after a number of migrations, or before the
/// first one, with a journal that has to be rolled back.
fn interrupt_creation(data: &Path, migrations: usize) {
    let scratch = tempfile::tempdir().unwrap();
    let connection = rusqlite::Connection::open(scratch.path().join("charter.db")).unwrap();
    let mut scripts = files_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../migrations/sqlite"));
    scripts.sort();
    let sql = if migrations == 0 {
        // More than the cache holds, so that the file is written before the commit.
        "PRAGMA cache_size = 1; BEGIN; CREATE TABLE unfinished AS SELECT zeroblob(1000000) AS bytes"
            .to_owned()
    } else {
        let schema: String =
            scripts.iter().take(migrations).map(|file| fs::read_to_string(file).unwrap()).collect();
        format!("{schema}\nPRAGMA application_id = 1128813140; PRAGMA user_version = {migrations}")
    };
    connection.execute_batch(&sql).unwrap();
    for file in files_in(scratch.path()) {
        fs::copy(&file, data.join(file.file_name().unwrap())).unwrap();
    }
    assert_eq!(data.join("charter.db-journal").exists(), migrations == 0);
    connection.close().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn store_whose_creation_was_interrupted_is_empty() {
    let source = Installation::new(DatabaseKind::Sqlite).unwrap();
    Server::start(&source).await.unwrap().stop().unwrap();
    let backup = source.run_ok(&["system", "backup", "--offline", "-o", "name"]).unwrap();
    let export = source.data_folder(0).join("log.jsonl");
    let export = export.to_str().unwrap();
    source.run_ok(&["system", "replay", "export", "--out", export]).unwrap();
    let interrupted = async |migrations| {
        let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
        interrupt_creation(&installation.data_folder(0), migrations);
        installation
    };

    for migrations in [0, 1, 4] {
        interrupted(migrations).await.run_ok(&["system", "restore", backup.trim()]).unwrap();
    }
    interrupted(0).await.run_ok(&["system", "replay", "import", export]).unwrap();
    let installation = interrupted(0).await;
    let server = Server::start(&installation).await.unwrap();
    assert!(server.setup_code.is_some());
    server.stop().unwrap();
}
