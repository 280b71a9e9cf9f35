//! Rows that Charter refuses or that contradict each other leave no access, and lose nothing.

use super::{
    database::Kind,
    rules::{loaded, wait_for_log},
    tracker::{FILE, READ, Tracker},
};
use charter_tests::eventually;
use serde_json::{Value, json};

async fn apply(tracker: &Tracker, changes: Value) {
    let body = json!({"changes": changes});
    tracker.application.post("/api/v1/changes", &body).await.unwrap().expect(200).unwrap();
}

fn with_deny(columns: &str) -> String {
    format!("{FILE}  - SELECT 'deny' AS effect, 1 AS container, {columns}\n")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn preview_refuses_an_unknown_role_or_permission_as_the_run_does() {
    let tracker = loaded(Kind::Sqlite).await;
    let warnings = |options: &[&str]| {
        let output = tracker.run(options);
        assert_eq!(output.status.code(), Some(1), "{options:?}");
        let errors = String::from_utf8(output.stderr).unwrap();
        errors.lines().filter(|line| line.starts_with("warning: ")).map(str::to_owned).collect::<Vec<_>>()
    };
    for columns in [
        "'auditor' AS role",
        "'tracker.task.export' AS permissions",
        "'tracker.task.export' AS permissions, 'deny' AS effect",
    ] {
        tracker.set_file(&format!("{FILE}  - SELECT 'user:1' AS subject, 1 AS container, {columns}\n"));

        let foreseen = warnings(&["--preview"]);

        assert_eq!(foreseen.len(), 1, "{columns}: {foreseen:?}");
        assert!(warnings(&[]).contains(&foreseen[0]), "{columns}: {foreseen:?}");
    }
    let of_the_platform = "'user:1' AS subject, 1 AS container, 'core.user.create' AS permissions";
    tracker.set_file(&format!("{FILE}  - SELECT {of_the_platform}\n"));
    assert_eq!(warnings(&["--preview"]).len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deny_holds_although_its_edited_row_is_refused() {
    let tracker = loaded(Kind::Sqlite).await;
    let deny = format!("'user:1' AS subject, '{READ}' AS permissions");
    tracker.set_file(&with_deny(&deny));
    tracker.sync();

    for edited in [deny.replace("user:1", "user:99"), deny.replace(READ, "tracker.task.export")] {
        tracker.set_file(&with_deny(&edited));
        tracker.sync_with_exit(1);
        assert!(!tracker.can(1, 11).await, "{edited}");
    }

    tracker.set_file(&with_deny(&deny.replace(READ, "tracker.task.manage")));
    tracker.sync();
    assert!(tracker.can(1, 11).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_deny_applies_without_its_unknown_permission_or_invalid_time() {
    let tracker = loaded(Kind::Sqlite).await;
    let faulty = [
        format!("'{READ},tracker.task.export' AS permissions"),
        format!("'{READ}' AS permissions, 'soon' AS expires_at"),
    ];
    for columns in faulty {
        tracker.set_file(&with_deny(&format!("'user:1' AS subject, {columns}")));
        for _ in 0..2 {
            tracker.sync_with_exit(1);
            assert!(!tracker.can(1, 11).await, "{columns}");
        }
        tracker.set_file(FILE);
        tracker.sync();
        assert!(tracker.can(1, 11).await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deny_on_unregistered_object_makes_only_that_object_private() {
    let mut tracker = loaded(Kind::Sqlite).await;
    assert!(tracker.can_in_project(1, 77, 1).await);
    tracker
        .set_file(&with_deny(&format!("'user:1' AS subject, '{READ}' AS permissions, 'task:77' AS scope")));

    for _ in 0..2 {
        assert!(tracker.sync_with_exit(1).contains("on task:77: no row has this object"));
        assert!(!tracker.can_in_project(1, 77, 1).await);
        assert!(tracker.can_in_project(1, 78, 1).await && tracker.can(1, 11).await);
    }

    tracker.database.run("INSERT INTO tasks VALUES (77, 1, false, NULL)").await;
    tracker.sync();
    assert!(!tracker.can(1, 77).await);
    tracker.set_file(FILE);
    tracker.sync();
    assert!(tracker.can(1, 77).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deny_without_usable_scope_applies_to_its_container() {
    let tracker = loaded(Kind::Sqlite).await;
    // The query of projects has no column `inherits`.
    for scope in ["NULL", "'project:77'"] {
        let deny = format!("'user:1' AS subject, '{READ}' AS permissions, 'self_only' AS affects");
        tracker.set_file(&with_deny(&format!("{deny}, {scope} AS scope")));
        for _ in 0..2 {
            tracker.sync_with_exit(1);
            assert!(!tracker.can(1, 11).await, "{scope}");
        }
        tracker.set_file(FILE);
        tracker.sync();
        assert!(tracker.can(1, 11).await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deny_with_wrong_container_is_reported_and_moves_no_object() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run("INSERT INTO projects VALUES (7, 2, false)").await;
    tracker.database.run("INSERT INTO tasks VALUES (77, 7, false, NULL)").await;
    tracker.sync();
    tracker
        .set_file(&with_deny(&format!("'user:1' AS subject, '{READ}' AS permissions, 'task:77' AS scope")));

    assert!(tracker.sync_with_exit(1).contains("the row of this object has another `container`"));

    assert!(tracker.can(2, 77).await && !tracker.can(1, 77).await);
}

/// The project 1 moves to the team 2, whose reader is the user 2. The row of the deny keeps its earlier container.
async fn deny_stays_while_its_row_has_the_wrong_container(kind: Kind) {
    let mut tracker = loaded(kind).await;
    let deny = format!("'user:2' AS subject, '{READ}' AS permissions, 'task:' || 11 AS scope");
    tracker.set_file(&with_deny(&deny));
    tracker.sync();
    tracker.database.run("UPDATE projects SET team_id = 2 WHERE id = 1").await;
    tracker.sync_with_exit(1);

    // No team has the id 9, so no comparison of a container reads the row.
    for container in ["1", "9", "NULL"] {
        tracker.set_file(&with_deny(&deny).replace("1 AS container", &format!("{container} AS container")));
        assert!(tracker.sync_with_exit(1).contains("so no deny on the object is removed"), "{container}");
        assert!(!tracker.can(2, 11).await, "{container}");
    }

    tracker.set_file(&with_deny(&deny).replace("1 AS container", "2 AS container"));
    tracker.sync();
    assert!(!tracker.can(2, 11).await);
    tracker.set_file(FILE);
    tracker.sync();
    assert!(tracker.can(2, 11).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deny_stays_while_its_row_in_sqlite_has_the_wrong_container() {
    deny_stays_while_its_row_has_the_wrong_container(Kind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn deny_stays_while_its_row_in_postgres_has_the_wrong_container() {
    deny_stays_while_its_row_has_the_wrong_container(Kind::Postgres).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MySQL: make test SUITE=databases"]
async fn deny_stays_while_its_row_in_mysql_has_the_wrong_container() {
    deny_stays_while_its_row_has_the_wrong_container(Kind::MySql).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn denied_user_does_not_become_the_owner() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker
        .set_file(&with_deny(&format!("'user:1' AS subject, '{READ}' AS permissions, 'task:11' AS scope")));
    tracker.sync();
    tracker.database.run("UPDATE tasks SET owner_id = 1 WHERE id = 11").await;

    assert!(tracker.sync_with_exit(1).contains("object task:11: another row denies the owner"));

    assert!(!tracker.can(1, 11).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_who_leaves_with_their_project_keeps_their_share_in_it() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.set_file(FILE.split("grants:").next().unwrap());
    let moves = "UPDATE projects SET team_id = 2; DELETE FROM memberships WHERE team_id = 1 AND user_id = 3";
    tracker.database.run(moves).await;

    tracker.sync();

    assert!(tracker.can(3, 12).await && !tracker.can(1, 11).await);
    assert_eq!(tracker.differences(), "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn container_that_is_no_customer_and_has_no_row_is_removed() {
    let tracker = loaded(Kind::Sqlite).await;
    let written_directly = json!([
        {"object": {"type": "team", "external_id": "6", "parent": "folder:tracker"}},
        {"object": {"type": "task", "external_id": "60", "parent": "team:6"}},
        {"grant": {"subject": "user:1", "role": "reader", "scope": "team:6"}},
    ]);
    apply(&tracker, written_directly).await;
    assert!(tracker.can(1, 60).await && tracker.differences().contains("task:60"));

    tracker.sync();

    assert!(!tracker.can(1, 60).await && tracker.object("team/6").await.is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn object_whose_parent_is_missing_or_foreign_is_private_until_its_row_is_corrected() {
    let tracker = loaded(Kind::Sqlite).await;
    for parent in ["2", "99"] {
        let wrong = format!("'project:' || CASE t.id WHEN 11 THEN {parent} ELSE project_id END AS parent");
        tracker.set_file(&FILE.replace("'project:' || project_id AS parent", &wrong));
        assert!(tracker.sync_with_exit(1).contains("object task:11: no row with the same `container`"));
        assert!(!tracker.can(1, 11).await && !tracker.can(2, 11).await);

        tracker.set_file(FILE);
        tracker.sync();
        assert!(tracker.can(1, 11).await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_two_rows_for_one_object_the_private_row_counts() {
    let tracker = loaded(Kind::Sqlite).await;
    let twice =
        "FROM (SELECT * FROM tasks UNION SELECT id, project_id, true, owner_id FROM tasks) t JOIN projects p";
    tracker.set_file(&FILE.replace("FROM tasks t JOIN projects p", twice));
    for _ in 0..2 {
        assert!(tracker.sync_with_exit(1).contains("object task:11: another row has this id"));
        assert!(!tracker.can(1, 11).await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copy_whose_token_is_revoked_exits_and_leaves_its_marks() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let mut copy = tracker.follow(&[]);
    wait_for_log(&tracker, "everything was compared").await;
    tracker
        .administrator
        .post("/api/v1/users/tracker/suspend", &json!({}))
        .await
        .unwrap()
        .expect(200)
        .unwrap();

    tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('team:1')").await;

    eventually("the copy exits", 60, async || copy.0.try_wait().unwrap().is_some()).await.unwrap();
    assert_eq!(copy.0.wait().unwrap().code(), Some(4), "{}", tracker.log());
    assert!(tracker.database.mark_count().await > 0);
}
