//! Servers that a whole test run shares, so that tests don't have to wait for their own.

use crate::{Nats, Postgres};
use std::sync::{Mutex, PoisonError};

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

/// Returns the URL of the test run's NATS server. Without `CHARTER_TEST_NATS_URL` it starts a server that ends with
/// this process.
///
/// # Errors
/// As [`Nats::start`].
pub fn shared_nats() -> anyhow::Result<String> {
    static SERVER: Mutex<Option<Nats>> = Mutex::new(None);
    named_or(NATS_VARIABLE, &SERVER, Nats::start, Nats::url)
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
