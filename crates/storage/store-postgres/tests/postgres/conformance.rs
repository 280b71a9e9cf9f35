//! The PostgreSQL store passes the conformance suite with the role of a server, and with the role of the owner.

use crate::common::Db;
use charter_store::Store;
use charter_store_conformance as conformance;
use charter_store_postgres::{Access, PostgresStore, migrate};
use std::sync::{Arc, Mutex};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn store_with_server_role_conforms() {
    let database = Mutex::new(None);
    conformance::run_all(|| async {
        let db = Db::fresh().await;
        let store = db.server().await;
        // This drops the database of the previous case.
        *database.lock().unwrap() = Some(db);
        store as Arc<dyn Store>
    })
    .await;
}

/// Long cases that test connections, not privileges.
const LONG: [&str; 4] = ["10,000", "64 writers", "a future cancelled", "1,000 random"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn store_with_owner_role_conforms() {
    for case in conformance::CASES
        .iter()
        .chain(conformance::TABLE_CASES)
        .filter(|case| !LONG.iter().any(|long| case.name.starts_with(long)))
    {
        let db = Db::empty();
        migrate(&db.owner_url(), None).await.unwrap();
        let store = PostgresStore::open(&db.owner_url(), db.folder.path(), Access::Server).await.unwrap();
        let done = tokio::spawn((case.run)(store)).await;
        done.unwrap_or_else(|error| panic!("{}: {error}", case.name));
    }
}
