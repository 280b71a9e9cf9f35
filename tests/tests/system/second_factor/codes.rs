//! One-time codes and recovery codes, and the operator's demand for a factor.

use super::{
    app::{App, AppUser, STEP_SECONDS},
    requests::{Expectations, NEEDS_PROOF, get, is_signed_in, post, send, text},
    site::{Site, factor_kinds},
};
use charter_tests::{ADMIN, DatabaseKind, Installation, PASSWORD, on_both_databases};
use reqwest::Method;
use serde_json::json;

const WRONG_PROOFS_MAX: usize = 10;
/// Wrong codes are counted for each quarter of an hour.
const COUNTING_SECONDS: u64 = 900;

on_both_databases!(
    ignore = "needs oathtool: make test SUITE=databases",
    each_code_works_once_and_none_is_guessed,
    required_factor_comes_before_all_else,
);

async fn each_code_works_once_and_none_is_guessed(installation: Installation) {
    let site = Site::start(installation).await;
    check_enrolment(&site).await;
    check_replays(&site).await;
    check_races(&site).await;
    check_guesses(&site).await;
    check_replacement_and_removal(&site).await;
    site.stop_and_verify();
}

async fn check_enrolment(site: &Site) {
    let session = site.user("erin").await;
    let request = json!({"kind": "code"});
    let by_token = post(&site.token_of(&session).await, "/user/me/factors/enrolments", request.clone()).await;
    assert!(matches!(by_token.status, 401 | 403), "{by_token:?}");
    let enrolment = post(&session, "/user/me/factors/enrolments", request).await.accepted();
    let secret = text(&enrolment["code"]["secret"]);
    let uri = text(&enrolment["code"]["uri"]);
    assert!(uri.starts_with("otpauth://totp/") && uri.contains(&format!("secret={secret}")), "{uri}");
    let mut app = App::new(&secret);
    let wrong = json!({"enrolment": enrolment["id"], "code": app.wrong_code(site)});
    post(&session, "/user/me/factors", wrong).await.refused(403, "wrong_proof");
    let right = json!({"enrolment": enrolment["id"], "code": app.unused_code(site)});
    post(&site.ada, "/user/me/factors", right.clone()).await.refused(409, "enrolment_expired");
    assert!(factor_kinds(&session).await.is_empty());

    let added = post(&session, "/user/me/factors", right.clone()).await.accepted();
    assert_eq!(added["recovery_codes"].as_array().unwrap().len(), 10);
    assert!(!is_signed_in(&session).await, "it began without the factor");
    let session = site.caller(&added["session"]);
    assert!(post(&session, "/user/me/factors", right).await.status >= 400);
    assert_eq!(factor_kinds(&session).await, ["code", "recovery_codes"]);
}

async fn check_replays(site: &Site) {
    let mut rita = AppUser::enrol(site, &site.user("rita").await).await;
    for server in 0..2 {
        site.sign_in(server, "rita", None).await.refused(401, "second_factor_required");
    }
    let too_old = rita.app.code_at(site.now() - 2 * STEP_SECONDS);
    let too_new = rita.app.code_at(site.now() + 3 * STEP_SECONDS);
    for code in [&rita.first_code, &too_old, &too_new] {
        site.sign_in(0, "rita", Some(json!({"code": code}))).await.refused(401, "wrong_proof");
    }
    let last_attempt = get(&rita.session.with_url(site.url(0)), "/user/me/sign-ins?limit=1").await.accepted();
    assert_eq!(last_attempt["items"][0]["proof"], "code");
    let password = json!({"password": PASSWORD});
    assert!(site.sign_in(0, "rita", Some(password.clone())).await.status >= 400);
    post(&rita.session, "/session/step-up", password).await.refused(403, "wrong_proof");

    for proof in [rita.code_proof(site), rita.recovery_proof()] {
        let without_password = json!({"username": "rita", "password": "a wrong guess", "proof": proof});
        post(&site.anonymous(0), "/session", without_password).await.refused(401, "sign_in_refused");
        let session = site.caller(&site.sign_in(0, "rita", Some(proof.clone())).await.accepted());
        site.sign_in(1, "rita", Some(proof.clone())).await.refused(401, "wrong_proof");
        post(&session, "/session/step-up", proof).await.refused(403, "wrong_proof");
        assert!(is_signed_in(&session).await);
    }
    let factors = get(&rita.session, "/user/me/factors").await.accepted();
    assert!(factors["items"].as_array().unwrap().iter().any(|item| item["codes_left"] == 9), "{factors}");
}

async fn check_races(site: &Site) {
    let mut ravi = AppUser::enrol(site, &site.user("ravi").await).await;
    site.race("ravi", ravi.code_proof(site)).await;
    site.race("ravi", ravi.recovery_proof()).await;
}

async fn check_guesses(site: &Site) {
    let quarter = site.now() / COUNTING_SECONDS;
    let mut statuses = right_code_after_guesses(site, "gus").await;
    if site.now() / COUNTING_SECONDS != quarter {
        statuses = right_code_after_guesses(site, "gwen").await;
    }
    assert_eq!(statuses, [429; 3]);
    site.sign_in(0, ADMIN, None).await.accepted();
}

/// Returns the statuses of a sign-in at each server, and of a step-up.
async fn right_code_after_guesses(site: &Site, username: &str) -> [u16; 3] {
    let mut user = AppUser::enrol(site, &site.user(username).await).await;
    let guess = json!({"code": user.app.wrong_code(site)});
    for server in 0..WRONG_PROOFS_MAX {
        let session = user.session.with_url(site.url(server));
        post(&session, "/session/step-up", guess.clone()).await.refused(403, "wrong_proof");
    }
    let right = user.code_proof(site);
    [
        site.sign_in(0, username, Some(right.clone())).await.status,
        site.sign_in(1, username, Some(right.clone())).await.status,
        post(&user.session, "/session/step-up", right).await.status,
    ]
}

async fn check_replacement_and_removal(site: &Site) {
    let mut nora = AppUser::enrol(site, &site.user("nora").await).await;
    let token = site.token_of(&nora.session).await;
    let replacement = "/user/me/factors/recovery-codes";
    assert!(matches!(send(&token, Method::POST, replacement).await.status, 401 | 403));
    let new = send(&nora.session, Method::POST, replacement).await.accepted();
    site.sign_in(1, "nora", Some(nora.recovery_proof())).await.refused(401, "wrong_proof");
    let new_code = json!({"code": new["recovery_codes"][0]});
    site.sign_in(1, "nora", Some(new_code)).await.accepted();

    let factors = get(&nora.session, "/user/me/factors").await.accepted();
    let app = factors["items"].as_array().unwrap().iter().find(|item| item["kind"] == "code").unwrap();
    let path = format!("/user/me/factors/{}", text(&app["id"]));
    send(&token, Method::DELETE, &path).await.refused(401, NEEDS_PROOF);
    assert_eq!(send(&site.ada, Method::DELETE, &path).await.status, 404);
    send(&nora.session, Method::DELETE, &path).await.accepted();
    assert!(factor_kinds(&nora.session).await.is_empty());
    site.sign_in(0, "nora", None).await.accepted();
}

/// SQLite requires it of administrators, and PostgreSQL of everyone.
async fn required_factor_comes_before_all_else(installation: Installation) {
    let is_for_everyone = installation.kind() == DatabaseKind::Postgres;
    let required_of = if is_for_everyone { "everyone" } else { "administrators" };
    let mut site = Site::start(installation.with_env("CHARTER_REQUIRE_FACTOR", required_of)).await;
    assert_eq!(get(&site.ada, "/user/me").await.accepted()["must_add_factor"], true);
    assert_eq!(get(&site.ada, "/user/me/factors").await.accepted()["required"], true);
    get(&site.ada, "/users").await.refused(403, "factor_required");
    post(&site.ada, "/user/me/tokens", json!({"name": "way round"})).await.refused(403, "factor_required");
    let question = json!({"subject": {"type": "user", "id": ADMIN}, "action": {"name": "core.user.read"},
                          "resource": {"type": "platform", "id": "global"}});
    for other_protocol in
        [site.ada.get("/scim/v2/Users").await, site.ada.post("/access/v1/evaluation", &question).await]
    {
        assert_eq!(other_protocol.unwrap().status, 403);
    }

    site.ada = AppUser::enrol(&site, &site.ada).await.session;
    assert_ne!(get(&site.ada, "/user/me").await.accepted()["must_add_factor"], true);
    let bob = site.user("bob").await;
    assert_eq!(get(&bob, "/user/me/tokens").await.status, if is_for_everyone { 403 } else { 200 });
    let grant = json!({"subject": "user:bob", "role": "administrator", "scope": "global"});
    post(&site.ada, "/grants", grant).await.accepted();
    get(&bob, "/users").await.refused(403, "factor_required");
    let protection = get(&site.ada, "/sign-in/protection").await.accepted();
    assert_eq!(protection["require_factor"], required_of);
    assert_eq!(protection["administrators_without_factor"], 1);
    site.stop_and_verify();
}
