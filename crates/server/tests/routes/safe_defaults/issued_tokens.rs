//! A leaver keeps no token that they issued for a service.

use super::{DAY, Site};
use serde_json::{Value, json};

/// Returns a site where the administrator `lena` has issued a token for `robot`, and that token.
async fn with_issued_token() -> (Site, String) {
    let site = Site::new().await;
    site.admin("POST", "/users", json!({"username": "lena"})).await.ok(201);
    site.promote("lena").await;
    site.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);
    let lena = site.sign_in("lena").await;
    let token = site.token_from(&lena, "/users/robot/tokens", json!({"name": "nightly"})).await;
    (site, token)
}

#[tokio::test]
async fn token_ends_after_thirty_days_of_its_inactive_issuer() {
    for (action, body) in [("suspend", Value::Null), ("schedule-deletion", json!({}))] {
        let (mut site, token) = with_issued_token().await;
        // Like a directory, this caller can't choose what becomes of the token.
        let directory =
            site.service("directory", &["core.user.read", "core.user.suspend", "core.user.delete"]).await;
        site.demote("lena").await;
        site.by(&directory, "POST", &format!("/users/lena/{action}"), body).await.ok(200);
        site.wait(DAY).await;
        let notice = site.mail.about("Tokens of services end in 30 days").await;
        assert!(notice.contains("The user lena is suspended or deleted"), "{notice}");

        site.wait(29 * DAY).await;
        assert!(site.works(&token).await);
        site.wait(DAY).await;
        assert!(!site.works(&token).await);
    }
}

#[tokio::test]
async fn return_from_a_leave_stops_the_timer() {
    let (mut site, token) = with_issued_token().await;
    for action in ["suspend", "reactivate", "suspend"] {
        site.admin("POST", &format!("/users/lena/{action}"), Value::Null).await.ok(200);
        site.wait(DAY).await;
        site.wait(20 * DAY).await;
    }
    assert!(site.works(&token).await);
}

#[tokio::test]
async fn deletion_suspends_and_then_asks() {
    for keeps in [false, true] {
        let (mut site, token) = with_issued_token().await;
        let path = "/users/lena/schedule-deletion";
        let refusal = site.admin("POST", path, json!({})).await.refused(409, "in_use");
        assert_eq!(refusal.body["field"], "keep_issued_tokens");
        assert_eq!(site.admin("GET", "/users/lena", Value::Null).await.body["status"], "suspended");
        assert!(site.works(&token).await);

        let deleted = site.admin("POST", path, json!({"keep_issued_tokens": keeps})).await.ok(200);
        assert_eq!(deleted.body["status"], "awaiting_deletion");
        assert_eq!(site.works(&token).await, keeps);
        site.wait(DAY).await;
        site.wait(40 * DAY).await;
        assert_eq!(site.works(&token).await, keeps);
    }
}

#[tokio::test]
async fn token_that_an_offboarding_keeps_stays_a_finding_and_does_not_end() {
    let (mut site, token) = with_issued_token().await;
    site.admin("POST", "/users/lena/offboard", json!({"keep_issued_tokens": true})).await.ok(200);
    site.wait(DAY).await;
    site.wait(40 * DAY).await;
    assert!(site.works(&token).await);
    let findings = site.admin("GET", "/findings", Value::Null).await.ok(200).body;
    assert_eq!(findings["leavers"]["items"][0]["kind"], "working_tokens");
}
