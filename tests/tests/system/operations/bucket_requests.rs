//! With only `backup_every`, a bucket gets a bounded number of requests.

use super::{picky_bucket::PickyBucket, site::*};
use charter_tests::{Caller, DatabaseKind, Installation, Server};
use serde_json::json;
use std::time::Duration;
use tokio::time::{Instant, sleep};

fn installation(bucket: &PickyBucket) -> Installation {
    bucket
        .configure(Installation::new(DatabaseKind::Sqlite).unwrap(), "CHARTER_BACKUPS")
        .with_env("CHARTER_BACKUP_EVERY", "1d")
}

/// Creates a user five times a second, which also changes the key file.
async fn make_changes(admin: &Caller, prefix: &str, seconds: u64) {
    let end = Instant::now() + Duration::from_secs(seconds);
    for number in (0..).take_while(|_| Instant::now() < end) {
        post(admin, "users", json!({"username": format!("{prefix}{number}")})).await;
        sleep(Duration::from_millis(200)).await;
    }
}

/// The manual takes its requests a day from what this test prints.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes long: make test SUITE=operations"]
async fn requests_to_a_bucket_are_bounded() {
    const MINUTES_A_DAY: usize = 24 * 60;
    let bucket = PickyBucket::start().await;
    let site = installation(&bucket);
    let server = Server::start(&site).await.unwrap();
    let admin = server.set_up().await.unwrap();
    until("the first backup is taken", async || bucket.count(".backup") == 1).await;
    sleep(Duration::from_secs(10)).await;
    let take_count = || std::mem::take(&mut bucket.contents.lock().unwrap().requests);

    take_count();
    sleep(Duration::from_secs(60)).await;
    let idle = take_count();
    make_changes(&admin, "user", 60).await;
    let busy = take_count();

    for (name, counts, minute_max) in [("idle", idle, 60), ("busy", busy, 450)] {
        let a_day: Vec<_> = counts.iter().map(|(kind, count)| (kind, count * MINUTES_A_DAY)).collect();
        println!("requests a day, {name}: {a_day:?}");
        assert!(counts.values().sum::<usize>() <= minute_max, "{name}: {counts:?}");
    }
}
