//! A sign-in at the provider is a fresh proof only if its ID token says when it happened.

use super::{CALLBACK, create_linked_user, parameter, replace_parameter, start_on_sqlite};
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
async fn only_a_sign_in_with_a_fresh_auth_time_is_a_proof() {
    let (_installation, server, _provider) = start_on_sqlite().await;
    let admin = server.set_up().await.unwrap();
    let mut grace = create_linked_user(&admin, "grace").await;
    assert_eq!(begin_enrolment(&mut grace, &server.url).await, REFUSED);

    for (age, code) in [(None, REFUSED), (Some("0"), "")] {
        let mut browser = Browser::new("grace").unwrap();
        let begun = browser.open(&format!("{}/api/v1/session/oidc?fresh=true", server.url)).await.unwrap();
        let request = begun.location.unwrap();
        assert_eq!(parameter(&request, "max_age"), "0");
        let callback = browser.follow(&replace_parameter(&request, "max_age", age), CALLBACK).await.unwrap();
        assert_eq!(browser.open(&callback.location.unwrap()).await.unwrap().status, 303);
        assert_eq!(begin_enrolment(&mut browser, &server.url).await, code, "{age:?}");
    }

    let anonymous = Caller::new(&server.url, None);
    let device =
        anonymous.post("/api/v1/session/device?fresh=true", &json!({})).await.unwrap().expect(200).unwrap();
    let address = device.text("verification_uri_complete").unwrap();
    Browser::new("grace").unwrap().follow(address, "nowhere").await.unwrap();
    let handle = json!({"handle": device.text("handle").unwrap()});
    let session = anonymous.post("/api/v1/session/device/token", &handle).await.unwrap().expect(201).unwrap();
    let grace = Caller::new(&server.url, Some(session.text("secret").unwrap().to_owned()));
    grace.post(ENROLMENTS, &json!({"kind": "code"})).await.unwrap().expect(200).unwrap();
    server.stop().unwrap();
}
