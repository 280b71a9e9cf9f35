//! Browser sessions, and requests that pages of other sites send with them.

use crate::{
    route_fixture::{ADMIN, RouteFixture, UNPRIVILEGED},
    support::{Api, Call, PASSWORD, Reply, access_table},
};
use charter_http::Gate;
use serde_json::json;

const HOST: &str = "charter.example";
const OWN: &str = "http://charter.example";

/// Adds the headers that a page of the installation sends.
fn from_own_page<'a>(call: Call<'a>, cookie: &str) -> Call<'a> {
    let call = call.header("host", HOST).header("origin", OWN).header("cookie", cookie);
    call.header("sec-fetch-site", "same-origin").header("x-charter-request", "1")
}

async fn sign_in_with_cookie(api: &Api) -> (Reply, String) {
    let credentials = json!({"username": "ada", "password": PASSWORD, "cookie": true});
    let call = api.call("POST", "/session").header("host", HOST).header("origin", OWN);
    let reply = call.header("x-charter-request", "1").json(&credentials).send().await.ok(201);
    let cookie = reply.header("set-cookie").split(';').next().unwrap().to_owned();
    (reply, cookie)
}

#[tokio::test]
async fn browser_session_is_kept_in_http_only_cookie() {
    let api = Api::with_config(crate::safe_defaults::default_config()).await;
    let (reply, cookie) = sign_in_with_cookie(&api).await;
    assert!(reply.body.get("secret").is_none() && !reply.text.contains("chs_"), "{}", reply.text);
    let line = reply.header("set-cookie");
    assert!(cookie.starts_with("charter=chs_"));
    for part in ["; Path=/", "; HttpOnly", "; SameSite=Strict", "; Max-Age="] {
        assert!(line.contains(part), "{line}");
    }
    let me = from_own_page(api.call("GET", "/user/me"), &cookie).send().await.ok(200);
    assert_eq!(me.body["user"]["username"], "ada");
    from_own_page(api.call("POST", "/groups"), &cookie).json(&json!({"slug": "ops"})).send().await.ok(201);
    let preview = json!({"method": "DELETE", "path": "/api/v1/groups/ops"});
    let previewed =
        from_own_page(api.call("POST", "/commands/preview"), &cookie).json(&preview).send().await.ok(200);
    assert_eq!(previewed.body["event_count"], 1);

    let signed_out = from_own_page(api.call("DELETE", "/session"), &cookie).send().await.ok(204);

    assert!(
        signed_out.header("set-cookie").starts_with("charter=; ")
            && signed_out.header("set-cookie").contains("Max-Age=0")
    );
    from_own_page(api.call("GET", "/user/me"), &cookie).send().await.refused(401, "invalid_token");
}

#[tokio::test]
async fn password_change_in_browser_renews_the_cookie() {
    let api = Api::new().await;
    let (_, copied) = sign_in_with_cookie(&api).await;
    let change = json!({"current": PASSWORD, "new": "another good one"});

    let changed =
        from_own_page(api.call("PUT", "/user/me/password"), &copied).json(&change).send().await.ok(204);

    let line = changed.header("set-cookie").to_owned();
    assert!(line.contains("; HttpOnly") && line.contains("; SameSite=Strict"), "{line}");
    let renewed = line.split(';').next().unwrap();
    from_own_page(api.call("GET", "/user/me"), renewed).send().await.ok(200);
    from_own_page(api.call("GET", "/user/me"), &copied).send().await.refused(401, "invalid_token");
}

/// Headers that a page of another site can make a browser send: with the site's origin, a null origin or none, and with
/// and without the header that requires a CORS preflight.
const CROSS_SITE_HEADERS: [&[(&str, &str)]; 9] = [
    &[("origin", "https://evil.example"), ("x-charter-request", "1")],
    &[("origin", "null"), ("x-charter-request", "1")],
    &[("x-charter-request", "1")],
    &[],
    &[("origin", OWN)],
    &[("origin", OWN), ("sec-fetch-site", "cross-site"), ("x-charter-request", "1")],
    &[("origin", OWN), ("sec-fetch-site", "same-site"), ("x-charter-request", "1")],
    &[("origin", OWN), ("origin", "https://evil.example"), ("x-charter-request", "1")],
    &[("origin", "https://evil.example"), ("sec-fetch-mode", "no-cors"), ("sec-fetch-site", "cross-site")],
];
/// The content types that a form or a script can send without a CORS preflight, and the one that the API accepts.
const CONTENT_TYPES: [&str; 4] = [
    "text/plain",
    "application/x-www-form-urlencoded",
    "multipart/form-data; boundary=x",
    "application/json",
];

/// Each request would succeed from a page of the installation, so that only its origin causes the refusal.
#[tokio::test]
async fn write_from_page_of_another_site_is_refused_on_every_route() {
    let mut fixture = RouteFixture::new().await;
    let mut session = fixture.new_session("boss").await.0;
    for row in access_table().iter().filter(|row| row.gate != Gate::Public && row.method != "GET") {
        let prepared = fixture.prepare(row, ADMIN).await;
        // Some routes end the session. A sign-in for every route would exceed the limit of attempts.
        if fixture.api.call("GET", "/user/me").by(&session).send().await.status != 200 {
            session = fixture.new_session("boss").await.0;
        }
        let of_new_user = crate::factors::is_about_own_proofs(row.path.trim_start_matches("/api/v1"));
        let cookie =
            format!("charter={}", prepared.secret.as_ref().filter(|_| of_new_user).unwrap_or(&session));
        let head = fixture.api.head();
        let body = prepared.body().map(ToString::to_string).unwrap_or_default();
        let call = |method: &str| {
            let call = fixture.api.call(method, &prepared.path(row)).header("cookie", &cookie);
            call.header("host", HOST).header("if-match", "*").header("x-reason", "a test")
        };
        for headers in CROSS_SITE_HEADERS {
            for content_type in CONTENT_TYPES {
                let cross_site =
                    headers.iter().fold(call(row.method), |call, (name, value)| call.header(name, value));
                let reply = cross_site.raw(content_type, body.as_bytes()).send().await;
                assert_eq!(reply.status, 403, "{row:?} {headers:?} {content_type}: {}", reply.text);
                // SCIM errors have no `code` member.
                assert!(
                    row.path.starts_with("/scim/") || reply.code() == "cross_site",
                    "{row:?}: {}",
                    reply.text
                );
            }
            let read = headers.iter().fold(call("GET"), |call, (name, value)| call.header(name, value));
            read.send().await;
        }
        fixture.api.unchanged_since(head);
        // A running backup can't be resumed, only a token can renew itself, and only an integration has tables.
        if ["/resume", "/tokens/renew", "/comparisons", "/sync/reports", "/sync/confirmations"]
            .iter()
            .any(|end| row.path.ends_with(end))
        {
            continue;
        }
        let own = call(row.method).header("origin", OWN).header("sec-fetch-site", "same-origin");
        let own = own.header("x-charter-request", "1");
        let own = if prepared.body().is_some() { own.raw("application/json", body.as_bytes()) } else { own };
        let reply = own.send().await;
        let has_passed = crate::modules::code_without_prerequisite(row) == Some(reply.code());
        assert!(has_passed || (200..300).contains(&reply.status), "{row:?}: {} {}", reply.status, reply.text);
    }
    let (_, cookie) = sign_in_with_cookie(&fixture.api).await;
    let read = fixture.api.call("GET", "/user/me").header("host", HOST).header("cookie", &cookie);
    read.header("sec-fetch-site", "cross-site").send().await.refused(403, "cross_site");
}

/// These routes need no cookie. They refuse every content type that a form can send.
#[tokio::test]
async fn form_post_to_public_route_is_refused() {
    let mut fixture = RouteFixture::new().await;
    for row in access_table().iter().filter(|row| row.gate == Gate::Public && row.method != "GET") {
        // Its protocol prescribes a form. It needs the provider's signature, and reads and sets no cookie.
        if row.path == "/api/v1/session/oidc/sign-out" {
            continue;
        }
        let prepared = fixture.prepare(row, UNPRIVILEGED).await;
        let body = prepared.body().unwrap().to_string();
        let head = fixture.api.head();
        for content_type in
            ["text/plain", "application/x-www-form-urlencoded", "multipart/form-data; boundary=x", ""]
        {
            let call = fixture
                .api
                .call(row.method, row.path)
                .header("host", HOST)
                .raw(content_type, body.as_bytes());
            call.send().await.refused(415, "unsupported_media_type");
        }
        let call = fixture.api.call("GET", row.path).header("host", HOST).send().await;
        assert!([200, 405].contains(&call.status), "{row:?}: {}", call.text);
        fixture.api.unchanged_since(head);
    }
}

#[tokio::test]
async fn sign_in_from_page_of_another_site_is_refused() {
    let api = Api::new().await;
    let credentials = json!({"username": "ada", "password": PASSWORD, "cookie": true});
    for origin in ["https://evil.example", "null"] {
        let call = api.call("POST", "/session").header("host", HOST).header("origin", origin);
        let reply =
            call.header("x-charter-request", "1").json(&credentials).send().await.refused(403, "cross_site");
        assert_eq!(reply.header("set-cookie"), "");
    }
}

#[tokio::test]
async fn bearer_token_precedes_cookie_and_two_cookies_are_refused() {
    let api = Api::new().await;
    let (_, cookie) = sign_in_with_cookie(&api).await;
    let bob = api.user("bob").await;
    let both = api.call("GET", "/user/me").by(&bob).header("cookie", &cookie).send().await.ok(200);
    assert_eq!(both.body["user"]["username"], "bob");
    let wrong = api.call("GET", "/user/me").by("chs_wrong").header("cookie", &cookie).send().await;
    wrong.refused(401, "invalid_token");
    let twice = format!("{cookie}; {cookie}");
    from_own_page(api.call("GET", "/user/me"), &twice).send().await.refused(400, "invalid_header");
    // A token is not accepted in a cookie, and a cookie with another name is ignored.
    from_own_page(api.call("GET", "/user/me"), &format!("charter={bob}"))
        .send()
        .await
        .refused(401, "invalid_token");
    let secure = cookie.replace("charter=", "__Host-charter=");
    from_own_page(api.call("GET", "/user/me"), &secure).send().await.refused(401, "unauthenticated");
    let none =
        from_own_page(api.call("GET", "/user/me"), "charter=").send().await.refused(401, "invalid_token");
    assert!(none.header("www-authenticate").starts_with("Bearer"));
}
