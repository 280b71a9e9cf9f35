//! The smaller tasks of an operator, and the gauges that remind them.

use super::site::*;
use charter_control::{Clock, SystemClock};
use charter_tests::{DatabaseKind, Installation, Metrics, PASSWORD, Server, on_both_databases};
use serde_json::json;

async fn kept_tables_can_be_dropped(installation: Installation) {
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    until("the tables are built", async || {
        let all = admin.get("/api/v1/projections").await.unwrap().body;
        all["items"]
            .as_array()
            .is_some_and(|all| all.iter().all(|it| it["status"] == "following" && it["operation"].is_null()))
    })
    .await;
    charter(&installation, &admin, "system projections rebuild directory");

    for _ in 0..2 {
        let pruned = charter(&installation, &admin, "system projections prune directory");
        assert_eq!(pruned["generations"].as_array().unwrap().len(), 1, "{pruned}");
    }

    let rollback = admin.post("/api/v1/projections/directory/rollback", &json!({})).await.unwrap();
    assert_eq!(rollback.code(), "nothing_to_roll_back_to");
    assert!(Metrics::fetch(&admin).await.unwrap().value("charter_store_bytes") > Some(0.0));
}

on_both_databases!(kept_tables_can_be_dropped,);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs faketime: make test SUITE=operations"]
async fn year_later_the_gauges_show_old_keys_and_an_ending_token() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    for days in [30, 405, 500] {
        let expires_at = SystemClock.now().plus_seconds(days * 86_400);
        post(&admin, "user/me/tokens", json!({"name": "job", "expires_at": expires_at})).await;
    }
    server.stop().unwrap();

    let installation = installation.with_clock_offsets(&["+400d"]);
    let server = Server::start(&installation).await.unwrap();
    let admin = server.sign_in("ada", PASSWORD).await.unwrap();
    until("both are measured", async || {
        let metrics = Metrics::fetch(&admin).await.unwrap();
        let age_of_four_keys = metrics.value("charter_key_age_seconds");
        metrics.value("charter_tokens_ending") == Some(1.0) && age_of_four_keys > Some(4.0 * 399.0 * 86_400.0)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn replay_reads_the_configuration_unless_it_is_given_a_source() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    Server::start(&installation).await.unwrap().stop().unwrap();
    let config = installation
        .secret_file("charter.toml", &format!("data = {:?}", installation.data_folder(0)))
        .unwrap();
    for arguments in
        ["system replay export --out log.ndjson", "system replay verify --file log.ndjson", "system verify"]
    {
        let mut command = installation.command().unwrap();
        command.env_remove("CHARTER_DATA").args(arguments.split(' ')).arg("--config").arg(&config);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{arguments}: {output:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn links_of_accounts_without_a_password_end_after_a_leak() {
    let installation =
        Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_PASSWORD", PASSWORD);
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    post(&admin, "users", json!({"username": "bob"})).await;
    let reset = post(&admin, "users/bob/reset-link", json!({})).await;
    let invitation = post(&admin, "invitations", json!({"username": "eve"})).await;
    server.stop().unwrap();

    printed(&on_host(&installation, "system recover-admin --username ada --after-leak --yes"));

    let server = Server::start(&installation).await.unwrap();
    let anonymous = charter_tests::Caller::new(&server.url, None);
    for (path, link) in [("/api/v1/password/reset", reset), ("/api/v1/invitations/accept", invitation)] {
        let used =
            anonymous.post(path, &json!({"secret": link["secret"], "password": PASSWORD})).await.unwrap();
        assert_eq!(used.code(), "invalid_link", "{used:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn doctor_fails_on_a_read_only_database() {
    let site = Installation::new(DatabaseKind::Postgres).unwrap();
    assert_eq!(doctor_on(&site, "writes")[0]["result"], "ok");
    let database = site.database().unwrap();

    database
        .sql(&format!("ALTER ROLE {} SET default_transaction_read_only = on", database.server_role))
        .unwrap();

    let output = on_host(&site, "system doctor");
    assert!(
        !output.status.success() && String::from_utf8_lossy(&output.stdout).contains("read-only"),
        "{output:?}"
    );
}
