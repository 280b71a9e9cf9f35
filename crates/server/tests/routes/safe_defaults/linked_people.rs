//! A password is no way around the identity provider.

use super::{ISSUER, Site};
use crate::support::PASSWORD;
use charter_control::{RecoveryTarget, RequestMeta, SecretText};
use charter_events::Via;
use serde_json::{Value, json};

async fn with_grace_at(issuer: &str) -> Site {
    let site = Site::new().await;
    site.admin("POST", "/users", json!({"username": "grace", "email": "grace@example.org"})).await.ok(201);
    site.set_chosen_password("grace").await;
    site.admin("PUT", "/users/grace/identity", json!({"issuer": issuer, "subject": "4711"})).await.ok(200);
    site
}

async fn users_found(site: &Site) -> Vec<Value> {
    let page = site.admin("GET", "/findings?kind=password_without_factor", Value::Null).await.ok(200).body;
    page["items"].as_array().unwrap().iter().map(|item| item["user"]["username"].clone()).collect()
}

#[tokio::test]
async fn password_of_a_linked_person_does_not_sign_in() {
    let site = with_grace_at(ISSUER).await;
    assert_eq!(site.session_of("grace", PASSWORD).await, None);
    let new = json!({"password": "another long phrase"});
    site.admin("POST", "/users/grace/credential-reset", new).await.refused(409, "passwords_off");
    site.admin("POST", "/users/grace/reset-link", Value::Null).await.refused(409, "passwords_off");

    let ends = site.control.now().plus_seconds(3_600);
    let for_an_hour =
        json!({"subject": "user:grace", "role": "administrator", "scope": "global", "expires_at": ends});
    site.admin("POST", "/grants", for_an_hour).await.ok(201);
    assert_eq!(site.session_of("grace", PASSWORD).await, None);

    site.admin("DELETE", "/users/grace/identity", Value::Null).await.ok(204);
    assert!(site.session_of("grace", PASSWORD).await.is_some());
}

#[tokio::test]
async fn identity_at_an_earlier_provider_leaves_the_password() {
    let site = with_grace_at("https://former.example.org").await;
    assert!(site.session_of("grace", PASSWORD).await.is_some());
}

#[tokio::test]
async fn permanent_administrator_keeps_the_password_and_is_a_finding() {
    let site = with_grace_at(ISSUER).await;
    assert!(users_found(&site).await.is_empty());
    site.promote("grace").await;
    assert!(site.session_of("grace", PASSWORD).await.is_some());
    assert_eq!(users_found(&site).await, ["grace"]);
}

#[tokio::test]
async fn password_from_the_host_signs_a_linked_person_in() {
    let site = with_grace_at(ISSUER).await;
    let target = RecoveryTarget::Existing(site.id_of("grace"));
    let password = SecretText::from("a phrase from the host".to_owned());
    site.control
        .accounts()
        .recover_administrator(target, Some(password), RequestMeta::new(Via::Cli))
        .await
        .unwrap();
    assert!(site.session_of("grace", "a phrase from the host").await.is_some());
}
