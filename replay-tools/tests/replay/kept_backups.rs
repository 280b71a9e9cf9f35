//! The rule by which old backups are deleted.

use charter_events::Timestamp;
use charter_replay_tools::backup::{KeptBackup, outdated_backups};

fn name(offset: u32) -> String {
    format!("charter-{}-{offset:020}-0123456789ab.backup", uuid::Uuid::nil())
}

/// Takes backups for a year, deletes after each backup, and returns the ages in days of those that remain.
fn ages_after_a_year(hours_between: usize, days: u32) -> Vec<u64> {
    const HOURS: u32 = 364 * 24;
    let mut kept = Vec::new();
    for hour in (0..=HOURS).step_by(hours_between) {
        kept.extend(KeptBackup::named(&name(hour), Some(Timestamp::default().plus_seconds(hour * 3_600))));
        let outdated: Vec<_> = outdated_backups(&kept, days).into_iter().cloned().collect();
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

#[test]
fn renamed_file_is_not_among_the_backups() {
    assert!(KeptBackup::named(&name(1).replace(".backup", "-2.backup"), None).is_some());
    for ending in ["-keep.backup", ".backup.old", ".keys"] {
        assert_eq!(KeptBackup::named(&name(1).replace(".backup", ending), None), None);
    }
}
