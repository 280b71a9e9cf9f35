//! Runs the program as users do, and checks its exit codes and output. All tests are one binary, so that it is linked
//! once.
#![expect(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test that can't go on should stop at once"
)]

mod accepted_loss;
mod acl;
mod acl_plans;
mod acl_windows;
mod api_examples;
mod as_of;
mod audit;
mod auditor;
mod backups;
mod catalog_file;
mod catalog_types;
mod changes;
mod consumer;
mod databases;
mod dev_server;
mod follow;
mod help;
mod history;
mod init;
mod invitations;
mod kubernetes;
mod long_lists;
mod manual;
mod manual_first_app;
mod manual_site;
mod migrate_store;
mod offline;
mod open_files;
mod periods;
mod previous_guides;
mod quickstart;
mod real_directories;
mod reviews;
mod shapes;
mod simulation;
mod startup_errors;
mod stream;
mod support;
mod transcripts;
mod verbs;
