//! Apps: who may deploy one, and the record of its switches. The bucket is written between the two commands.

mod record_switch;
mod start_deploy;

pub use record_switch::RecordSwitch;
pub use start_deploy::{PlannedSwitch, StartDeploy};
