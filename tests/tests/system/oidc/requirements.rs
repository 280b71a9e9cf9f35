//! What the operator requires of a sign-in at the provider holds on each way to a session.

use super::{CALLBACK, invite, parameter, replace_parameter, signed_in_user, start_sign_in_with_invitation};
use charter_tests::{Browser, Caller, DatabaseKind, Installation, Metrics, server_and_provider};
use serde_json::json;

const TOO_WEAK: &str = "sign_in_too_weak";
/// Login names with their class and method, and the code of the refusal.
const LOGINS: [(&str, &str); 4] = [
    ("grace", TOO_WEAK),
    ("grace/silver/otp", TOO_WEAK),
    ("grace/gold/sms", TOO_WEAK),
    ("grace/gold/otp", ""),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn weak_sign_in_gets_no_session_by_invitation_code_or_edited_request() {
    let installation = Installation::new(DatabaseKind::Sqlite)
        .unwrap()
        .with_env("CHARTER_OIDC_REQUIRE_ACR", "gold")
        .with_env("CHARTER_OIDC_REQUIRE_AMR", "hwk,otp")
        .with_env("CHARTER_OIDC_MAX_AGE", "15m")
        .with_env("CHARTER_ADDRESS_RATE", "1000");
    let (_installation, server, _provider) = server_and_provider(installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let secret = invite(&admin, "grace").await;

    // A refusal does not use the link up.
    for (login, code) in LOGINS {
        let mut browser = Browser::new(login).unwrap();
        let callback = start_sign_in_with_invitation(&mut browser, &server.url, &secret).await;
        assert_eq!(browser.open(&callback.location.unwrap()).await.unwrap().code(), code, "{login}");
        assert_eq!(signed_in_user(&mut browser, &server.url).await.is_some(), code.is_empty(), "{login}");
    }

    let anonymous = Caller::new(&server.url, None);
    for (login, code) in LOGINS {
        let device = anonymous.post("/api/v1/session/device", &json!({})).await.unwrap().expect(200).unwrap();
        let address = device.text("verification_uri_complete").unwrap();
        Browser::new(login).unwrap().follow(address, "nowhere").await.unwrap();
        let handle = json!({"device_handle": device.text("device_handle").unwrap()});
        let response = anonymous.post("/api/v1/session/device/token", &handle).await.unwrap();
        assert_eq!(response.code(), code, "{login}");
    }

    for (name, value) in [("acr_values", "gold"), ("max_age", "900")] {
        let mut browser = Browser::new("grace/gold/otp").unwrap();
        let begun = browser.open(&format!("{}/api/v1/session/oidc", server.url)).await.unwrap();
        let request = begun.location.unwrap();
        assert_eq!(parameter(&request, name), value);
        let callback = browser.follow(&replace_parameter(&request, name, None), CALLBACK).await.unwrap();
        assert_eq!(browser.open(&callback.location.unwrap()).await.unwrap().code(), TOO_WEAK, "{name}");
    }

    anonymous.post("/api/v1/session", &json!({"username": "grace", "password": "a guess"})).await.unwrap();
    let metrics = Metrics::fetch(&admin).await.unwrap();
    for (method, outcome, count) in [
        ("identity_provider", "accepted", 1.0),
        ("identity_provider", "refused", 5.0),
        ("device_code", "accepted", 1.0),
        ("device_code", "refused", 3.0),
        ("password", "refused", 1.0),
        ("password", "limited", 0.0),
    ] {
        let series = format!(r#"charter_sign_ins_total{{method="{method}",outcome="{outcome}"}}"#);
        assert_eq!(metrics.value(&series), Some(count), "{series}");
    }
    server.stop().unwrap();
}
