//! The publisher as a service: several permissions, waiting for other services, signs of life, and rights on NATS.

use super::{
    add_reader,
    site::{PERMISSION, RunningPublisher, STREAM, SUBJECT, Site, stream_config},
    subscriber::Subscriber,
};
use charter_test_services::{Nats, NatsSettings};
use charter_tests::AccessIndex;
use std::time::Duration;

const REFERENCE: &str = include_str!("../../../../docs/reference/access-feed.md");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn publisher_waits_for_its_services_and_one_failed_feed_stops_no_other() -> anyhow::Result<()> {
    let mut site = Site::start().await?;
    let refusal = site.command(&["core.role.read", "--publish", SUBJECT])?.output()?;
    assert_eq!(refusal.status.code(), Some(2), "{refusal:?}");

    let command =
        site.command(&["core.role.read", "docs.doc.unknown", "--publish", "access.{permission}"])?;
    site.nats.stop()?;
    site.fleet.stop(0)?;
    let mut publisher = RunningPublisher::start(command)?;
    publisher.wait_for_output("no NATS server answers").await?;
    site.nats.restart()?;
    publisher.wait_for_output("no stream has this subject").await?;
    site.set_stream(stream_config()).await?;
    publisher.wait_for_output(site.admin.url()).await?;
    site.fleet.restart(0).await?;

    add_reader(&site.admin, "bob").await?;
    site.wait_for_readers("access.core.user.read", &["ada", "bob"]).await?;
    site.wait_for_readers("access.core.role.read", &["ada"]).await?;
    publisher.wait_for_output("`docs.doc.unknown`").await?;
    assert!(publisher.process.0.try_wait()?.is_none(), "{}", publisher.output());

    let mut command = site.command(&["core.role.read", "--follow", "--publish", "access.{permission}"])?;
    let ended = command.env("CHARTER_TOKEN", "wrong").output()?;
    assert!(!ended.status.success(), "all feeds have failed");
    Ok(())
}

/// Returns the configuration of a NATS user with the rights that the reference lists in a row of its table.
fn documented_user(name: &str, row: &str, left_out: &str) -> String {
    let line = REFERENCE.lines().find(|line| line.starts_with(&format!("| {row} |"))).unwrap();
    let subjects = |cell: &str| -> Vec<String> {
        let written = cell.split('`').skip(1).step_by(2).filter(|subject| *subject != left_out);
        let token = |token| match token {
            "S" => STREAM,
            "SUBJECT" => SUBJECT,
            other => other,
        };
        written.map(|subject| subject.split('.').map(token).collect::<Vec<_>>().join(".")).collect()
    };
    let cells: Vec<&str> = line.split('|').collect();
    let rights = format!("publish: {:?}, subscribe: {:?}", subjects(cells[2]), subjects(cells[3]));
    format!("{{ user: {name}, password: secret, permissions: {{ {rights} }} }}")
}

async fn site_with_users() -> anyhow::Result<Site> {
    let users = [
        "{ user: admin, password: secret }".to_owned(),
        documented_user("publisher", "publisher", ""),
        documented_user("earlier", "publisher", "charter-alive.SUBJECT"),
        documented_user("subscriber", "the guide's subscriber", ""),
    ];
    let config = Some(format!("authorization {{ users: [\n{}\n] }}", users.join("\n")));
    let nats = Nats::start_with(NatsSettings { config, ..NatsSettings::default() })?;
    let url = nats.url_as("admin", "secret");
    let site = Site::beside(nats, &url).await?;
    site.set_stream(stream_config()).await?;
    Ok(site)
}

fn start_publisher_as(site: &Site, user: &str) -> anyhow::Result<RunningPublisher> {
    RunningPublisher::start(site.command(&[
        "--publish",
        SUBJECT,
        "--nats-url",
        &site.nats.url_as(user, "secret"),
    ])?)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn subscriber_with_the_documented_rights_is_confirmed_and_notices_a_gap() -> anyhow::Result<()> {
    let site = site_with_users().await?;
    let publisher = start_publisher_as(&site, "publisher")?;
    site.wait_for_readers(SUBJECT, &["ada"]).await?;
    add_reader(&site.admin, "bob").await?;
    add_reader(&site.admin, "kim").await?;
    site.wait_for_readers(SUBJECT, &["ada", "bob", "kim"]).await?;
    let mut truth = AccessIndex::new(PERMISSION);
    truth.catch_up(&site.admin).await?;
    let stream = site.streams.get_stream(STREAM).await?;
    assert!(stream.delete_message(3).await?);

    let mut subscriber = Subscriber::start(SUBJECT, &[site.nats.url_as("subscriber", "secret")])?;
    let mut observe_until = async |is_reached: fn(&Subscriber) -> bool| {
        while !is_reached(&subscriber) {
            subscriber.require_truthful(&truth)?;
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        anyhow::Ok(())
    };
    observe_until(|subscriber| !subscriber.alarms.is_empty()).await?;
    stream.purge().await?;
    observe_until(|subscriber| subscriber.confirmations > 1).await?;

    assert_eq!(subscriber.alarms, ["not current: a message is missing"]);
    assert_eq!(subscriber.current, Some(truth.rows));
    assert!(!publisher.output().contains("warning"), "{}", publisher.output());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn publisher_that_may_not_send_signs_of_life_only_warns() -> anyhow::Result<()> {
    let site = site_with_users().await?;
    let publisher = start_publisher_as(&site, "earlier")?;
    publisher.wait_for_output("may not publish to `charter-alive.access.docs`").await?;
    add_reader(&site.admin, "bob").await?;
    site.wait_for_readers(SUBJECT, &["ada", "bob"]).await.map(drop)
}
