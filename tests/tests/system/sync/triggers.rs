//! The triggers that the command installs mark every change that matters, and no other.

use super::{
    database::Kind,
    rules::{loaded, wait_for_log},
    tracker::{FILE, LISTED_TABLES, Tracker},
};
use charter_tests::{Caller, Metrics, eventually};

async fn commit(tracker: &mut Tracker, statements: &str) {
    tracker.database.run(statements).await;
    let is_done =
        eventually("the marks are gone", 60, async || tracker.database.mark_count().await == 0).await;
    assert!(is_done.is_ok(), "{}", tracker.log());
}

async fn triggers_follow_changes_and_their_loss_is_noticed(kind: Kind) {
    let mut tracker = loaded(kind).await;
    tracker.set_file(&format!("{FILE}{LISTED_TABLES}"));
    let refused = tracker.run(&["--follow"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("`--install-triggers`"), "{refused:?}");
    // The printed statements are a migration, and installing them again changes nothing.
    let printed = String::from_utf8(tracker.run(&["--install-triggers", "--preview"]).stdout).unwrap();
    tracker.database.run(&printed).await;
    tracker.install_triggers();
    tracker.database.run("DELETE FROM charter_marks; ALTER TABLE people ADD seen integer").await;
    tracker.database.run("UPDATE people SET seen = 1, active = active").await;
    assert_eq!(tracker.database.mark_count().await, 0);
    let address = format!("127.0.0.1:{}", charter_test_services::free_port().unwrap());
    let _copy = tracker.follow(&["--metrics-listen", &address]);
    wait_for_log(&tracker, "everything was compared").await;

    commit(&mut tracker, "UPDATE projects SET team_id = 2 WHERE id = 1").await;
    assert!(tracker.can(2, 11).await && !tracker.can(1, 11).await);
    commit(&mut tracker, "INSERT INTO blocks VALUES (1, 2)").await;
    assert!(!tracker.can(2, 11).await && tracker.can(2, 21).await);
    commit(&mut tracker, "UPDATE people SET active = false WHERE id = 2").await;
    assert!(!tracker.can(2, 21).await && tracker.can(3, 12).await);
    commit(&mut tracker, if kind == Kind::Postgres { "TRUNCATE shares" } else { "DELETE FROM shares" }).await;
    assert!(!tracker.can(3, 12).await && tracker.can(3, 21).await);

    let drop_trigger = match kind {
        Kind::Postgres => "ALTER TABLE tasks DISABLE TRIGGER charter_marks_tasks_rows",
        Kind::MySql | Kind::MariaDb | Kind::Sqlite => "DROP TRIGGER charter_marks_tasks_update",
    };
    tracker.database.run(&format!("{drop_trigger}; UPDATE tasks SET owner_id = NULL")).await;
    eventually("a pass finds the change", 60, async || !tracker.can(3, 21).await).await.unwrap();
    let metrics = Metrics::fetch(&Caller::new(&format!("http://{address}"), None)).await.unwrap();
    assert_eq!(metrics.value("charter_sync_tables_without_triggers"), Some(1.0));
    assert!(tracker.log().contains("the triggers on `tasks` are missing"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn triggers_of_sqlite() {
    triggers_follow_changes_and_their_loss_is_noticed(Kind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn triggers_of_postgres() {
    triggers_follow_changes_and_their_loss_is_noticed(Kind::Postgres).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MySQL: make test SUITE=databases"]
async fn triggers_of_mysql() {
    triggers_follow_changes_and_their_loss_is_noticed(Kind::MySql).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn users_row_marks_the_containers_in_which_it_gives_access() {
    let mut tracker = loaded(Kind::Sqlite).await;
    tracker.database.run("ALTER TABLE people ADD is_superuser boolean").await;
    let superusers = "FROM people p, teams t WHERE is_superuser";
    let members = format!("members:\n  - SELECT p.id AS user, t.id AS container {superusers}");
    let grants =
        format!("  - SELECT 'user:' || p.id AS subject, 'reader' AS role, t.id AS container {superusers}");
    let people = "container: SELECT id FROM teams WHERE row.is_superuser, columns: [is_superuser, active";
    let tables = LISTED_TABLES.replace("columns: [active", people);
    tracker.set_file(&format!("{}{grants}{tables}", FILE.replace("members:", &members)));
    tracker.install_triggers();
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "everything was compared").await;

    commit(&mut tracker, "UPDATE people SET is_superuser = true WHERE id = 1").await;
    assert!(tracker.can(1, 21).await);
    commit(&mut tracker, "UPDATE people SET is_superuser = false").await;
    assert!(!tracker.can(1, 21).await && tracker.can(1, 11).await);
}

async fn mistakes_in_the_list_are_refused(kind: Kind) -> Tracker {
    let tracker = loaded(kind).await;
    for (right, wrong) in
        [("[active, name]", "[activ]"), ("id = row.project_id", "id = row.project"), ("teams:", "taems:")]
    {
        assert!(LISTED_TABLES.contains(right));
        tracker.set_file(&format!("{FILE}{}", LISTED_TABLES.replace(right, wrong)));
        let refused = tracker.run(&["--install-triggers"]);
        assert_eq!(refused.status.code(), Some(2), "{wrong}: {refused:?}");
    }
    tracker.set_file(&format!("{FILE}{}", LISTED_TABLES.replace("  teams:", "  # teams:")));
    assert!(
        tracker.sync_with_exit(2).contains("a query reads the table `teams`, which `tables` does not list")
    );
    tracker
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mistakes_in_the_list_are_refused_on_sqlite() {
    mistakes_in_the_list_are_refused(Kind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn installed_rights_suffice_and_the_application_needs_none_on_postgres() {
    let mut tracker = mistakes_in_the_list_are_refused(Kind::Postgres).await;
    tracker.set_file(&format!("{FILE}{LISTED_TABLES}"));
    let roles =
        "CREATE ROLE sync LOGIN PASSWORD 'secret'; CREATE ROLE app; GRANT SELECT, DELETE ON shares TO app";
    tracker.database.run(roles).await;
    assert!(tracker.run(&["--install-triggers=sync"]).status.success());
    tracker.address = Some(tracker.database.url_of("sync:secret"));
    let _copy = tracker.follow(&[]);
    wait_for_log(&tracker, "everything was compared").await;

    commit(&mut tracker, "ALTER TABLE shares ALTER user_id TYPE bigint").await;
    commit(&mut tracker, "SET ROLE app; DELETE FROM shares; RESET ROLE").await;

    assert!(!tracker.can(3, 12).await);
}
