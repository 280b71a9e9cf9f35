//! Databases as providers run them: no superuser, and writes stopped on a full disk.

use crate::common::{Db, append, end_connections, wait_for};
use charter_store::{LogStore, causes};
use charter_test_services::Postgres;

async fn set_read_only(db: &Db, value: &str) {
    let role = &db.database.server_role;
    db.sql(&format!("ALTER ROLE {role} SET default_transaction_read_only = {value}"));
    let now = db.sql("SELECT now()");
    end_connections(db);
    let earlier =
        format!("SELECT count(*) FROM pg_stat_activity WHERE usename = '{role}' AND backend_start < '{now}'");
    wait_for(db, &earlier, "0").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn read_only_database_gets_no_events_until_it_is_writable_again() {
    let db = Db::fresh().await;
    let store = db.server().await;
    append(&*store).await.unwrap();

    set_read_only(&db, "on").await;

    let error = causes(&append(&*store).await.unwrap_err()).to_string();
    assert!(error.contains("read-only: its disk may be nearly full"), "{error}");
    assert_eq!(store.head().await.unwrap().offset.get(), 1);
    set_read_only(&db, "off").await;
    assert_eq!(append(&*store).await.unwrap(), 2);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn documented_setup_needs_no_superuser() {
    let postgres = Postgres::start().unwrap();
    postgres.sql("CREATE ROLE customer LOGIN CREATEDB CREATEROLE PASSWORD 'p'").unwrap();
    let url = format!("postgres://customer:p@{}", postgres.admin_url().rsplit_once('@').unwrap().1);
    let manual = include_str!("../../../../../docs/operate/postgresql.md");
    for statement in manual.split_once("```sql\n").unwrap().1.lines().take_while(|line| *line != "```") {
        crate::common::run_as(&url, statement).await.unwrap();
    }
    let may_connect = "SELECT has_database_privilege('charter_server', 'charter', 'CONNECT')";
    assert_eq!(postgres.sql(may_connect).unwrap(), "t");
}
