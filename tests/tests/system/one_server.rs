//! One server on its installation. Only one server can open a SQLite file, and a damaged log is never served as if it
//! were valid.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_tests::{ADMIN, DatabaseKind, Installation, PASSWORD, Server, on_both_databases};
use serde_json::json;
use std::time::{Duration, Instant};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_server_on_same_folder_names_it_and_exits() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let first = Server::start(&installation).await.unwrap();

    let second = installation.run(&["serve", "--listen", "127.0.0.1:0"]).unwrap();

    assert_eq!(second.status.code(), Some(1));
    let output = String::from_utf8_lossy(&second.stderr).into_owned();
    assert!(output.contains(&installation.data_folder(0).display().to_string()), "{output}");
    first.set_up().await.unwrap();
    first.stop().unwrap();
}

async fn acknowledged_command_survives_graceful_restart(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let created = admin
        .post("/api/v1/groups", &json!({"slug": "ops", "name": "Ops"}))
        .await
        .unwrap()
        .expect(201)
        .unwrap();
    server.stop().unwrap();

    let server = Server::start(&installation).await.unwrap();

    assert!(server.setup_code.is_none(), "setup stays closed once there was an administrator");
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    let found = admin.get("/api/v1/groups/ops").await.unwrap().expect(200).unwrap();
    assert_eq!(found.body["id"], created.body["id"]);
}

/// Flips a byte in the payload of an event, directly in the database, as a faulty disk would.
fn flip_a_byte(installation: &Installation, offset: i64) {
    match installation.kind() {
        DatabaseKind::Sqlite => {
            flip_a_byte_of_the_file(&installation.data_folder(0).join("charter.db"), offset)
        }
        DatabaseKind::Postgres => {
            let statements = format!(
                "ALTER TABLE log.events DISABLE TRIGGER USER; \
                 UPDATE log.events SET payload = set_byte(payload, 0, get_byte(payload, 0) # 1) \
                 WHERE \"offset\" = {offset} RETURNING 1"
            );
            assert_eq!(installation.database().unwrap().sql(&statements).unwrap(), "1");
        }
    }
}

fn flip_a_byte_of_the_file(file: &std::path::Path, offset: i64) {
    let connection = rusqlite::Connection::open(file).unwrap();
    let select = "SELECT name FROM sqlite_master WHERE type = 'trigger' AND tbl_name = 'events'";
    let triggers: Vec<String> = connection
        .prepare(select)
        .unwrap()
        .query_map((), |row| row.get(0))
        .unwrap()
        .map(Result::unwrap)
        .collect();
    assert!(!triggers.is_empty(), "the log has no triggers that refuse changes");
    for name in triggers {
        connection.execute_batch(&format!("DROP TRIGGER {name}")).unwrap();
    }
    let select = "SELECT payload FROM events WHERE \"offset\" = ?";
    let mut payload: Vec<u8> = connection.query_row(select, [offset], |row| row.get(0)).unwrap();
    payload[0] ^= 1;
    connection.execute("UPDATE events SET payload = ? WHERE \"offset\" = ?", (payload, offset)).unwrap();
    connection.close().unwrap();
}

async fn damage_at_head_prevents_start_and_names_the_offset(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let head = server.set_up().await.unwrap().get("/api/v1/log").await.unwrap().expect(200).unwrap();
    let head = head.body["head"].as_i64().unwrap();
    server.stop().unwrap();
    flip_a_byte(&installation, head);

    let start = installation.run(&["serve", "--listen", "127.0.0.1:0"]).unwrap();

    assert_eq!(start.status.code(), Some(1));
    let output = String::from_utf8_lossy(&start.stderr).into_owned();
    assert!(output.contains(&head.to_string()), "{output}");
}

async fn damage_below_snapshot_is_found_and_stops_writes(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    for number in 0..300 {
        let slug = format!("g{number}");
        admin
            .post("/api/v1/groups", &json!({"slug": slug, "name": slug}))
            .await
            .unwrap()
            .expect(201)
            .unwrap();
    }
    server.stop().unwrap();
    flip_a_byte(&installation, 30);

    let server = Server::start_unready(&installation).await.unwrap();

    let admin = admin.with_url(&server.url);
    let deadline = Instant::now() + Duration::from_secs(30);
    let ready = loop {
        let ready = admin.get("/readyz").await.unwrap();
        if ready.status == 503 {
            break ready;
        }
        assert!(Instant::now() < deadline, "the damage was not found");
        tokio::time::sleep(Duration::from_millis(20)).await;
    };
    assert!(ready.body.to_string().contains("30"), "{ready:?}");
    let refused = admin.post("/api/v1/groups", &json!({"slug": "late", "name": "late"})).await.unwrap();
    assert_eq!(refused.status, 503, "{refused:?}");
}

on_both_databases!(
    acknowledged_command_survives_graceful_restart,
    damage_at_head_prevents_start_and_names_the_offset,
    damage_below_snapshot_is_found_and_stops_writes,
);
