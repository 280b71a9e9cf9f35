//! Records of what operators do. Each command has its own file.

mod correct_clock;
mod record;
mod rotate_keys;
mod skip_event;

pub use correct_clock::{CLOCK_TOLERANCE_MICROS, CorrectClock};
pub use record::{RecordBackup, RecordRebuild, RecordRestore};
pub use rotate_keys::RotateKeys;
pub use skip_event::SkipEvent;
