//! A server whose wall clock is wrong: while it runs, and when it starts.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_control::{Clock, SystemClock};
use charter_events::Timestamp;
use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, PASSWORD, Server, SettableClock, eventually};
use serde_json::{Value, json};

const HOUR: u32 = 3_600;
const DAY: u32 = 24 * HOUR;
const FORTY_DAYS: i64 = 40 * DAY as i64;
const TIMEOUT_SECONDS: u64 = 60;

fn installation_with(clock: &SettableClock) -> Installation {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    clock
        .variables()
        .unwrap()
        .into_iter()
        .fold(installation, |so_far, (name, value)| so_far.with_env(name, value))
}

async fn post(admin: &Caller, path: &str, body: Value, status: u16) -> Value {
    admin.post(&format!("/api/v1{path}"), &body).await.unwrap().expect(status).unwrap().body
}

async fn get(admin: &Caller, path: &str) -> Value {
    admin.get(&format!("/api/v1{path}")).await.unwrap().expect(200).unwrap().body
}

fn grant_until(permission: &str, end: Timestamp) -> Value {
    json!({"subject": "user:ci", "permissions": [permission], "scope": "global", "expires_at": end})
}

async fn may(admin: &Caller, permission: &str) -> bool {
    post(admin, "/check", json!({"user": "ci", "permission": permission}), 200).await["allowed"] == true
}

async fn wait_for_fault(admin: &Caller, fault: Option<&str>) {
    let is_reported = async || get(admin, "/clock").await["fault"].as_str() == fault;
    eventually("the state of the clock is reported", TIMEOUT_SECONDS, is_reported).await.unwrap();
}

async fn degraded(server: &Server) -> String {
    let reply = Caller::new(&server.url, None).get("/readyz").await.unwrap().expect(200).unwrap();
    reply.body["degraded"].to_string()
}

fn failed_checks(installation: &Installation) -> Vec<String> {
    let output = installation.run(&["system", "doctor", "-o", "json"]).unwrap();
    let rows: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
    let failed = rows.iter().filter(|row| row["result"] == "WRONG");
    failed.map(|row| row["check"].as_str().unwrap().to_owned()).collect()
}

async fn confirm(admin: &Caller) {
    let request = admin.request(reqwest::Method::POST, "/api/v1/clock/confirm");
    admin.send(request).await.unwrap().expect(200).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn jumps_of_a_running_server_end_nothing_early_and_prolong_nothing() {
    let clock = SettableClock::new().unwrap();
    let installation = installation_with(&clock);
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    post(&admin, "/users", json!({"username": "ci", "kind": "service"}), 201).await;
    post(&admin, "/grants", grant_until("core.user.read", SystemClock.now().plus_seconds(DAY)), 201).await;

    clock.set_offset(FORTY_DAYS).unwrap();
    wait_for_fault(&admin, Some("jumped_ahead")).await;
    assert!(degraded(&server).await.contains("the clock has jumped ahead"));
    assert!(may(&admin, "core.user.read").await);
    post(&admin, "/groups", json!({"slug": "ops", "name": "Ops"}), 201).await;

    clock.set_offset(-i64::from(HOUR)).unwrap();
    wait_for_fault(&admin, Some("log_ahead")).await;
    let end = SystemClock.now().plus_seconds(4);
    post(&admin, "/grants", grant_until("core.role.read", end), 201).await;
    eventually("its end passes", TIMEOUT_SECONDS, async || SystemClock.now() > end).await.unwrap();
    assert!(!may(&admin, "core.role.read").await);

    clock.set_offset(0).unwrap();
    wait_for_fault(&admin, None).await;
    assert_eq!(degraded(&server).await, "null");
    assert_eq!(failed_checks(&installation), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=faults"]
async fn start_with_a_clock_that_is_ahead_erases_no_user_and_can_be_corrected() {
    let clock = SettableClock::new().unwrap();
    let installation = installation_with(&clock);
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let began = SystemClock.now();
    post(&admin, "/users", json!({"username": "ci", "kind": "service"}), 201).await;
    post(&admin, "/users", json!({"username": "leaver", "kind": "service"}), 201).await;
    post(&admin, "/users/leaver/schedule-deletion", json!({}), 200).await;
    post(&admin, "/grants", grant_until("core.user.read", began.plus_seconds(7 * DAY)), 201).await;
    post(&admin, "/grants", grant_until("core.group.read", began.plus_seconds(90 * DAY)), 201).await;
    server.stop().unwrap();

    clock.set_offset(FORTY_DAYS).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let signed_in_ahead = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    let for_an_hour = grant_until("core.role.read", began.plus_seconds(40 * DAY + HOUR));
    post(&signed_in_ahead, "/grants", for_an_hour, 201).await;
    let erasures_wait = async || degraded(&server).await.contains("erasures wait");
    eventually("erasures wait", TIMEOUT_SECONDS, erasures_wait).await.unwrap();
    server.stop().unwrap();

    clock.set_offset(0).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let operator = signed_in_ahead.with_url(&server.url);
    assert!(degraded(&server).await.contains("the log is ahead of the clock"));
    assert_eq!(failed_checks(&installation), ["clock"]);
    post(&operator, "/grants", grant_until("core.module.read", began.plus_seconds(41 * DAY)), 503).await;

    let to_preview = json!({"method": "POST", "path": "/api/v1/clock/confirm"});
    let preview = post(&operator, "/commands/preview", to_preview, 200).await;
    assert_eq!(preview["events"].as_array().unwrap().last().unwrap()["type"], "operations.clock_corrected");
    assert_eq!(get(&operator, "/clock").await["fault"], "log_ahead");

    confirm(&operator).await;

    for ended in [admin.with_url(&server.url), operator] {
        assert_eq!(ended.get("/api/v1/user/me").await.unwrap().status, 401);
    }
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    assert_eq!(degraded(&server).await, "null");
    assert!(!may(&admin, "core.user.read").await, "what expired stays expired");
    assert!(!may(&admin, "core.role.read").await, "an hour does not become 40 days");
    assert!(may(&admin, "core.group.read").await);
    assert_eq!(get(&admin, "/users/leaver").await["username"], "leaver");
    post(&admin, "/grants", grant_until("core.module.read", SystemClock.now().plus_seconds(HOUR)), 201).await;
    server.stop().unwrap();
    assert_eq!(failed_checks(&installation), Vec::<String>::new());
    installation.verify().unwrap();
}
