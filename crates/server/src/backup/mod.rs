//! Where backups are kept, when the server takes them, and when it deletes them.

mod in_bucket;
mod options;
mod place;
mod replacement;
mod schedule;
mod schedule_options;
mod segments;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod year_tests;

pub use options::PlaceArgs;
pub use place::BackupPlace;
pub use replacement::REPLACEMENT_CHECKED_EVERY;
pub(crate) use schedule::RunningBackups;
pub use schedule_options::Interval;
pub(crate) use schedule_options::ScheduleArgs;
