//! The decision log of real servers: through restarts, on several servers, with a store that fails, and on NATS.

use charter_tests::{Caller, DatabaseKind, Fleet, Installation, Server, eventually, on_both_databases};
use serde_json::{Value, json};
use sqlx::Connection;
use std::time::Duration;

const DAYS: &str = "CHARTER_DECISION_DAYS";
const KEY: &str = "core.user.read";

async fn check(caller: &Caller) {
    let response = caller.post("/api/v1/check", &json!({"permission": KEY})).await;
    assert_eq!(response.unwrap().expect(200).unwrap().body["allowed"], true);
}

async fn decisions(caller: &Caller) -> Value {
    caller.get("/api/v1/decisions").await.unwrap().expect(200).unwrap().body
}

fn requests(page: &Value) -> u64 {
    page["items"].as_array().unwrap().iter().map(|row| row["count"].as_u64().unwrap()).sum()
}

fn gaps(page: &Value) -> Vec<&str> {
    page["coverage"]["gaps"].as_array().unwrap().iter().map(|gap| gap["cause"].as_str().unwrap()).collect()
}

struct Printed {
    stdout: String,
    stderr: String,
}

fn charter(installation: &Installation, caller: &Caller, arguments: &str) -> Printed {
    let mut command = installation.command().unwrap();
    command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
    let output = command.args(arguments.split(' ')).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{arguments}: {stderr}");
    Printed { stdout: String::from_utf8(output.stdout).unwrap(), stderr }
}

async fn stop_loses_nothing_and_other_breaks_are_gaps(installation: Installation) {
    let installation = installation.with_env(DAYS, "7");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    check(&admin).await;
    server.stop().unwrap();
    let server = Server::start(&installation).await.unwrap();
    let page = decisions(&admin.with_url(&server.url)).await;
    assert_eq!((requests(&page), gaps(&page)), (1, vec![]));
    server.stop().unwrap();

    let installation = installation.with_env(DAYS, "0");
    Server::start(&installation).await.unwrap().stop().unwrap();
    let installation = installation.with_env(DAYS, "7");
    Server::start(&installation).await.unwrap().kill().unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = admin.with_url(&server.url);
    // On PostgreSQL, the killed server counts as running until its lease ends.
    let has_both = async || gaps(&decisions(&admin).await) == ["not_stored", "not_recording"];
    eventually("both gaps are named", 60, has_both).await.unwrap();
    assert!(charter(&installation, &admin, "audit decisions -q").stderr.contains("a server did not record"));
    server.stop().unwrap();
}

/// Asks while a report makes the server write, for longer than a server decides without its database.
async fn check_while_writing(caller: &Caller) -> u64 {
    const CHECKS: u64 = 50;
    let reader = caller.clone();
    check(caller).await;
    let report = tokio::spawn(async move { reader.get("/api/v1/decisions").await });
    for _ in 1..CHECKS {
        tokio::time::sleep(Duration::from_millis(250)).await;
        check(caller).await;
    }
    report.abort();
    CHECKS
}

async fn decisions_go_on_while_their_store_hangs_or_is_full(installation: Installation) {
    let installation = installation.with_env(DAYS, "7");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let check_while_refused = async || {
        let stored = requests(&decisions(&admin).await);
        check(&admin).await;
        assert_eq!(requests(&decisions(&admin).await), stored);
    };
    let asked = if installation.kind() == DatabaseKind::Sqlite {
        let other = rusqlite::Connection::open(installation.data_folder(0).join("charter.db")).unwrap();
        let refuse =
            "CREATE TRIGGER no_room BEFORE INSERT ON records BEGIN SELECT RAISE(ABORT, 'no room'); END";
        other.execute_batch(refuse).unwrap();
        check_while_refused().await;
        other.execute_batch("DROP TRIGGER no_room; BEGIN IMMEDIATE").unwrap();
        check_while_writing(&admin).await
    } else {
        let database = installation.database().unwrap();
        let refuse = "CREATE FUNCTION log.no_room() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END'; \
                      CREATE TRIGGER no_room BEFORE INSERT ON log.records EXECUTE FUNCTION log.no_room()";
        database.sql(refuse).unwrap();
        check_while_refused().await;
        database.sql("DROP TRIGGER no_room ON log.records").unwrap();
        let mut other = sqlx::PgConnection::connect(&database.owner_url).await.unwrap();
        sqlx::raw_sql("BEGIN; LOCK TABLE log.records").execute(&mut other).await.unwrap();
        check_while_writing(&admin).await
    };

    eventually("all are stored", 60, async || requests(&decisions(&admin).await) == asked + 1).await.unwrap();
    assert!(gaps(&decisions(&admin).await).is_empty());
    server.stop().unwrap();
}

on_both_databases!(
    stop_loses_nothing_and_other_breaks_are_gaps,
    decisions_go_on_while_their_store_hangs_or_is_full
);

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn decisions_of_all_servers_are_listed_and_published() {
    let nats = charter_test_services::Nats::start().unwrap();
    let installation = Installation::new(DatabaseKind::Postgres).unwrap().with_nats(nats.url());
    let installation = installation.with_env(DAYS, "7").with_env("CHARTER_DECISIONS_TO_NATS", "true");
    let mut fleet = Fleet::start(installation, 2).await.unwrap();
    let admin = fleet.admin(0).unwrap();
    check(&admin).await;
    check(&fleet.admin(1).unwrap()).await;
    fleet.stop(1).unwrap();

    let page = decisions(&admin).await;
    assert_eq!((requests(&page), gaps(&page)), (2, vec![]));
    let jetstream = async_nats::jetstream::new(async_nats::connect(nats.url()).await.unwrap());
    let name = format!("CHARTER_DECISIONS_{}", page["log_id"].as_str().unwrap().replace('-', ""));
    let stream = jetstream.get_stream(name).await.unwrap();
    assert_eq!(stream.cached_info().state.messages, 2);
    for sequence in [1, 2] {
        let published: Value =
            serde_json::from_slice(&stream.get_raw_message(sequence).await.unwrap().payload).unwrap();
        assert_eq!(published["user"], json!({"id": page["items"][0]["user"]["id"]}));
        let explained = admin.get(&format!("/api/v1/decisions/{}", published["id"].as_str().unwrap())).await;
        assert_eq!(explained.unwrap().body["explanation"]["decision"]["grants"], published["grants"]);
    }

    nats.kill().unwrap();
    check(&admin).await;
    assert_eq!(requests(&decisions(&admin).await), 3);
    let metrics = charter_tests::Metrics::fetch(&admin).await.unwrap();
    assert_eq!(metrics.value("charter_decisions_unpublished_total"), Some(1.0));
    assert_eq!(metrics.value("charter_decisions_recorded_total"), Some(2.0));
}

#[tokio::test]
async fn command_line_lists_explains_exports_previews_and_fixes() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_env(DAYS, "7");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let run = |arguments: &str| charter(&installation, &admin, arguments);
    run("user create robot --kind service");
    let grant = run(&format!("grant allow robot -p {KEY} -o name")).stdout.trim().to_owned();
    run(&format!("check robot {KEY}"));
    run(&format!("check robot {KEY}"));
    run("what robot");
    run("what robot --all");

    let preview = run("user suspend robot --preview").stdout;
    assert!(preview.contains("2 by 1 user would now be refused.\n  robot: core.user.read"), "{preview}");
    run("user suspend robot");
    let findings = run("audit findings --kind suspended_user -o name");
    assert_eq!(findings.stdout, format!("suspended_user:{grant}\n"));
    assert!(findings.stderr.starts_with("Unused access was not looked for"), "{}", findings.stderr);
    run(&format!("audit findings fix suspended_user:{grant} --preview"));
    assert!(
        run(&format!("audit findings fix suspended_user:{grant} --yes")).stderr.contains("grant.revoked")
    );
    assert_eq!(run("audit findings --kind suspended_user -o name").stdout, "");

    let id = run("audit decisions ls --user robot --from 1h -o name").stdout.trim().to_owned();
    let why = run(&format!("audit decisions why {id}")).stdout;
    assert!(why.contains("yes, allowed by 1 grant to the user") && why.contains(&grant), "{why}");
    let event: Value = serde_json::from_str(&run("audit decisions export").stdout).unwrap();
    let members = ["/class_uid", "/count", "/metadata/uid", "/api/operation"].map(|at| event.pointer(at));
    assert_eq!(json!(members), json!([6003, 2, format!("{id}:2"), KEY]));
    assert_eq!(charter_testkit::ocsf::faults(&event), [""; 0]);
    assert!(!event.to_string().contains("robot"));
    server.stop().unwrap();
}
