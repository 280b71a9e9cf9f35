//! PostgreSQL on a full disk: commands are refused as unavailable, and accepted again once there is space.

use super::small_disk::SmallDisk;
use charter_test_services::{Postgres, PostgresSettings};
use charter_tests::{Caller, Fleet, Installation, Load, eventually};
use serde_json::json;
use std::{fs, os::unix::fs::PermissionsExt};

const COMMANDS_THAT_FIT_MAX: usize = 1_000;
const LOAD_SECONDS_MAX: u64 = 60;

/// Whether one of so many commands is refused as unavailable. The first ones may fit into the existing files.
async fn refused_within(admin: &Caller, commands: usize) -> bool {
    for number in 0..commands {
        let slug = format!("n{number}");
        let response = admin.post("/api/v1/groups", &json!({"slug": slug, "name": slug})).await.unwrap();
        assert!(matches!(response.status, 201 | 503), "{response:?}");
        if response.status == 503 {
            return true;
        }
    }
    false
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root: make test SUITE=faults"]
async fn full_postgres_disk_loses_nothing_and_server_recovers() {
    let disk = SmallDisk::mount(160);
    fs::set_permissions(disk.path(), fs::Permissions::from_mode(0o755)).unwrap();
    let settings = PostgresSettings {
        folder: Some(disk.path().join("postgres")),
        durable: true,
        ..PostgresSettings::default()
    };
    let postgres = Postgres::start_with(&settings).unwrap();
    let installation = Installation::in_database(postgres.database("charter").unwrap()).unwrap();
    let fleet = Fleet::start(installation, 1).await.unwrap();
    let load = fleet.load("s");
    let callers = load.start(8, 100_000);
    load.wait_for_count(100, LOAD_SECONDS_MAX).await.unwrap();

    let ballast = disk.fill();
    let server = fleet.server(0).unwrap();
    let admin = fleet.admin(0).unwrap();
    assert!(refused_within(&admin, COMMANDS_THAT_FIT_MAX).await, "there was space: nothing was tested");
    let question = json!({"user": "ada", "permission": "core.user.read"});
    admin.post("/api/v1/check", &question).await.unwrap().expect(200).unwrap();
    assert!(postgres.sql("SELECT 1").is_ok(), "PostgreSQL has no space, but answers");
    fs::remove_file(&ballast).unwrap();
    server.wait_for_readiness(true, 60).await.unwrap();
    load.wait_for_count(load.count() + 100, LOAD_SECONDS_MAX).await.unwrap();

    // PostgreSQL needs another file for its write-ahead log. There is no space for it, so PostgreSQL shuts down.
    let ballast = disk.fill();
    let _ = postgres.sql("SELECT pg_switch_wal()");
    eventually("PostgreSQL has ended", 30, async || postgres.sql("SELECT 1").is_err()).await.unwrap();
    server.wait_for_readiness(false, 30).await.unwrap();
    fs::remove_file(&ballast).unwrap();
    postgres.restart().unwrap();
    server.wait_for_readiness(true, 60).await.unwrap();
    load.wait_for_count(load.count() + 100, LOAD_SECONDS_MAX).await.unwrap();

    load.stop();
    Load::join(callers).await.unwrap();
    fleet.check_consistency(&load).await.unwrap();
    fleet.stop_and_verify().unwrap();
    drop(postgres);
}
