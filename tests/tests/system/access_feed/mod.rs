//! Consumers follow the changes of access on real servers, while consumers and servers are killed.

mod cluster;
mod healing;
mod publisher;
mod random_changes;
mod service;
mod site;
mod subscriber;

use anyhow::ensure;
use charter_test_services::Nats;
use charter_testkit::{Rng, short_or_full};
use charter_tests::{AccessIndex, Caller, DatabaseKind, Fleet, Installation, eventually};
use publisher::Published;
use random_changes::{READ, RandomChanges, objects};
use serde_json::{Value, json};
use std::{process::Command, time::Duration};

const CHANGES_PER_ROUND: usize = 25;
const ROUNDS_PER_KILLED_SERVER: usize = 4;
const USER_READERS: &str = "/api/v1/access-changes?permission=core.user.read";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "kills servers under random changes: make test SUITE=slow"]
async fn index_equals_who_can_on_sqlite() -> anyhow::Result<()> {
    follow_random_changes(Installation::new(DatabaseKind::Sqlite)?, 1, None).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn index_equals_who_can_on_three_servers_and_on_nats() -> anyhow::Result<()> {
    let nats = Nats::start()?;
    let installation = Installation::new(DatabaseKind::Postgres)?.with_nats(nats.url());
    follow_random_changes(installation, 3, Some(Published::new(&nats).await?)).await
}

/// Each round makes changes beside a consumer, cuts the consumer off wherever it is, and compares its index.
async fn follow_random_changes(
    installation: Installation,
    servers: usize,
    mut published: Option<Published>,
) -> anyhow::Result<()> {
    let installation =
        installation.with_env("CHARTER_CALLER_RATE", "100000").with_env("CHARTER_CREDENTIAL_RATE", "100000");
    let mut fleet = Fleet::start(installation, servers).await?;
    let admins = (0..servers).map(|server| fleet.admin(server)).collect::<anyhow::Result<Vec<_>>>()?;
    let mut changes = RandomChanges::set_up(&admins[0]).await?;
    fleet.catch_up().await?;
    let mut rng = Rng::new(2);
    let mut index = AccessIndex::new(READ);
    let mut compared = 0;
    let rounds = short_or_full(300, 5_000) / CHANGES_PER_ROUND;
    for round in 0..rounds {
        let kills_server = round % ROUNDS_PER_KILLED_SERVER == 1;
        let unseen_changes = rng.below(CHANGES_PER_ROUND / 2);
        let server = rng.below(servers);
        let changing = async {
            for _ in unseen_changes..CHANGES_PER_ROUND {
                changes.make_one(rng.pick(&admins)).await?;
            }
            if let Some(published) = &mut published {
                published.replace_publisher(&fleet, server)?;
            }
            if kills_server { fleet.kill(server) } else { Ok(()) }
        };
        tokio::select! {
            changed = changing => changed?,
            failed = consume(&mut index, &admins) => failed?,
        }
        if kills_server {
            fleet.restart(server).await?;
        }
        for _ in 0..unseen_changes {
            changes.make_one(rng.pick(&admins)).await?;
        }
        fleet.catch_up().await?;
        // The servers' times differ slightly, and the comparison needs a server that has reached the cursor's time.
        tokio::time::sleep(Duration::from_millis(50)).await;
        compared += index.compare(&admins[server], &objects()).await?;
        if let Some(published) = &mut published {
            published.wait_until_equal(&mut index, &admins[server]).await?;
            assert_eq!(published.index.loads, 1);
        }
    }
    println!("{compared} objects were compared in {rounds} rounds. Rows: {:?}", index.rows_by_cause);
    assert_eq!(index.loads, 1, "no restart needs a new start");
    assert!(compared > rounds * objects().len() / 2 && index.rows_by_cause.contains_key("time"));
    drop(published);
    fleet.stop_and_verify()
}

/// Asks each server in turn, and ends only with an error.
async fn consume(index: &mut AccessIndex, admins: &[Caller]) -> anyhow::Result<()> {
    for admin in admins.iter().cycle() {
        index.advance(admin, 1).await?;
    }
    Ok(())
}

fn feed_command(fleet: &Fleet, server: usize, permission: &str) -> anyhow::Result<Command> {
    let admin = fleet.admin(server)?;
    let mut command = fleet.installation().command()?;
    command
        .env("CHARTER_SERVER", admin.url())
        .env("CHARTER_TOKEN", admin.secret()?)
        .args(["feed", permission]);
    Ok(command)
}

async fn add_reader(admin: &Caller, username: &str) -> anyhow::Result<()> {
    admin.post("/api/v1/users", &json!({"username": username})).await?.expect(201)?;
    let grant =
        json!({"subject": format!("user:{username}"), "permissions": ["core.user.read"], "scope": "global"});
    admin.post("/api/v1/grants", &grant).await?.expect(201).map(drop)
}

async fn present_cursor(admin: &Caller) -> anyhow::Result<String> {
    let page = admin.get(&format!("{USER_READERS}&start=now")).await?.expect(200)?;
    Ok(page.text("cursor").unwrap().to_owned())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn consumer_of_a_replaced_history_is_told_to_load_the_state_again() -> anyhow::Result<()> {
    let mut fleet = Fleet::start(Installation::new(DatabaseKind::Sqlite)?, 1).await?;
    let admin = fleet.admin(0)?;
    let kept_cursor = present_cursor(&admin).await?;
    let data = fleet.installation().data_folder(0);
    let copy = data.with_extension("copy");
    fleet.stop(0)?;
    ensure!(Command::new("cp").arg("-Rp").arg(&data).arg(&copy).status()?.success());
    fleet.restart(0).await?;
    add_reader(&admin, "lost").await?;
    let lost_cursor = present_cursor(&admin).await?;
    fleet.stop(0)?;
    std::fs::remove_dir_all(&data)?;
    std::fs::rename(&copy, &data)?;
    fleet.restart(0).await?;

    // The log first ends before the cursor, then at the cursor's offset, and then after that offset.
    for username in ["alice", "bob", "carol"] {
        let refusal = admin.get(&format!("{USER_READERS}&cursor={lost_cursor}")).await?.expect(410)?;
        assert_eq!(refusal.code(), "history_replaced");
        add_reader(&admin, username).await?;
    }
    let print = |arguments: &[&str]| {
        let output = feed_command(&fleet, 0, "core.user.read")?.args(arguments).output()?;
        ensure!(output.status.success(), "{output:?}");
        Ok(String::from_utf8(output.stdout)?)
    };
    let continued = print(&["--cursor", &kept_cursor])?;
    assert_eq!(continued.lines().count(), 3, "{continued}");
    assert!(continued.ends_with("  carol  gained  platform-wide  grant.issued by ada\n"), "{continued}");
    let reloaded = print(&["--cursor", &lost_cursor, "-o", "jsonl"])?;
    let events: Vec<Value> = reloaded.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    assert_eq!(events[0]["type"], "charter.access.reset");
    assert_eq!(events[1]["data"]["gained"].as_array().unwrap().len(), 4, "{reloaded}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stopping_server_answers_its_waiting_consumers() -> anyhow::Result<()> {
    let mut fleet = Fleet::start(Installation::new(DatabaseKind::Sqlite)?, 1).await?;
    let admin = fleet.admin(0)?;
    let path = format!("{USER_READERS}&wait=25&cursor={}", present_cursor(&admin).await?);
    let consumer = admin.clone();
    // The request gives up before its wait would end by itself.
    let request = consumer.request(reqwest::Method::GET, &path).timeout(Duration::from_secs(24));
    let waiting = tokio::spawn(async move { consumer.send(request).await });
    let is_counted =
        async || admin.get_text("/metrics").await.unwrap().contains("\ncharter_access_feed_consumers 1");
    eventually("the consumer waits", 20, is_counted).await?;
    fleet.stop(0)?;
    assert_eq!(waiting.await??.expect(200)?.body["changes"], json!([]));
    Ok(())
}
