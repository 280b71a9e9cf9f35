//! Databases as providers run them: no superuser, a private certificate authority, and writes stopped on a full disk.

use crate::common::{Db, append, end_connections, wait_for};
use charter_store::{LogStore, causes};
use charter_store_postgres::{Access, PostgresStore};
use charter_test_services::Postgres;
use std::{
    fs,
    os::unix::fs::{MetadataExt, PermissionsExt, chown},
    path::PathBuf,
};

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
async fn private_certificate_authority_is_named_with_sslrootcert() {
    let postgres = Postgres::start().unwrap();
    let db = Db::on(postgres.database("charter").unwrap()).migrated().await;
    let folder = PathBuf::from(db.sql("SHOW data_directory"));
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    for (name, pem) in [("server.crt", made.cert.pem()), ("server.key", made.signing_key.serialize_pem())] {
        let path = folder.join(name);
        fs::write(&path, pem).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        chown(&path, Some(folder.metadata().unwrap().uid()), None).unwrap();
    }
    db.sql("ALTER SYSTEM SET ssl = on");
    db.sql("SELECT pg_reload_conf()");
    wait_for(&db, "SHOW ssl", "on").await;
    let url = format!("{}?sslmode=verify-full", db.database.server_url);

    let error = db.open_error(&url).await.to_string();

    assert!(error.contains("UnknownIssuer") && error.contains("`sslrootcert=FILE`"), "{error}");
    let url = format!("{url}&sslrootcert={}", folder.join("server.crt").display());
    let store = PostgresStore::open(&url.parse().unwrap(), db.folder.path(), Access::Server).await.unwrap();
    assert_eq!(append(&*store).await.unwrap(), 1);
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
