//! A sign-in at the provider is a fresh proof only if its ID token says when it happened.

use super::{CALLBACK, SESSION_COOKIE, create_linked_user, parameter, replace_parameter, start_on_sqlite};
use charter_tests::{Browser, Caller};
use serde_json::json;

/// It always needs a fresh proof.
const ENROLMENTS: &str = "/api/v1/user/me/factors/enrolments";
const REFUSED: &str = "insufficient_user_authentication";

async fn begin_enrolment(browser: &mut Browser, server: &str) -> String {
    let page = browser.send_json(&format!("{server}{ENROLMENTS}"), &json!({"kind": "code"})).await.unwrap();
    page.code()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn only_a_sign_in_with_a_fresh_auth_time_is_a_proof() {
    let (_installation, server, _provider) = start_on_sqlite().await;
    let admin = server.set_up().await.unwrap();
    let mut grace = create_linked_user(&admin, "grace").await;
    assert_eq!(begin_enrolment(&mut grace, &server.url).await, REFUSED);

    // Without `max_age`, this provider sends no `auth_time`, like Google and Entra by default.
    let fresh = format!("{}/api/v1/session/oidc?fresh=true", server.url);
    let request = grace.open(&fresh).await.unwrap().location.unwrap();
    assert_eq!(parameter(&request, "max_age"), "0");
    let ignored = replace_parameter(&replace_parameter(&request, "max_age", None), "claims", None);
    let callback = grace.follow(&ignored, CALLBACK).await.unwrap();
    let refusal = grace.open(&callback.location.unwrap()).await.unwrap();
    assert_eq!(refusal.code(), "no_proof_from_provider");
    assert!(refusal.text.contains("has no `auth_time`"), "{refusal:?}");
    assert_eq!(begin_enrolment(&mut grace, &server.url).await, REFUSED, "the earlier session goes on");

    let callback = grace.follow(&fresh, CALLBACK).await.unwrap();
    assert_eq!(grace.open(&callback.location.unwrap()).await.unwrap().status, 303);
    assert_eq!(begin_enrolment(&mut grace, &server.url).await, "");

    let anonymous = Caller::new(&server.url, None);
    let device =
        anonymous.post("/api/v1/session/device?fresh=true", &json!({})).await.unwrap().expect(200).unwrap();
    let address = device.text("verification_uri_complete").unwrap();
    Browser::new("grace").unwrap().follow(address, "nowhere").await.unwrap();
    let handle = json!({"device_handle": device.text("device_handle").unwrap()});
    let session = anonymous.post("/api/v1/session/device/token", &handle).await.unwrap().expect(201).unwrap();
    let grace = Caller::new(&server.url, Some(session.text("secret").unwrap().to_owned()));
    grace.post(ENROLMENTS, &json!({"kind": "code"})).await.unwrap().expect(200).unwrap();
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn provider_that_states_no_time_renews_a_session_for_a_token_and_gives_no_proof() {
    let (_installation, server, _provider) = start_on_sqlite().await;
    let mut grace = create_linked_user(&server.set_up().await.unwrap(), "grace").await;
    let old = Caller::new(&server.url, grace.cookie(SESSION_COOKIE).map(str::to_owned));

    let recent = format!("{}/api/v1/session/oidc?recent=true", server.url);
    let request = grace.open(&recent).await.unwrap().location.unwrap();
    assert_eq!(parameter(&request, "max_age"), "0");
    let ignored = replace_parameter(&replace_parameter(&request, "max_age", None), "claims", None);
    let callback = grace.follow(&ignored, CALLBACK).await.unwrap();
    // A real browser does not send this cookie when it comes from the provider's site.
    grace.set_cookie(SESSION_COOKIE, "");
    assert_eq!(grace.open(&callback.location.unwrap()).await.unwrap().status, 303);

    old.get("/api/v1/user/me").await.unwrap().expect(401).unwrap();
    let tokens = format!("{}/api/v1/user/me/tokens", server.url);
    assert_eq!(grace.send_json(&tokens, &json!({"name": "laptop"})).await.unwrap().status, 201);
    assert_eq!(begin_enrolment(&mut grace, &server.url).await, REFUSED);
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn doctor_reads_the_metadata_of_the_provider() {
    let (installation, _server, provider) = start_on_sqlite().await;
    let report = || String::from_utf8(installation.run(&["system", "doctor"]).unwrap().stdout).unwrap();
    assert!(report().contains("has valid metadata"), "{}", report());
    drop(provider);
    assert!(report().contains("the identity provider can't be reached"), "{}", report());
}
