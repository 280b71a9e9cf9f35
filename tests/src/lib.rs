//! Support for the end-to-end tests: installations on either database, server processes on free loopback ports, API
//! callers, a load of commands, and readers of the log and of the stream.
//!
//! This crate uses the product only as its users do: through its binary, its HTTP API and its stream. The log that it
//! reads back is verified with the product's own hash chain and policy.

mod access_index;
mod caller;
mod clock;
mod fleet;
mod installation;
mod link;
mod load;
mod log;
mod metrics;
mod provider;
mod server;
mod stream;
mod tools;

pub use access_index::{AccessIndex, RowIds};
pub use caller::{Caller, Response};
pub use clock::SettableClock;
pub use fleet::Fleet;
pub use installation::{DatabaseKind, Installation, binary, companion};
pub use link::start_link;
pub use load::{Load, LoadTasks, Urls};
pub use log::{Log, server_state_digest};
pub use metrics::Metrics;
pub use provider::{Browser, CLIENT_SECRET, Page, Provider, server_and_provider};
pub use server::{ADMIN, PASSWORD, Server};
pub use stream::Stream;
pub use tools::{Background, documented_file, python, schemathesis, scim_check, wrong_clock};

use anyhow::bail;
use std::time::{Duration, Instant};

/// Polls a condition until it holds.
///
/// # Errors
/// Fails if it does not hold within `seconds_max`. The error names the condition by `what`.
pub async fn eventually(
    what: &str,
    seconds_max: u64,
    mut condition: impl AsyncFnMut() -> bool,
) -> anyhow::Result<()> {
    let deadline = Instant::now() + Duration::from_secs(seconds_max);
    let mut pause = Duration::from_millis(20);
    while !condition().await {
        if Instant::now() >= deadline {
            bail!("not within {seconds_max} s: {what}");
        }
        tokio::time::sleep(pause).await;
        // A long wait must not take the processor from what it waits for.
        pause = pause.mul_f32(1.1).min(Duration::from_millis(150));
    }
    Ok(())
}

/// Turns an `async fn name(installation: Installation)` into a test on each database: `name::on_sqlite` and
/// `name::on_postgres`. The test on PostgreSQL belongs to the suite `databases`.
///
/// Before the names, `ignore = "REASON"` gives both tests to the suite that the reason names, and
/// `ignore_on_sqlite = "REASON"` does that only for the test on SQLite.
#[macro_export]
macro_rules! on_both_databases {
    (ignore = $reason:literal, $($name:ident),+ $(,)?) => {
        $($crate::on_both_databases!(@tests $name, $reason, $reason);)+
    };
    (ignore_on_sqlite = $reason:literal, $($name:ident),+ $(,)?) => {
        $($crate::on_both_databases!(@tests $name, "needs PostgreSQL: make test SUITE=databases", $reason);)+
    };
    ($($name:ident),+ $(,)?) => {
        $($crate::on_both_databases!(@tests $name, "needs PostgreSQL: make test SUITE=databases");)+
    };
    (@tests $name:ident, $reason_on_postgres:literal $(, $reason_on_sqlite:literal)?) => {
        mod $name {
            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            $(#[ignore = $reason_on_sqlite])?
            async fn on_sqlite() {
                super::$name($crate::Installation::new($crate::DatabaseKind::Sqlite).unwrap()).await;
            }

            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            #[ignore = $reason_on_postgres]
            async fn on_postgres() {
                super::$name($crate::Installation::new($crate::DatabaseKind::Postgres).unwrap()).await;
            }
        }
    };
}
