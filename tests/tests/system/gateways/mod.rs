//! Real gateways in front of an application, which ask Charter.

mod envoy;
mod fronts;
mod further_requests;
mod ingress_nginx;
mod own_ways;
mod sign_in;

use charter_test_services::free_port;
use charter_tests::{
    Caller, DatabaseKind, Installation, PASSWORD, Server, documented_file, eventually, server_and_provider,
};
use fronts::Front;
use serde_json::{Value, json};

const CATALOG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/cli/examples/minecraft.yaml");
const SURVIVAL: &str = "GET /servers/survival";
const CHARTER: &str = "https://charter.example.org";
/// The line of the manual's routes.
const APPLICATIONS: &str = "applications: [https://app.example.org]";

/// Returns an installation with the routes of the manual, and where it answers gateways.
fn with_routes(installation: Installation, further_lines: &str) -> (Installation, String) {
    with_applications(installation, APPLICATIONS, further_lines)
}

/// Does the same, with another line for the applications.
fn with_applications(installation: Installation, line: &str, further_lines: &str) -> (Installation, String) {
    let documented = documented_file("integrate/gateways.md", "routes.yaml").unwrap();
    assert!(documented.contains(APPLICATIONS));
    let routes = documented.replace(APPLICATIONS, line) + further_lines;
    let file = installation
        .secret_file("routes.yaml", &format!("\u{feff}{}", routes.replace('\n', "\r\n")))
        .unwrap();
    let address = format!("127.0.0.1:{}", free_port().unwrap());
    let installation = installation.with_env("CHARTER_GATEWAY_ROUTES", file.to_str().unwrap());
    let installation = installation.with_env("CHARTER_PUBLIC_URL", CHARTER);
    (installation.with_env("CHARTER_GATEWAY_LISTEN", &address), address)
}

fn charter(installation: &Installation, caller: &Caller, arguments: &[&str]) -> (Option<i32>, String) {
    let mut command = installation.command().unwrap();
    command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
    let output = command.args(arguments).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// Returns the administrator, and alice, who may read the server `survival` and not `creative`.
async fn populate(installation: &Installation, server: &Server) -> (Caller, Caller) {
    let admin = server.set_up().await.unwrap();
    admin
        .post("/api/v1/users", &json!({"username": "alice", "password": PASSWORD}))
        .await
        .unwrap()
        .expect(201)
        .unwrap();
    for arguments in [
        &["application", "catalog", "apply", CATALOG][..],
        &["object", "create", "server:survival"],
        &["object", "create", "server:creative"],
        &["grant", "allow", "alice", "-p", "minecraft.server.read", "--on", "server:survival"],
    ] {
        let (code, output) = charter(installation, &admin, arguments);
        assert_eq!(code, Some(0), "{output}");
    }
    (admin, server.sign_in("alice", PASSWORD).await.unwrap())
}

async fn bearer_token(user: &Caller, permissions: Value) -> String {
    let body = json!({"name": "program", "permissions": permissions});
    let token = user.post("/api/v1/user/me/tokens", &body).await.unwrap().expect(201).unwrap();
    format!("Bearer {}", token.text("secret").unwrap())
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn decisions_at_a_gateway_are_recorded() {
    let installation =
        Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_DECISION_DAYS", "1");
    let (installation, address) = with_routes(installation, "");
    let server = Server::start(&installation).await.unwrap();
    let (admin, alice) = populate(&installation, &server).await;
    let front = Front::proxy("envoy", &address).await;
    for permission in ["minecraft.*", "minecraft.console.*"] {
        front.send(SURVIVAL, &[("Authorization", &bearer_token(&alice, json!([permission])).await)]).await;
    }
    alice.get("/api/v1/gateway/route?request=GET%20/servers/survival").await.unwrap().expect(200).unwrap();

    let page = admin.get("/api/v1/decisions").await.unwrap().body;
    let rows = page["items"].as_array().unwrap().iter();
    let found: Vec<_> = rows.map(|row| [&row["via"], &row["reason_code"], &row["count"]]).collect();
    assert_eq!(json!(found), json!([["gateway", "token_too_narrow", 1], ["gateway", "grant", 1]]));
}

async fn gateway_enforces(program: &str) {
    let further_routes = "  - {request: GET /docs/drafts, permission: core.user.read}
  - {request: GET /docs/**, allow: anyone}
  - {request: COPY /static/**, allow: anyone}
  - {request: 'PUT,MOVE /files/{name}/**', permission: minecraft.server.read, object: 'server:{name}'}";
    let (installation, address) =
        with_routes(Installation::new(DatabaseKind::Sqlite).unwrap(), further_routes);
    let server = Server::start(&installation).await.unwrap();
    let (admin, alice) = populate(&installation, &server).await;
    let front = Front::proxy(program, &address).await;
    let token = bearer_token(&alice, json!(["minecraft.*"])).await;
    let narrow = bearer_token(&alice, json!(["minecraft.console.*"])).await;
    let session = sign_in::browser_signs_in(&front, &alice).await;
    let cookies = format!("theme=dark; {session}; cart=1");
    let by_token = ("Authorization", &*token);
    let by_cookie = ("Cookie", &*cookies);

    // The application learns the user and the version, and never the credential.
    let me = alice.get("/api/v1/user/me").await.unwrap();
    for (credential, cookies) in
        [(by_token, ""), (by_cookie, "theme=dark; cart=1"), (("Cookie", &*session), "")]
    {
        let (status, got) = front.send(SURVIVAL, &[credential, ("Policy-Version", "1")]).await;
        assert_eq!((status, &got["charter-user"]), (200, &json!("alice")), "{got}");
        assert_eq!(got["charter-user-id"], me.body["user"]["id"]);
        assert_eq!(got["policy-version"], me.version.unwrap().to_string());
        assert_eq!(got["cookie"].as_str().unwrap_or_default(), cookies);
        assert!(!got.to_string().contains("chg_") && !got.to_string().contains("cht_"), "{got}");
    }
    let (status, got) = front.send("GET /static/logo.png", &[]).await;
    assert_eq!((status, got["charter-user"].as_str().unwrap_or_default()), (200, ""));

    let large = format!("{session}; city=Köln; cart={}", "1".repeat(4_000));
    assert_eq!(front.send(SURVIVAL, &[("Cookie", &large)]).await.0, 200);
    let (_, got) = front.send(SURVIVAL, &[by_token, ("Connection", "close, Charter-User")]).await;
    assert_eq!(got["charter-user"], "alice");
    let (_, got) = front.send("GET /static/a", &[("Host", "other.example.org")]).await;
    assert_eq!(got, Value::Null, "the application got a request for another host");

    expect_statuses(&front, &token, &cookies, &narrow).await;
    further_requests::destination_needs_what_a_put_needs(&front, &token).await;
    further_requests::application_gets_no_upgrade_to_http_2(&front, &token).await;
    // The gateway may replace or drop such headers. The decision is about the real request in any case.
    let forged = [("X-Forwarded-Uri", "/static/a"), ("X-Forwarded-Method", "GET")];
    assert_eq!(front.send(SURVIVAL, &forged).await.0, 401);
    let (_, got) = front.send("GET /static/a", &[("Charter_User", "ada")]).await;
    assert!(!got.to_string().contains("ada"), "{got}");

    charter(
        &installation,
        &admin,
        &["grant", "deny", "alice", "-p", "minecraft.server.read", "--on", "server:survival"],
    );
    assert_eq!(front.send(SURVIVAL, &[by_token]).await.0, 403);
    server.kill().unwrap();
    for request in ["GET /", "GET /static/a"] {
        // An outage must not look like a denial.
        assert!([500, 502, 503].contains(&front.send(request, &[by_cookie]).await.0), "{request}");
    }
}

async fn expect_statuses(front: &Front, bearer: &str, cookies: &str, narrow: &str) {
    let token = ("Authorization", bearer);
    let cookie = ("Cookie", cookies);
    let unknown = format!("Bearer cht_{}", "A".repeat(43));
    for (request, headers, expected) in [
        ("GET /servers/surviva%6C/logs?next=/../x", &[token][..], 200),
        ("GET /", &[cookie, ("Sec-Fetch-Site", "same-site"), ("Sec-Fetch-Mode", "navigate")], 200),
        ("GET /", &[cookie, ("Sec-Fetch-Site", "same-site"), ("Sec-Fetch-Mode", "no-cors")], 403),
        ("GET /", &[cookie, ("Origin", "http://app.example.org:1")], 403),
        ("GET /", &[cookie, ("Origin", "http://app.example.org:8000")], 200),
        (SURVIVAL, &[], 401),
        (SURVIVAL, &[("Authorization", &unknown), cookie], 401),
        (SURVIVAL, &[("Authorization", narrow)], 403),
        ("GET /", &[token], 403),
        ("GET /servers/creative", &[token], 403),
        ("GET /servers/missing", &[token], 403),
        ("GET /docs/guide.json", &[], 200),
        ("POST /servers/survival/restart", &[token], 403),
        ("DELETE /servers/survival", &[token], 403),
        (SURVIVAL, &[token, ("Charter-User", "ada")], 403),
        ("GET /static/a", &[("charter-user-id", "1")], 403),
        (SURVIVAL, &[token, ("X-HTTP-Method-Override", "DELETE")], 403),
        ("GET /static/a", &[("X-Original-URL", "/servers/creative")], 403),
        ("GET /static/a", &[("X-Rewrite-URL", "/servers/creative")], 403),
        ("GET /static/a?_method=DELETE", &[], 403),
        (SURVIVAL, &[cookie, ("Origin", "https://other.example")], 403),
        (
            SURVIVAL,
            &[cookie, ("Origin", "http://app.example.org:8000"), ("Sec-Fetch-Site", "same-site")],
            403,
        ),
    ] {
        assert_eq!(front.send(request, headers).await.0, expected, "{request} {headers:?}");
    }
    for path in [
        "/static/../servers/creative",
        "/static/%2e%2e/servers/creative",
        "/static/..%2Fservers/creative",
        "/static/%252e%252e/servers/creative",
        "/servers/survival/..;/creative",
        "/servers/survival%2F..%2Fcreative",
        "//servers/creative",
        "/docs/drafts.json",
        "/docs/drafts%20",
    ] {
        assert!([400, 403].contains(&front.send(&format!("GET {path}"), &[token]).await.0), "{path}");
    }
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn nginx() {
    gateway_enforces("nginx").await;
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn caddy() {
    gateway_enforces("caddy").await;
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn traefik() {
    gateway_enforces("traefik").await;
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn envoy() {
    gateway_enforces("envoy").await;
    gateway_enforces("envoy-with-text-headers").await;
}

/// Asks about `SURVIVAL` as a gateway does.
async fn ask(address: &str, secret: &str) -> u16 {
    let caller = Caller::new(&format!("http://{address}"), Some(secret.to_owned()));
    let request = caller.request(reqwest::Method::GET, "/auth").header("X-Forwarded-Method", "GET");
    caller.send(request.header("X-Forwarded-Uri", "/servers/survival")).await.unwrap().status
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn token_of_the_provider_counts_for_its_audience_and_a_linked_account() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let (installation, address) = with_routes(installation, "provider_audience: https://app.example");
    let (installation, server, provider) = server_and_provider(installation).await.unwrap();
    let (admin, _) = populate(&installation, &server).await;
    let token = async |audience: &str| {
        let caller = Caller::new(&provider.issuer(), None);
        let request = caller.request(reqwest::Method::POST, "/token").basic_auth("robot", Some("robot"));
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let response =
            caller.send(request.body(format!("grant_type=client_credentials&resource={audience}")));
        response.await.unwrap().expect(200).unwrap().text("access_token").unwrap().to_owned()
    };
    let right = token("https://app.example").await;
    let for_another = token("https://other.example").await;
    assert_eq!(ask(&address, &right).await, 403);

    let identity = json!({"issuer": provider.issuer(), "subject": "robot"});
    assert!(admin.put("/api/v1/users/alice/identity", &identity).await.unwrap().status < 300);
    assert_eq!(ask(&address, &right).await, 200);
    assert_eq!(ask(&address, &for_another).await, 401);
    let forged = format!("{}.{}", right.rsplit_once('.').unwrap().0, for_another.rsplit_once('.').unwrap().1);
    assert_eq!(ask(&address, &forged).await, 401);
    assert!(!own_ways::is_passed_on(&address, &format!("Bearer {right}")).await);
    assert!(!own_ways::is_passed_on(&address, &own_ways::basic("robot", &right)).await);
    assert!(own_ways::is_passed_on(&address, &format!("Bearer {for_another}")).await);

    charter(&installation, &admin, &["user", "suspend", "alice"]);
    assert_eq!(ask(&address, &right).await, 403);
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn server_without_its_database_refuses() {
    let postgres = charter_test_services::Postgres::start().unwrap();
    let installation = Installation::in_database(postgres.database("gateway").unwrap()).unwrap();
    let (installation, address) = with_routes(installation.with_env("CHARTER_STALE_DECISIONS", "1"), "");
    let server = Server::start(&installation).await.unwrap();
    let (_, alice) = populate(&installation, &server).await;
    assert_eq!(ask(&address, alice.secret().unwrap()).await, 200);
    postgres.stop(charter_test_services::StopMode::Immediate).unwrap();
    eventually("it refuses", 60, async || ask(&address, alice.secret().unwrap()).await == 503).await.unwrap();
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn routes_are_checked_at_the_start_and_explained() {
    let new = || Installation::new(DatabaseKind::Sqlite).unwrap();
    for (installation, cause) in [
        (
            with_routes(new(), "  - {request: GET /static/a, allow: signed-in}").0,
            "route 5 (`GET /static/a`): route 4",
        ),
        (with_routes(new(), "  - {request: ANY /a, allow: anyone}").0, "route 5 (`ANY /a`)"),
        (
            with_routes(new(), "  - request: GET /a\n    host:\n    allow: anyone").0,
            "routes[4]: `host` is empty: give it a value, or leave it out at line 13",
        ),
        (with_applications(new(), &format!("applications: [{CHARTER}]"), "").0, "Charter's own host"),
        (with_routes(new(), "provider_audience: a").0, "needs an identity provider"),
        (with_routes(new(), "").0.with_env("CHARTER_GATEWAY_LISTEN", "192.0.2.1:7403"), "TLS is not set up"),
    ] {
        let error = installation.run_ok(&["serve", "--listen", "127.0.0.1:0"]).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
    let (installation, _) = with_routes(new(), "");
    let server = Server::start(&installation).await.unwrap();
    server.wait_for_output("the catalog has no permission `minecraft.server.read`").await.unwrap();
    let (admin, alice) = populate(&installation, &server).await;

    let manual = include_str!("../../../../docs/integrate/gateways.md");
    let examples = manual.split("```console\n$ charter ").nth(1).unwrap().split("```").next().unwrap();
    for example in examples.split("$ charter ") {
        let (line, printed) = example.split_once('\n').unwrap();
        let (words, request) = line.trim_end_matches('\'').split_once(" '").unwrap();
        let arguments: Vec<&str> = words.split(' ').chain([request]).collect();
        assert_eq!(charter(&installation, &admin, &arguments), (Some(3), printed.to_owned()));
    }
    let (code, text) =
        charter(&installation, &alice, &["why", "--request", "GET https://app.example/servers/survival"]);
    assert!(code == Some(0) && text.contains("yes, allowed by 1 grant"), "{text}");
    // A user can't read a route that does not let them pass, whether its object exists or not.
    let route =
        async |path: &str| alice.get(&format!("/api/v1/gateway/route?request=GET%20{path}")).await.unwrap();
    let existing = route("/servers/creative").await;
    let missing = route("/servers/missing").await;
    assert_eq!((existing.status, &existing.body), (403, &missing.body));
    assert!(!existing.body.to_string().contains("minecraft"), "{existing:?}");

    let id = admin.get("/api/v1/objects/server/survival").await.unwrap().text("id").unwrap().to_owned();
    assert_eq!(
        charter(&installation, &admin, &["why", "--request", &format!("GET /servers/{id}")]).0,
        Some(3)
    );
    charter(&installation, &admin, &["user", "suspend", "alice"]);
    assert_eq!(charter(&installation, &admin, &["why", "alice", "--request", "GET /"]).0, Some(3));
}
