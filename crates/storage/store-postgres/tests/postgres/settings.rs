//! The sessions set what they depend on, whatever the operator has set for the role or the whole server.

use crate::common::{Db, append, fill, scan, wait_for};
use charter_store_postgres::migrate;
use charter_test_services::Postgres;

const SETTINGS: [&str; 3] = ["synchronous_commit", "default_transaction_isolation", "idle_session_timeout"];

/// Lets the database note the settings of the session that moves the head.
fn watch_writer(db: &Db) {
    let values = SETTINGS.map(|name| format!("current_setting('{name}')")).join(", ");
    db.sql(&format!(
        "CREATE TABLE public.seen AS SELECT '' AS settings; \
         CREATE FUNCTION log.note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN \
         UPDATE public.seen SET settings = concat_ws(', ', {values}); RETURN NEW; END $$; \
         CREATE TRIGGER note BEFORE UPDATE ON log.log_head FOR EACH ROW EXECUTE FUNCTION log.note()"
    ));
}

fn settings_of_writer(db: &Db) -> String {
    db.sql("SELECT settings FROM public.seen")
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn writer_waits_for_disk_and_standbys_whatever_its_role_says() {
    let db = Db::fresh().await;
    watch_writer(&db);
    let role = &db.database.server_role;
    db.sql(&format!(
        "ALTER ROLE {role} SET default_transaction_isolation = serializable; \
         ALTER ROLE {role} SET idle_session_timeout = '1h'"
    ));
    for (of_role, expected) in [
        ("off", "on"),
        ("local", "on"),
        ("remote_write", "on"),
        ("on", "on"),
        ("remote_apply", "remote_apply"),
    ] {
        db.sql(&format!("ALTER ROLE {role} SET synchronous_commit = {of_role}"));
        let store = db.server().await;

        append(&*store).await.unwrap();

        assert_eq!(settings_of_writer(&db), format!("{expected}, read committed, 0"), "{of_role}");
        store.close().await;
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn reload_of_the_configuration_does_not_weaken_a_running_writer() {
    let postgres = Postgres::start_durable().unwrap();
    let db = Db::on(postgres.database("charter").unwrap()).migrated().await;
    watch_writer(&db);
    assert_eq!(db.sql("SHOW synchronous_commit"), "on");
    let store = db.server().await;
    append(&*store).await.unwrap();

    db.sql("ALTER SYSTEM SET synchronous_commit = off");
    db.sql("SELECT pg_reload_conf()");
    wait_for(&db, "SHOW synchronous_commit", "off").await;

    append(&*store).await.unwrap();
    assert_eq!(settings_of_writer(&db), "on, read committed, 0");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn log_is_intact_in_a_database_with_unusual_formats() {
    let db = Db::empty();
    for setting in [
        "bytea_output = escape",
        "standard_conforming_strings = off",
        "quote_all_identifiers = on",
        "DateStyle = German",
        "client_encoding = LATIN1",
    ] {
        db.sql(&format!("ALTER DATABASE {} SET {setting}", db.database.name));
    }
    migrate(&db.owner_url(), Some(&db.database.server_role)).await.unwrap();

    fill(&*db.server().await, 5).await;

    assert_eq!(append(&*db.server().await).await.unwrap(), 6);
    assert_eq!(scan(&*db.reader().await).await.unwrap().events, 6);
}
