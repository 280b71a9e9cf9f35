//! Taking access away waits for nothing else, and the command says when it does not work.

use super::{
    database::Kind,
    rules::{loaded, mark, wait_for_log},
    tracker::{FILE, Tracker},
};
use charter_tests::{Background, Caller, eventually};
use std::process::Command;

const SUSPENSION_AND_REMOVAL: &str = "BEGIN; UPDATE people SET active = false WHERE id = 2; \
    DELETE FROM memberships WHERE user_id = 1; \
    INSERT INTO charter_marks (changed) VALUES ('user:2'), ('team:1'); COMMIT";

async fn following(tracker: &Tracker) -> (Background, Caller) {
    let address = format!("127.0.0.1:{}", charter_test_services::free_port().unwrap());
    let copy = tracker.follow(&["--metrics-listen", &address]);
    wait_for_log(tracker, "this copy has the lock").await;
    (copy, Caller::new(&format!("http://{address}"), None))
}

async fn wait_for_health(probe: &Caller, status: u16) {
    let has_status =
        async || probe.request("GET".parse().unwrap(), "/healthz").send().await.unwrap().status() == status;
    eventually("the health check answers as expected", 60, has_status).await.unwrap();
}

async fn wait_until_access_has_ended(tracker: &Tracker) {
    let has_ended = async || !tracker.can(1, 11).await && !tracker.can(2, 21).await;
    let waited = eventually("the suspension and the removal are in effect", 30, has_ended).await;
    assert!(waited.is_ok(), "{}", tracker.log());
    assert!(tracker.can(3, 12).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn command_that_starts_with_a_broken_query_takes_access_away_and_is_not_healthy() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run("ALTER TABLE shares RENAME COLUMN user_id TO person_id").await;
    let (_copy, probe) = following(&tracker).await;

    tracker.database.run(SUSPENSION_AND_REMOVAL).await;

    wait_until_access_has_ended(&tracker).await;
    wait_for_health(&probe, 503).await;
    assert!(tracker.database.mark_count().await > 0 && !tracker.log().contains("everything was compared"));
    tracker.database.run("ALTER TABLE shares RENAME COLUMN person_id TO user_id").await;
    wait_for_health(&probe, 200).await;
    eventually("the marks are gone", 60, async || tracker.database.mark_count().await == 0).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn query_that_gains_an_unknown_column_delays_no_removal() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let view = "CREATE VIEW extra AS SELECT 'user:1' AS subject, 'reader' AS role, 1 AS container";
    tracker.database.run(&format!("{view} WHERE false")).await;
    tracker.set_file(&format!("{FILE}  - SELECT * FROM extra\n"));
    let _copy = following(&tracker).await;
    wait_for_log(&tracker, "everything was compared").await;
    let changed = view.replace("AS role", "AS rank");
    tracker.database.run(&format!("DROP VIEW extra; {changed} WHERE false")).await;
    tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('team:1')").await;
    wait_for_log(&tracker, "has the unknown column `rank`").await;

    tracker.database.run(SUSPENSION_AND_REMOVAL).await;

    wait_until_access_has_ended(&tracker).await;
}

/// `lock` keeps the table `shares` locked for as long as its connection lasts.
async fn locked_table_and_open_transaction_delay_nothing(kind: Kind, lock: &str) {
    let mut tracker = loaded(kind).await;
    let _copy = following(&tracker).await;
    wait_for_log(&tracker, "everything was compared").await;
    let mut import = tracker.database.second_connection().await;
    import.run("BEGIN; INSERT INTO charter_marks (changed) VALUES ('user:1')").await;
    mark(&mut tracker, "SELECT 1", &["'team:2'"; 20].join("), (")).await;
    let mut migration = tracker.database.second_connection().await;
    migration.run(lock).await;

    tracker.database.run(SUSPENSION_AND_REMOVAL).await;

    wait_until_access_has_ended(&tracker).await;
    assert!(!tracker.log().contains("the lock in the database is lost"), "{}", tracker.log());
    drop(migration);
    eventually("the marks are gone", 60, async || tracker.database.mark_count().await == 0).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn locked_table_and_open_transaction_delay_nothing_on_postgres() {
    locked_table_and_open_transaction_delay_nothing(
        Kind::Postgres,
        "BEGIN; ALTER TABLE shares ADD note text",
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MySQL: make test SUITE=databases"]
async fn locked_table_and_open_transaction_delay_nothing_on_mysql() {
    locked_table_and_open_transaction_delay_nothing(Kind::MySql, "LOCK TABLES shares WRITE").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revocations_pass_the_marks_of_a_bulk_update() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let _copy = following(&tracker).await;
    wait_for_log(&tracker, "everything was compared").await;
    let bulk = "WITH RECURSIVE n(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM n WHERE i < 100000) \
        INSERT INTO charter_marks (changed) SELECT CASE i % 2 WHEN 0 THEN 'user:' ELSE 'team:' END || i FROM n";

    tracker.database.run(&format!("{bulk}; {SUSPENSION_AND_REMOVAL}")).await;

    wait_until_access_has_ended(&tracker).await;
    assert!(tracker.database.mark_count().await > 50_000);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn copy_without_the_right_for_the_sequence_works_and_takes_over_from_a_paused_copy() {
    let mut tracker = loaded(Kind::Postgres).await;
    let rights = "CREATE ROLE sync LOGIN PASSWORD 'secret'; GRANT SELECT ON ALL TABLES IN SCHEMA public TO sync; \
        GRANT INSERT, DELETE ON charter_marks TO sync; GRANT INSERT, UPDATE ON charter_marks_counter TO sync";
    tracker.database.run(rights).await;
    tracker.address = Some(tracker.database.url_of("sync:secret"));
    let (first, _) = following(&tracker).await;
    mark(&mut tracker, "SELECT 1", "'user:1'").await;
    let _second = tracker.follow(&[]);
    wait_for_log(&tracker, "another copy has the lock").await;

    assert!(Command::new("kill").args(["-STOP", &first.0.id().to_string()]).status().unwrap().success());
    tracker.database.run(SUSPENSION_AND_REMOVAL).await;

    wait_until_access_has_ended(&tracker).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn second_installation_needs_a_table_of_marks_of_its_own() {
    let mut first = loaded(Kind::Sqlite).await;
    let _copy = following(&first).await;
    let mut second = Tracker::start(Kind::Sqlite).await;
    second.address = Some(first.database.url());

    let refused = second.run(&["--follow"]);
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");
    assert!(String::from_utf8_lossy(&refused.stderr).contains("name a table of your own in `marks`"));

    second.set_file(&format!("marks: staging_marks\n{FILE}"));
    let _second_copy = second.follow(&[]);
    wait_for_log(&second, "everything was compared").await;
    first.database.run(SUSPENSION_AND_REMOVAL).await;
    first.database.run("INSERT INTO staging_marks (changed) VALUES ('user:2'), ('team:1')").await;
    wait_until_access_has_ended(&first).await;
    wait_until_access_has_ended(&second).await;
}
