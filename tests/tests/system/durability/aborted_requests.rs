//! Clients that disconnect at any time of a request leave no open transaction and no gap in the log, and no
//! acknowledged command is lost.

use charter_testkit::short_or_full;
use charter_tests::{Caller, Installation, Log, Server, eventually, on_both_databases};
use serde_json::json;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

const CALLERS: usize = 64;
/// The test proves something only if at least so many commands are acknowledged, and so many aborted ones are carried
/// out.
const COMMANDS_OF_EACH_KIND_MIN: usize = 100;
const RESPONSE_BYTES_MAX: usize = 16 * 1024;

type Acknowledged = Arc<Mutex<BTreeMap<String, u64>>>;

/// When a client disconnects.
enum Disconnect {
    /// After so many bytes of the request.
    WithinRequest(usize),
    /// This long after the whole request was sent.
    AfterRequest(Duration),
    /// After the first byte of the response.
    WithinResponse,
    /// After the whole response.
    AfterResponse,
}

/// Chooses one of the kinds for each request, the same in every run.
fn choose_disconnect(number: usize, request: &str) -> Disconnect {
    let spread = number.wrapping_mul(7_919);
    match number % 8 {
        0 | 1 => Disconnect::WithinRequest(spread % request.len()),
        2 => Disconnect::AfterRequest(Duration::ZERO),
        3 | 4 => Disconnect::AfterRequest(Duration::from_micros((spread % 20_000) as u64)),
        5 | 6 => Disconnect::WithinResponse,
        _ => Disconnect::AfterResponse,
    }
}

/// Sends a command over a separate connection and disconnects at the given time. Returns the version that the
/// response carried, if it was read.
async fn send(address: &str, request: &str, disconnect: Disconnect) -> std::io::Result<Option<u64>> {
    let mut connection = TcpStream::connect(address).await?;
    if let Disconnect::WithinRequest(bytes) = disconnect {
        connection.write_all(&request.as_bytes()[..bytes]).await?;
        return Ok(None);
    }
    connection.write_all(request.as_bytes()).await?;
    match disconnect {
        Disconnect::AfterRequest(time) => {
            tokio::time::sleep(time).await;
            Ok(None)
        }
        Disconnect::WithinResponse => connection.read_u8().await.map(|_| None),
        _ => {
            let mut response = Vec::new();
            connection.take(RESPONSE_BYTES_MAX as u64).read_to_end(&mut response).await?;
            Ok(version_of(&String::from_utf8_lossy(&response)))
        }
    }
}

fn version_of(response: &str) -> Option<u64> {
    if !response.starts_with("HTTP/1.1 201") {
        return None;
    }
    let headers = response.lines().filter_map(|line| line.split_once(": "));
    let mut versions = headers.filter(|(name, _)| name.eq_ignore_ascii_case("policy-version"));
    versions.next()?.1.trim().parse().ok()
}

/// Sends the requests of one caller, which are distributed evenly over all callers.
async fn send_and_abort(caller: usize, admin: Caller, acknowledged: Acknowledged) {
    let address = admin.url().trim_start_matches("http://").to_owned();
    for number in (caller..short_or_full(2_000, 10_000)).step_by(CALLERS) {
        let name = format!("a{number}");
        let body = json!({"slug": name, "name": name}).to_string();
        let request = format!(
            "POST /api/v1/groups HTTP/1.1\r\nHost: {address}\r\nAuthorization: Bearer {}\r\n\
             Content-Type: application/json\r\nX-Reason: {name}\r\nConnection: close\r\n\
             Content-Length: {}\r\n\r\n{body}",
            admin.secret().unwrap(),
            body.len(),
        );
        // A busy server may refuse or close the connection. This aborts the request too.
        if let Ok(Some(version)) = send(&address, &request, choose_disconnect(number, &request)).await {
            acknowledged.lock().unwrap().insert(name, version);
        }
    }
}

/// The number of the servers' database sessions with an open transaction.
fn open_transactions(installation: &Installation) -> String {
    let database = installation.database().unwrap();
    let open = format!(
        "SELECT count(*) FROM pg_stat_activity WHERE usename = '{}' AND state LIKE 'idle in transaction%'",
        database.server_role
    );
    database.sql(&open).unwrap()
}

/// The offset of the last event of each command in the log, by the reason of the command.
fn commands_in_log(log: &Log) -> BTreeMap<String, u64> {
    let ends = log.events.iter().map(|(event, _)| (event.command.reason.clone(), event.offset.get()));
    ends.filter_map(|(reason, offset)| Some((reason?, offset))).collect()
}

async fn aborted_requests_leave_healthy_server_and_valid_log(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let acknowledged = Acknowledged::default();
    let callers: Vec<_> = (0..CALLERS)
        .map(|caller| tokio::spawn(send_and_abort(caller, admin.clone(), Arc::clone(&acknowledged))))
        .collect();
    for caller in callers {
        caller.await.unwrap();
    }

    server.wait_for_readiness(true, 10).await.unwrap();
    let last = admin.post("/api/v1/groups", &json!({"slug": "last", "name": "last"})).await.unwrap();
    let last = last.expect(201).unwrap().version.unwrap();
    if installation.database().is_ok() {
        eventually("no transaction is open", 10, async || open_transactions(&installation) == "0")
            .await
            .unwrap();
    }
    let log = Log::read(&admin, last).await.unwrap();
    let mut acknowledged = acknowledged.lock().unwrap().clone();
    assert!(acknowledged.len() >= COMMANDS_OF_EACH_KIND_MIN, "only {} were acknowledged", acknowledged.len());
    // An aborted command may be in the log or not, but only once.
    let mut aborted = commands_in_log(&log);
    aborted.retain(|name, _| !acknowledged.contains_key(name));
    assert!(
        aborted.len() >= COMMANDS_OF_EACH_KIND_MIN,
        "only {} aborted commands were carried out",
        aborted.len()
    );
    acknowledged.extend(aborted);
    log.check_commands(&acknowledged, "a").unwrap();
    server.stop().unwrap();
    installation.verify().unwrap();
}

on_both_databases!(
    ignore = "runs servers under load or faults: make test SUITE=faults",
    aborted_requests_leave_healthy_server_and_valid_log,
);
