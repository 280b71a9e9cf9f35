//! Backups that follow the log, and restores that roll a backup forward.

mod archive;
mod bad_files;
mod encryption;
mod history_secrets;
mod random_histories;
mod repetition;
mod secrets;
mod segments;
mod site;
