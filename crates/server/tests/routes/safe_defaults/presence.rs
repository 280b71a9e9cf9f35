//! Privilege, and a way into another person's account, need a person who is present.

use super::{MINUTE, Site};
use crate::scim::Provider;
use serde_json::{Value, json};

const NO_PROOF: &str = "insufficient_user_authentication";

fn promotion(user: &str) -> Value {
    json!({"subject": format!("user:{user}"), "role": "administrator", "scope": "global"})
}

#[tokio::test]
async fn token_of_an_administrator_makes_no_administrator() {
    let site = Site::new().await;
    let one_hour = json!({"name": "script", "expires_at": site.control.now().plus_seconds(3_600)});
    let token = site.token_from(&site.admin, "/user/me/tokens", one_hour).await;
    site.by(&token, "POST", "/users", json!({"username": "spare"})).await.ok(201);

    let password = json!({"password": "a temporary phrase 4711"});
    site.by(&token, "POST", "/users/spare/credential-reset", password).await.refused(403, "session_required");
    site.by(&token, "POST", "/grants", promotion("spare")).await.refused(401, NO_PROOF);
    let with_address = json!({"username": "other", "email": "thief@example.org"});
    site.by(&token, "POST", "/users", with_address).await.refused(403, "session_required");
}

#[tokio::test]
async fn session_needs_more_the_older_it_is() {
    let site = Site::new().await;
    site.user_without_token("grace").await;
    let invite = |name: &str| site.admin("POST", "/invitations", json!({"username": name}));
    let new_address = json!({"email": "grace@example.org"});

    site.clock.advance(6 * MINUTE);
    invite("sam").await.ok(201);
    site.admin("PATCH", "/users/grace", new_address.clone()).await.refused(401, NO_PROOF);

    site.clock.advance(5 * MINUTE);
    invite("kim").await.refused(403, "recent_sign_in_required");

    let proof = json!({"password": crate::support::PASSWORD});
    let replaced = site.admin("POST", "/session/step-up", proof).await.body;
    let session = replaced["secret"].as_str().unwrap();
    site.by(session, "PATCH", "/users/grace", new_address).await.ok(200);
    site.by(session, "POST", "/grants", promotion("grace")).await.ok(201);
}

#[tokio::test]
async fn temporary_administrator_makes_no_lasting_way_in() {
    let site = Site::new().await;
    for name in ["tom", "grace"] {
        site.user_without_token(name).await;
    }
    let mut for_an_hour = promotion("tom");
    for_an_hour["expires_at"] = json!(site.control.now().plus_seconds(3_600));
    site.admin("POST", "/grants", for_an_hour).await.ok(201);
    let tom = site.sign_in("tom").await;

    for (path, body) in [
        ("/grants", promotion("tom")),
        ("/invitations", json!({"username": "spare"})),
        ("/users/grace/credential-reset", json!({"password": "a temporary phrase 4711"})),
        ("/user/me/tokens", json!({"name": "forever"})),
    ] {
        site.by(&tom, "POST", path, body).await.refused(403, "outlives_holder");
    }
}

#[tokio::test]
async fn directory_that_would_give_a_privilege_is_not_told_that_its_token_is_invalid() {
    let site = Site::new().await;
    let token = site.service("directory", &["core.user.read"]).await;
    site.promote("directory").await;
    let directory = Provider { api: &site, token };
    let user = directory.user("lea@example.org").await;
    let group = directory.group("Admins", &[]).await;
    let grant = json!({"subject": format!("group:{group}"), "role": "administrator", "scope": "global"});
    site.admin("POST", "/grants", grant).await.ok(201);

    let addition = json!([{"op": "add", "path": "members", "value": [{"value": user}]}]);
    let refusal = directory.patch(&format!("/Groups/{group}"), addition).await.ok(403);
    assert!(refusal.text.contains("fresh proof"), "{}", refusal.text);
}
