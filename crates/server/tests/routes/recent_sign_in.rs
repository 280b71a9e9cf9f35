//! A sign-in is as old as the identity provider says. These tests begin sessions as the callback does after it has
//! verified an ID token. The suites `protocols` and `keycloak` do the same with real providers.

use crate::{as_of::OffsetClock, factors, support::Api, terminal};
use charter_control::{Config, ProofDemand, SignInMethod, SignInOrigin};
use charter_events::Identity;
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

const ISSUER: &str = "https://id.example.org";
const NOT_RECENT: &str = "recent_sign_in_required";
const NO_PROOF: &str = "insufficient_user_authentication";

/// Returns an installation with the administrator `grace`, who has no password.
async fn with_grace(mut config: Config) -> Api {
    config.accounts.oidc_issuer = Some(ISSUER.parse().unwrap());
    let api = Api::with_config(config).await;
    api.admin("POST", "/users", json!({"username": "grace"})).await.ok(201);
    api.admin("PUT", "/users/grace/identity", link_to("grace")).await.ok(200);
    let promotion = json!({"subject": "user:grace", "role": "administrator", "scope": "global"});
    api.admin("POST", "/grants", promotion).await.ok(201);
    api
}

fn link_to(subject: &str) -> Value {
    json!({"issuer": ISSUER, "subject": subject})
}

/// Signs `grace` in. The provider states that the sign-in there is so many minutes old, or states no time.
async fn sign_in(api: &Api, minutes: Option<i64>) -> String {
    let proved_at = minutes.map(|minutes| api.control.now().saturating_add_micros(-minutes * 60_000_000));
    let origin =
        SignInOrigin { method: SignInMethod::IdentityProvider, address: None, user_agent: None, proved_at };
    let identity = Identity { issuer: ISSUER.parse().unwrap(), subject: "grace".parse().unwrap() };
    let session = api.control.accounts().sign_in_with_identity_from(Some(origin), &identity).await.unwrap();
    session.secret.expose().to_owned()
}

async fn token_status(api: &Api, session: &str) -> u16 {
    api.by(session, "POST", "/user/me/tokens", json!({"name": "laptop"})).await.status
}

#[tokio::test]
async fn new_session_from_an_old_sign_in_gets_no_lasting_access() {
    let api = with_grace(Config::default()).await;
    api.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);
    for (method, path, body, status) in [
        ("POST", "/user/me/tokens", json!({"name": "own"}), 201),
        ("POST", "/users/robot/tokens", json!({"name": "other"}), 201),
        ("POST", "/integrations", json!({"name": "docs", "folder": "docs", "catalog": {}}), 201),
        ("PUT", "/users/grace/identity", link_to("thief"), 200),
    ] {
        let old = sign_in(&api, Some(11)).await;
        let refusal = api.by(&old, method, path, body.clone()).await.refused(403, NOT_RECENT);
        assert!(refusal.text.contains("/api/v1/session/oidc?recent=true"), "{}", refusal.text);
        assert!(!refusal.text.contains("password"), "{}", refusal.text);
        assert_eq!(terminal::confirm(&api, &old, false).await, None);

        api.by(&sign_in(&api, Some(8)).await, method, path, body).await.ok(status);
    }
}

#[tokio::test]
async fn without_a_stated_time_the_beginning_of_the_session_counts() {
    let clock = Arc::new(OffsetClock::default());
    let mut config = Config::default();
    config.engine.clock = clock.clone();
    let api = with_grace(config).await;
    let session = sign_in(&api, None).await;
    assert_eq!(token_status(&api, &session).await, 201);
    assert!(terminal::confirm(&api, &session, false).await.is_some());

    clock.advance(Duration::from_secs(601));
    assert_eq!(token_status(&api, &session).await, 403);
    let with_password = api.admin("POST", "/user/me/tokens", json!({"name": "own"})).await;
    assert_eq!(with_password.refused(403, NOT_RECENT).body["field"], "password");
}

#[tokio::test]
async fn with_step_up_only_a_fresh_proof_links_the_own_account() {
    let mut config = Config::default();
    config.engine.limits.proof_demands = [ProofDemand::Administrator].into();
    let api = with_grace(config).await;
    for minutes in [None, Some(6)] {
        let session = sign_in(&api, minutes).await;
        api.by(&session, "PUT", "/users/grace/identity", link_to("thief")).await.refused(401, NO_PROOF);
        assert_eq!(token_status(&api, &session).await, 201);
    }
    api.by(&sign_in(&api, Some(1)).await, "PUT", "/users/grace/identity", link_to("new")).await.ok(200);
}

#[tokio::test]
async fn user_with_a_factor_is_as_recent_as_the_provider_says_and_has_no_proof() {
    let api = with_grace(Config::default()).await;
    let first = sign_in(&api, Some(0)).await;
    api.by(&first, "POST", "/user/me/factors", factors::confirmation(&api, &first).await).await.ok(201);

    assert_eq!(token_status(&api, &sign_in(&api, Some(11)).await).await, 403);
    let session = sign_in(&api, Some(0)).await;
    assert_eq!(token_status(&api, &session).await, 201);
    api.by(&session, "POST", "/user/me/factors/recovery-codes", json!({})).await.refused(401, NO_PROOF);
}
