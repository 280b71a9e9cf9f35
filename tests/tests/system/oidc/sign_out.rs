//! A sign-out at the provider, and one by an administrator, end sessions on every server.

use super::{create_linked_user, signed_in_user, start_on_sqlite, start_sign_in};
use charter_tests::{
    ADMIN, Browser, Caller, DatabaseKind, Installation, PASSWORD, Provider, Server, eventually,
    server_and_provider,
};
use serde_json::json;

async fn sign_out_at(provider: &Provider, browser: &mut Browser) {
    browser.follow(&format!("{}/session/end", provider.issuer()), "/success").await.unwrap();
}

async fn sign_in(login: &str, server: &Server) -> Browser {
    let mut browser = Browser::new(login).unwrap();
    let callback = start_sign_in(&mut browser, &server.url, "").await;
    assert_eq!(browser.open(&callback).await.unwrap().status, 303);
    browser
}

async fn await_end(browser: &mut Browser, server: &Server) {
    let me = format!("{}/api/v1/user/me", server.url);
    eventually("the session ends", 20, async || browser.open(&me).await.unwrap().status == 401)
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn sessions_end_on_another_server_too() {
    let installation = Installation::new(DatabaseKind::Postgres).unwrap();
    let (installation, server, provider) = server_and_provider(installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let other = Server::start_nth(&installation, 1, 0).await.unwrap();
    let mut laptop = create_linked_user(&admin, "grace").await;
    let mut phone = sign_in("grace", &server).await;
    let mut alan = create_linked_user(&admin, "alan").await;
    assert!(signed_in_user(&mut phone, &other.url).await.is_some());

    sign_out_at(&provider, &mut laptop).await;
    await_end(&mut laptop, &server).await;
    await_end(&mut phone, &other).await;
    assert!(signed_in_user(&mut alan, &other.url).await.is_some());

    admin.delete("/api/v1/sessions").await.unwrap().expect(204).unwrap();
    await_end(&mut alan, &other).await;
    assert!(signed_in_user(&mut sign_in("grace", &server).await, &other.url).await.is_some());
    other.stop().unwrap();
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn only_the_provider_signs_out_and_a_session_by_password_stays() {
    let (_installation, server, provider) = start_on_sqlite().await;
    let identity = json!({"issuer": provider.issuer(), "subject": "boss"});
    let path = format!("/api/v1/users/{ADMIN}/identity");
    server.set_up().await.unwrap().put(&path, &identity).await.unwrap().expect(200).unwrap();
    let login = json!({"username": ADMIN, "password": PASSWORD});
    let begun = Caller::new(&server.url, None).post("/api/v1/session", &login).await.unwrap();
    let by_password = Caller::new(&server.url, Some(begun.text("secret").unwrap().to_owned()));
    let mut browser = sign_in("boss", &server).await;

    let form = "application/x-www-form-urlencoded; charset=ISO-8859-1";
    for (content_type, body, status) in [
        (form, "", 400),
        (form, "sub=boss", 400),
        // Unsigned, with the subject `boss`.
        (form, "logout_token=eyJhbGciOiJub25lIn0.eyJzdWIiOiJib3NzIn0.", 400),
        ("application/json", "{}", 415),
    ] {
        let request = reqwest::Client::new().post(format!("{}/api/v1/session/oidc/sign-out", server.url));
        let response = request.header("content-type", content_type).body(body).send().await.unwrap();
        assert_eq!(response.status(), status, "{body}");
    }
    assert!(signed_in_user(&mut browser, &server.url).await.is_some());

    sign_out_at(&provider, &mut browser).await;
    await_end(&mut browser, &server).await;
    by_password.get("/api/v1/user/me").await.unwrap().expect(200).unwrap();
    server.stop().unwrap();
}
