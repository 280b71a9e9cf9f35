//! A year of daily backups with the default settings, beside a real database with its tables.

use super::{
    ScheduleArgs,
    tests::{NO_KEY, administrator, args},
};
use crate::store::{Access, StoreLocation};
use charter_commands::CreateGroup;
use charter_control::{Backups, Config, ControlPlane, Request};
use charter_events::Timestamp;
use charter_replay_tools::backup::SegmentWriter;
use charter_store::{Record, RecordKind, RecordValue, SecretWrite, Store};
use charter_testkit::Rng;
use clap::{Args, Command, FromArgMatches};
use std::fs;
use uuid::Uuid;

const DAYS: u32 = 365;
const DECISION_DAYS: u32 = 90;

/// Stores a day's decisions as bytes that can't be compressed, and removes those that have expired.
async fn record_decisions(store: &dyn Store, day: u32, bytes: usize) {
    let kind = RecordKind::Decisions;
    let id = |day: u32| Uuid::from_u128(day.into());
    let mut rng = Rng::new(day.into());
    let value = RecordValue::new((0..bytes).map(|_| rng.below(256) as u8).collect());
    let block =
        Record { kind, id: id(day), user: None, created_at: Timestamp::default(), expires_at: None, value };
    let expired = day.checked_sub(DECISION_DAYS).map(|old| SecretWrite::RemoveRecord { kind, id: id(old) });
    let writes: Vec<_> = [SecretWrite::PutRecord(block)].into_iter().chain(expired).collect();
    store.write_secrets(&writes).await.unwrap();
}

/// Returns how many whole backups remain, and the size of the place as a multiple of the database.
async fn after_a_year(changes_per_day: u32, decision_bytes_per_day: usize) -> (usize, f64) {
    let folder = tempfile::tempdir().unwrap();
    let location = StoreLocation::Folder(folder.path().to_owned());
    let opened = location.open(Access::Server).await.unwrap();
    let store = &opened.store;
    let control = ControlPlane::start(store.clone(), Config::for_host_command()).await.unwrap().control;
    administrator(&control, "ada").await;
    let command = ScheduleArgs::augment_args(Command::new("serve")).mut_args(|arg| arg.env(None::<&str>));
    let schedule = ScheduleArgs::from_arg_matches(&command.get_matches_from(["serve"])).unwrap();
    let backups = args(None).required_place(&location, &NO_KEY).unwrap();
    let place = backups.place();
    let mut writer = SegmentWriter::new(backups.place());
    let mut database_bytes = 0;
    for day in 0..DAYS {
        for number in 0..changes_per_day {
            let slug = format!("group-{day}-{number}");
            let group = CreateGroup { slug: slug.parse().unwrap(), name: slug.parse().unwrap() };
            control.submit(Request::by_system(group)).await.unwrap();
        }
        record_decisions(store.as_ref(), day, decision_bytes_per_day).await;
        let now = control.now().plus_seconds(day * 86_400);
        writer.round(store.as_ref(), &control.policy(), now).await.unwrap();
        writer.merge(store.as_ref()).await.unwrap();
        // Most backups that would be deleted before the end of the year are not taken, which saves time.
        let days_between = match DAYS - day {
            0..=8 => 1,
            9..=98 => 7,
            _ => 63,
        };
        if day % days_between != 0 {
            continue;
        }
        backups.take(store.clone(), now, true, Default::default()).await.unwrap();
        let found = place.installation(control.log_id()).await.unwrap();
        database_bytes = location.bytes(store.as_ref()).await.unwrap();
        let retention =
            schedule.retention(Some(database_bytes), found.segments.iter().map(|it| it.bytes).sum());
        for backup in retention.outdated(&found.backups) {
            place.delete_backup(backup).await.unwrap();
        }
    }
    let count = place.installation(control.log_id()).await.unwrap().backups.len();
    let files = fs::read_dir(folder.path().join("backups")).unwrap();
    let place_bytes: u64 = files.map(|file| file.unwrap().metadata().unwrap().len()).sum();
    control.shutdown().await;
    (count, place_bytes as f64 / database_bytes as f64)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes long: make test SUITE=slow"]
async fn backups_of_90_days_take_at_most_twice_the_database() {
    let (count, ratio) = after_a_year(20, 1).await;
    assert!(count >= 19 && ratio <= 2.0, "{count} backups take {ratio} times the database");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes long: make test SUITE=slow"]
async fn backups_with_many_decisions_take_at_most_twice_the_database() {
    let (count, ratio) = after_a_year(1, 40 * 1024).await;
    assert!((3..19).contains(&count) && ratio <= 2.0, "{count} backups take {ratio} times the database");
}
