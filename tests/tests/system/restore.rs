//! A backup of a running server restores the installation elsewhere, with the same log and without credentials. If the
//! event stream has later events, it is reported as a fork and not changed.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_test_services::Nats;
use charter_tests::{
    ADMIN, Caller, DatabaseKind, Installation, Log, PASSWORD, Server, Stream, eventually, on_both_databases,
};
use serde_json::json;
use std::path::{Path, PathBuf};

const WAIT_SECONDS_MAX: u64 = 60;

/// Takes a backup, and returns its file.
async fn take_backup(admin: &Caller, folder: &Path) -> PathBuf {
    let started = admin.post("/api/v1/backups", &json!({})).await.unwrap().expect(202).unwrap();
    let operation = format!("/api/v1/operations/{}", started.text("id").unwrap());
    let mut ended = started;
    eventually("the backup is taken", WAIT_SECONDS_MAX, async || {
        let response = admin.get(&operation).await.unwrap();
        // Operations share their connections with the first build of the tables, which can keep all of them busy.
        if response.status == 503 {
            return false;
        }
        ended = response.expect(200).unwrap();
        ended.text("state") != Some("running")
    })
    .await
    .unwrap();
    assert_eq!(ended.text("state"), Some("done"), "{ended:?}");
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let newest = files.filter(|path| path.extension().is_some_and(|ending| ending == "backup")).max();
    newest.unwrap()
}

fn find_key_file(folder: &Path) -> PathBuf {
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    files.into_iter().find(|path| path.extension().is_some_and(|ending| ending == "keys")).unwrap()
}

async fn create_groups(admin: &Caller, names: &[&str]) {
    for name in names {
        let body = json!({"slug": name, "name": name});
        admin.post("/api/v1/groups", &body).await.unwrap().expect(201).unwrap();
    }
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// Creates an installation that writes its backups to a separate folder.
fn installation_with_backups(kind: DatabaseKind, backups: &Path, nats: &str) -> Installation {
    let installation = Installation::new(kind).unwrap().with_nats(nats);
    installation.with_env("CHARTER_BACKUPS", text(backups)).with_env("CHARTER_PASSWORD", PASSWORD)
}

async fn restored_log_is_reported_as_fork_of_the_stream(first: Installation) {
    let nats = Nats::start().unwrap();
    let backups = tempfile::tempdir().unwrap();
    let kind = first.kind();
    drop(first);
    let first = installation_with_backups(kind, backups.path(), &nats.url());
    let server = Server::start(&first).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let token = json!({"name": "ci"});
    let token = admin.post("/api/v1/user/me/tokens", &token).await.unwrap().expect(201).unwrap();
    let robot = Caller::new(&server.url, Some(token.text("secret").unwrap().to_owned()));
    robot.get("/api/v1/user/me").await.unwrap().expect(200).unwrap();
    create_groups(&admin, &["before"]).await;
    let file = take_backup(&admin, backups.path()).await;
    create_groups(&admin, &["lost-1", "lost-2"]).await;
    let log = Log::read(&admin, 0).await.unwrap();
    let stream = Stream::connect(&nats.url(), log.id).await.unwrap();
    stream.wait_for_sequence(log.head(), WAIT_SECONDS_MAX).await.unwrap();
    server.stop().unwrap();

    let second = installation_with_backups(kind, backups.path(), &nats.url());
    let keys = find_key_file(backups.path());
    second
        .run_ok(&[
            "system",
            "restore",
            text(&file),
            "--keys",
            text(&keys),
            "--reason",
            "drill",
            "--take-over",
            "--nats-url",
            "none",
        ])
        .unwrap();
    second.verify().unwrap();
    second.run_ok(&["system", "recover-admin", "--username", ADMIN]).unwrap();
    let again = second.run(&["system", "restore", text(&file)]).unwrap();
    assert_eq!(again.status.code(), Some(5), "{again:?}");
    let server = Server::start_unready(&second).await.unwrap();

    let anonymous = Caller::new(&server.url, None);
    eventually("the fork is reported", WAIT_SECONDS_MAX, async || {
        anonymous
            .get("/readyz")
            .await
            .is_ok_and(|response| response.body["degraded"].to_string().contains("stream_forked"))
    })
    .await
    .unwrap();
    for old in [&admin, &robot] {
        old.with_url(&server.url).get("/api/v1/user/me").await.unwrap().expect(401).unwrap();
    }
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    create_groups(&admin, &["after"]).await;
    let found = |name: &'static str| {
        let admin = admin.clone();
        async move { admin.get(&format!("/api/v1/groups/{name}")).await.unwrap().status }
    };
    assert_eq!((found("before").await, found("lost-1").await, found("after").await), (200, 404, 200));
    let restored = Log::read(&admin, 0).await.unwrap();
    check_continues_with_restore(&restored, &log);
    // The stream was not changed: it still equals the old log.
    stream.check_equals(&log).await.unwrap();

    stream.delete().await.unwrap();
    server.wait_for_readiness(true, WAIT_SECONDS_MAX).await.unwrap();
    stream.wait_for_sequence(restored.head(), WAIT_SECONDS_MAX).await.unwrap();
    stream.check_equals(&restored).await.unwrap();
    server.stop().unwrap();
}

/// Checks that the restored log equals the old one up to the backup, and then records the restore.
fn check_continues_with_restore(restored: &Log, old: &Log) {
    assert_eq!(restored.id, old.id);
    let is_restore = |line: &String| line.contains("\"operations.backup_restored\"");
    let at = restored.events.iter().position(|(_, line)| is_restore(line)).unwrap();
    let lines = |log: &Log| log.events.iter().take(at).map(|(_, line)| line.clone()).collect::<Vec<_>>();
    assert_eq!(lines(restored), lines(old));
    let taken = old.events.get(at).unwrap();
    assert!(taken.1.contains("\"operations.backup_taken\""), "{}", taken.1);
    let (event, line) = restored.events.get(at).unwrap();
    assert_eq!(event.command.reason.as_deref(), Some("drill"));
    let digest =
        |line: &str| serde_json::from_str::<serde_json::Value>(line).unwrap()["payload"]["digest"].clone();
    assert_eq!(digest(line), digest(&taken.1));
}

async fn backup_under_load_contains_the_log_up_to_its_head(installation: Installation) {
    let backups = tempfile::tempdir().unwrap();
    let installation = installation.with_env("CHARTER_BACKUPS", text(backups.path()));
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let load = charter_tests::Load::new("b", charter_tests::Urls::new([server.url.clone()]), &admin);
    let callers = load.start(4, 100_000);
    load.wait_for_count(50, WAIT_SECONDS_MAX).await.unwrap();
    let mut files = Vec::new();
    for round in 1..=3 {
        files.push(take_backup(&admin, backups.path()).await);
        load.wait_for_count(50 + round * 50, WAIT_SECONDS_MAX).await.unwrap();
    }
    load.stop();
    charter_tests::Load::join(callers).await.unwrap();
    let log = Log::read(&admin, 0).await.unwrap();
    server.stop().unwrap();
    for file in &files {
        let verified =
            installation.run_ok(&["system", "backup", "verify", text(file), "-o", "json"]).unwrap();
        let verified: serde_json::Value = serde_json::from_str(&verified).unwrap();
        let head = usize::try_from(verified["head"].as_u64().unwrap()).unwrap();
        let (last, _) = log.events.get(head - 1).unwrap();
        assert_eq!(verified["head_hash"].as_str().unwrap(), last.hash.to_string());
        let recorded = log.events.iter().filter(|(event, line)| {
            event.type_name == "operations.backup_taken"
                && line.contains(verified["sha256"].as_str().unwrap())
        });
        assert_eq!(recorded.count(), 1, "{verified}");
    }
}

async fn backup_without_folder_or_permission_is_refused(installation: Installation) {
    let backups = tempfile::tempdir().unwrap();
    let installation = installation.with_env("CHARTER_BACKUPS", "none");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let refused = admin.post("/api/v1/backups", &json!({})).await.unwrap().expect(409).unwrap();
    assert_eq!(refused.code(), "no_backup_folder");
    let body = json!({"username": "bob", "password": PASSWORD});
    admin.post("/api/v1/users", &body).await.unwrap().expect(201).unwrap();
    let bob = server.sign_in("bob", PASSWORD).await.unwrap();
    let refused = bob.post("/api/v1/backups", &json!({})).await.unwrap().expect(403).unwrap();
    assert_eq!(refused.code(), "forbidden");
    server.stop().unwrap();
    assert_eq!(std::fs::read_dir(backups.path()).unwrap().count(), 0);
}

/// Restores a saved log and not its tables: on SQLite by copying its file, on PostgreSQL from a backup.
fn restore_log_only(installation: &Installation, saved: &Path) {
    match installation.kind() {
        DatabaseKind::Sqlite => {
            let data = installation.data_folder(0);
            for file in ["charter.db-wal", "charter.db-shm"] {
                let _ = std::fs::remove_file(data.join(file));
            }
            std::fs::copy(saved, data.join("charter.db")).unwrap();
            assert!(data.join("tables.db").exists());
            let shown = installation.run(&["system", "accept-loss", "-o", "json"]).unwrap();
            let shown: serde_json::Value = serde_json::from_slice(&shown.stdout).unwrap();
            installation
                .run_ok(&["system", "accept-loss", &format!("{}-{}", shown["first"], shown["last"])])
                .unwrap();
        }
        DatabaseKind::Postgres => {
            // The second server has seen the same events, and the restore does not run in its data folder.
            let second = installation.data_folder(1);
            std::fs::create_dir(&second).unwrap();
            std::fs::copy(installation.data_folder(0).join("head.json"), second.join("head.json")).unwrap();
            installation.database().unwrap().sql("DROP SCHEMA log CASCADE").unwrap();
            installation.run_ok(&["system", "migrate"]).unwrap();
            let restored = installation
                .run(&["system", "restore", text(saved), "--take-over", "--reason", "drill"])
                .unwrap();
            assert_eq!(
                restored.status.code(),
                Some(3),
                "the data folder knows of later events: {restored:?}"
            );
            installation.run_ok(&["system", "recover-admin", "--username", ADMIN]).unwrap();
        }
    }
}

async fn wait_until_followed(admin: &Caller) {
    eventually("the projections follow the log", WAIT_SECONDS_MAX, async || {
        let Ok(all) = admin.get("/api/v1/projections").await else { return false };
        let follows = |one: &serde_json::Value| one["status"] == "following" && one["behind"] == 0;
        all.body["items"].as_array().is_some_and(|all| !all.is_empty() && all.iter().all(follows))
    })
    .await
    .unwrap();
}

async fn tables_kept_beside_restored_log_show_no_lost_rows(installation: Installation) {
    let backups = tempfile::tempdir().unwrap();
    let installation =
        installation.with_env("CHARTER_BACKUPS", text(backups.path())).with_env("CHARTER_PASSWORD", PASSWORD);
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    create_groups(&admin, &["kept"]).await;
    let (server, saved) = match installation.kind() {
        DatabaseKind::Postgres => (server, take_backup(&admin, backups.path()).await),
        DatabaseKind::Sqlite => {
            server.stop().unwrap();
            let saved = backups.path().join("charter.db");
            std::fs::copy(installation.data_folder(0).join("charter.db"), &saved).unwrap();
            (Server::start(&installation).await.unwrap(), saved)
        }
    };
    let admin = admin.with_url(&server.url);
    let lost: Vec<String> = (0..40).map(|number| format!("lost-{number}")).collect();
    create_groups(&admin, &lost.iter().map(String::as_str).collect::<Vec<_>>()).await;
    wait_until_followed(&admin).await;
    server.stop().unwrap();
    restore_log_only(&installation, &saved);

    let server = Server::start_nth(&installation, 1, 0).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    let found = async |text: &str| admin.get(&format!("/api/v1/groups?q={text}")).await.unwrap();
    // This holds from the start. Until the tables are rebuilt, the server returns an error.
    eventually("the tables are rebuilt", WAIT_SECONDS_MAX, async || {
        let response = admin.get("/api/v1/audit?q=lost").await.unwrap();
        let is_rebuilding = response.status == 503 && response.code() == "tables_not_built";
        let is_empty = response.status == 200 && response.body["items"] == json!([]);
        assert!(is_rebuilding || is_empty, "{response:?}");
        response.status == 200
    })
    .await
    .unwrap();
    create_groups(&admin, &["after"]).await;
    wait_until_followed(&admin).await;
    assert_eq!(found("kept").await.body["items"].as_array().unwrap().len(), 1);
    assert_eq!(found("after").await.body["items"].as_array().unwrap().len(), 1);
    let audit = admin.get("/api/v1/audit?limit=1").await.unwrap().expect(200).unwrap();
    assert_eq!(audit.body["items"][0]["type"], "group.created", "{audit:?}");
    let ready = admin.get("/readyz").await.unwrap();
    assert!(ready.status == 200 && ready.body["degraded"].as_array().is_none_or(Vec::is_empty), "{ready:?}");
    server.stop().unwrap();
}

on_both_databases!(
    tables_kept_beside_restored_log_show_no_lost_rows,
    backup_under_load_contains_the_log_up_to_its_head,
    backup_without_folder_or_permission_is_refused
);
on_both_databases!(
    ignore = "needs NATS: make test SUITE=databases",
    restored_log_is_reported_as_fork_of_the_stream,
);
