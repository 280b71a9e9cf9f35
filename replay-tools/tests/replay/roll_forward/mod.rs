//! Backups that follow the log, and restores that roll a backup forward.

mod random_histories;
mod secrets;
mod segments;
mod site;
