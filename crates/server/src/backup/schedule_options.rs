//! The options that say when backups are taken, and which backups stay.

use crate::{
    error::{Result, ServerError},
    input::parse_seconds,
};
use charter_replay_tools::backup::Retention;

const DEFAULT_SECONDS: u32 = 86_400;
const DEFAULT_DAYS: u32 = 90;
/// By default, the backups and the segments together take at most this many times the room of the database.
const DATABASE_SIZES_MAX: u64 = 2;

/// How often the server takes a whole backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Interval {
    Seconds(u32),
    Never,
}

impl std::str::FromStr for Interval {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, &'static str> {
        if text.trim() == "none" { Ok(Self::Never) } else { parse_seconds(text).map(Self::Seconds) }
    }
}

#[derive(Debug, Clone, clap::Args)]
pub(crate) struct ScheduleArgs {
    /// Back up new events and changed secrets only this often, such as `30s`. The default is within seconds of a change
    #[arg(long, env = "CHARTER_BACKUP_CHANGES_EVERY", value_name = "LENGTH", value_parser = parse_seconds)]
    pub(super) backup_changes_every: Option<u32>,
    /// Take a whole backup whenever the last one is this old, such as `6h`, and also delete old backups that were taken
    /// by hand. The default is a daily backup. With `none`, the server backs up only when it is asked to
    #[arg(long, env = "CHARTER_BACKUP_EVERY", value_name = "LENGTH")]
    backup_every: Option<Interval>,
    /// For how many days whole backups stay: one a day for a week, and then one a week. The default is 90 days, as far
    /// as all backups fit into twice the size of the database
    #[arg(long, env = "CHARTER_BACKUP_DAYS", value_name = "DAYS")]
    backup_days: Option<u32>,
    /// Delete events from the stream once they are in the oldest kept backup
    #[arg(long, env = "CHARTER_NATS_TRIM")]
    pub(super) nats_trim: bool,
}

impl ScheduleArgs {
    pub(crate) fn check(&self, has_place: bool) -> Result<()> {
        let needs_place = [
            ("--backup-every", matches!(self.backup_every, Some(Interval::Seconds(_)))),
            ("--backup-changes-every", self.backup_changes_every.is_some()),
            ("--nats-trim", self.nats_trim),
        ];
        if let Some((flag, _)) = needs_place.into_iter().find(|(_, is_set)| *is_set && !has_place) {
            return Err(
                ServerError::usage(format!("`{flag}` needs a place for the backups")).hint("set `--backups`")
            );
        }
        if self.nats_trim && self.every_seconds().is_none() {
            return Err(ServerError::usage("`--nats-trim` follows the scheduled backups")
                .hint("remove `--backup-every none`"));
        }
        Ok(())
    }

    /// Turns the schedule off, unless the operator has set it.
    pub(crate) fn without_default(self) -> Self {
        Self { backup_every: self.backup_every.or(Some(Interval::Never)), ..self }
    }

    pub(super) const fn every_seconds(&self) -> Option<u32> {
        match self.backup_every {
            None => Some(DEFAULT_SECONDS),
            Some(Interval::Seconds(seconds)) => Some(seconds),
            Some(Interval::Never) => None,
        }
    }

    pub(super) fn retention(&self, database_bytes: Option<u64>, segment_bytes: u64) -> Retention {
        let room = |bytes: u64| bytes.saturating_mul(DATABASE_SIZES_MAX).saturating_sub(segment_bytes);
        Retention {
            days: self.backup_days.unwrap_or(DEFAULT_DAYS),
            keeps_others: self.backup_every.is_none(),
            bytes_max: database_bytes.filter(|_| self.backup_days.is_none()).map(room),
        }
    }
}
