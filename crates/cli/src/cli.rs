//! The command line, together with `verb_groups`. Only parses; each verb is implemented in its own file under `cmd`.

use crate::{app::Globals, cmd, verb_groups};
use clap::{Parser, Subcommand};

/// Charter decides who may do what, and explains why.
#[derive(Debug, Parser)]
#[command(name = "charter", version, propagate_version = true, max_term_width = 110)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) globals: Globals,
    #[command(subcommand)]
    pub(crate) verb: Verb,
}

/// The verbs that follow `charter` directly.
#[derive(Debug, Subcommand)]
pub(crate) enum Verb {
    /// May this user do this? (exit code 0 yes, 3 no)
    Check(cmd::ask::decisions::Check),
    /// Explain the answer
    Why(cmd::ask::why::Args),
    /// Who may do this?
    Who(cmd::ask::decisions::Who),
    /// What may this user do?
    What(cmd::ask::decisions::What),
    /// List the objects on which a user may do something
    Where(cmd::ask::decisions::Where),
    /// Print the objects that a user may use as a condition for a database
    Filter(cmd::ask::filter::Args),

    /// People and services
    #[command(subcommand)]
    User(verb_groups::User),
    /// Groups of users
    #[command(subcommand)]
    Group(cmd::manage::group::Verb),
    /// Named sets of permissions
    #[command(subcommand)]
    Role(cmd::manage::role::Verb),
    /// Allow or deny permissions
    #[command(subcommand)]
    Grant(cmd::manage::grant::Verb),
    /// Keep access in files: plan, apply, and find drift
    Acl(cmd::manage::acl::Args),
    /// Objects and folders
    #[command(subcommand)]
    Object(verb_groups::Object),
    /// Applications and their permissions
    #[command(subcommand)]
    Application(verb_groups::Application),
    /// Deploy an app with its access rules, or roll it back
    Deploy(cmd::manage::deploy::Args),
    /// Limit what anyone can be given
    #[command(subcommand)]
    Ceiling(cmd::manage::ceiling::Verb),
    /// Ask for access, or answer a request
    #[command(subcommand)]
    Request(verb_groups::Request),
    /// Have owners confirm or revoke access
    #[command(subcommand)]
    Review(cmd::manage::review::Verb),
    /// Take a role for a time; approve, end and review escalations
    Escalate(cmd::manage::escalate::Args),
    /// Import many users, groups or grants from a file
    #[command(subcommand)]
    Import(cmd::manage::import::Verb),
    /// Export users, groups or grants, as `import` reads them
    #[command(subcommand)]
    Export(cmd::manage::import::export::Verb),

    /// Show who changed what, when and why
    Audit(Box<verb_groups::AuditArgs>),
    /// Undo an earlier change by making the opposite one
    Undo(cmd::history::undo::Args),
    /// Follow the log, and decide in this process
    Follow(cmd::history::follow::Args),
    /// Print who gains and loses a permission, or publish that to NATS
    Feed(cmd::history::feed::Args),

    /// Sign in
    Login(cmd::account::login::Args),
    /// Your password, factors and tokens
    #[command(subcommand)]
    Account(verb_groups::Account),

    /// Connect your first application
    Init(cmd::set_up::init::Args),
    /// Create the first administrator of a new installation
    Setup(cmd::set_up::setup::Args),
    /// Fill an empty installation with an example
    Demo(cmd::set_up::demo::Args),
    /// Print a completion script for your shell
    Completions(cmd::set_up::completions::Args),
    /// Write the manual pages to a folder
    ManPages(cmd::set_up::man_pages::Args),
    /// Print the version
    Version,

    /// Run the server
    Serve(Box<cmd::host::serve::Args>),
    /// Backups, keys and repairs
    #[command(subcommand)]
    System(verb_groups::System),
    /// Generate logs for measurements
    #[command(subcommand)]
    Bench(cmd::offline::bench::Verb),
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn command_line_definition_is_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    fn every_verb_and_argument_has_help() {
        fn visit(command: &clap::Command, path: &str) {
            for sub in command.get_subcommands() {
                let path = format!("{path} {}", sub.get_name());
                assert!(sub.get_about().is_some(), "{path} has no help");
                for arg in sub.get_arguments() {
                    assert!(arg.get_help().is_some(), "{path} {} has no help", arg.get_id());
                }
                visit(sub, &path);
            }
        }
        visit(&Cli::command(), "charter");
    }
}
