//! The metrics of a real server, in the format that the client asks for.

use charter_tests::{ADMIN, DatabaseKind, Installation, PASSWORD, Server};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn metrics_are_openmetrics_if_the_client_accepts_it() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let request = admin.request(reqwest::Method::GET, "/metrics");
    let response =
        request.header("accept", "application/openmetrics-text;version=1.0.0").send().await.unwrap();
    let content_type = response.headers().get("content-type").unwrap().to_str().unwrap().to_owned();
    let text = response.text().await.unwrap();

    assert_eq!(content_type, "application/openmetrics-text; version=1.0.0; charset=utf-8");
    assert!(text.ends_with("# EOF\n") && !text.contains("\n\n"), "{text}");
    for line in [
        "# TYPE charter_http_requests counter",
        "# TYPE charter_http_request_seconds histogram",
        "# UNIT charter_http_request_seconds seconds",
        "# TYPE charter_policy_version gauge",
    ] {
        assert!(text.lines().any(|found| found == line), "{line}: {text}");
    }
    for described in text.lines().filter_map(|line| line.strip_prefix("# TYPE ")) {
        let name = described.split(' ').next().unwrap();
        assert!(text.contains(&format!("# HELP {name} ")), "{name} is not described");
    }
    let plain = admin.get_text("/metrics").await.unwrap();
    assert!(
        plain.contains("# TYPE charter_http_requests_total counter") && !plain.contains("# EOF"),
        "{plain}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_reports_its_version_and_readiness_after_a_start_without_events() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    server.set_up().await.unwrap();
    server.kill().unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();

    let metrics = admin.get_text("/metrics").await.unwrap();

    assert!(metrics.contains("\ncharter_policy_version "), "{metrics}");
    assert!(metrics.contains("\ncharter_ready{code=\"ready\"} 1\n"), "{metrics}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_reports_when_it_has_verified_the_log() {
    let before = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs_f64().floor();
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    server.set_up().await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();

    let is_verified = async || {
        let metrics = admin.get_text("/metrics").await.unwrap();
        let value =
            metrics.lines().find_map(|line| line.strip_prefix("charter_log_verified_timestamp_seconds "));
        value.unwrap().parse::<f64>().unwrap() >= before
    };

    charter_tests::eventually("the log is verified", 60, is_verified).await.unwrap();
}
