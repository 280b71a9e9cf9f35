//! A mistake in the tables, or the wrong database, destroys nothing.

use super::{
    database::{Database, Kind},
    rules::{ROWS, loaded, wait_for_log},
    tracker::{FILE, READ, TABLES, Tracker},
};
use serde_json::{Value, json};

/// Charter keeps the grants, because this file has no query for them.
fn without_grants() -> &'static str {
    FILE.split("grants:").next().unwrap()
}

async fn all_answers(tracker: &Tracker) -> Vec<bool> {
    let mut answers = Vec::new();
    for (user, task) in [1, 2, 3].into_iter().flat_map(|user| [11, 12, 21].map(|task| (user, task))) {
        answers.push(tracker.can(user, task).await);
    }
    answers
}

async fn identities(tracker: &Tracker) -> [Value; 3] {
    let user = tracker.application.get("/api/v1/users/3").await.unwrap().body;
    [user, tracker.object("team/1").await.unwrap(), tracker.object("task/12").await.unwrap()]
        .map(|it| it["id"].clone())
}

const HIDE: &str =
    "CREATE TABLE hidden AS SELECT * FROM people WHERE id = 3; DELETE FROM people WHERE id = 3;
    DELETE FROM teams WHERE id = 1";
const SHOW: &str = "INSERT INTO people SELECT * FROM hidden; INSERT INTO teams VALUES (1)";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hidden_rows_return_with_what_the_tables_say() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let before = (all_answers(&tracker).await, identities(&tracker).await);

    tracker.database.run(HIDE).await;
    tracker.sync_with_exit(1);
    assert!(!tracker.can(1, 11).await && !tracker.can(3, 21).await && tracker.can(2, 21).await);
    tracker.database.run(SHOW).await;
    tracker.sync();

    assert_eq!((all_answers(&tracker).await, identities(&tracker).await), before);
    assert_eq!(tracker.differences(), "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn allows_that_no_table_states_return_only_with_a_confirmation_and_denies_stay() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.set_file(without_grants());
    let deny =
        json!({"grant": {"subject": "user:3", "permissions": [READ], "effect": "deny", "scope": "task:11"}});
    let allow = json!({"grant": {"subject": "user:3", "role": "reader", "scope": "team:1"}});
    let changes = json!({"changes": [deny, allow]});
    tracker.application.post("/api/v1/changes", &changes).await.unwrap().expect(200).unwrap();
    let before = all_answers(&tracker).await;

    tracker.database.run(HIDE).await;
    tracker.sync_with_exit(1);
    tracker.database.run(SHOW).await;
    assert!(tracker.sync_with_exit(0).contains("charter application confirm"));
    assert!(!tracker.can(1, 11).await && !tracker.can(3, 12).await);
    assert_eq!(tracker.confirm(&["--preview", "-o", "name"]), "team:1\nuser:3\n");

    // The share of the user 3 also waits for the user's own confirmation.
    tracker.confirm(&["team:1"]);
    assert!(tracker.can(1, 11).await && !tracker.can(3, 12).await);
    tracker.confirm(&["--yes"]);

    assert_eq!(all_answers(&tracker).await, before);
    assert_eq!(tracker.confirm(&["--preview", "-o", "name"]), "");
}

async fn other_database_is_refused_until_it_is_accepted(kind: Kind) {
    let mut tracker = loaded(kind).await;
    let before = tracker.version().await;
    let mut other = Database::start(kind).await;
    other.run(&format!("{TABLES}{ROWS} DELETE FROM shares")).await;
    tracker.address = Some(other.url());

    assert!(tracker.sync_with_exit(1).contains("--accept-database"));
    assert!(String::from_utf8_lossy(&tracker.run(&["--preview"]).stderr).contains("--accept-database"));
    let copy = tracker.follow(&[]);
    wait_for_log(&tracker, "--accept-database").await;
    drop(copy);
    assert_eq!(tracker.version().await, before);

    let is_accepted = async || tracker.run(&["--accept-database"]).status.success();
    charter_tests::eventually("the killed copy's lock is free", 30, is_accepted).await.unwrap();
    tracker.sync();
    assert!(!tracker.can(3, 12).await);
    tracker.address = None;
    assert!(tracker.sync_with_exit(1).contains("--accept-database"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn other_database_of_sqlite_is_refused() {
    other_database_is_refused_until_it_is_accepted(Kind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn other_database_of_postgres_is_refused() {
    other_database_is_refused_until_it_is_accepted(Kind::Postgres).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MySQL: make test SUITE=databases"]
async fn other_database_of_mysql_is_refused() {
    other_database_is_refused_until_it_is_accepted(Kind::MySql).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn earlier_copy_of_the_database_gives_no_revoked_access_back() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("copy.db");
    tracker.database.run(&format!("VACUUM INTO '{}'; DELETE FROM shares", copy.display())).await;
    tracker.sync();

    tracker.address = Some(format!("sqlite:{}", copy.display()));

    assert!(tracker.sync_with_exit(1).contains("--accept-database"));
    assert!(!tracker.can(3, 12).await);
}
