//! Secrets of every kind, sent wherever the API accepts a secret: each is valid only for its own purpose.

use crate::{
    invitations::api_with_mail_and_config,
    support::{PASSWORD, Reply},
};
use charter_control::{Config, SignInLimits};
use serde_json::{Value, json};

const KINDS: [&str; 6] = ["session", "token", "invitation", "reset", "setup code", "cursor"];

#[tokio::test]
async fn secret_of_one_kind_is_refused_as_another_kind() {
    // High limits on attempts, so that each request is refused because of its secret.
    let sign_in = SignInLimits { per_name_burst: 10_000, overall_burst: 10_000, ..SignInLimits::default() };
    let (api, mailer) =
        api_with_mail_and_config(Config::default().with(|config| config.accounts.sign_in = sign_in)).await;
    for name in ["alice", "carol"] {
        let new = json!({"username": name, "email": format!("{name}@example.org"), "password": PASSWORD});
        api.admin("POST", "/users", new).await.ok(201);
    }
    let invited = json!({"username": "bob", "email": "bob@example.org"});
    api.admin("POST", "/invitations", invited).await.ok(201);
    let forgotten = json!({"username": "alice"});
    api.call("POST", "/password/forgotten").json(&forgotten).send().await.ok(204);
    let issued = api.admin("POST", "/user/me/tokens", json!({"name": "x"})).await.ok(201).body;
    let page = api.admin("GET", "/users?limit=1", Value::Null).await.ok(200).body;
    let secrets = [
        api.admin.clone(),
        issued["secret"].as_str().unwrap().to_owned(),
        mailer.link_secret_for("bob@example.org").await,
        mailer.link_secret_for("alice@example.org").await,
        api.setup_code.clone().unwrap(),
        page["next"].as_str().unwrap().to_owned(),
    ];
    let head = api.head();
    for (kind, secret) in KINDS.iter().zip(&secrets) {
        // The same secret with the prefix of another kind is refused, too.
        let with_other_prefixes = ["chs_", "cht_", "chi_", "chr_"].map(|prefix| {
            let bare = secret.get(4..).filter(|_| secret.starts_with("ch")).unwrap_or(secret);
            format!("{prefix}{bare}")
        });
        for sent in with_other_prefixes.iter().chain([secret]) {
            let is_original = sent == secret;
            let refused = |reply: Reply, code: &str| {
                let about = format!("{kind} {sent}: {}", reply.text);
                assert!([400, 401, 409].contains(&reply.status), "{about}");
                assert!(code.is_empty() || reply.code() == code, "{about}");
            };
            if !(is_original && ["session", "token"].contains(kind)) {
                refused(api.by(sent, "GET", "/user/me", Value::Null).await, "invalid_token");
            }
            if !(is_original && *kind == "session") {
                let cookie = api.call("GET", "/user/me").header("cookie", &format!("charter={sent}"));
                let cookie = cookie.header("host", "charter.example").header("x-charter-request", "1");
                refused(cookie.send().await, "invalid_token");
            }
            let body = json!({"secret": sent, "password": "another good one"});
            if !(is_original && *kind == "invitation") {
                refused(api.call("POST", "/invitations/accept").json(&body).send().await, "invalid_link");
            }
            if !(is_original && *kind == "reset") {
                refused(api.call("POST", "/password/reset").json(&body).send().await, "invalid_link");
            }
            // Attempts at the setup code are limited.
            if is_original {
                let setup = json!({"code": sent, "username": "eve", "password": PASSWORD});
                refused(api.call("POST", "/setup").json(&setup).send().await, "setup_closed");
            }
            if !(is_original && *kind == "cursor") {
                let reply = api.admin("GET", &format!("/users?limit=1&cursor={sent}"), Value::Null).await;
                refused(reply, "");
            }
            // A secret is not a password.
            for name in ["ada", "alice", "carol"] {
                let body = json!({"username": name, "password": sent});
                let reply = api.call("POST", "/session").json(&body).send().await;
                assert_eq!(reply.status, 401, "{kind} {sent}: {}", reply.text);
            }
        }
    }
    api.unchanged_since(head);
    // Each secret is still valid for its own purpose.
    api.by(&secrets[1], "GET", "/user/me", Value::Null).await.ok(200);
    let link = |secret: &str| json!({"secret": secret, "password": "another good one"});
    api.call("POST", "/invitations/accept").json(&link(&secrets[2])).send().await.ok(201);
    api.call("POST", "/password/reset").json(&link(&secrets[3])).send().await.ok(204);
    api.admin("GET", &format!("/users?limit=1&cursor={}", secrets[5]), Value::Null).await.ok(200);
}
