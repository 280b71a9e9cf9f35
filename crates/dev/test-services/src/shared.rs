//! Servers that a whole test run shares, so that tests don't have to wait for their own.

use crate::{Database, Postgres};
use std::sync::{
    Mutex, PoisonError,
    atomic::{AtomicU32, Ordering},
};

/// The variable with the superuser's URL of the test run's PostgreSQL server.
pub(crate) const POSTGRES_VARIABLE: &str = "CHARTER_TEST_POSTGRES_URL";
/// The variable with the URL of the test run's NATS server.
pub(crate) const NATS_VARIABLE: &str = "CHARTER_TEST_NATS_URL";

/// Returns the superuser's URL of the test run's PostgreSQL server. Without `CHARTER_TEST_POSTGRES_URL` it starts a
/// server that ends with this process.
///
/// # Errors
/// As [`Postgres::start`].
pub fn shared_postgres() -> anyhow::Result<String> {
    static SERVER: Mutex<Option<Postgres>> = Mutex::new(None);
    named_or(POSTGRES_VARIABLE, &SERVER, Postgres::start, Postgres::admin_url)
}

impl Database {
    /// Creates a new database on the server that the test run shares.
    ///
    /// # Errors
    /// As [`shared_postgres`] and [`Database::make`].
    pub fn fresh(prefix: &str) -> anyhow::Result<Self> {
        static COUNTER: AtomicU32 = AtomicU32::new(0);
        let number = COUNTER.fetch_add(1, Ordering::Relaxed);
        // Process ids are reused in a long test run, so the time is added.
        let micros =
            std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH)?.as_micros() % 1_000_000_000;
        Self::make(&shared_postgres()?, &format!("{prefix}_{}_{micros}_{number}", std::process::id()))
    }
}

/// Returns the URL in a variable, or starts a server. The server is held in a static, which is never dropped, so the
/// watchdog ends it.
fn named_or<T>(
    variable: &str,
    slot: &Mutex<Option<T>>,
    start: impl FnOnce() -> anyhow::Result<T>,
    url: impl FnOnce(&T) -> String,
) -> anyhow::Result<String> {
    if let Some(named) = std::env::var(variable).ok().filter(|text| !text.is_empty()) {
        return Ok(named);
    }
    let mut slot = slot.lock().unwrap_or_else(PoisonError::into_inner);
    let server = match slot.take() {
        Some(server) => server,
        None => start()?,
    };
    Ok(url(slot.insert(server)))
}
