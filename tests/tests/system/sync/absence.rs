//! A row counts as absent only if the read could have seen it, and no deny is dropped without a substitute.

use super::{
    database::Kind,
    rules::{loaded, mark, wait_for_log},
    tracker::{FILE, READ, Tracker},
};
use charter_test_services::{Database, PgBouncer, Postgres, PostgresSettings};
use charter_tests::eventually;
use std::time::Duration;

/// A query that waits, so that a migration commits between the beginning of a snapshot and the query of the denies.
const SLOW_CUSTOMERS: &str = "customers: SELECT id AS external_id FROM teams WHERE pg_sleep(0.3)::text = ''";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn migration_that_replaces_a_table_lifts_no_deny() {
    let mut tracker = loaded(Kind::Postgres).await;
    tracker.database.run("INSERT INTO blocks VALUES (1, 1)").await;
    tracker.set_file(&FILE.replace("customers: SELECT id AS external_id FROM teams;", SLOW_CUSTOMERS));
    let _copy = tracker.follow(&[]);
    tracker.wait_for_first_report().await;
    let before = tracker.version().await;

    for migration in [
        "ALTER TABLE blocks ALTER COLUMN user_id TYPE bigint",
        "ALTER TABLE blocks ADD COLUMN uid uuid DEFAULT gen_random_uuid()",
        "BEGIN; TRUNCATE blocks; INSERT INTO blocks VALUES (1, 1); COMMIT",
        "BEGIN; CREATE TABLE copy AS TABLE blocks; DROP TABLE blocks; ALTER TABLE copy RENAME TO blocks; COMMIT",
        "BEGIN; INSERT INTO spare TABLE blocks; ALTER TABLE blocks RENAME TO old; \
         ALTER TABLE spare RENAME TO blocks; COMMIT",
    ] {
        tracker.database.run("DROP TABLE IF EXISTS spare; CREATE TABLE spare (LIKE blocks)").await;
        tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('team:1')").await;
        tokio::time::sleep(Duration::from_millis(150)).await;
        tracker.database.run(migration).await;
        eventually("the mark is gone", 60, async || tracker.database.mark_count().await == 0).await.unwrap();

        assert_eq!(tracker.version().await, before, "{migration}");
    }
    assert!(!tracker.can(1, 11).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn standby_and_pool_are_refused() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let primary = Postgres::start().unwrap();
    let standby = primary.start_standby(&PostgresSettings::default(), primary.port()).unwrap();
    tracker.address = Some(standby.admin_url());
    assert!(tracker.sync_with_exit(1).contains("the database is a standby"));
    assert!(tracker.differences().contains("the database is a standby"));

    let database = Database::fresh("pooled").unwrap();
    let pool = PgBouncer::start(&database.owner_url).unwrap();
    tracker.address = Some(pool.url("transaction"));
    assert!(tracker.differences().contains("pool"), "{}", tracker.differences());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn padded_id_finds_its_mark_and_a_decimal_id_removes_nothing() {
    let mut tracker = loaded(Kind::Postgres).await;
    let retype = |to: &str| {
        format!("ALTER TABLE teams ALTER id TYPE {to}; ALTER TABLE memberships ALTER team_id TYPE {to}")
    };
    tracker.database.run(&retype("numeric(8, 2)")).await;
    assert!(tracker.sync_with_exit(1).contains("has `1.00` in the column `external_id`"));
    assert!(tracker.can(1, 11).await);

    tracker.database.run(&format!("{}; {}", retype("integer"), retype("char(4)"))).await;
    assert_eq!(tracker.sync(), "Charter already equals the tables.\n");
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "everything was compared").await;
    mark(&mut tracker, "DELETE FROM memberships WHERE user_id = 1", "'team:' || '1'::char(4)").await;
    assert!(!tracker.can(1, 11).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MySQL: make test SUITE=databases"]
async fn id_that_mysql_pads_with_zeros_removes_nothing() {
    let mut tracker = loaded(Kind::MySql).await;
    let before = tracker.version().await;
    tracker.database.run("ALTER TABLE teams MODIFY id int(5) unsigned zerofill").await;

    assert!(tracker.sync_with_exit(1).contains("has `00001` in the column `external_id`"));
    tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('team:1')").await;
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "has `00001`").await;
    tokio::time::sleep(Duration::from_secs(1)).await;

    assert_eq!(tracker.version().await, before);
    assert_eq!(tracker.database.mark_count().await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ids_that_sqlite_stores_as_bytes_are_found() {
    let mut tracker = Tracker::start(Kind::Sqlite).await;
    tracker.database.run("CREATE TABLE companies AS SELECT CAST('acme' AS blob) AS id").await;
    tracker.set_file("container_type: team\ncustomers: SELECT id AS external_id FROM companies");

    assert_eq!(tracker.sync(), "1 created, 0 changed, 0 removed.\n");
}

fn with_bans() -> String {
    format!(
        "{FILE}  - SELECT subject, 'deny' AS effect, '{READ}' AS permissions, scope, team AS container FROM bans\n"
    )
}

const BANS: &str = "CREATE TABLE bans (subject text, scope text, team text COLLATE NOCASE)";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deny_in_an_unknown_container_suspends_its_users_until_it_is_corrected() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run(&format!("{BANS}; INSERT INTO bans VALUES ('user:1', 'task:11', 'One')")).await;
    tracker.set_file(&with_bans());

    assert!(tracker.sync_with_exit(1).contains("the container `One`: rows name this container"));
    assert!(!tracker.can(1, 11).await && tracker.can(2, 21).await);
    // A new process must not let the user in for a moment, even if a mark names them.
    let suspended = tracker.version().await;
    tracker.sync_with_exit(1);
    tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('user:1'), ('team:1')").await;
    let _copy = tracker.follow(&[]);
    tracker.wait_for_first_report().await;
    // The only new event starts the maximum age.
    assert_eq!(tracker.version().await, suspended.map(|version| version + 1));

    mark(&mut tracker, "DELETE FROM bans", "'team:One'").await;
    assert!(tracker.can(1, 11).await);
    mark(&mut tracker, "INSERT INTO bans VALUES ('group:team:1/leads', 'task:12', '9')", "'team:9'").await;
    assert!(!tracker.can(3, 12).await && tracker.can(1, 11).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MariaDB: make test SUITE=databases"]
async fn deny_whose_container_differs_in_case_is_not_dropped_by_mariadb() {
    let mut tracker = loaded(Kind::MariaDb).await;
    let named_team = "ALTER TABLE teams MODIFY id varchar(9); INSERT INTO teams VALUES ('acme')";
    let ban = "CREATE TABLE bans AS SELECT 'user:1' AS subject, 'team:acme' AS scope, 'Acme' AS team";
    tracker.database.run(&format!("{named_team}; {ban}")).await;
    tracker.set_file(&with_bans());

    assert!(tracker.sync_with_exit(1).contains("the container `Acme`: rows name this container"));
    assert!(!tracker.can(1, 11).await && tracker.can(2, 21).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_deny_shuts_its_users_out_of_that_customer_alone() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run(BANS).await;
    tracker.set_file(&with_bans());

    for row in ["'user:3', 'taks:12'", "'group:team:1/leads', 'taks:12'", "'user:3', NULL", "'user:3', '12'"]
    {
        tracker.database.run(&format!("INSERT INTO bans VALUES ({row}, '1')")).await;
        tracker.sync_with_exit(1);
        assert!(!tracker.can(3, 12).await && tracker.can(3, 21).await && tracker.can(1, 11).await, "{row}");
        let shut_out = tracker.version().await;
        tracker.sync_with_exit(1);
        assert_eq!(tracker.version().await, shut_out, "{row}");

        tracker.database.run("DELETE FROM bans").await;
        tracker.sync();
        assert!(tracker.can(3, 12).await, "{row}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn comment_that_yaml_joins_with_the_next_line_is_refused() {
    let tracker = loaded(Kind::Sqlite).await;
    let file =
        FILE.replace("FROM projects WHERE for_leads", "FROM projects -- only some\n    WHERE for_leads");

    tracker.set_file(&file);
    assert!(tracker.sync_with_exit(2).contains("all of `-- only some WHERE for_leads` is a comment"));
    tracker.set_file(&file.replace("- >", "- |"));
    assert_eq!(tracker.sync(), "Charter already equals the tables.\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_name_fails_a_run_or_keeps_a_user_out() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let file = FILE.replace("name AS display_name", "name AS display_name, name AS username");
    let long_name = format!("SELECT id AS external_id, char(9) || '{}' AS name FROM teams", "é".repeat(200));
    tracker.set_file(&file.replace("SELECT id AS external_id FROM teams;", &long_name));
    tracker.database.run("UPDATE people SET name = 'bob@example.org' WHERE id = 2").await;
    tracker.sync();
    assert_eq!([tracker.username(1).await, tracker.username(2).await], ["ann", "bob-example.org"]);

    tracker
        .database
        .run("UPDATE people SET name = CASE id WHEN 1 THEN 'Cem' ELSE 'Ann' END WHERE id <> 2")
        .await;
    tracker.database.run("INSERT INTO people VALUES (4, true, 'BOB@example.org')").await;
    tracker.database.run("INSERT INTO memberships VALUES (1, 4, true, false)").await;
    tracker.sync();

    assert_eq!([tracker.username(1).await, tracker.username(3).await], ["cem", "ann"]);
    assert!(tracker.username(4).await.starts_with("bob-example.org-") && tracker.can(4, 11).await);
    let settled = tracker.version().await;
    tracker.sync();
    assert_eq!(tracker.version().await, settled);
}
