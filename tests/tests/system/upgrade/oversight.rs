//! The integration, the requests, the reviews, the recorded decisions and the keys of 5e98c12 go on working.
//! `tests/fixtures/oversight.sh` shows what was done.

use super::{
    Fixture, POSTGRES_5, SQLITE_5,
    answers::{DECISIONS, check_answers, restore_backup},
    copy_data_folder,
    upgraded_server::UpgradedServer,
};
use crate::second_factor::requests::{Expectations, post, text};
use charter_tests::Caller;
use reqwest::Method;
use serde_json::json;
use std::fs;

async fn check_integration(upgraded: &UpgradedServer, fixture: &Fixture) {
    let application = Caller::new(&upgraded.server.url, fixture.secret("integration-token"));
    let bob_may = async |permission: &str| {
        let check = json!({"user": "u-18", "permission": permission, "object": "doc:42"});
        post(&application, "/check", check).await.accepted()["allowed"] == true
    };
    assert!(bob_may("docs.doc.read").await && !bob_may("docs.doc.edit").await);

    let grant = json!({"subject": "user:u-18", "permissions": ["docs.doc.edit"], "scope": "doc:42"});
    let as_alice = application.request(Method::POST, "/api/v1/changes").header("Charter-Acting-For", "u-17");
    application.send(as_alice.json(&json!({"changes": [{"grant": grant}]}))).await.unwrap().accepted();

    assert!(bob_may("docs.doc.edit").await);
    application.get("/api/v1/integrations").await.unwrap().refused(403, "integration_boundary");
}

fn check_granted_request(upgraded: &UpgradedServer) {
    let granted = upgraded.json("request ls --state granted");
    let explanation = upgraded.json("why noor minecraft.server.read server:harbour");
    assert_eq!(explanation["decision"]["allowed"], true);
    assert!(explanation.to_string().contains(&text(&granted[0]["answer"]["grant"])), "{explanation}");
}

fn key_in(upgraded: &UpgradedServer, file: &str) -> String {
    upgraded.files.read(&format!("audit/{file}")).trim().to_owned()
}

/// The kept evidence is signed with a key that was replaced since. New evidence is signed with the current key, which
/// the server has to unwrap.
fn check_evidence(upgraded: &UpgradedServer) {
    let verify = |file: &str, key: &str| {
        upgraded.run(&format!("review verify {file} --key {}", key_in(upgraded, key)))
    };
    // The fixture's open review is closed too once its date has passed. It is the newer one, so it comes first.
    let closed = upgraded.run("review ls --state closed -o name");
    let again = upgraded.run(&format!("review evidence {}", closed.lines().last().unwrap()));
    fs::write(upgraded.files.path("again.json"), again).unwrap();
    assert_ne!(key_in(upgraded, "evidence.key"), key_in(upgraded, "current.key"));

    for report in [verify("audit/evidence.json", "evidence.key"), verify("again.json", "current.key")] {
        for part in ["Prüfung im Herbst", "kept: 1", "revoked: 1", "unanswered: 1"] {
            assert!(report.contains(part), "{report}");
        }
    }
}

/// Without `--key`, the checkpoint is verified with the generations of the key that the store has.
fn check_first_checkpoint(upgraded: &UpgradedServer) {
    upgraded.run("system replay verify --checkpoint audit/first.checkpoint");
    upgraded.run(&format!(
        "system replay verify --checkpoint audit/first.checkpoint --key {}",
        key_in(upgraded, "first.key")
    ));
}

async fn check_recorded_decisions(upgraded: &UpgradedServer) {
    check_answers(upgraded, DECISIONS).await;
    let allowed = upgraded.json("audit decisions --user noor --object server:harbour --verdict allow");
    assert_eq!(allowed[0]["permission"], "minecraft.console.read", "{allowed}");
    let same_question =
        json!({"user": "noor", "permission": "minecraft.console.read", "object": "server:harbour"});
    assert_eq!(post(&upgraded.ada, "/check", same_question).await.accepted()["allowed"], false);
}

async fn check_features(upgraded: &UpgradedServer, fixture: &Fixture) {
    check_recorded_decisions(upgraded).await;
    check_evidence(upgraded);
    check_first_checkpoint(upgraded);
    check_granted_request(upgraded);
    check_integration(upgraded, fixture).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn decisions_evidence_keys_and_integration_work_on_sqlite() {
    check_features(&UpgradedServer::on_sqlite(&SQLITE_5).await, &SQLITE_5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn decisions_evidence_keys_and_integration_work_on_postgres() {
    check_features(&UpgradedServer::on_postgres(&POSTGRES_5).await, &POSTGRES_5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn evidence_and_keys_work_after_a_restore() {
    let upgraded = restore_backup(&SQLITE_5).await;

    check_evidence(&upgraded);
    check_first_checkpoint(&upgraded);
}

#[test]
fn wrapped_keys_do_not_open_with_another_wrapping_key() {
    let installation = copy_data_folder(&SQLITE_5);
    installation.run_ok(&["system", "replay", "prove", "--offset", "1"]).unwrap();
    installation.secret_file("wrapping.key", &"b".repeat(64)).unwrap();

    let refusal =
        installation.run_ok(&["system", "replay", "prove", "--offset", "1"]).unwrap_err().to_string();

    assert!(refusal.contains("wrapped by a key that was not given"), "{refusal}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs faketime: make test SUITE=databases"]
async fn pending_request_and_open_review_are_answered_at_their_time() {
    let upgraded = UpgradedServer::soon_after(&SQLITE_5).await;
    let request = upgraded.run("request ls --to-answer -o name");
    let review = upgraded.run("review ls --state open -o name").trim().to_owned();

    upgraded.run(&format!("request approve {}", request.trim()));
    upgraded.run(&format!("review revoke {review} 1"));

    assert_eq!(upgraded.run("check noor minecraft.server.restart server:harbour").trim(), "yes");
    let items = upgraded.json(&format!("review items {review}"));
    // The closed review had kept the first item, and had no answer for the other one.
    assert_eq!([&items[0]["since_last"], &items[1]["since_last"]], ["unchanged", "new"]);
    assert_eq!(items[0]["state"], "revoked");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs faketime: make test SUITE=databases"]
async fn sign_ins_are_listed_at_their_time() {
    let upgraded = UpgradedServer::soon_after(&SQLITE_5).await;

    let sign_ins = upgraded.json("audit sign-in ls --for noor");

    assert_eq!([&sign_ins[0]["method"], &sign_ins[0]["outcome"]], ["password", "accepted"]);
}
