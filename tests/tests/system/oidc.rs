//! Sign-in with an identity provider, end to end: npm's `oidc-provider`, a browser that follows pages, the command
//! line, and several servers of one installation.
#![expect(clippy::unwrap_used, clippy::panic, reason = "a test")]

mod directory;
mod requirements;
mod sign_out;
mod step_up;

use charter_test_services::free_port;
use charter_tests::{
    ADMIN, Browser, Caller, DatabaseKind, Installation, PASSWORD, Page, Provider, Server, binary, eventually,
    server_and_provider,
};
use serde_json::{Value, json};
use std::{
    io::{BufRead, BufReader},
    process::Stdio,
    time::Duration,
};

const CALLBACK: &str = "/api/v1/session/oidc/callback";
const SIGN_IN_COOKIE: &str = "charter-oidc";
const SESSION_COOKIE: &str = "charter";

async fn start_on_sqlite() -> (Installation, Server, Provider) {
    server_and_provider(Installation::new(DatabaseKind::Sqlite).unwrap()).await.unwrap()
}

/// Invites a user, and returns the secret of the link.
async fn invite(admin: &Caller, name: &str) -> String {
    let response = admin.post("/api/v1/invitations", &json!({"username": name})).await.unwrap();
    response.expect(201).unwrap().text("secret").unwrap().to_owned()
}

/// Starts a sign-in with an invitation. Returns the page on which the provider redirects to the callback.
async fn start_sign_in_with_invitation(browser: &mut Browser, server: &str, secret: &str) -> Page {
    let body = json!({"secret": secret, "return_to": "/welcome"});
    let page = browser.send_json(&format!("{server}/api/v1/invitations/oidc"), &body).await.unwrap();
    assert_eq!(page.status, 200, "{page:?}");
    let body: Value = serde_json::from_str(&page.text).unwrap();
    let location = body.get("location").and_then(Value::as_str).unwrap().to_owned();
    assert!(!location.contains(secret) && !page.text.contains(secret), "the link's secret is in a URL");
    browser.follow(&location, CALLBACK).await.unwrap()
}

/// Creates a user who is linked to the identity of the same name, and returns their browser.
async fn create_linked_user(admin: &Caller, name: &str) -> Browser {
    let secret = invite(admin, name).await;
    let mut browser = Browser::new(name).unwrap();
    let callback = start_sign_in_with_invitation(&mut browser, admin.url(), &secret).await;
    let page = browser.open(&callback.location.unwrap()).await.unwrap();
    assert_eq!((page.status, page.location.as_deref()), (303, Some("/welcome")), "{page:?}");
    browser
}

/// Starts a sign-in. Returns the callback URL that the provider redirects to.
async fn start_sign_in(browser: &mut Browser, server: &str, query: &str) -> String {
    let callback = browser.follow(&format!("{server}/api/v1/session/oidc{query}"), CALLBACK).await.unwrap();
    callback.location.unwrap_or_else(|| panic!("the provider does not redirect"))
}

/// The value of a query parameter of a URL.
fn parameter(url: &str, name: &str) -> String {
    let url = reqwest::Url::parse(url).unwrap();
    url.query_pairs().find(|(known, _)| known == name).map(|(_, value)| value.into_owned()).unwrap()
}

/// Replaces a query parameter of a URL, or removes it.
fn replace_parameter(url: &str, name: &str, value: Option<&str>) -> String {
    let mut url = reqwest::Url::parse(url).unwrap();
    let pairs: Vec<(String, String)> = url.query_pairs().into_owned().collect();
    let others = pairs.iter().filter(|(known, _)| known != name);
    let mut query = url.query_pairs_mut();
    query.clear().extend_pairs(others);
    query.extend_pairs(value.map(|value| (name, value)));
    drop(query);
    url.into()
}

/// The username that a browser is signed in as.
async fn signed_in_user(browser: &mut Browser, server: &str) -> Option<String> {
    let page = browser.open(&format!("{server}/api/v1/user/me")).await.unwrap();
    let body: Value = serde_json::from_str(&page.text).unwrap();
    body.pointer("/user/username").and_then(Value::as_str).map(str::to_owned)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn invitation_accepted_with_provider_links_the_identity() {
    let (_installation, server, _provider) = start_on_sqlite().await;
    let admin = server.set_up().await.unwrap();
    let mut browser = create_linked_user(&admin, "grace").await;
    assert_eq!(signed_in_user(&mut browser, &server.url).await.as_deref(), Some("grace"));
    assert_eq!(browser.cookie(SIGN_IN_COOKIE), None, "the cookie of the sign-in is deleted");

    let mut again = Browser::new("grace").unwrap();
    let callback = start_sign_in(&mut again, &server.url, "?return_to=/users%3Fq%3Da").await;
    // What a client claims about its identity has no effect.
    let claims = format!("{callback}&sub=ada&login=ada&session_state=x");
    let headers = [("x-user", "ada"), ("x-forwarded-user", "ada"), ("x-remote-user", "ada")];
    let page = again.open_with(&claims, &headers).await.unwrap();
    assert_eq!((page.status, page.location.as_deref()), (303, Some("/users?q=a")), "{page:?}");
    let cookies: Vec<_> =
        page.headers.get_all("set-cookie").iter().map(|line| line.to_str().unwrap().to_owned()).collect();
    assert!(cookies.iter().any(|line| line.starts_with("charter=chs_") && line.contains("SameSite=Strict")));
    assert_eq!(page.headers.get("cache-control").unwrap(), "no-store");
    assert_eq!(signed_in_user(&mut again, &server.url).await.as_deref(), Some("grace"));

    // A link works only once, for the first identity.
    let secret = invite(&admin, "alan").await;
    let mut alan = Browser::new("alan").unwrap();
    let callback = start_sign_in_with_invitation(&mut alan, &server.url, &secret).await.location.unwrap();
    let mut another = Browser::new("another").unwrap();
    let second_callback =
        start_sign_in_with_invitation(&mut another, &server.url, &secret).await.location.unwrap();
    assert_eq!(alan.open(&callback).await.unwrap().status, 303);
    let refused = another.open(&second_callback).await.unwrap();
    assert_eq!((refused.status, refused.code().as_str()), (401, "invalid_link"));
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn identity_is_not_matched_by_email_name_or_id() {
    let (_installation, server, _provider) = start_on_sqlite().await;
    let admin = server.set_up().await.unwrap();
    let me = admin.get("/api/v1/user/me").await.unwrap().expect(200).unwrap();
    let id = me.body.pointer("/user/id").and_then(Value::as_str).unwrap().to_owned();
    let path = format!("/api/v1/users/{id}");
    admin
        .patch(&path, &json!({"email": "ada@example.org", "external_id": "1"}))
        .await
        .unwrap()
        .expect(200)
        .unwrap();
    let mut errors = Vec::new();
    // Each login name relates to the administrator: another user who claims their e-mail address, then their username,
    // id, external id and e-mail address.
    for login in ["mallory", ADMIN, id.as_str(), "1", "ada@example.org"] {
        let mut browser = Browser::new(login).unwrap();
        let callback = start_sign_in(&mut browser, &server.url, "").await;
        let page = browser.open(&callback).await.unwrap();
        assert_eq!((page.status, page.code().as_str()), (403, "identity_unknown"), "{login}: {page:?}");
        assert_eq!(browser.cookie(SESSION_COOKIE), None);
        errors.push(page.text);
    }
    // A suspended user gets the same error.
    let mut grace = create_linked_user(&admin, "grace").await;
    admin.post("/api/v1/users/grace/suspend", &json!({})).await.unwrap().expect(200).unwrap();
    let callback = start_sign_in(&mut grace, &server.url, "").await;
    let page = grace.open(&callback).await.unwrap();
    assert_eq!(page.status, 403);
    errors.push(page.text);
    assert!(errors.iter().all(|text| *text == errors[0]), "{errors:?}");
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn callback_with_wrong_cookie_state_or_code_is_refused() {
    let (_installation, server, provider) = start_on_sqlite().await;
    let admin = server.set_up().await.unwrap();
    create_linked_user(&admin, "grace").await;
    let mut grace = Browser::new("grace").unwrap();
    let callback = start_sign_in(&mut grace, &server.url, "").await;
    let cookie = grace.cookie(SIGN_IN_COOKIE).unwrap().to_owned();
    let mut other = Browser::new("mallory").unwrap();
    let other_callback = start_sign_in(&mut other, &server.url, "").await;
    let other_cookie = other.cookie(SIGN_IN_COOKIE).unwrap().to_owned();
    let open_callback = async |url: &str, cookie: Option<&str>| {
        let mut browser = Browser::new("grace").unwrap();
        if let Some(cookie) = cookie {
            browser.set_cookie(SIGN_IN_COOKIE, cookie);
        }
        let page = browser.open(url).await.unwrap();
        assert_eq!(browser.cookie(SESSION_COOKIE), None, "signed in by {url}");
        (page.status, page.code())
    };
    let not_this_sign_in = (400, "not_this_sign_in".to_owned());
    let mut changed = cookie.clone().into_bytes();
    changed[40] = if changed[40] == b'A' { b'B' } else { b'A' };
    let changed = String::from_utf8(changed).unwrap();
    for (url, cookie) in [
        (callback.clone(), None),
        (callback.clone(), Some("x")),
        (callback.clone(), Some(changed.as_str())),
        (callback.clone(), Some(other_cookie.as_str())),
        // Another user's callback in this browser: the browser would be signed in as that user.
        (other_callback.clone(), Some(cookie.as_str())),
        (replace_parameter(&callback, "state", None), Some(cookie.as_str())),
        (replace_parameter(&callback, "state", Some("x")), Some(cookie.as_str())),
        (replace_parameter(&callback, "state", Some("")), Some(cookie.as_str())),
    ] {
        assert_eq!(open_callback(&url, cookie).await, not_this_sign_in, "{url}");
    }
    // None of these has used up the real callback. It works once.
    let page = grace.open(&callback).await.unwrap();
    assert_eq!(page.status, 303, "{page:?}");
    assert_eq!(open_callback(&callback, Some(&cookie)).await, not_this_sign_in, "a second time");

    // Cookie and state are valid, but the code is another user's, unknown or missing, or the issuer is wrong or
    // missing.
    for (name, new) in [
        ("code", Some(parameter(&other_callback, "code"))),
        ("code", Some("x".to_owned())),
        ("code", None),
        ("iss", Some("https://evil.example".to_owned())),
        ("iss", None),
    ] {
        let mut browser = Browser::new("grace").unwrap();
        let callback = start_sign_in(&mut browser, &server.url, "").await;
        let cookie = browser.cookie(SIGN_IN_COOKIE).unwrap().to_owned();
        let refused = open_callback(&replace_parameter(&callback, name, new.as_deref()), Some(&cookie)).await;
        assert_eq!(refused, (400, "oidc_refused".to_owned()), "{name}: {new:?}");
    }
    server.wait_for_output("a response of the identity provider was rejected").await.unwrap();
    drop(provider);
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn other_sites_can_neither_start_sign_in_nor_be_returned_to() {
    let (_installation, server, _provider) = start_on_sqlite().await;
    server.set_up().await.unwrap();
    let begin = format!("{}/api/v1/session/oidc", server.url);
    let mut browser = Browser::new("grace").unwrap();
    for headers in [
        [("sec-fetch-site", "cross-site")],
        [("sec-fetch-site", "same-site")],
        [("origin", "https://evil.example")],
        [("origin", "null")],
    ] {
        let page = browser.open_with(&begin, &headers).await.unwrap();
        assert_eq!((page.status, page.code().as_str()), (403, "cross_site"), "{headers:?}");
        assert_eq!(browser.cookie(SIGN_IN_COOKIE), None);
    }
    for headers in [[("sec-fetch-site", "same-origin")], [("sec-fetch-site", "none")]] {
        assert_eq!(browser.open_with(&begin, &headers).await.unwrap().status, 303);
    }
    for path in
        ["//evil.example", "https://evil.example", "/%5Cevil.example", "/%09/evil.example", "users", ""]
    {
        let page = browser.open(&format!("{begin}?return_to={path}")).await.unwrap();
        assert_eq!((page.status, page.code().as_str()), (400, "invalid_parameter"), "{path}");
    }
    // Only a page of the installation can start a sign-in with an invitation.
    let anonymous = Caller::new(&server.url, None);
    let refused = anonymous.post("/api/v1/invitations/oidc", &json!({"secret": "chi_x"})).await.unwrap();
    assert_eq!((refused.status, refused.code()), (403, "cross_site"));
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn unreachable_provider_does_not_block_password_sign_in() {
    let (installation, server, mut provider) = start_on_sqlite().await;
    server.set_up().await.unwrap();
    let url = server.url.clone();
    let port = reqwest::Url::parse(&url).unwrap().port().unwrap();
    server.stop().unwrap();
    provider.stop().unwrap();
    let server = Server::start_nth(&installation, 0, port).await.unwrap();
    let begin = format!("{url}/api/v1/session/oidc");
    let mut browser = Browser::new("grace").unwrap();
    for _ in 0..2 {
        let page = browser.open(&begin).await.unwrap();
        assert_eq!((page.status, page.code().as_str()), (503, "oidc_unavailable"), "{page:?}");
        assert!(page.headers.contains_key("retry-after"));
    }
    let anonymous = Caller::new(&url, None);
    let device = anonymous.post("/api/v1/session/device", &json!({})).await.unwrap();
    assert_eq!((device.status, device.code()), (503, "oidc_unavailable"));
    server.sign_in(ADMIN, PASSWORD).await.unwrap();
    provider.restart().await.unwrap();
    let mut retrying = Browser::new("grace").unwrap();
    let found = async || retrying.open(&begin).await.is_ok_and(|page| page.status == 303);
    eventually("the provider is found again", 30, found).await.unwrap();
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn callback_works_on_any_server() {
    let ports = [free_port().unwrap(), free_port().unwrap()];
    let public = format!("http://127.0.0.1:{}", ports[0]);
    let provider = Provider::start(&public).await.unwrap();
    let installation = Installation::new(DatabaseKind::Postgres).unwrap();
    let installation = provider.configure(installation, &public).unwrap();
    let one = Server::start_nth(&installation, 0, ports[0]).await.unwrap();
    let admin = one.set_up().await.unwrap();
    let other = Server::start_nth(&installation, 1, ports[1]).await.unwrap();
    let secret = invite(&admin, "grace").await;
    let mut browser = Browser::new("grace").unwrap();
    let callback = start_sign_in_with_invitation(&mut browser, &one.url, &secret).await.location.unwrap();
    let page = browser.open(&callback.replace(&one.url, &other.url)).await.unwrap();
    assert_eq!(page.status, 303, "{page:?}");
    assert_eq!(signed_in_user(&mut browser, &one.url).await.as_deref(), Some("grace"));
    one.stop().unwrap();
    other.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn command_line_signs_in_with_device_code() {
    let (installation, server, _provider) = start_on_sqlite().await;
    let admin = server.set_up().await.unwrap();
    let mut grace = create_linked_user(&admin, "grace").await;
    let mut login = installation
        .command()
        .unwrap()
        .args(["login", "--oidc", "--server", &server.url])
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(login.stderr.take().unwrap()).lines();
    let instruction = lines.next().unwrap().unwrap();
    let complete_url = lines.next().unwrap().unwrap();
    assert!(
        instruction.starts_with("Open http://127.0.0.1:") && instruction.contains(" and enter "),
        "{instruction}"
    );
    let url = complete_url.split_whitespace().find(|word| word.contains("user_code=")).unwrap();
    let end = grace.follow(url.trim_end_matches(','), "nowhere").await.unwrap();
    assert_eq!(end.status, 200, "{end:?}");
    let status = tokio::task::spawn_blocking(move || {
        let output: Vec<String> = lines.map_while(Result::ok).collect();
        (login.wait().unwrap(), output)
    });
    let (status, output) = status.await.unwrap();
    assert!(status.success(), "{output:?}");
    let whoami = installation.run_ok(&["account", "whoami", "--server", &server.url, "-o", "json"]).unwrap();
    assert!(whoami.contains("\"grace\""), "{whoami}");
    let context =
        std::fs::read_to_string(installation.data_folder(0).join("config/charter/contexts.toml")).unwrap();
    assert!(
        context.contains("chs_") && !context.contains("device"),
        "no credential of the provider is stored here"
    );
    installation.run_ok(&["account", "logout"]).unwrap();
    assert!(!installation.run(&["account", "whoami"]).unwrap().status.success());
    assert!(binary().is_ok());
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn device_flow_limits_polls_and_succeeds_once() {
    let (_installation, server, _provider) = start_on_sqlite().await;
    let admin = server.set_up().await.unwrap();
    let mut grace = create_linked_user(&admin, "grace").await;
    let anonymous = Caller::new(&server.url, None);
    let device = anonymous.post("/api/v1/session/device", &json!({})).await.unwrap().expect(200).unwrap();
    let handle = device.text("device_handle").unwrap().to_owned();
    let poll = async || {
        let response = anonymous
            .post("/api/v1/session/device/token", &json!({ "device_handle": handle }))
            .await
            .unwrap();
        (response.status, response.code().to_owned())
    };
    assert_eq!(poll().await, (409, "authorization_pending".to_owned()));
    assert_eq!(
        poll().await,
        (429, "slow_down".to_owned()),
        "the provider is polled every five seconds at most"
    );
    for wrong in ["", "x", &handle[1..], &format!("{handle}A")] {
        let response =
            anonymous.post("/api/v1/session/device/token", &json!({ "device_handle": wrong })).await.unwrap();
        assert_eq!((response.status, response.code()), (410, "expired"), "{wrong}");
    }
    grace.follow(device.text("verification_uri_complete").unwrap(), "nowhere").await.unwrap();
    let mut last = (0, String::new());
    eventually("the code is confirmed", 30, async || {
        // The rate limit allows one client address five polls a second.
        tokio::time::sleep(Duration::from_millis(400)).await;
        last = poll().await;
        last.0 == 201
    })
    .await
    .unwrap_or_else(|error| panic!("{error}: {last:?}"));
    assert_eq!(poll().await, (410, "expired".to_owned()), "it works once");

    // An identity that is linked to no user.
    let device = anonymous.post("/api/v1/session/device", &json!({})).await.unwrap().expect(200).unwrap();
    let mut mallory = Browser::new("mallory").unwrap();
    mallory.follow(device.text("verification_uri_complete").unwrap(), "nowhere").await.unwrap();
    let body = json!({ "device_handle": device.text("device_handle").unwrap() });
    let refused = anonymous.post("/api/v1/session/device/token", &body).await.unwrap();
    assert_eq!((refused.status, refused.code()), (403, "identity_unknown"));
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn routes_without_provider_return_oidc_not_configured() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    server.set_up().await.unwrap();
    let anonymous = Caller::new(&server.url, None);
    for path in ["/api/v1/session/oidc", CALLBACK] {
        let response = anonymous.get(path).await.unwrap();
        assert_eq!((response.status, response.code()), (404, "oidc_not_configured"), "{path}");
    }
    for (path, body) in [
        ("/api/v1/session/device", json!({})),
        ("/api/v1/session/device/token", json!({"device_handle": "x"})),
        ("/api/v1/invitations/oidc", json!({"secret": "x"})),
    ] {
        let response = anonymous.post(path, &body).await.unwrap();
        assert_eq!((response.status, response.code()), (404, "oidc_not_configured"), "{path}");
    }
    let methods = anonymous.get("/api/v1/sign-in").await.unwrap().expect(200).unwrap();
    assert_eq!(methods.body, json!({"password": true}));
    server.stop().unwrap();
}
