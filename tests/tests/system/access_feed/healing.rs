//! A subject that loses messages gets its state again.

use super::{
    add_reader,
    site::{RunningPublisher, STREAM, SUBJECT, Site, stream_config},
};
use async_nats::jetstream::stream::{Config, StorageType, SubjectTransform};
use charter_tests::eventually;
use futures_util::StreamExt;
use serde_json::{Value, json};
use std::time::Duration;

async fn purge(site: &Site) -> anyhow::Result<()> {
    site.streams.get_stream(STREAM).await?.purge().await?;
    Ok(())
}

async fn suspend(site: &Site, username: &str) -> anyhow::Result<()> {
    site.admin.post(&format!("/api/v1/users/{username}/suspend"), &json!({})).await?.expect(200).map(drop)
}

fn assert_linked(events: &[Value]) {
    assert!(events.windows(2).all(|pair| pair[1]["previous"] == pair[0]["id"]), "{events:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn revocation_that_vanished_from_the_stream_is_made_good_by_a_reset() -> anyhow::Result<()> {
    let site = Site::start().await?;
    let in_memory = Config { storage: StorageType::Memory, ..stream_config() };
    site.set_stream(in_memory.clone()).await?;
    let _publisher = site.start_publisher()?;
    let mut ids = Vec::new();
    for loss in ["purge", "deletion", "restart", "count", "age"] {
        add_reader(&site.admin, loss).await?;
        site.wait_for_readers(SUBJECT, &["ada", loss]).await?;
        suspend(&site, loss).await?;
        let before = site.wait_for_readers(SUBJECT, &["ada"]).await?;
        assert_linked(&before);
        ids.extend(before.iter().map(|event| event["id"].clone()));
        let max_age = Duration::from_secs(5);
        let mut config = in_memory.clone();
        match loss {
            "purge" => purge(&site).await?,
            "deletion" => assert!(site.streams.delete_stream(STREAM).await?.success),
            "restart" => site.nats.restart()?,
            "count" => config.max_messages = 3,
            _ => config = Config { max_age, duplicate_window: max_age, ..config },
        }
        site.set_stream(config).await?;

        let has_new_reset = async || {
            let events = site.events(SUBJECT).await;
            events.iter().any(|event| event["type"] == "charter.access.reset" && !ids.contains(&event["id"]))
        };
        eventually(loss, 60, has_new_reset).await?;
        let after = site.wait_for_readers(SUBJECT, &["ada"]).await?;
        assert!(after.iter().all(|event| !ids.contains(&event["id"])), "the state has new ids");
        site.set_stream(in_memory.clone()).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn subject_of_release_0_5_gets_the_state_again_only_if_it_has_lost_its_reset() -> anyhow::Result<()> {
    let site = Site::start().await?;
    site.set_stream(stream_config()).await?;
    // Printed events have the attributes that release 0.5.0 published.
    let printed = site.command(&["-o", "jsonl"])?.output()?.stdout;
    for line in String::from_utf8(printed)?.lines() {
        site.streams.publish(SUBJECT, line.to_owned().into()).await?.await?;
    }
    let first = site.events(SUBJECT).await[0].clone();
    add_reader(&site.admin, "bob").await?;
    site.publish_once()?;
    assert_eq!(site.wait_for_readers(SUBJECT, &["ada", "bob"]).await?[0], first);

    purge(&site).await?;
    let printed = String::from_utf8(site.command(&["-o", "jsonl"])?.output()?.stdout)?;
    site.streams.publish(SUBJECT, printed.lines().last().unwrap().to_owned().into()).await?.await?;
    site.publish_once()?;
    site.publish_once()?;
    site.wait_for_readers(SUBJECT, &["ada", "bob"]).await?;
    assert_eq!(site.events(SUBJECT).await.len(), 3);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn feed_without_a_state_says_that_it_starts_again() -> anyhow::Result<()> {
    let site = Site::start().await?;
    site.set_stream(stream_config()).await?;
    let _publisher = RunningPublisher::start(site.command(&["--publish", SUBJECT, "--start", "now"])?)?;
    eventually("the feed has started", 60, async || site.events(SUBJECT).await.len() == 1).await?;
    purge(&site).await?;
    add_reader(&site.admin, "bob").await?;
    eventually("the change is published", 60, async || site.events(SUBJECT).await.len() == 2).await?;
    let events = site.events(SUBJECT).await;
    assert_eq!(events[0]["type"], "charter.access.started");
    assert_eq!(events[1]["data"]["gained"][0]["user"], "bob");
    assert_linked(&events);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn state_that_does_not_fit_is_reported_and_sent_again_only_for_other_limits() -> anyhow::Result<()> {
    let site = Site::start().await?;
    site.set_stream(Config { max_messages: 1, ..stream_config() }).await?;
    let refusal = site.publish_once().unwrap_err().to_string();
    assert!(refusal.contains("does not fit into the limits of its stream (max_msgs 1)"), "{refusal}");

    let mut signs = site.client.subscribe(format!("charter-alive.{SUBJECT}")).await?;
    let publisher = site.start_publisher()?;
    publisher.wait_for_output("does not fit").await?;
    add_reader(&site.admin, "bob").await?;
    for _ in 0..3 {
        signs.next().await.unwrap();
    }
    let mut stream = site.streams.get_stream(STREAM).await?;
    assert_eq!(stream.info().await?.state.last_sequence, 5, "each publisher sent one reset and its state");
    assert_eq!(site.events(SUBJECT).await[0]["data"]["gained"][0]["user"], "bob");
    assert_eq!(publisher.output().matches("does not fit").count(), 1);

    site.set_stream(Config { max_messages: 10, ..stream_config() }).await?;
    site.wait_for_readers(SUBJECT, &["ada", "bob"]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn feeds_that_push_each_other_out_stop_doing_so() -> anyhow::Result<()> {
    let site = Site::start().await?;
    site.set_stream(Config { max_messages: 3, ..stream_config() }).await?;
    let publisher =
        RunningPublisher::start(site.command(&["core.role.read", "--publish", "access.{permission}"])?)?;
    publisher.wait_for_output("does not fit").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn feed_begins_again_after_a_delete_marker() -> anyhow::Result<()> {
    let site = Site::start().await?;
    let seconds = |count: u64| count * 1_000_000_000;
    let config = json!({
        "name": STREAM, "subjects": ["access.>"], "max_age": seconds(4), "subject_delete_marker_ttl": seconds(60),
        "allow_msg_ttl": true, "allow_rollup_hdrs": true,
    });
    site.streams.request::<_, _, Value>(format!("STREAM.CREATE.{STREAM}"), &config).await?;
    site.publish_once()?;
    let stream = site.streams.get_stream(STREAM).await?;
    let has_marker = async || {
        let last = stream.get_last_raw_message_by_subject(SUBJECT).await;
        last.is_ok_and(|message| message.headers.get("Nats-Marker-Reason").is_some())
    };
    eventually("the messages have expired", 60, has_marker).await?;

    let _publisher = site.start_publisher()?;

    site.wait_for_readers(SUBJECT, &["ada"]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for publishers: make test SUITE=feeds"]
async fn stream_that_transforms_the_subject_is_refused_by_that_name() -> anyhow::Result<()> {
    let site = Site::start().await?;
    let transforming = |source: &str| {
        let transform = SubjectTransform { source: source.to_owned(), destination: "eu.access.>".to_owned() };
        Config { subject_transform: Some(transform), ..stream_config() }
    };
    site.set_stream(transforming("access.>")).await?;
    let refusal = site.publish_once().unwrap_err().to_string();
    assert!(refusal.contains("has a subject transform from `access.>` to `eu.access.>`"), "{refusal}");

    site.set_stream(transforming("access.other.>")).await?;
    site.publish_once()
}
