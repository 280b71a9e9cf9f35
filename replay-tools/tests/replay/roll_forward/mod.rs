//! Backups that follow the log, and restores that roll a backup forward.

mod archive;
mod bad_files;
mod random_histories;
mod secrets;
mod segments;
mod site;
