//! Where backups are kept, when the server takes them, and when it deletes them.

mod in_bucket;
mod options;
mod place;
mod schedule;
mod segments;
#[cfg(test)]
mod tests;

pub use options::PlaceArgs;
pub use place::BackupPlace;
pub(crate) use schedule::{RunningBackups, ScheduleArgs};
