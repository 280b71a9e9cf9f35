//! The log is tampered with directly in the database, and `charter system replay verify` names the first bad offset.
//! With a checkpoint that was saved before, it also finds a change after which the log is consistent in itself.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_tests::{Caller, DatabaseKind, Installation, Server, eventually, on_both_databases};
use serde_json::{Value, json};
use std::{fs, path::PathBuf};

on_both_databases!(
    changed_log_is_reported_at_first_bad_offset,
    truncated_log_is_found_with_saved_checkpoint,
    server_with_changed_log_serves_no_proof,
    server_with_changed_log_serves_no_tile
);
on_both_databases!(
    ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases",
    checkpoint_is_valid_after_move_to_another_store,
);

/// The event that is changed.
const CHANGED: u64 = 7;

/// A change of each field of the envelope, in SQL for both databases. `{e}` is the table of events.
const FIELDS: [&str; 15] = [
    "event_id = command_id",
    "command_id = event_id",
    "command_index = command_index + 1",
    "command_size = command_size + 1",
    "type = 'user.registered'",
    "schema = schema + 1",
    "recorded_at = recorded_at + 1",
    "actor_kind = 'system', actor_id = NULL",
    "actor_id = prev_hash",
    "via = 'import'",
    "request_id = 'another'",
    "reason = 'another'",
    "payload = prev_hash",
    "prev_hash = hash",
    "hash = prev_hash",
];

/// Changes the log of an installation directly in its database.
struct Tampering<'a> {
    installation: &'a Installation,
    /// The original SQLite file.
    original: Option<Vec<u8>>,
}

impl<'a> Tampering<'a> {
    fn new(installation: &'a Installation) -> Self {
        let mut tampering = Self { installation, original: None };
        match installation.kind() {
            DatabaseKind::Sqlite => {
                tampering.sqlite("PRAGMA wal_checkpoint(TRUNCATE)");
                tampering.original = Some(fs::read(tampering.file()).unwrap());
            }
            DatabaseKind::Postgres => {
                tampering.postgres(
                    "ALTER TABLE log.events DISABLE TRIGGER ALL; ALTER TABLE log.log_head DISABLE TRIGGER ALL; \
                     CREATE TABLE public.events AS SELECT * FROM log.events; \
                     CREATE TABLE public.log_head AS SELECT * FROM log.log_head",
                );
            }
        }
        tampering
    }

    fn file(&self) -> PathBuf {
        self.installation.data_folder(0).join("charter.db")
    }

    fn sqlite(&self, sql: &str) {
        let connection = rusqlite::Connection::open(self.file()).unwrap();
        for trigger in ["events_are_never_changed", "events_are_never_deleted", "log_head_is_never_deleted"] {
            connection.execute_batch(&format!("DROP TRIGGER IF EXISTS {trigger}")).unwrap();
        }
        connection.execute_batch(sql).unwrap();
        connection.close().unwrap();
    }

    fn postgres(&self, sql: &str) {
        let database = self.installation.database().unwrap();
        database.sql(sql).unwrap();
    }

    fn change(&self, sql: &str) {
        match self.installation.kind() {
            DatabaseKind::Sqlite => self.sqlite(&sql.replace("{e}", "events").replace("{h}", "log_head")),
            DatabaseKind::Postgres => {
                self.postgres(&sql.replace("{e}", "log.events").replace("{h}", "log.log_head"))
            }
        }
    }

    /// Restores the original log.
    fn restore(&self) {
        match &self.original {
            Some(file) => {
                for name in ["charter.db-wal", "charter.db-shm"] {
                // The file does not exist if the last connection was closed cleanly.
                let _ = fs::remove_file(self.installation.data_folder(0).join(name));
                }
                fs::write(self.file(), file).unwrap();
            }
            None => self.postgres(
                "DELETE FROM log.events; INSERT INTO log.events SELECT * FROM public.events; \
                 UPDATE log.log_head SET head = was.head, head_hash = was.head_hash, recorded_at = was.recorded_at \
                 FROM public.log_head AS was",
            ),
        }
    }
}

/// Runs `replay verify` on a damaged log, and returns its stderr.
fn verify_error(installation: &Installation, arguments: &[&str]) -> String {
    let ran = installation.run(&[&["system", "replay", "verify"], arguments].concat()).unwrap();
    assert_eq!(ran.status.code(), Some(1), "{ran:?}");
    String::from_utf8(ran.stderr).unwrap()
}

/// Waits for a checkpoint of at least this size.
async fn checkpoint(admin: &Caller, size_min: u64) -> String {
    let mut note = String::new();
    let size = |note: &str| note.lines().nth(1).and_then(|size| size.parse::<u64>().ok());
    eventually("a checkpoint of the whole log", 20, async || {
        let response = admin.get("/api/v1/log/checkpoint").await.unwrap();
        if let Value::String(text) = response.body {
            note = text;
        }
        size(&note).is_some_and(|size| size >= size_min)
    })
    .await
    .unwrap();
    note
}

/// A checkpoint that was saved in a file, with the head of the log and the key that verifies it.
struct SavedCheckpoint {
    head: u64,
    checkpoint: PathBuf,
    key: String,
}

/// Creates a log of some dozens of events, and saves a checkpoint of it.
async fn create_log(installation: &Installation) -> SavedCheckpoint {
    let server = Server::start(installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let mut head = 0;
    for number in 0..12 {
        let body = json!({"slug": format!("group-{number}"), "name": format!("Group {number}")});
        head = admin.post("/api/v1/groups", &body).await.unwrap().expect(201).unwrap().version.unwrap();
    }
    let saved = save_checkpoint(installation, &admin, head).await;
    server.stop().unwrap();
    saved
}

async fn save_checkpoint(installation: &Installation, admin: &Caller, head: u64) -> SavedCheckpoint {
    let note = checkpoint(admin, head).await;
    let path = installation.data_folder(0).join(format!("{head}.checkpoint"));
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, note).unwrap();
    let log = admin.get("/api/v1/log").await.unwrap().expect(200).unwrap();
    let key = log.text("verifier_key").unwrap().to_owned();
    SavedCheckpoint { head: log.body["head"].as_u64().unwrap(), checkpoint: path, key }
}

async fn changed_log_is_reported_at_first_bad_offset(installation: Installation) {
    let SavedCheckpoint { head, .. } = create_log(&installation).await;
    // This command has one event and was sent by a user, so each of its fields can be changed.
    let changed = head - 3;
    let tampering = Tampering::new(&installation);
    let mut changes: Vec<(String, u64)> = FIELDS
        .iter()
        .map(|field| (format!("UPDATE {{e}} SET {field} WHERE \"offset\" = {changed}"), changed))
        .collect();
    changes.extend([
        (format!("DELETE FROM {{e}} WHERE \"offset\" = {changed}"), changed),
        ("DELETE FROM {e} WHERE \"offset\" = 1".to_owned(), 1),
        (format!("DELETE FROM {{e}} WHERE \"offset\" > {}", head - 2), head - 1),
        (
            "UPDATE {e} SET \"offset\" = 100000 WHERE \"offset\" = 7; \
             UPDATE {e} SET \"offset\" = 7 WHERE \"offset\" = 9; \
             UPDATE {e} SET \"offset\" = 9 WHERE \"offset\" = 100000"
                .to_owned(),
            7,
        ),
    ]);
    for (sql, offset) in changes {
        tampering.change(&sql);
        let output = verify_error(&installation, &[]);
        assert!(output.contains(&format!("damaged at offset {offset}:")), "{sql}: {output}");
        tampering.restore();
    }
    installation.run_ok(&["system", "replay", "verify"]).unwrap();
}

async fn truncated_log_is_found_with_saved_checkpoint(installation: Installation) {
    let SavedCheckpoint { head, checkpoint, key } = create_log(&installation).await;
    let checkpoint = checkpoint.to_str().unwrap();
    let tampering = Tampering::new(&installation);
    let whole = ["system", "replay", "verify", "-o", "json", "--checkpoint", checkpoint, "--key", &key];
    let output: Value = serde_json::from_str(&installation.run_ok(&whole).unwrap()).unwrap();
    assert_eq!((&output["events"], &output["checkpoint_size"]), (&json!(head), &json!(head)));
    let cut = head - 3;
    let with_its_head = format!(
        "DELETE FROM {{e}} WHERE \"offset\" > {cut}; UPDATE {{h}} SET head = {cut}, \
         head_hash = (SELECT hash FROM {{e}} WHERE \"offset\" = {cut}), \
         recorded_at = (SELECT recorded_at FROM {{e}} WHERE \"offset\" = {cut})"
    );
    tampering.change(&with_its_head);
    installation.run_ok(&["system", "replay", "verify"]).unwrap();
    let output = verify_error(&installation, &["--checkpoint", checkpoint, "--key", &key]);
    assert!(output.contains(&format!("the log is cut at offset {}", cut + 1)), "{output}");
    tampering.restore();
    // A checkpoint that was changed, or signed with another key, is not accepted.
    let other = "charter/00000000-0000-0000-0000-000000000000+".to_owned() + key.split_once('+').unwrap().1;
    let output = installation
        .run(&["system", "replay", "verify", "--checkpoint", checkpoint, "--key", &other])
        .unwrap();
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    let note = fs::read_to_string(checkpoint).unwrap();
    fs::write(checkpoint, note.replacen(&format!("\n{head}\n"), &format!("\n{}\n", head - 1), 1)).unwrap();
    let output = verify_error(&installation, &["--checkpoint", checkpoint, "--key", &key]);
    assert!(output.contains("is not valid"), "{output}");
    assert!(
        verify_error(&installation, &["--checkpoint", checkpoint]).contains("is not valid"),
        "by the store's own key"
    );
}

async fn server_with_changed_log_serves_no_proof(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let created = admin.post("/api/v1/groups", &json!({"slug": "one"})).await.unwrap().expect(201).unwrap();
    let SavedCheckpoint { key, .. } = save_checkpoint(&installation, &admin, created.version.unwrap()).await;
    let proof = admin.get(&format!("/api/v1/log/proof?offset={CHANGED}")).await.unwrap().expect(200).unwrap();
    let path = installation.data_folder(0).join("proof");
    fs::write(&path, proof.body.as_str().unwrap()).unwrap();
    let tampering = Tampering::new(&installation);
    tampering.change(&format!("UPDATE {{e}} SET reason = 'another' WHERE \"offset\" = {CHANGED}"));
    for route in [format!("proof?offset={CHANGED}"), "tile/entries/000.p/9".to_owned()] {
        let refused = admin.get(&format!("/api/v1/log/{route}")).await.unwrap().expect(503).unwrap();
        assert_eq!(refused.code(), "log_damaged", "{refused:?}");
    }
    let refused = admin.post("/api/v1/groups", &json!({"slug": "two"})).await.unwrap();
    assert_eq!(refused.status, 503, "{refused:?}");
    let metrics = admin.get_text("/metrics").await.unwrap();
    assert!(metrics.contains("\ncharter_ready{code=\"log_damaged\"} 0\n"), "{metrics}");
    server.kill().unwrap();
    // The proof that was downloaded before is still valid, without the log.
    let output = installation
        .run_ok(&["system", "replay", "check-proof", path.to_str().unwrap(), "--key", &key])
        .unwrap();
    assert!(output.contains(&format!("at offset {CHANGED} ")), "{output}");
}

async fn server_with_changed_log_serves_no_tile(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let mut head = 0;
    // Full tiles are not cached in memory.
    for number in 0..256 {
        let created =
            admin.post("/api/v1/groups", &json!({"slug": format!("group-{number}")})).await.unwrap();
        head = created.expect(201).unwrap().version.unwrap();
    }
    save_checkpoint(&installation, &admin, head).await;
    admin.get("/api/v1/log/tile/0/000").await.unwrap().expect(200).unwrap();
    let tampering = Tampering::new(&installation);
    tampering.change(&format!("UPDATE {{e}} SET hash = prev_hash WHERE \"offset\" = {CHANGED}"));
    for route in ["tile/0/000", "tile/entries/000", "proof?offset=200"] {
        let refused = admin.get(&format!("/api/v1/log/{route}")).await.unwrap().expect(503).unwrap();
        assert_eq!(refused.code(), "log_damaged", "{refused:?}");
    }
    let ready = admin.get("/readyz").await.unwrap().expect(503).unwrap();
    assert!(ready.body.to_string().contains(&format!("offset {CHANGED}\"")), "{ready:?}");
    server.kill().unwrap();
}

async fn checkpoint_is_valid_after_move_to_another_store(installation: Installation) {
    let SavedCheckpoint { checkpoint, key, .. } = create_log(&installation).await;
    let data = installation.data_folder(0);
    let log = data.join("moved.log");
    let secrets = data.join("moved.secrets");
    let log = log.to_str().unwrap();
    let secrets = secrets.to_str().unwrap();
    installation.run_ok(&["system", "replay", "export", "--out", log, "--secrets", secrets]).unwrap();
    let checkpoint = checkpoint.to_str().unwrap();
    installation
        .run_ok(&["system", "replay", "verify", "--file", log, "--checkpoint", checkpoint, "--key", &key])
        .unwrap();
    let other = Installation::new(match installation.kind() {
        DatabaseKind::Sqlite => DatabaseKind::Postgres,
        DatabaseKind::Postgres => DatabaseKind::Sqlite,
    })
    .unwrap();
    other.run_ok(&["system", "replay", "import", log, "--secrets", secrets]).unwrap();
    other.run_ok(&["system", "replay", "verify", "--checkpoint", checkpoint, "--key", &key]).unwrap();
    let proof = other.run_ok(&["system", "replay", "prove", "--offset", "9"]).unwrap();
    let path = data.join("9.tlog-proof");
    fs::write(&path, proof).unwrap();
    let event = data.join("event.json");
    let line = |offset: usize| fs::read_to_string(log).unwrap().lines().nth(offset).unwrap().to_owned();
    let check = [
        "system",
        "replay",
        "check-proof",
        path.to_str().unwrap(),
        "--key",
        &key,
        "--event",
        event.to_str().unwrap(),
    ];
    fs::write(&event, line(9)).unwrap();
    other.run_ok(&check).unwrap();
    fs::write(&event, line(10)).unwrap();
    let refused = other.run(&check).unwrap();
    assert_eq!(refused.status.code(), Some(1), "{refused:?}");
    let output = String::from_utf8(refused.stderr).unwrap();
    assert!(output.contains("another event"), "{output}");
}
