//! Applications with their own `Authorization`, Basic, WebSockets, preflights and encoded slashes; and the log.

use super::{SURVIVAL, bearer_token, fronts::Front, populate, sign_in::browser_signs_in, with_routes};
use base64::{Engine, engine::general_purpose::STANDARD};
use charter_tests::{DatabaseKind, Installation, PASSWORD, Server, documented_file};
use futures_util::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::{Error, Message, client::IntoClientRequest};

const PUBLIC: &str = "GET /static/hook";
const GIT: &str = "POST /git/survival/git-upload-pack";
const OTHER_SITE: (&str, &str) = ("Origin", "https://other.example");

pub(super) fn basic(username: &str, password: &str) -> String {
    format!("Basic {}", STANDARD.encode(format!("{username}:{password}")))
}

/// Asks Charter as a gateway does whether the application gets a header.
pub(super) async fn is_passed_on(gateway: &str, authorization: &str) -> bool {
    let request = reqwest::Client::new()
        .get(format!("http://{gateway}/auth"))
        .header("X-Forwarded-Method", "GET")
        .header("X-Forwarded-Uri", "/static/hook")
        .header("Authorization", authorization);
    request.send().await.unwrap().error_for_status().unwrap().headers().contains_key("authorization")
}

async fn gateway_serves(program: &str) {
    let routes = documented_file("integrate/gateways.md", "more-routes.yaml").unwrap();
    let installation =
        Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_LOG_FORMAT", "json");
    let (installation, address) = with_routes(installation, &routes);
    let server = Server::start(&installation).await.unwrap();
    let (_, alice) = populate(&installation, &server).await;
    let front = Front::proxy(program, &address).await;
    let bearer = bearer_token(&alice, json!(["minecraft.*"])).await;
    let token = bearer.strip_prefix("Bearer ").unwrap();
    let cookie = browser_signs_in(&front, &alice).await;

    own_authorization_reaches_the_application(&front, &cookie).await;
    for secret in [token, alice.secret().unwrap(), cookie.split_once('=').unwrap().1] {
        secret_is_kept_from_the_application(&front, secret).await;
    }
    basic_takes_a_token(&front, token, &cookie).await;
    only_preflights_of_the_route_are_open(&front).await;
    separators_pass_where_they_are_permitted(&front, &cookie).await;
    websocket_opens_behind_a_port_mapping(front.port, &cookie).await;
    let (_, problem) = front.send("GET /servers/creative", &[("Cookie", &cookie)]).await;
    assert_eq!(problem["code"], "forbidden");
    let reply = front.exchange("GET /servers/survival/a.html", &[]).await;
    assert_eq!(reply.to_client["content-type"], "application/problem+json");
    let (_, got) = front.send("GET http://app.example.org/static/a", &[("Host", "other.example.org")]).await;
    assert_eq!(got["host"], "app.example.org");
    let me = alice.get("/api/v1/user/me").await.unwrap();
    refusals_are_logged(&front, &server, token, &me.body["user"]["id"]).await;
}

async fn own_authorization_reaches_the_application(front: &Front, cookie: &str) {
    for own in
        ["Bearer apps-own", "Bearer a.b.c", "key", "Digest username=\"Jörg\"", &basic("chr_smith", "own")]
    {
        let header = ("Authorization", own);
        let (_, got) = front.send(SURVIVAL, &[header, ("Cookie", cookie)]).await;
        assert_eq!((&got["charter-user"], &got["authorization"]), (&json!("alice"), &json!(own)), "{got}");
        assert_eq!(front.send(PUBLIC, &[header]).await.1["authorization"], own);
        assert_eq!(front.send(SURVIVAL, &[header]).await.0, 401);
        assert_eq!(front.send(SURVIVAL, &[header, ("Sec-Fetch-Mode", "navigate")]).await.0, 303);
    }
}

async fn secret_is_kept_from_the_application(front: &Front, secret: &str) {
    let bearer = format!("Bearer {secret}");
    for value in [
        secret.to_owned(),
        bearer.clone(),
        format!("token {secret}"),
        format!("Bearer%20{secret}"),
        format!("Token token=\"{secret}\""),
        basic("alice", secret),
        basic(secret, ""),
        format!("Basic {}", STANDARD.encode(secret)),
        format!("Bearer apps-own,{}", basic("alice", secret)),
    ] {
        let (status, got) = front.send(PUBLIC, &[("Authorization", &value)]).await;
        assert_eq!((status, &got["authorization"]), (200, &Value::Null), "{value}");
    }
    for other in [
        ("Authorization", "Bearer apps-own"),
        ("Charter-Keep-Authorization", "yes"),
        ("Connection", "close, Authorization"),
    ] {
        let (_, got) = front.send(PUBLIC, &[other, ("Authorization", &bearer)]).await;
        assert!(!got.to_string().contains(secret), "{other:?}");
    }
}

async fn basic_takes_a_token(front: &Front, token: &str, cookie: &str) {
    for value in [basic("anyone", token), basic(token, "")] {
        let header = ("Authorization", &*value);
        for request in [GIT, SURVIVAL] {
            let (_, got) = front.send(request, &[header]).await;
            assert_eq!(
                (&got["charter-user"], &got["authorization"]),
                (&json!("alice"), &Value::Null),
                "{got}"
            );
        }
        assert_eq!(front.send("GET /git/creative/info/refs", &[header]).await.0, 403);
        assert_eq!(front.send(GIT, &[header, OTHER_SITE]).await.0, 403);
    }
    let password = basic("alice", PASSWORD);
    for headers in [&[][..], &[("Authorization", &*password), ("Cookie", cookie)]] {
        let reply = front.exchange(GIT, headers).await;
        assert_eq!(reply.status, 401);
        assert!(reply.to_client["www-authenticate"].as_str().unwrap().starts_with("Basic "), "{reply:?}");
    }
    assert_eq!(front.exchange(SURVIVAL, &[]).await.to_client["www-authenticate"], "Bearer realm=\"charter\"");
}

async fn only_preflights_of_the_route_are_open(front: &Front) {
    let announcing = |method| [OTHER_SITE, ("Access-Control-Request-Method", method)];
    assert_eq!(front.send("OPTIONS /api/queues", &announcing("PUT")).await.0, 200);
    assert_eq!(front.send("OPTIONS /api/queues", &announcing("DELETE")).await.0, 403);
    assert_eq!(front.send("OPTIONS /api/admin", &announcing("GET")).await.0, 403);
    assert_eq!(front.send("OPTIONS /api/queues", &[]).await.0, 403);
    assert_eq!(front.send("PUT /api/queues", &announcing("PUT")).await.0, 401);
}

async fn separators_pass_where_they_are_permitted(front: &Front, cookie: &str) {
    for (path, expected) in [
        ("/api/vhosts/%2F/permissions", 200),
        ("/api/a;b.txt", 200),
        ("/api/admin%2Fusers", 403),
        ("/api/;a/admin", 403),
        ("/api/a%2F..%2Fadmin", 403),
        ("/static/a%2Fb", 403),
    ] {
        assert_eq!(front.send(&format!("GET {path}"), &[("Cookie", cookie)]).await.0, expected, "{path}");
    }
}

async fn websocket_opens_behind_a_port_mapping(port: u16, cookie: &str) {
    let own_origin = "http://app.example.org:8443";
    let open = async |server: &str, origin: &str| {
        let mut request =
            format!("ws://app.example.org:8443/servers/{server}/console").into_client_request().unwrap();
        request.headers_mut().insert("cookie", cookie.parse().unwrap());
        request.headers_mut().insert("origin", origin.parse().unwrap());
        tokio_tungstenite::client_async(request, TcpStream::connect(("127.0.0.1", port)).await.unwrap()).await
    };
    let (mut socket, _) = open("survival", own_origin).await.unwrap();
    socket.send(Message::text("list")).await.unwrap();
    assert_eq!(socket.next().await.unwrap().unwrap(), Message::text("list"));
    for refused in [open("creative", own_origin).await, open("survival", OTHER_SITE.1).await] {
        assert!(matches!(refused, Err(Error::Http(response)) if response.status() == 403));
    }
}

async fn refusals_are_logged(front: &Front, server: &Server, token: &str, user: &Value) {
    let bearer = format!("Bearer {token}");
    front.send(&format!("GET /servers/{token}"), &[]).await;
    for (path, code) in [("/servers/creative/logs", "forbidden"), ("/without/route", "request_refused")] {
        front.send(&format!("GET {path}?key=in-the-query"), &[("Authorization", &bearer)]).await;
        let output = server.wait_for_output(path).await.unwrap();
        let line = output.lines().find(|line| line.contains(path)).unwrap();
        assert!(line.contains(&format!("\"user\":{user}")) && line.contains(code), "{line}");
        assert!(!output.contains(token) && !output.contains("in-the-query") && !output.contains("chc_"));
    }
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn nginx() {
    gateway_serves("nginx").await;
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn caddy() {
    gateway_serves("caddy").await;
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn traefik() {
    gateway_serves("traefik").await;
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn envoy() {
    gateway_serves("envoy").await;
    gateway_serves("envoy-with-text-headers").await;
}
