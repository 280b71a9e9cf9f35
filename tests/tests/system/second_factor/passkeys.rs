//! Passkeys register, sign in and step up, and each part of a proof is checked.

use super::{
    authenticator::{Authenticator, Ceremony, USER_PRESENT},
    requests::{Expectations, is_signed_in, post, send},
    site::{Site, factor_kinds},
};
use charter_tests::{Caller, DatabaseKind, Installation, PASSWORD, on_both_databases};
use reqwest::Method;
use serde_json::{Value, json};

const FACTORS: &str = "/user/me/factors";
const STEP_UP: &str = "/session/step-up";

on_both_databases!(passkey_proves_once_for_its_user_and_origin);
on_both_databases!(synced_passkey_works_and_copied_passkey_is_reported);

pub(super) struct PasskeyUser {
    session: Caller,
    key: Authenticator,
    pub(super) recovery_codes: Value,
}

impl PasskeyUser {
    pub(super) async fn enrol(site: &Site, session: &Caller) -> Self {
        let key = Authenticator::new();
        let request = key.register(&enrolment(session).await, Ceremony::at(&site.origin));
        let added = post(&session.with_url(site.url(1)), FACTORS, request).await.accepted();
        let session = site.caller_caught_up(&added["session"]).await;
        Self { session, key, recovery_codes: added["recovery_codes"].clone() }
    }
}

async fn enrolment(session: &Caller) -> Value {
    post(session, "/user/me/factors/enrolments", json!({"kind": "passkey"})).await.accepted()
}

async fn sign_in_options(site: &Site, username: &str) -> Value {
    let request = json!({"username": username, "password": PASSWORD});
    post(&site.anonymous(0), "/session/challenge", request).await.accepted()
}

async fn step_up_options(session: &Caller) -> Value {
    send(session, Method::POST, "/session/step-up/challenge").await.accepted()
}

fn wrong_ceremonies(site: &Site) -> [Ceremony<'_>; 5] {
    let right = Ceremony::at(&site.origin);
    [
        Ceremony { origin: "https://charter.invalid", ..right },
        Ceremony { origin: "http://localhost:1", ..right },
        Ceremony { rp_id: "charter.invalid", ..right },
        Ceremony { flags: USER_PRESENT, ..right },
        Ceremony { is_cross_origin: true, ..right },
    ]
}

async fn passkey_proves_once_for_its_user_and_origin(installation: Installation) {
    let site = Site::start(installation).await;
    let session = site.user("pia").await;
    for ceremony in wrong_ceremonies(&site) {
        let request = Authenticator::new().register(&enrolment(&session).await, ceremony);
        post(&session, FACTORS, request).await.refused(403, "wrong_proof");
    }
    let pia = PasskeyUser::enrol(&site, &session).await;
    assert_eq!(factor_kinds(&pia.session).await, ["passkey", "recovery_codes"]);
    let max = PasskeyUser::enrol(&site, &site.user("max").await).await;
    check_sign_in(&site, &pia).await;
    check_foreign_proofs(&site, &max, &pia).await;
    check_step_up(&site, &pia).await;
    site.stop_and_verify();
}

async fn check_sign_in(site: &Site, pia: &PasskeyUser) {
    site.sign_in(0, "pia", None).await.refused(401, "second_factor_required");
    let guess = json!({"username": "pia", "password": "a wrong guess"});
    post(&site.anonymous(0), "/session/challenge", guess).await.refused(401, "sign_in_refused");
    let options = sign_in_options(site, "pia").await;
    assert_eq!(options["passkey"]["rp_id"], "localhost");
    let proof = pia.key.prove(&options, Ceremony::at(&site.origin));
    site.sign_in(1, "pia", Some(proof.clone())).await.accepted();
    site.sign_in(0, "pia", Some(proof.clone())).await.refused(401, "wrong_proof");

    let mut for_new_challenge = proof;
    for_new_challenge["passkey"]["challenge_id"] =
        sign_in_options(site, "pia").await["passkey"]["challenge_id"].clone();
    site.sign_in(0, "pia", Some(for_new_challenge)).await.refused(401, "wrong_proof");
    site.race("pia", pia.key.prove(&sign_in_options(site, "pia").await, Ceremony::at(&site.origin))).await;
}

async fn check_foreign_proofs(site: &Site, user: &PasskeyUser, other: &PasskeyUser) {
    let right = Ceremony::at(&site.origin);
    let mut proofs = Vec::new();
    for ceremony in wrong_ceremonies(site) {
        proofs.push(user.key.prove(&step_up_options(&user.session).await, ceremony));
    }
    let mut forged = Authenticator::new();
    forged.id = user.key.id;
    proofs.push(forged.prove(&step_up_options(&user.session).await, right));
    proofs.push(other.key.prove(&step_up_options(&user.session).await, right));
    proofs.push(user.key.prove(&step_up_options(&other.session).await, right));
    proofs.push(other.key.prove(&step_up_options(&other.session).await, right));
    for proof in proofs {
        post(&user.session, STEP_UP, proof).await.refused(403, "wrong_proof");
    }
    site.step_up(&user.session, user.key.prove(&step_up_options(&user.session).await, right)).await;
}

async fn check_step_up(site: &Site, pia: &PasskeyUser) {
    let options = step_up_options(&pia.session).await;
    assert!(options["password"] == false && options["code"] == false, "{options}");
    let proof = pia.key.prove(&options, Ceremony::at(&site.origin));
    let replaced = site.step_up(&pia.session.with_url(site.url(1)), proof.clone()).await;
    assert!(is_signed_in(&replaced).await && !is_signed_in(&pia.session).await);
    post(&replaced, STEP_UP, proof).await.refused(403, "wrong_proof");
}

async fn first_factor(user: &PasskeyUser) -> Value {
    send(&user.session, Method::GET, FACTORS).await.accepted()["items"][0].clone()
}

async fn synced_passkey_works_and_copied_passkey_is_reported(installation: Installation) {
    let site = Site::start(installation).await;
    let pia = PasskeyUser::enrol(&site, &site.user("pia").await).await;
    let sign_in = async |key: &Authenticator, flags, counter| {
        let ceremony = Ceremony { flags, counter, ..Ceremony::at(&site.origin) };
        site.sign_in(0, "pia", Some(key.prove(&sign_in_options(&site, "pia").await, ceremony))).await
    };
    let [backed_up, only_on_device] = [0x1d, 0x05];
    sign_in(&pia.key, backed_up, 0).await.accepted();
    sign_in(&pia.key, only_on_device, 7).await.accepted();

    let forged = Authenticator { id: pia.key.id, ..Authenticator::new() };
    sign_in(&forged, only_on_device, 3).await.refused(401, "wrong_proof");
    assert_eq!(first_factor(&pia).await["counter_went_back_at"], Value::Null);
    sign_in(&pia.key, only_on_device, 3).await.refused(401, "wrong_proof");
    sign_in(&pia.key, only_on_device, 8).await.accepted();
    assert!(first_factor(&pia).await["counter_went_back_at"].is_string());
    site.stop_and_verify();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn unreadable_factor_leaves_the_others_working_on_postgres() {
    let site = Site::start(Installation::new(DatabaseKind::Postgres).unwrap()).await;
    let pia = PasskeyUser::enrol(&site, &site.user("pia").await).await;
    let id = first_factor(&pia).await["id"].as_str().unwrap().to_owned();
    let damage = format!("UPDATE log.records SET value = 'damaged' WHERE id = '{id}'");
    site.installation.database().unwrap().sql(&damage).unwrap();
    assert_eq!(first_factor(&pia).await["is_unreadable"], true);
    site.sign_in(0, "pia", None).await.refused(401, "second_factor_required");
    site.sign_in(0, "pia", Some(json!({"code": pia.recovery_codes[0]}))).await.accepted();
    site.stop_and_verify();
}
