//! A server's network link to PostgreSQL, which can fail at the commit of an append.

use charter_test_services::Proxy;

/// Only the connection that appends to the log sends this.
const LOCKS_THE_HEAD: &[u8] = b"log.log_head WHERE one FOR";
const COMMIT: &[u8] = b"COMMIT\0";
const ROLLBACK: &[u8] = b"ROLLBACK\0";
/// The message that executes a prepared statement. Outside a transaction, that is a conditional append.
const BIND: &[u8] = b"B";

/// Starts a link to a port on loopback.
///
/// # Errors
/// Fails if no port is free.
pub async fn start_link(port: u16) -> anyhow::Result<Proxy> {
    let mut appends = false;
    let mut is_in_transaction = false;
    let commits_an_append = move |request: &[u8]| {
        if request.starts_with(b"Q") && contains(request, LOCKS_THE_HEAD) {
            appends = true;
            is_in_transaction = true;
        } else if request.ends_with(COMMIT) || request.ends_with(ROLLBACK) {
            is_in_transaction = false;
        }
        appends && (request.ends_with(COMMIT) || (!is_in_transaction && request.starts_with(BIND)))
    };
    Proxy::start(&format!("127.0.0.1:{port}"), commits_an_append).await
}

fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}
