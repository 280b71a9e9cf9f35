//! The rule by which old backups are deleted.

use charter_events::Timestamp;
use charter_replay_tools::backup::{KeptBackup, Retention};

fn name(offset: u32) -> String {
    format!("charter-{}-{offset:020}-0123456789ab.backup", uuid::Uuid::nil())
}

/// Takes backups for a year, deletes after each backup, and returns the ages in days of those that remain.
fn ages_after_a_year(hours_between: usize, days: u32) -> Vec<u64> {
    const HOURS: u32 = 364 * 24;
    let mut kept = Vec::new();
    for hour in (0..=HOURS).step_by(hours_between) {
        kept.extend(KeptBackup::named(&name(hour), Some(Timestamp::default().plus_seconds(hour * 3_600))));
        let outdated: Vec<_> = Retention { days, keeps_others: false, bytes_max: None }
            .outdated(&kept)
            .into_iter()
            .cloned()
            .collect();
        kept.retain(|backup| !outdated.contains(backup));
    }
    kept.iter().rev().map(|backup| (u64::from(HOURS) - backup.offset.get()) / 24).collect()
}

#[test]
fn a_week_of_daily_backups_and_then_weekly_backups_remain() {
    assert_eq!(ages_after_a_year(24, 30), [0, 1, 2, 3, 4, 5, 6, 7, 14, 21, 28]);
    assert_eq!(ages_after_a_year(1, 14), [0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 14]);
    assert_eq!(ages_after_a_year(24, 90).len(), 19);
    assert_eq!(ages_after_a_year(24, 0), [0, 1, 2]);
}

/// Returns the days of the backups that are deleted, of ten daily backups with 100 bytes each.
fn outdated_days(retention: Retention, is_scheduled: fn(u32) -> bool) -> Vec<u64> {
    let on_day = |day: u32| {
        let mut backup =
            KeptBackup::named(&name(day), Some(Timestamp::default().plus_seconds(day * 86_400))).unwrap();
        (backup.bytes, backup.is_scheduled) = (100, is_scheduled(day));
        backup
    };
    let backups: Vec<_> = (0..10).map(on_day).collect();
    let mut days: Vec<u64> = retention.outdated(&backups).iter().map(|backup| backup.offset.get()).collect();
    days.sort_unstable();
    days
}

#[test]
fn default_schedule_deletes_only_its_own_backups() {
    let retention = Retention { days: 0, keeps_others: true, bytes_max: None };
    assert_eq!(outdated_days(retention, |day| day % 2 == 0), [0, 2]);
    assert_eq!(outdated_days(Retention { bytes_max: Some(0), ..retention }, |_| false), [0; 0]);
    assert_eq!(outdated_days(Retention { keeps_others: false, ..retention }, |_| false).len(), 7);
}

#[test]
fn oldest_backups_make_room_but_the_two_newest_stay() {
    let within = |bytes| Retention { days: 90, keeps_others: true, bytes_max: Some(bytes) };
    assert_eq!(outdated_days(within(10_000), |_| true), [1]);
    assert_eq!(outdated_days(within(499), |_| true), [0, 1, 2, 3, 4, 5]);
    assert_eq!(outdated_days(within(0), |_| true), [0, 1, 2, 3, 4, 5, 6, 7]);
}

#[test]
fn renamed_file_is_not_among_the_backups() {
    assert!(KeptBackup::named(&name(1).replace(".backup", "-2.backup"), None).is_some());
    for ending in ["-keep.backup", ".backup.old", ".keys"] {
        assert_eq!(KeptBackup::named(&name(1).replace(".backup", ending), None), None);
    }
}
