//! The store in memory passes the conformance suite.

use charter_store::{MemoryStore, Store};
use charter_store_conformance as conformance;
use std::sync::Arc;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn memory_store_conforms() {
    conformance::run_all(|| async { Arc::new(MemoryStore::default()) as Arc<dyn Store> }).await;
}
