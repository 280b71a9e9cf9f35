//! What servers answer while PostgreSQL is away, is locked, or has lost events. `faults` shows that nothing is lost.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_test_services::{Postgres, StopMode};
use charter_tests::{Caller, Fleet, Installation, Load, Response, Server};
use serde_json::json;
use sqlx::Connection;
use std::time::{Duration, Instant};

const CALLERS: usize = 8;
const COMMANDS_EACH_MAX: usize = 100_000;
const LOAD_SECONDS_MAX: u64 = 120;
/// For how long the servers answer checks while the database is unreachable.
const STALE_SECONDS: u64 = 4;

/// Starts a separate PostgreSQL server that syncs to disk, and creates an installation in it.
fn separate_postgres() -> (Postgres, Installation) {
    let postgres = Postgres::start_durable().unwrap();
    let installation = Installation::in_database(postgres.database("charter").unwrap()).unwrap();
    (postgres, installation.with_env("CHARTER_STALE_DECISIONS", STALE_SECONDS.to_string()))
}

async fn check_permission(caller: &Caller) -> Response {
    let question = json!({"user": "ada", "permission": "core.user.read"});
    caller.post("/api/v1/check", &question).await.unwrap()
}

/// Checks a server from the time at which the database stopped. Its responses say how old their data is, it is not
/// ready, and after a while it refuses to answer.
async fn check_stale_responses(admin: &Caller) {
    let stopped = Instant::now();
    let mut stale = 0;
    let mut not_ready = 0;
    let last = loop {
        let response = check_permission(admin).await;
        if response.status == 503 {
            break response;
        }
        assert_eq!(response.status, 200, "{response:?}");
        if response.stale.is_some() {
            stale += 1;
            not_ready += usize::from(admin.get("/readyz").await.unwrap().status == 503);
        }
        assert!(stopped.elapsed().as_secs() < STALE_SECONDS + 20, "it still answers: {response:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    };
    assert_eq!(last.code(), "unavailable");
    assert!(
        stale > 0 && not_ready > 0,
        "{stale} responses were marked as stale, {not_ready} times the server was not ready"
    );
    // The limit counts from the last contact with the database, which may have been just before it stopped.
    assert!(stopped.elapsed() >= Duration::from_secs(STALE_SECONDS - 1), "{:?}", stopped.elapsed());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn checks_continue_for_a_limited_time_without_database() {
    let (postgres, installation) = separate_postgres();
    let fleet = Fleet::start(installation, 2).await.unwrap();
    let load = fleet.load("d");
    let callers = load.start(CALLERS, COMMANDS_EACH_MAX);
    load.wait_for_count(200, LOAD_SECONDS_MAX).await.unwrap();
    assert_eq!(check_permission(&fleet.admin(0).unwrap()).await.expect(200).unwrap().stale, None);

    postgres.stop(StopMode::Immediate).unwrap();
    let first = fleet.admin(0).unwrap();
    let second = fleet.admin(1).unwrap();
    tokio::join!(check_stale_responses(&first), check_stale_responses(&second));
    for admin in [&first, &second] {
        let command = admin.post("/api/v1/groups", &json!({"slug": "no", "name": "no"})).await.unwrap();
        assert_eq!(command.status, 503, "{command:?}");
    }
    let acknowledged = load.count();
    postgres.restart().unwrap();

    for number in 0..2 {
        fleet.server(number).unwrap().wait_for_readiness(true, 60).await.unwrap();
        let response = check_permission(&fleet.admin(number).unwrap()).await.expect(200).unwrap();
        assert_eq!(response.stale, None, "{response:?}");
    }
    load.wait_for_count(acknowledged + 200, LOAD_SECONDS_MAX).await.unwrap();
    load.stop();
    Load::join(callers).await.unwrap();
    fleet.check_consistency(&load).await.unwrap();
    fleet.stop_and_verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn head_locked_by_idle_session_blocks_only_commands() {
    const REFUSED_WITHIN: Duration = Duration::from_secs(45);
    let (_postgres, installation) = separate_postgres();
    let fleet = Fleet::start(installation, 2).await.unwrap();
    let admin = fleet.admin(0).unwrap();
    let url = fleet.installation().database().unwrap().superuser_url();
    let mut idle_session = sqlx::PgConnection::connect(&url).await.unwrap();
    sqlx::raw_sql("BEGIN; SELECT head FROM log.log_head FOR UPDATE")
        .execute(&mut idle_session)
        .await
        .unwrap();

    let sent_at = Instant::now();
    let refused = admin.post("/api/v1/groups", &json!({"slug": "locked", "name": "Locked"})).await.unwrap();
    assert_eq!(refused.status, 503, "{refused:?}");
    assert!(sent_at.elapsed() < REFUSED_WITHIN, "{:?}", sent_at.elapsed());
    let response = check_permission(&admin).await.expect(200).unwrap();
    assert_eq!((&response.body["allowed"], response.stale), (&json!(true), None));
    sqlx::raw_sql("ROLLBACK").execute(&mut idle_session).await.unwrap();

    let load = fleet.load("i");
    Load::join(load.start(2, 4)).await.unwrap();
    fleet.check_consistency(&load).await.unwrap();
    fleet.stop_and_verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn failover_that_loses_events_is_named_and_a_restart_recovers() {
    let (_postgres, installation) = separate_postgres();
    let database = installation.database().unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    database.sql("CREATE TABLE public.replicated AS TABLE log.log_head").unwrap();
    let group = json!({"slug": "lost"});
    assert_eq!(admin.post("/api/v1/groups", &group).await.unwrap().status, 201);

    // The log becomes that of a standby that did not receive the last commit. The rows change in one transaction,
    // because the running server would otherwise find the log without a head, and report damage instead of a loss.
    database
        .sql(
            "ALTER TABLE log.events DISABLE TRIGGER ALL; ALTER TABLE log.log_head DISABLE TRIGGER ALL; \
             BEGIN; DELETE FROM log.log_head; \
             INSERT INTO log.log_head TABLE public.replicated; \
             DELETE FROM log.events WHERE recorded_at > (SELECT recorded_at FROM log.log_head); COMMIT; \
             ALTER TABLE log.events ENABLE TRIGGER ALL; ALTER TABLE log.log_head ENABLE TRIGGER ALL",
        )
        .unwrap();

    assert_eq!(admin.post("/api/v1/groups", &json!({"slug": "next"})).await.unwrap().status, 503);
    server.wait_for_readiness(false, 30).await.unwrap();
    server.wait_for_output("failover to an asynchronous standby").await.unwrap();
    server.stop().unwrap();
    let shown = installation.run(&["system", "accept-loss", "-o", "json"]).unwrap();
    let shown: serde_json::Value = serde_json::from_slice(&shown.stdout).unwrap();
    let events = ["first", "last"].map(|end| shown.get(end).unwrap().to_string()).join("-");
    installation.run_ok(&["system", "accept-loss", &events]).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.sign_in("ada", charter_tests::PASSWORD).await.unwrap();
    assert_eq!(admin.post("/api/v1/groups", &group).await.unwrap().status, 201);
}
