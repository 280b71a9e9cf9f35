//! The routes of second factors and step-up, for the tests of all routes. `tests/tests/system/second_factor` has their
//! behaviour.

use crate::{
    route_fixture::PreparedRequest,
    support::{Api, PASSWORD},
    terminal,
};
use charter_http::RouteRule;
use serde_json::{Value, json};
use totp_rs::Totp;

pub(crate) fn is_about_own_proofs(path: &str) -> bool {
    ["/user/me/factors", "/session/step-up", "/session/challenge", "/session/terminal"]
        .iter()
        .any(|start| path.starts_with(start))
}

/// Prepares a request by a new user, because a factor changes how its user signs in.
pub(crate) async fn prepare(api: &Api, row: &RouteRule, mut prepared: PreparedRequest) -> PreparedRequest {
    let username = format!("f{}", prepared.n);
    api.user_without_token(&username).await;
    let mut secret = api.sign_in(&username).await;
    match (row.method, row.path.trim_start_matches("/api/v1")) {
        (_, "/session/challenge") => {
            prepared.body = Some(json!({"username": username, "password": PASSWORD}))
        }
        (_, "/session/terminal/confirm") => prepared.body = Some(terminal::confirmation(false)),
        (_, "/session/terminal") => prepared.body = terminal::confirm(api, &secret, false).await,
        (_, "/session/step-up") => prepared.body = Some(json!({"password": PASSWORD})),
        (_, "/user/me/factors/enrolments") => prepared.body = Some(json!({"kind": "code"})),
        ("POST", "/user/me/factors") => prepared.body = Some(confirmation(api, &secret).await),
        (_, "/user/me/factors/{id}" | "/user/me/factors/recovery-codes") => {
            let added =
                api.by(&secret, "POST", "/user/me/factors", confirmation(api, &secret).await).await.ok(201);
            prepared.set("{id}", added.body["factor"]["id"].as_str().unwrap());
            added.body["session"]["secret"].as_str().unwrap().clone_into(&mut secret);
        }
        _ => {}
    }
    prepared.secret = Some(secret);
    prepared
}

/// Begins to add an authenticator app, and returns the body that confirms it.
pub(crate) async fn confirmation(api: &Api, session: &str) -> Value {
    let begun = api.by(session, "POST", "/user/me/factors/enrolments", json!({"kind": "code"})).await.ok(200);
    let app = Totp::from_url(begun.body["code"]["uri"].as_str().unwrap()).unwrap();
    let seconds = u64::try_from(api.control.now().as_micros() / 1_000_000).unwrap();
    json!({"enrolment": begun.body["id"], "code": app.generate(seconds).to_string()})
}
