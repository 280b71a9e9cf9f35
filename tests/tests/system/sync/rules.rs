//! Each rule by which the command fails closed.

use super::{
    database::Kind,
    tracker::{FILE, READ, Tracker},
};
use charter_tests::{Caller, Metrics, eventually};
use serde_json::json;

/// User 1 reads team 1, and user 2 reads team 2. `task:12` is private and shared with user 3.
pub(super) const ROWS: &str = "
    INSERT INTO people VALUES (1, true, 'Ann'), (2, true, 'Bob'), (3, true, 'Cem');
    INSERT INTO teams VALUES (1), (2);
    INSERT INTO memberships VALUES (1, 1, true, false), (2, 2, true, false), (1, 3, false, true), (2, 3, false, false);
    INSERT INTO projects VALUES (1, 1, false), (2, 2, false);
    INSERT INTO tasks VALUES (11, 1, false, NULL), (12, 1, true, NULL), (21, 2, false, 3);
    INSERT INTO shares VALUES (12, 3);";

pub(super) async fn loaded(kind: Kind) -> Tracker {
    let mut tracker = Tracker::start(kind).await;
    tracker.database.run(ROWS).await;
    tracker.sync();
    tracker
}

pub(super) async fn mark(tracker: &mut Tracker, statements: &str, mark: &str) {
    tracker
        .database
        .run(&format!("BEGIN; {statements}; INSERT INTO charter_marks (changed) VALUES ({mark}); COMMIT"))
        .await;
    let is_done = eventually("the mark is gone", 60, async || tracker.database.mark_count().await == 0).await;
    assert!(is_done.is_ok(), "{}", tracker.log());
}

pub(super) async fn wait_for_log(tracker: &Tracker, text: &str) {
    let is_logged = eventually(text, 60, async || tracker.log().contains(text)).await;
    assert!(is_logged.is_ok(), "{text} is not in {}", tracker.log());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn preview_lists_the_differences_and_changes_nothing() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run("DELETE FROM shares; UPDATE tasks SET is_private = true WHERE id = 11").await;
    let before = tracker.version().await;

    assert_eq!(
        tracker.differences(),
        "object task:11\ngrant of [\"tracker.task.read\"] to user:3 on task:12"
    );

    assert_eq!(tracker.version().await, before);
    assert_eq!(tracker.sync(), "0 created, 1 changed, 1 removed.\n");
    assert_eq!(tracker.sync(), "Charter already equals the tables.\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wrong_file_gets_a_message_that_names_the_query_and_removes_nothing() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run("DELETE FROM shares").await;
    let before = tracker.version().await;
    let mistakes = [
        (
            "FROM blocks",
            "FROM bloks",
            "the query `grants[3]` is refused by the database: no such table: bloks",
        ),
        ("AS inherits", "AS inherit", "the query `objects.task` has the unknown column `inherit`"),
        (", id AS container FROM teams", " FROM teams", "the query `groups` lacks the column `container`"),
        ("NOT is_private", "NOT \"private\"", "the query `objects.task` is refused by the database"),
        (
            "SELECT id AS external_id FROM teams",
            "DELETE FROM teams RETURNING id AS external_id",
            "`customers`",
        ),
        ("  project:", "  porject:", "a type in `objects` is refused"),
        ("container_type: team", "container_type: task", "`task` is no container type"),
        ("container_type: team", "", "`customers` needs `container_type`"),
        ("groups: SELECT", "groups: # SELECT", "`groups` is empty"),
        ("groups:", "group:", "unknown field `group`"),
    ];
    for (right, wrong, message) in mistakes {
        assert!(FILE.contains(right), "{right}");
        tracker.set_file(&FILE.replace(right, wrong));
        let printed = tracker.sync_with_exit(2);
        assert!(printed.contains(message), "{printed}");
        // A query that the database refuses may be waiting for a migration, so `--follow` goes on.
        if !printed.contains("is refused by the database") {
            assert_eq!(tracker.run(&["--follow"]).status.code(), Some(2), "{wrong}");
        }
    }
    assert_eq!(tracker.version().await, before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn empty_database_removes_nothing() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let before = tracker.version().await;

    tracker.database.run("DELETE FROM teams").await;
    assert!(tracker.sync_with_exit(1).contains("the query `customers` returns no row"));
    tracker.database.run("DELETE FROM people").await;
    assert!(tracker.sync_with_exit(1).contains("the query `users` returns no row"));
    tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('team:1'), ('user:1')").await;
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "the query `users` returns no row").await;

    assert_eq!(tracker.version().await, before);
    assert_eq!(tracker.database.mark_count().await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn query_that_fails_for_one_customer_delays_no_other_customer() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let fails_in_team_1 =
        "FROM memberships WHERE is_reader AND json(CASE user_id WHEN 1 THEN '{' ELSE '1' END)";
    tracker.set_file(&FILE.replace("FROM memberships WHERE is_reader", fails_in_team_1));
    tracker
        .database
        .run("CREATE INDEX by_team ON memberships (team_id); DELETE FROM memberships WHERE user_id = 2")
        .await;

    let printed = tracker.sync_with_exit(1);

    assert!(printed.contains("the container `1`: the query `grants[0]` has failed"), "{printed}");
    assert!(tracker.can(1, 11).await && !tracker.can(2, 21).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_row_is_reported_and_stops_only_the_deletion_of_objects() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run("DELETE FROM tasks WHERE id = 11; DELETE FROM shares").await;
    tracker.database.run("INSERT INTO memberships VALUES (1, NULL, false, false)").await;
    tracker
        .database
        .run("UPDATE people SET name = 'A' || char(10) || 'nn', active = 'maybe' WHERE id = 2")
        .await;

    let printed = tracker.sync_with_exit(1);

    assert!(
        printed.contains("in the query `members[0]`, member ? of team:1: the column `user` is NULL"),
        "{printed}"
    );
    assert!(printed.contains("user 2: the column `active` is neither true nor false"), "{printed}");
    assert!(tracker.object("task/11").await.is_some());
    assert!(!tracker.can(3, 12).await && !tracker.can(2, 21).await);

    tracker
        .database
        .run("DELETE FROM memberships WHERE user_id IS NULL; UPDATE people SET name = '', active = 1")
        .await;
    tracker.sync();
    assert!(tracker.object("task/11").await.is_none() && tracker.can(2, 21).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_item_delays_no_other_item_and_keeps_no_former_owner() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run("UPDATE tasks SET owner_id = 99, is_private = true WHERE id = 21").await;
    tracker.database.run("DELETE FROM shares; INSERT INTO shares VALUES (12, 2), (12, 1)").await;

    let printed = tracker.sync_with_exit(1);

    assert!(printed.contains("object task:21: no user `99`"), "{printed}");
    assert!(printed.contains("to user:2 on task:12") && printed.contains("because of 2 faults"), "{printed}");
    assert!(tracker.can(1, 12).await && !tracker.can(3, 12).await);
    assert!(!tracker.can(3, 21).await && !tracker.can(2, 21).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn moved_object_keeps_its_identity_whichever_customer_is_marked() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let id = tracker.object("task/12").await.unwrap()["id"].clone();
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "everything was compared").await;

    mark(&mut tracker, "UPDATE projects SET team_id = 2 WHERE id = 1", "'team:1'").await;
    assert!(tracker.can(2, 11).await && !tracker.can(1, 11).await && tracker.can(3, 12).await);
    mark(&mut tracker, "UPDATE projects SET team_id = 1 WHERE id = 1; DELETE FROM shares", "'team:1'").await;
    assert!(tracker.can(1, 11).await && !tracker.can(2, 11).await && !tracker.can(3, 12).await);
    let leaves_deleted_team = "UPDATE projects SET team_id = 2; DELETE FROM teams WHERE id = 1";
    mark(&mut tracker, leaves_deleted_team, "'team:1'").await;

    assert!(tracker.can(2, 11).await && !tracker.can(1, 11).await);
    assert_eq!(tracker.object("task/12").await.unwrap()["id"], id);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reused_id_of_a_user_inherits_nothing() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "everything was compared").await;
    let delete =
        "DELETE FROM people WHERE id = 3; DELETE FROM memberships WHERE user_id = 3; DELETE FROM shares;
                  UPDATE tasks SET owner_id = NULL";
    let create = "INSERT INTO people VALUES (3, true, 'Dora')";
    let restore = "INSERT INTO memberships VALUES (1, 3, false, true); INSERT INTO shares VALUES (12, 3)";

    mark(&mut tracker, delete, "'user:3'").await;
    assert_eq!(
        tracker.application.get("/api/v1/grants?subject=user:3").await.unwrap().body["items"],
        json!([])
    );
    mark(&mut tracker, create, "'user:3'").await;
    assert!(!tracker.can(3, 12).await && !tracker.can(3, 21).await);

    // Charter never sees the user missing if one transaction deletes and creates them.
    mark(&mut tracker, restore, "'team:1'").await;
    assert!(tracker.can(3, 12).await);
    mark(&mut tracker, &format!("{delete}; {create}"), "'user:3'").await;
    assert!(!tracker.can(3, 12).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn user_whom_the_application_deleted_directly_returns_without_their_old_grants() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let removal = json!({"changes": [{"user": {"external_id": "1"}, "remove": true}]});
    tracker.application.post("/api/v1/changes", &removal).await.unwrap().expect(200).unwrap();
    tracker.database.run("DELETE FROM memberships WHERE user_id = 1").await;
    let before = tracker.version().await.unwrap();

    tracker.sync();

    let question = json!({"user": "1", "permission": READ, "object": "task:11"});
    let events = tracker.administrator.get("/api/v1/audit?limit=50").await.unwrap().body;
    let entries =
        events["items"].as_array().unwrap().iter().rev().filter(|it| it["offset"].as_u64() > Some(before));
    let types: Vec<&str> = entries.map(|it| it["type"].as_str().unwrap()).collect();
    let place =
        |name: &str| types.iter().position(|it| it.ends_with(name)).unwrap_or_else(|| panic!("{types:?}"));
    assert!(place("grant.revoked") < place("user.reactivated"), "{types:?}");
    assert_eq!(tracker.application.post("/api/v1/check", &question).await.unwrap().body["allowed"], false);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_one_copy_works_and_its_metrics_show_delay_and_refusals() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let address = format!("127.0.0.1:{}", charter_test_services::free_port().unwrap());
    let first = tracker.follow(&["--metrics-listen", &address]);
    wait_for_log(&tracker, "everything was compared").await;
    let _second = tracker.follow(&[]);
    wait_for_log(&tracker, "another copy has the lock").await;
    assert!(tracker.sync_with_exit(1).contains("another copy"));

    mark(&mut tracker, "INSERT INTO shares VALUES (12, 2), (12, 1)", "'team:1'").await;
    let scraper = Caller::new(&format!("http://{address}"), None);
    let has_refusal =
        async || Metrics::fetch(&scraper).await.unwrap().value("charter_sync_refusals") == Some(1.0);
    eventually("the refusal is counted", 30, has_refusal).await.unwrap();
    let metrics = Metrics::fetch(&scraper).await.unwrap();
    for name in ["charter_sync_leader", "charter_sync_delay_seconds_count", "charter_sync_repairs_total"] {
        assert_eq!(metrics.value(name), Some(1.0), "{name}");
    }

    drop(first);
    mark(&mut tracker, "DELETE FROM shares", "'team:1'").await;
    assert!(!tracker.can(3, 12).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn interval_repairs_a_change_without_a_mark() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.set_file(&format!("every: 1s\n{FILE}"));
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "everything was compared").await;

    tracker.database.run("DELETE FROM shares").await;

    eventually("the share ends", 60, async || !tracker.can(3, 12).await).await.unwrap();
    wait_for_log(&tracker, "has repaired the container `1` without a mark").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn file_without_containers_has_times_and_keeps_the_renewed_share() {
    let mut tracker = Tracker::start(Kind::Sqlite).await;
    tracker.database.run(ROWS).await;
    tracker.set_file(
        "users: SELECT id AS external_id FROM people
objects: {task: SELECT id AS external_id FROM tasks}
grants: >
  SELECT 'user:' || column1 AS subject, 'reader' AS role, 'task:11' AS scope, column2 AS expires_at
  FROM (VALUES (1, '2999-01-01 10:00:00'), (1, '2001-01-01 10:00:00'), (2, '2001-01-01'), (3, NULL))",
    );

    tracker.sync();

    assert_eq!(
        [tracker.can(1, 11).await, tracker.can(2, 11).await, tracker.can(3, 11).await],
        [true, false, true]
    );
    assert_eq!(tracker.differences(), "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn customer_with_thousands_of_rows_is_loaded_and_shut_out() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let numbers = "WITH RECURSIVE n(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM n WHERE i < 1300)";
    tracker
        .database
        .run(&format!(
            "{numbers} INSERT INTO tasks SELECT i, 1, true, 3 FROM n;
         INSERT INTO shares SELECT id, 1 FROM tasks WHERE id >= 100"
        ))
        .await;
    assert_eq!(tracker.sync(), "2402 created, 0 changed, 0 removed.\n");

    tracker.database.run("DELETE FROM people WHERE id = 3; DELETE FROM teams WHERE id = 1").await;
    tracker.database.run("DELETE FROM memberships WHERE user_id = 3 OR team_id = 1").await;
    tracker.database.run("DELETE FROM projects WHERE team_id = 1; UPDATE tasks SET owner_id = NULL").await;
    tracker.sync();

    assert!(!tracker.can(1, 100).await && tracker.object("task/100").await.is_some());
    assert_eq!(tracker.differences(), "");
}

/// Customers whose text keys differ only in case, a mark that is hostile, and a mark that no integer column can have.
async fn keys_are_exact(kind: Kind, key_type: &str) {
    let mut tracker = loaded(kind).await;
    tracker.database.run(&format!("CREATE TABLE companies (id {key_type}, user_id integer)")).await;
    tracker.database.run("INSERT INTO companies VALUES ('acme', 1), ('Acme', 2), ('o''brien', 3)").await;
    let copy = tracker.follow(&[]);
    mark(&mut tracker, "DELETE FROM shares WHERE user_id = 0", r"'team:acme'' OR 1=1 --'").await;
    drop(copy);
    tracker.set_file(
        "container_type: team
customers: SELECT id AS external_id FROM companies
members: SELECT user_id AS \"user\", id AS container FROM companies",
    );

    let is_free = async || tracker.run(&[]).status.success();
    eventually("the killed copy's lock is free", 30, is_free).await.unwrap();

    for (company, user) in [("acme", "Ann"), ("Acme", "Bob"), ("o'brien", "Cem")] {
        let members = tracker
            .application
            .get(&format!("/api/v1/groups/team:{company}%2Fmembers/members"))
            .await
            .unwrap();
        let names: Vec<_> =
            members.body["items"].as_array().unwrap().iter().map(|it| &it["display_name"]).collect();
        assert_eq!(names, [user], "{company}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keys_are_exact_in_sqlite() {
    keys_are_exact(Kind::Sqlite, "text COLLATE NOCASE").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MySQL: make test SUITE=databases"]
async fn keys_are_exact_in_mysql() {
    keys_are_exact(Kind::MySql, "varchar(20) COLLATE utf8mb4_general_ci").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn keys_are_exact_in_postgres() {
    keys_are_exact(Kind::Postgres, "varchar(20)").await;
}
