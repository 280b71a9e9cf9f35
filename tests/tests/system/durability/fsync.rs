//! Responses wait for the disk. If the disk fails, only commands become unavailable.

use crate::durability::fsync_shim::ShimmedInstallation;
use charter_tests::{ADMIN, DatabaseKind, Installation, PASSWORD, Server};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

fn group(slug: &str) -> Value {
    json!({"slug": slug, "name": slug})
}

/// Sends commands. Returns how many were acknowledged before a sync that began after them had returned.
async fn count_responses_before_sync(shimmed: ShimmedInstallation) -> usize {
    const CALLERS: usize = 8;
    const COMMANDS_EACH: usize = 8;
    let ShimmedInstallation { shim, postgres: _postgres, installation } = shimmed;
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    // Long enough that a response that does not wait for the sync always comes first.
    shim.delay(50);
    let shim = Arc::new(shim);
    let callers = (0..CALLERS).map(|caller| {
        let admin = admin.clone();
        let shim = Arc::clone(&shim);
        tokio::spawn(async move {
            let mut ahead = 0;
            for number in 0..COMMANDS_EACH {
                let sent = shim.mark();
                let body = group(&format!("g{caller}-{number}"));
                admin.post("/api/v1/groups", &body).await.unwrap().expect(201).unwrap();
                ahead += usize::from(!shim.synced_since(sent));
            }
            ahead
        })
    });
    let mut ahead = 0;
    for caller in callers.collect::<Vec<_>>() {
        ahead += caller.await.unwrap();
    }
    shim.delay(0);
    server.stop().unwrap();
    installation.verify().unwrap();
    ahead
}

async fn response_waits_for_the_disk_sync(database: DatabaseKind) {
    assert_eq!(count_responses_before_sync(ShimmedInstallation::new(database)).await, 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn database_that_does_not_sync_is_detected() {
    assert_ne!(count_responses_before_sync(ShimmedInstallation::on_postgres(false)).await, 0);
}

async fn command_is_invisible_while_the_disk_hangs(database: DatabaseKind) {
    let ShimmedInstallation { shim, postgres: _postgres, installation } = ShimmedInstallation::new(database);
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    for round in 0..3 {
        let slug = format!("held{round}");
        let before = admin.get("/api/v1/log").await.unwrap().expect(200).unwrap().version;
        shim.hold();
        let mark = shim.mark();
        let command = tokio::spawn({
            let admin = admin.clone();
            let slug = slug.clone();
            async move { admin.post("/api/v1/groups", &group(&slug)).await.unwrap() }
        });
        shim.wait_for_entry("begin", mark).await;

        // A premature response could come at any time. The longer this waits, the more reliably it is found.
        tokio::time::sleep(Duration::from_millis(400)).await;
        assert!(!command.is_finished(), "answered before the disk sync");
        let found = admin.get(&format!("/api/v1/groups/{slug}")).await.unwrap();
        assert_eq!((found.status, found.version), (404, before), "{found:?}");
        assert_eq!(admin.get("/readyz").await.unwrap().status, 200);

        shim.release();
        command.await.unwrap().expect(201).unwrap();
        admin.get(&format!("/api/v1/groups/{slug}")).await.unwrap().expect(200).unwrap();
    }
    server.stop().unwrap();
    installation.verify().unwrap();
}

/// The groups that a server acknowledged before a sync of its file failed, or `None` if it did not start.
async fn acknowledged_before_failure(installation: &Installation, commands: usize) -> Option<Vec<String>> {
    // A server that can't start reports it and exits.
    let server = Server::start(installation).await.ok()?;
    let admin = server.set_up().await.ok()?;
    let mut acknowledged = Vec::new();
    for number in 0..commands {
        let slug = format!("g{number}");
        let response = admin.post("/api/v1/groups", &group(&slug)).await.unwrap();
        assert!(matches!(response.status, 201 | 503), "{response:?}");
        acknowledged.extend((response.status == 201).then_some(slug));
    }
    server.kill().unwrap();
    Some(acknowledged)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn sqlite_restarts_without_loss_after_any_failed_sync() {
    const SYNCS: usize = 10;
    for number in 1..=SYNCS {
        let ShimmedInstallation { shim, installation, .. } = ShimmedInstallation::new(DatabaseKind::Sqlite);
        shim.fail_at(number);
        let acknowledged = acknowledged_before_failure(&installation, SYNCS).await;
        assert!(shim.log().contains("fail "), "there was no sync {number}, so nothing was tested");
        shim.repair();

        let server = Server::start(&installation).await.unwrap_or_else(|e| panic!("sync {number}: {e:#}"));
        if let Some(acknowledged) = acknowledged {
            let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
            for slug in acknowledged {
                admin.get(&format!("/api/v1/groups/{slug}")).await.unwrap().expect(200).unwrap();
            }
        }
        server.stop().unwrap();
        installation.verify().unwrap();
    }
}

macro_rules! on_both {
    ($($name:ident),+ $(,)?) => {
        $(mod $name {
            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            #[ignore = "runs servers under load or faults: make test SUITE=faults"]
            async fn on_sqlite() {
                super::$name(super::DatabaseKind::Sqlite).await;
            }

            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            #[ignore = "runs servers under load or faults: make test SUITE=faults"]
            async fn on_postgres() {
                super::$name(super::DatabaseKind::Postgres).await;
            }
        })+
    };
}

on_both!(response_waits_for_the_disk_sync, command_is_invisible_while_the_disk_hangs);
