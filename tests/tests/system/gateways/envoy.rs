//! What is particular to Envoy: the client's address, headers that are not UTF-8, and the event stream.

use super::{
    SURVIVAL,
    fronts::{Front, envoy_configuration},
    populate,
    sign_in::browser_signs_in,
    with_routes,
};
use charter_test_services::free_port;
use charter_tests::{DatabaseKind, Installation, Server};
use serde_json::json;
use std::{net::Ipv4Addr, time::Duration};

/// Envoy's default limit for a whole response.
const ROUTE_TIMEOUT: Duration = Duration::from_secs(15);

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn client_does_not_choose_its_address() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let installation =
        installation.with_env("CHARTER_TRUSTED_PROXY", "127.0.0.1/32").with_env("CHARTER_ADDRESS_RATE", "1");
    let (installation, address) = with_routes(installation, "");
    let _server = Server::start(&installation).await.unwrap();
    let mut front = Front::proxy("envoy", &address).await;
    front.client_address = Ipv4Addr::new(127, 0, 0, 2);
    let wrong = ("Authorization", "Bearer cht_wrong");
    let mut is_limited = false;
    for number in 1..=100 {
        let claimed = format!("198.51.100.{number}");
        is_limited |= front.send(SURVIVAL, &[wrong, ("X-Forwarded-For", &claimed)]).await.0 == 429;
    }
    assert!(is_limited);
    front.client_address = Ipv4Addr::new(127, 0, 0, 3);
    assert_eq!(front.send(SURVIVAL, &[wrong]).await.0, 401);
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn headers_without_a_secret_of_charter_reach_the_application_unchanged() {
    let (installation, address) = with_routes(Installation::new(DatabaseKind::Sqlite).unwrap(), "");
    let server = Server::start(&installation).await.unwrap();
    let (_, alice) = populate(&installation, &server).await;
    for program in ["envoy", "envoy-with-text-headers"] {
        let front = Front::proxy(program, &address).await;
        let session = browser_signs_in(&front, &alice).await;
        let latin_1 = b"Cookie: name=J\xfcrgen;b=2\r\nAuthorization: Digest username=J\xf6rg\r\n";

        let got = front.exchange_bytes("GET /static/a", latin_1).await.to_application;

        assert_eq!(got["cookie"], r"name=J\xfcrgen;b=2", "{program}");
        assert_eq!(got["authorization"], r"Digest username=J\xf6rg", "{program}");
        // Charter's cookie is removed from any line, and beside any other cookie.
        let with_session = [latin_1, format!("Cookie: city=Köln; {session}\r\n").as_bytes()].concat();
        let got = front.exchange_bytes(SURVIVAL, &with_session).await.to_application;
        assert_eq!(got["charter-user"], "alice", "{program}: {got}");
        assert!(got["cookie"].as_str().unwrap().ends_with("city=Köln"), "{program}: {got}");
        assert!(!got.to_string().contains("chg_"), "{program}: {got}");
    }
}

/// Here Envoy is the proxy in front of Charter itself.
#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn event_stream_outlasts_the_default_timeout_with_the_setting_of_the_manual() {
    let setting = "timeout: 0s";
    assert!(include_str!("../../../../docs/operate/proxies.md").contains(&format!("`{setting}`")));
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let port = free_port().unwrap();
    let configuration = envoy_configuration(port, &server.url, &server.url)
        .replace("                  - FILTER\n", "")
        .replace("ROUTE_SETTINGS", setting);
    let _envoy = Front::envoy(port, &configuration).await;
    let request = reqwest::Client::new()
        .get(format!("http://127.0.0.1:{port}/api/v1/events"))
        .header("Host", "app.example.org")
        .header("Accept", "text/event-stream")
        .bearer_auth(admin.secret().unwrap());
    let mut stream = request.send().await.unwrap().error_for_status().unwrap();

    tokio::time::sleep(ROUTE_TIMEOUT + Duration::from_secs(1)).await;
    admin.post("/api/v1/groups", &json!({"slug": "latecomers"})).await.unwrap().expect(201).unwrap();

    let mut received = String::new();
    while !received.contains("latecomers") {
        let chunk = stream.chunk().await.unwrap().expect("the stream stays open");
        received.push_str(&String::from_utf8_lossy(&chunk));
    }
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn quiet_feed_is_answered_within_the_default_timeout() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let port = free_port().unwrap();
    let configuration = envoy_configuration(port, &server.url, &server.url)
        .replace("                  - FILTER\n", "")
        .replace("ROUTE_SETTINGS", &format!("timeout: {}s", ROUTE_TIMEOUT.as_secs()));
    let _envoy = Front::envoy(port, &configuration).await;
    let feed = "/api/v1/access-changes?permission=core.user.read";
    let first = admin.get(&format!("{feed}&start=now")).await.unwrap();

    let request = reqwest::Client::new()
        .get(format!("http://127.0.0.1:{port}{feed}&wait=25&cursor={}", first.text("cursor").unwrap()))
        .header("Host", "app.example.org")
        .bearer_auth(admin.secret().unwrap());

    assert_eq!(request.send().await.unwrap().status(), 200);
}
