//! The second factors that users added with 5e98c12 sign them in. `tests/fixtures/factors.sh` shows what was done.

use super::{
    Fixture, POSTGRES_5, SQLITE_5,
    answers::restore_backup,
    one_time_code::code_at,
    upgraded_server::{PUBLIC_URL, UpgradedServer},
};
use crate::second_factor::{
    authenticator::{Authenticator, Ceremony},
    requests::{Expectations, post},
};
use charter_tests::{Caller, Response};
use rcgen::KeyPair;
use serde_json::{Value, json};
use std::{fs, time::SystemTime};

/// The password of the users with factors.
const PASSWORD: &str = "a long night shift";

async fn sign_in(anonymous: &Caller, username: &str, proof: Value) -> Response {
    post(anonymous, "/session", json!({"username": username, "password": PASSWORD, "proof": proof})).await
}

async fn check_passkey(anonymous: &Caller, fixture: &Fixture) {
    let id = fixture.secret("passkey-id").unwrap().parse().unwrap();
    let key = KeyPair::from_pem(&fs::read_to_string(fixture.path("passkey.pem")).unwrap()).unwrap();
    let proof_of = async |passkey: Authenticator| {
        let request = json!({"username": "pia", "password": PASSWORD});
        let options = post(anonymous, "/session/challenge", request).await.accepted();
        passkey.prove(&options, Ceremony::at(PUBLIC_URL))
    };
    let forged = Authenticator { id, ..Authenticator::new() };

    sign_in(anonymous, "pia", Value::Null).await.refused(401, "second_factor_required");
    sign_in(anonymous, "pia", proof_of(forged).await).await.refused(401, "wrong_proof");
    sign_in(anonymous, "pia", proof_of(Authenticator { id, key }).await).await.accepted();
}

async fn check_codes(anonymous: &Caller, fixture: &Fixture) {
    let digits = fixture.secret("code-secret-of-otto").unwrap();
    let byte_at = |at: usize| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    let secret: Vec<u8> = (0..digits.len()).step_by(2).map(byte_at).collect();
    let recovery_code = |name: &str| json!({"code": fixture.secret(name).unwrap()});

    sign_in(anonymous, "otto", Value::Null).await.refused(401, "second_factor_required");
    let code = code_at(&secret, SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs());
    sign_in(anonymous, "otto", json!({"code": code})).await.accepted();
    sign_in(anonymous, "otto", recovery_code("used-recovery-code")).await.refused(401, "wrong_proof");
    sign_in(anonymous, "otto", recovery_code("recovery-code")).await.accepted();
}

async fn check_factors(upgraded: &UpgradedServer, fixture: &Fixture) {
    let anonymous = Caller::new(&upgraded.server.url, None);
    check_passkey(&anonymous, fixture).await;
    check_codes(&anonymous, fixture).await;
    // An administrator had removed the factors of this user.
    sign_in(&anonymous, "lost", Value::Null).await.accepted();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn passkey_and_codes_sign_in_on_sqlite() {
    check_factors(&UpgradedServer::on_sqlite(&SQLITE_5).await, &SQLITE_5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn passkey_and_codes_sign_in_on_postgres() {
    check_factors(&UpgradedServer::on_postgres(&POSTGRES_5).await, &POSTGRES_5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn passkey_and_codes_sign_in_after_a_restore() {
    check_factors(&restore_backup(&SQLITE_5).await, &SQLITE_5).await;
}
