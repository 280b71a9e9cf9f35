//! Signals, a stalled reader of the logs, and a request that arrives late.
#![expect(clippy::unwrap_used, reason = "a test")]

use axum::{Router, extract::Request, http::StatusCode};
use charter_test_services::signal;
use charter_tests::{Caller, DatabaseKind, Installation, Metrics, Server, eventually};
use futures_util::future::join_all;
use reqwest::{Method, RequestBuilder};
use serde_json::json;
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

const WAIT_SECONDS_MAX: u64 = 60;
/// More lines than the queue and a pipe hold, in thousands.
const THOUSANDS_MAX: usize = 25;

/// Makes the server log a thousand lines, which is more than a pipe holds.
async fn log_a_thousand_lines(caller: &Caller) {
    let requests = async || {
        for _ in 0..125 {
            caller.get("/healthz").await.unwrap().expect(200).unwrap();
        }
    };
    let all = join_all((0..8).map(|_| requests()));
    tokio::time::timeout(Duration::from_secs(WAIT_SECONDS_MAX), all).await.unwrap();
}

async fn dropped_lines(admin: &Caller) -> f64 {
    Metrics::fetch(admin).await.unwrap().value("charter_log_lines_dropped_total").unwrap()
}

async fn check_and_change(admin: &Caller, group: &str) {
    let question = json!({"user": "ada", "permission": "core.user.read"});
    admin.post("/api/v1/check", &question).await.unwrap().expect(200).unwrap();
    admin.post("/api/v1/groups", &json!({"slug": group})).await.unwrap().expect(201).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes long: make test SUITE=slow"]
async fn server_answers_after_sighup_with_stalled_logs_and_during_its_shutdown_delay() {
    let installation = Installation::new(DatabaseKind::Sqlite)
        .unwrap()
        .with_env("CHARTER_LOG", "info,charter::access=debug")
        .with_env("CHARTER_SHUTDOWN_DELAY", "3600");
    let mut server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let anonymous = Caller::new(&server.url, None);

    signal(server.pid(), "HUP").unwrap();
    server.wait_for_output("SIGHUP is ignored").await.unwrap();

    // Lines are dropped and counted, and nothing waits.
    assert!(dropped_lines(&admin).await < 1.0);
    server.set_output_read(false);
    let mut thousands = 0;
    while dropped_lines(&admin).await < 1.0 {
        assert!(thousands < THOUSANDS_MAX);
        log_a_thousand_lines(&anonymous).await;
        thousands += 1;
    }
    check_and_change(&admin, "stalled").await;
    server.set_output_read(true);
    server.wait_for_output("lines of this log were dropped").await.unwrap();

    // SIGTERM makes the server not ready, and it still answers.
    server.set_output_read(false);
    log_a_thousand_lines(&anonymous).await;
    signal(server.pid(), "TERM").unwrap();
    server.wait_for_readiness(false, WAIT_SECONDS_MAX).await.unwrap();
    assert_eq!(anonymous.get("/readyz").await.unwrap().code(), "stopping");
    check_and_change(&admin, "stopping").await;

    // A second signal ends the delay, and the end does not wait for the reader.
    signal(server.pid(), "TERM").unwrap();
    let has_exited = async || server.exit_status().unwrap().is_some();
    eventually("the server exits", WAIT_SECONDS_MAX, has_exited).await.unwrap();
    assert!(server.exit_status().unwrap().unwrap().success());
}

/// A proxy that answers the first `POST` with 503, and puts it into `held` instead of passing it on.
fn holding_proxy(server: Caller, held: Arc<Mutex<Option<RequestBuilder>>>) -> Router {
    Router::new().fallback(async move |request: Request| {
        let (parts, body) = request.into_parts();
        let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();
        let passed =
            server.request(parts.method.clone(), &parts.uri.to_string()).headers(parts.headers).body(body);
        if parts.method == Method::POST && held.lock().unwrap().is_none() {
            *held.lock().unwrap() = Some(passed);
            return (StatusCode::SERVICE_UNAVAILABLE, String::new());
        }
        let response = passed.send().await.unwrap();
        (response.status(), response.text().await.unwrap())
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn line_that_an_import_sent_twice_is_carried_out_once() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let held = Arc::default();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let proxy_url = format!("http://{}", listener.local_addr().unwrap());
    let proxy = holding_proxy(Caller::new(&server.url, None), Arc::clone(&held));
    tokio::spawn(axum::serve(listener, proxy).into_future());
    let file = installation.secret_file("groups.csv", "slug\nops\n").unwrap();
    let mut import = tokio::process::Command::from(installation.command().unwrap());
    import.args(["import", "groups", "--server", &proxy_url]).arg(file);
    let output = import.env("CHARTER_TOKEN", admin.secret().unwrap()).output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    let deletion = admin.request(Method::DELETE, "/api/v1/groups/ops").header("if-match", "*");
    admin.send(deletion).await.unwrap().expect(204).unwrap();

    let late = held.lock().unwrap().take().unwrap();
    late.send().await.unwrap();

    admin.get("/api/v1/groups/ops").await.unwrap().expect(404).unwrap();
}
