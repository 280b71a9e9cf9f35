//! A failover: the name of the database leads to a standby for a while. Its data may be old, so no server uses it.

use crate::{
    common::{Db, append, scan},
    proxy::{host_and_port, proxy_to},
};
use charter_store::{LogStore, ServerStore, StoreError};
use charter_store_postgres::{Access, PostgresStore};
use charter_test_services::{Postgres, PostgresSettings};
use std::{fs, path::Path, process::Command, time::Duration};

/// Starts a standby of a server.
fn standby_of(primary: &Postgres, folder: &Path) -> Postgres {
    let (server, password) = {
        let url = primary.admin_url();
        let (user, server) = url.rsplit_once('@').unwrap();
        (server.split('/').next().unwrap().to_owned(), user.rsplit_once(':').unwrap().1.to_owned())
    };
    let (host, port) = server.split_once(':').unwrap();
    let made = Command::new(primary.program_path("pg_basebackup"))
        .args(["--pgdata", &folder.join("data").display().to_string()])
        .args(["--write-recovery-conf", "--checkpoint=fast", "--no-sync", "--username=admin"])
        .args(["--host", host, "--port", port])
        .env("PGPASSWORD", &password)
        .output()
        .unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    fs::write(folder.join("password"), password).unwrap();
    // The server may run as another system user than this test.
    let owner = fs::metadata(folder).map(|folder| std::os::unix::fs::MetadataExt::uid(&folder)).unwrap();
    if owner == 0 {
        let owned = Command::new("chown").args(["-R", "65534:65534"]).arg(folder).status().unwrap();
        assert!(owned.success());
    }
    let settings =
        PostgresSettings { folder: Some(folder.to_owned()), durable: false, ..PostgresSettings::default() };
    Postgres::start_with(&settings).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn standby_in_place_of_the_primary_is_refused() {
    let primary = Postgres::start().unwrap();
    let db = Db::on(primary.database("charter").unwrap()).migrated().await;
    let (proxy, url) = proxy_to(&db.database.server_url).await;
    let store = PostgresStore::open(&url.parse().unwrap(), db.folder.path(), Access::Server).await.unwrap();
    append(&*store).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    fs::set_permissions(folder.path(), std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    let standby = standby_of(&primary, &folder.path().join("kept"));
    append(&*store).await.unwrap();

    proxy.redirect(host_and_port(&standby.admin_url()));
    proxy.disconnect();

    let unavailable = |error: StoreError| assert!(matches!(error, StoreError::Unavailable { .. }), "{error}");
    unavailable(store.poll().await.unwrap_err());
    unavailable(store.head().await.unwrap_err());
    unavailable(append(&*store).await.unwrap_err());
    unavailable(store.acquire_leadership(charter_store::Task::Publish).await.map(drop).unwrap_err());
    let error = db.open_error(&url).await;
    assert!(error.to_string().contains("standby"), "{error}");
    // A tool may read old data.
    let tool = PostgresStore::open(&url.parse().unwrap(), db.folder.path(), Access::ReadOnly).await.unwrap();
    let replayed = async {
        while tool.head().await.unwrap().offset.get() < 2 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), replayed).await.unwrap();
    tool.close().await;

    standby.sql("SELECT pg_promote()").unwrap();

    assert_eq!(append(&*store).await.unwrap(), 3);
    assert_eq!(store.poll().await.unwrap().head.offset.get(), 3);
    assert_eq!(scan(&*store).await.unwrap().events, 3);
}
