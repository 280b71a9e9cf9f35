//! The ceilings, homes, customers, keepers and review terms of c6ca00b go on working.
//! `tests/fixtures/delegation.sh` shows what was done.

use super::{
    Fixture, POSTGRES_0_4, SQLITE_0_4,
    answers::{ANSWERS, check_answers},
    copy_data_folder,
    upgraded_server::{Files, TIMEOUT_SECONDS, UpgradedServer},
};
use crate::second_factor::requests::{Expectations, post};
use charter_tests::{Caller, PASSWORD, eventually};
use reqwest::Method;
use serde_json::json;

async fn is_allowed(caller: &Caller, user: &str, permission: &str, object: &str) -> bool {
    let check = json!({"user": user, "permission": permission, "object": object});
    post(caller, "/check", check).await.accepted()["allowed"].as_bool().unwrap()
}

/// Kofi is granted both permissions. The ceiling on starting was removed.
pub(super) async fn check_ceilings(upgraded: &UpgradedServer) {
    assert!(is_allowed(&upgraded.ada, "kofi", "minecraft.server.start", "server:survival").await);
    assert!(!is_allowed(&upgraded.ada, "kofi", "minecraft.server.stop", "server:survival").await);

    upgraded.run("group add exempt kofi");

    assert!(is_allowed(&upgraded.ada, "kofi", "minecraft.server.stop", "server:survival").await);
}

async fn check_home(upgraded: &UpgradedServer) {
    assert!(is_allowed(&upgraded.ada, "grace", "minecraft.server.restart", "server:survival").await);
    upgraded.run("group create eu/later");

    let outside = json!({
        "effect": "allow", "subject": "group:eu/on-call", "role": "eu/restarter", "scope": "folder:us",
    });
    post(&upgraded.ada, "/grants", outside).await.refused(409, "outside_home");
}

/// Acme's plan is shared with all users. Bob has left Acme, and Zoe belongs to another customer.
async fn check_customers(upgraded: &UpgradedServer, fixture: &Fixture) {
    let application = Caller::new(&upgraded.server.url, fixture.secret("integration-token"));
    for (user, may_read) in [("ann", true), ("gus", true), ("bob", false), ("zoe", false)] {
        assert_eq!(is_allowed(&application, user, "docs.doc.read", "doc:plan").await, may_read, "{user}");
    }

    let changes = json!({"changes": [{"member": {"group": "acme/members", "user": "zoe"}}]});
    let as_ann = application.request(Method::POST, "/api/v1/changes").header("Charter-Acting-For", "ann");
    application.send(as_ann.json(&changes)).await.unwrap().accepted();

    assert!(is_allowed(&application, "zoe", "docs.doc.read", "doc:plan").await);
}

/// Hana created both accounts and chose their password. Only `handed` was handed over.
async fn check_keepers(upgraded: &UpgradedServer) {
    assert!(upgraded.server.sign_in("handed", "known to the help desk").await.is_err());
    upgraded.server.sign_in("handed", PASSWORD).await.unwrap();

    let promotion = |subject: &str| {
        json!({
            "effect": "allow", "subject": subject, "role": "administrator", "scope": "global",
        })
    };
    post(&upgraded.ada, "/grants", promotion("user:kept")).await.refused(409, "identity_not_confirmed");
    post(&upgraded.ada, "/grants", promotion("user:handed")).await.accepted();
}

async fn check_features(upgraded: &UpgradedServer, fixture: &Fixture) {
    check_answers(upgraded, ANSWERS).await;
    check_ceilings(upgraded).await;
    check_home(upgraded).await;
    check_customers(upgraded, fixture).await;
    check_keepers(upgraded).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ceilings_homes_customers_and_handover_act_on_sqlite() {
    check_features(&UpgradedServer::on_sqlite(&SQLITE_0_4).await, &SQLITE_0_4).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn ceilings_homes_customers_and_handover_act_on_postgres() {
    check_features(&UpgradedServer::on_postgres(&POSTGRES_0_4).await, &POSTGRES_0_4).await;
}

/// This also shows that the other tests of the fixture don't depend on today's date.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs faketime: make test SUITE=databases"]
async fn quarterly_review_is_repeated_years_later() {
    let installation = copy_data_folder(&SQLITE_0_4).with_clock_offsets(&["+12y"]);
    let upgraded = UpgradedServer::start(installation, Files::of(&SQLITE_0_4)).await;

    // The fixture has two reviews.
    let is_repeated = async || upgraded.run("review ls -o name").lines().count() > 2;
    eventually("the review is repeated", TIMEOUT_SECONDS, is_repeated).await.unwrap();

    let open = upgraded.json("review ls --state open");
    assert_eq!(open[0]["without_memberships"], true, "{open}");
    check_features(&upgraded, &SQLITE_0_4).await;
}
