//! What the name of a backup says, and the rule by which old backups are deleted. Pure.

use super::Encryption;
use charter_events::{Hash, LogId, Offset, Timestamp};
use std::collections::BTreeSet;

/// How many hexadecimal digits of the last event's hash are in a backup's name.
pub(super) const HASH_DIGITS: usize = 12;
const LOG_ID_CHARS: usize = 36;
/// These many backups stay whatever their age, so that a wrong clock can't delete them all.
const NEWEST_KEPT: usize = 3;
/// These many backups stay whatever their size, so that one damaged file does not lose the recorded decisions.
const NEWEST_KEPT_BEYOND_SIZE: usize = 2;
const DAY_MICROS: i64 = 86_400_000_000;
const WEEK_MICROS: i64 = 7 * DAY_MICROS;

/// A backup in a folder or a bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeptBackup {
    pub name: String,
    pub log_id: LogId,
    /// Its last event.
    pub offset: Offset,
    /// `None` if the beginning of the file is damaged, or can't be read.
    pub made_at: Option<Timestamp>,
    /// The size of its file.
    pub bytes: u64,
    /// Whether a server's schedule has taken it. Backups of 0.6.0 and earlier don't say.
    pub is_scheduled: bool,
    pub encryption: Encryption,
    /// Why the time is not known.
    pub fault: Option<String>,
    pub(super) hash_digits: String,
}

impl KeptBackup {
    /// Returns `None` for a name that Charter does not give to backups.
    pub fn named(name: &str, made_at: Option<Timestamp>) -> Option<Self> {
        let (log_id, rest) = split_name(name, ".backup")?;
        let mut parts = rest.split('-');
        let offset = Offset::new(parts.next()?.parse().ok()?)?;
        let hash_digits = parts.next().filter(|digits| digits.len() == HASH_DIGITS)?.to_owned();
        let is_renamed = parts.any(|number| number.parse::<u32>().is_err());
        (!is_renamed).then(|| Self {
            name: name.to_owned(),
            log_id,
            offset,
            made_at,
            bytes: 0,
            is_scheduled: false,
            encryption: Encryption::None,
            fault: None,
            hash_digits,
        })
    }

    /// Whether its last event has this hash.
    pub fn ends_with(&self, hash: Hash) -> bool {
        hash.to_string().starts_with(&self.hash_digits)
    }
}

/// Splits `charter-<log id>-<rest><ending>` into the log id and the rest.
pub(super) fn split_name<'a>(name: &'a str, ending: &str) -> Option<(LogId, &'a str)> {
    let stem = name.strip_prefix("charter-")?.strip_suffix(ending)?;
    let (log_id, rest) = stem.split_at_checked(LOG_ID_CHARS)?;
    Some((log_id.parse().ok()?, rest.strip_prefix('-')?))
}

/// Which backups of one history stay.
#[derive(Debug, Clone, Copy)]
pub struct Retention {
    pub days: u32,
    /// Whether the backups that no schedule has taken stay for good.
    pub keeps_others: bool,
    /// The room for the backups that may be deleted. The oldest backups go first.
    pub bytes_max: Option<u64>,
}

impl Retention {
    /// Returns the backups that may be deleted.
    pub fn outdated(self, backups: &[KeptBackup]) -> Vec<&KeptBackup> {
        let is_subject = |it: &&KeptBackup| it.made_at.is_some() && (it.is_scheduled || !self.keeps_others);
        let mut subjects: Vec<&KeptBackup> = backups.iter().filter(is_subject).collect();
        subjects.sort_by_key(|backup| backup.offset);
        let mut outdated = beyond_days(subjects.clone(), self.days);
        subjects.retain(|backup| !outdated.contains(backup));
        let mut bytes = 0_u64;
        for (newer_count, backup) in subjects.into_iter().rev().enumerate() {
            bytes = bytes.saturating_add(backup.bytes);
            if newer_count >= NEWEST_KEPT_BEYOND_SIZE && self.bytes_max.is_some_and(|max| bytes > max) {
                outdated.push(backup);
            }
        }
        outdated
    }
}

/// Returns all backups but these: the three newest, the first of each day for a week, and the first of each week. Only
/// the three newest may be more than `days` older than the newest backup. The oldest candidate comes first.
fn beyond_days(mut candidates: Vec<&KeptBackup>, days: u32) -> Vec<&KeptBackup> {
    let micros = |backup: &KeptBackup| backup.made_at.unwrap_or_default().as_micros();
    let newest = candidates.last().map_or(0, |backup| micros(backup));
    candidates.truncate(candidates.len().saturating_sub(NEWEST_KEPT));

    let mut covered_days = BTreeSet::new();
    let mut covered_weeks = BTreeSet::new();
    candidates.retain(|backup| {
        let time = micros(backup);
        let age = newest - time;
        if age > i64::from(days).saturating_mul(DAY_MICROS) {
            return true;
        }
        let is_daily = age <= WEEK_MICROS && covered_days.insert(time / DAY_MICROS);
        let is_weekly = covered_weeks.insert(time / WEEK_MICROS);
        !is_daily && !is_weekly
    });
    candidates
}
