//! How a browser gets the cookie of an application, and what that cookie is worth.

use super::{
    CHARTER, SURVIVAL,
    fronts::{Front, Reply},
    populate, with_applications,
};
use charter_test_services::free_port;
use charter_tests::{Caller, DatabaseKind, Installation, PASSWORD, Server, eventually};
use reqwest::Method;
use serde_json::{Value, json};

const APP: &str = "app.example.org";
const WIKI: &str = "wiki.example.org";
const BOTH: &str = "applications: [https://app.example.org, https://wiki.example.org]";
const PAGE: &str = "/servers/survival/logs?q=a%20b%26c&page=2";
pub(super) const NAVIGATE: (&str, &str) = ("Sec-Fetch-Mode", "navigate");

pub(super) fn location(reply: &Reply) -> &str {
    assert_eq!(reply.status, 303, "{reply:?}");
    reply.to_client["location"].as_str().unwrap()
}

/// Returns the cookie that a reply sets, as a browser sends it back.
pub(super) fn cookie(reply: &Reply) -> String {
    let line = reply.to_client["set-cookie"].as_str().unwrap();
    assert!(line.starts_with("__Host-") && line.ends_with("; HttpOnly; SameSite=Lax; Secure"), "{line}");
    line.split(';').next().unwrap().to_owned()
}

fn sign_in_request(redirect: &Reply) -> &str {
    location(redirect).strip_prefix(&format!("{CHARTER}/#/gateway?request=")).unwrap()
}

/// Does what the dashboard does with a redirect. Returns the path and the query that the browser opens next.
pub(super) async fn callback(user: &Caller, redirect: &Reply) -> String {
    let body = json!({"request": sign_in_request(redirect)});
    let response = user.post("/api/v1/gateway/sign-in", &body).await.unwrap().expect(200).unwrap();
    response.text("location").unwrap().strip_prefix("https://app.example.org").unwrap().to_owned()
}

/// Takes a browser through a gateway to the sign-in and back. Returns the cookie that it gets.
pub(super) async fn browser_signs_in(front: &Front, user: &Caller) -> String {
    let page = format!("GET {PAGE}");
    for headers in
        [&[][..], &[("Sec-Fetch-Mode", "cors")], &[NAVIGATE, ("Authorization", "Bearer cht_wrong")]]
    {
        let reply = front.exchange(&page, headers).await;
        assert_eq!((reply.status, &reply.to_client["location"]), (401, &Value::Null), "{headers:?}");
    }
    assert_eq!(front.send("POST /servers/survival/restart", &[NAVIGATE]).await.0, 401);

    let redirect = front.exchange(&page, &[("Accept", "text/html,*/*;q=0.8")]).await;
    let mark = cookie(&redirect);
    let callback = format!("GET {}", callback(user, &redirect).await);
    let back = front.exchange(&callback, &[NAVIGATE, ("Cookie", &mark)]).await;
    assert_eq!(location(&back), format!("https://app.example.org{PAGE}"));
    assert_eq!(front.send(&callback, &[NAVIGATE, ("Cookie", &mark)]).await.0, 403);

    let cookies = format!("{mark}; {}", cookie(&back));
    let (status, got) =
        front.send(&page, &[NAVIGATE, ("Sec-Fetch-Site", "cross-site"), ("Cookie", &cookies)]).await;
    assert_eq!((status, got["cookie"].as_str().unwrap_or_default()), (200, ""));
    // A user who is signed in and not allowed is not sent to the sign-in again.
    assert_eq!(front.send("GET /servers/creative", &[NAVIGATE, ("Cookie", &cookies)]).await.0, 403);
    cookie(&back)
}

/// Asks Charter as a gateway does about a browser that opens a page.
async fn open(gateway: &str, host: &str, target: &str, cookies: &str) -> Reply {
    let client = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
    let mut request = client.get(format!("http://{gateway}/auth"));
    let forwarded = [("X-Forwarded-Method", "GET"), ("X-Forwarded-Host", host), ("X-Forwarded-Uri", target)];
    for (name, value) in forwarded.into_iter().chain([NAVIGATE, ("Cookie", cookies)]) {
        request = request.header(name, value);
    }
    let response = request.send().await.unwrap();
    let headers = response.headers().iter().map(|(name, value)| (name.as_str(), value.to_str().unwrap()));
    Reply { status: response.status().as_u16(), to_application: Value::Null, to_client: headers.collect() }
}

async fn cookie_of(user: &Caller, gateway: &str) -> String {
    let redirect = open(gateway, APP, PAGE, "").await;
    cookie(&open(gateway, APP, &callback(user, &redirect).await, &cookie(&redirect)).await)
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn cookie_counts_at_its_application_alone_and_ends_with_its_session() {
    let (installation, gateway) =
        with_applications(Installation::new(DatabaseKind::Sqlite).unwrap(), BOTH, "");
    let server = Server::start(&installation).await.unwrap();
    let (admin, alice) = populate(&installation, &server).await;
    let sessions_before =
        alice.get("/api/v1/user/me/sessions").await.unwrap().body["items"].as_array().unwrap().len();
    let cookie = cookie_of(&alice, &gateway).await;
    assert_eq!(open(&gateway, APP, PAGE, &cookie).await.status, 200);
    assert!(location(&open(&gateway, WIKI, PAGE, &cookie).await).starts_with(CHARTER));
    assert_eq!(open(&gateway, "other.example.org", PAGE, &cookie).await.status, 401);
    let sessions = alice.get("/api/v1/user/me/sessions").await.unwrap();
    assert_eq!(sessions.body["items"].as_array().unwrap().len(), sessions_before);

    let secret = cookie.split_once('=').unwrap().1;
    let anonymous = Caller::new(&server.url, None);
    for (name, value) in [
        ("Cookie", cookie.clone()),
        ("Cookie", format!("__Host-charter={secret}")),
        ("Authorization", format!("Bearer {secret}")),
    ] {
        let request = anonymous.request(Method::GET, "/api/v1/user/me").header(name, value);
        anonymous.send(request).await.unwrap().expect(401).unwrap();
    }
    // Its second half names the session, and proves nothing by itself.
    let changed = cookie.replacen(&secret[4..20], &"A".repeat(16), 1);
    assert_eq!(open(&gateway, APP, PAGE, &changed).await.status, 303);
    let shared = format!("__Host-charter={}", alice.secret().unwrap());
    assert_eq!(open(&gateway, APP, PAGE, &shared).await.status, 303);
    assert_eq!(open(&gateway, "charter.example.org", PAGE, &shared).await.status, 401);

    let other_session = server.sign_in("alice", PASSWORD).await.unwrap();
    let other_cookie = cookie_of(&other_session, &gateway).await;
    let redirect = open(&gateway, APP, PAGE, "").await;
    let late = callback(&alice, &redirect).await;
    alice.delete("/api/v1/session").await.unwrap().expect(204).unwrap();
    assert_eq!(open(&gateway, APP, PAGE, &cookie).await.status, 303);
    assert_eq!(open(&gateway, APP, &late, &self::cookie(&redirect)).await.status, 403);
    assert_eq!(open(&gateway, APP, PAGE, &other_cookie).await.status, 200);
    super::charter(&installation, &admin, &["user", "suspend", "alice"]);
    assert_eq!(open(&gateway, APP, PAGE, &other_cookie).await.status, 303);
    for prefix in ["chc_", "chg_"] {
        assert!(!server.output().contains(prefix), "{}", server.output());
    }
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn code_is_for_one_listed_host_and_one_browser() {
    let (installation, gateway) =
        with_applications(Installation::new(DatabaseKind::Sqlite).unwrap(), BOTH, "");
    let server = Server::start(&installation).await.unwrap();
    let (_, alice) = populate(&installation, &server).await;
    let redirect = open(&gateway, APP, PAGE, "").await;
    let mark = cookie(&redirect);
    assert_eq!(cookie(&open(&gateway, APP, "/", &mark).await), mark, "a second tab keeps the mark");

    let other_mark = cookie(&open(&gateway, APP, PAGE, "").await);
    for (host, cookies, status) in [(APP, "", 403), (APP, &*other_mark, 303), (WIKI, &*mark, 303)] {
        let callback = callback(&alice, &redirect).await;
        let reply = open(&gateway, host, &callback, cookies).await;
        assert_eq!((reply.status, &reply.to_client["set-cookie"]), (status, &Value::Null), "{host}");
        assert_eq!(open(&gateway, APP, &callback, &mark).await.status, 403, "the code is spent");
    }

    // `Lw` is `/`, and `LmV4YW1wbGU` is `.example`, which would continue the host.
    let request = sign_in_request(&redirect);
    let without_page = request.rsplit_once('~').unwrap().0;
    for (request, status) in [
        (format!("{without_page}~Lw"), 200),
        (format!("{without_page}~LmV4YW1wbGU"), 404),
        (request.replace(APP, "other.example.org"), 404),
    ] {
        alice
            .post("/api/v1/gateway/sign-in", &json!({"request": request}))
            .await
            .unwrap()
            .expect(status)
            .unwrap();
    }
    let token = super::bearer_token(&alice, json!(["*"])).await;
    let program = Caller::new(&server.url, token.strip_prefix("Bearer ").map(str::to_owned));
    program.post("/api/v1/gateway/sign-in", &json!({"request": request})).await.unwrap().expect(409).unwrap();

    let too_long = open(&gateway, APP, &format!("/?q={}", "a".repeat(5_000)), &mark).await;
    let back = open(&gateway, APP, &callback(&alice, &too_long).await, &mark).await;
    assert_eq!(location(&back), "https://app.example.org/");
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn servers_of_one_database_take_a_code_once() {
    let (installation, first) =
        with_applications(Installation::new(DatabaseKind::Postgres).unwrap(), BOTH, "");
    let server = Server::start(&installation).await.unwrap();
    let (_, alice) = populate(&installation, &server).await;
    let second = format!("127.0.0.1:{}", free_port().unwrap());
    let installation = installation.with_env("CHARTER_GATEWAY_LISTEN", &second);
    let _other_server = Server::start_nth(&installation, 1, 0).await.unwrap();

    let redirect = open(&first, APP, PAGE, "").await;
    let mark = cookie(&redirect);
    for _ in 0..10 {
        let callback = callback(&alice, &redirect).await;
        let (one, other) =
            tokio::join!(open(&first, APP, &callback, &mark), open(&second, APP, &callback, &mark));
        let mut statuses = [one.status, other.status];
        statuses.sort_unstable();
        assert_eq!(statuses, [303, 403]);
    }
    let cookie = cookie_of(&alice, &second).await;
    for gateway in [&first, &second] {
        assert_eq!(open(gateway, APP, PAGE, &cookie).await.status, 200);
    }
    alice.delete("/api/v1/session").await.unwrap().expect(204).unwrap();
    eventually("the cookie ends", 60, async || open(&second, APP, PAGE, &cookie).await.status == 303)
        .await
        .unwrap();
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn cookie_of_the_dashboard_opens_nothing_without_a_list_of_applications() {
    let (installation, gateway) = with_applications(Installation::new(DatabaseKind::Sqlite).unwrap(), "", "");
    let server = Server::start(&installation).await.unwrap();
    let (_, alice) = populate(&installation, &server).await;
    let front = Front::proxy("nginx", &gateway).await;
    let secret = alice.secret().unwrap();

    assert_eq!(front.send(SURVIVAL, &[("Cookie", &format!("__Host-charter={secret}"))]).await.0, 401);
    assert_eq!(front.send(SURVIVAL, &[("Authorization", &format!("Bearer {secret}"))]).await.0, 200);
    assert_eq!(front.send(SURVIVAL, &[NAVIGATE]).await.0, 401);
}

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn refused_browser_is_sent_to_ask_whether_or_not_the_object_exists() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let (installation, gateway) =
        with_applications(installation, &format!("{BOTH}\nask_for_access: true"), "");
    let server = Server::start(&installation).await.unwrap();
    let (_, alice) = populate(&installation, &server).await;
    let redirect = open(&gateway, APP, PAGE, "").await;
    let back = open(&gateway, APP, &callback(&alice, &redirect).await, &cookie(&redirect)).await;
    let session = cookie(&back);

    for name in ["creative", "missing"] {
        let refused = open(&gateway, APP, &format!("/servers/{name}"), &session).await;
        let page = format!("/#/requests?ask=1&object=server:{name}&permission=minecraft.server.read");
        assert!(location(&refused).ends_with(&page), "{}", location(&refused));
    }
    assert_eq!(open(&gateway, APP, PAGE, &session).await.status, 200);
}
