//! The command line: every verb in one place. Only parses; each verb is implemented in its own file under `cmd`.

use crate::{app::Globals, cmd};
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

/// Every verb. Each verb works directly after `charter`, and `verb_groups` puts many below another verb too.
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
    User(cmd::manage::user::Verb),
    /// Invitations: list, accept, resend or withdraw them
    #[command(subcommand)]
    Invitation(cmd::manage::invitation::Verb),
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
    Object(cmd::manage::object::Verb),
    /// Folders, which hold other objects
    #[command(subcommand)]
    Folder(cmd::manage::folder::Verb),
    /// List the permissions and object types in the catalog
    #[command(subcommand)]
    Permission(cmd::manage::permission::Verb),
    /// Register permissions and object types, or print them as code
    #[command(subcommand)]
    Catalog(cmd::manage::catalog::Verb),
    /// Applications and their permissions
    #[command(subcommand, name = "application")]
    Integration(cmd::manage::integration::Verb),
    /// Install, upgrade, uninstall and call modules
    #[command(subcommand)]
    Module(cmd::manage::module::Verb),
    /// Enroll, list and revoke the agents of nodes
    #[command(subcommand)]
    Agent(cmd::manage::agent::Verb),
    /// Deploy an app with its access rules, or roll it back
    Deploy(cmd::manage::deploy::Args),
    /// Limit what anyone can be given
    #[command(subcommand)]
    Ceiling(cmd::manage::ceiling::Verb),
    /// Ask for access, or answer a request
    #[command(subcommand)]
    Request(cmd::manage::request::Verb),
    /// Have owners confirm or revoke access
    #[command(subcommand)]
    Review(cmd::manage::review::Verb),
    /// Take a role for a time; approve, end and review escalations
    Escalate(cmd::manage::escalate::Args),
    /// Say who may ask for which role
    #[command(subcommand)]
    Eligibility(cmd::manage::eligibility::Verb),
    /// Import many users, groups or grants from a file
    #[command(subcommand)]
    Import(cmd::manage::import::Verb),
    /// Export users, groups or grants, as `import` reads them
    #[command(subcommand)]
    Export(cmd::manage::import::export::Verb),

    /// Show who changed what, when and why
    Audit(cmd::history::audit::Args),
    /// Show who signed in, and who tried
    #[command(subcommand)]
    SignIn(cmd::history::sign_ins::Verb),
    /// Show recorded access checks, and explain their answers
    Decisions(Box<cmd::history::decisions::Args>),
    /// Find access that is probably not needed, and remove it
    Findings(cmd::history::findings::Args),
    /// Show who gained or lost which permission between two versions
    Diff(cmd::history::diff::Args),
    /// Undo an earlier change by making the opposite one
    Undo(cmd::history::undo::Args),
    /// Print the events of the log
    #[command(subcommand)]
    Events(cmd::history::events::Verb),
    /// Print the log's head, signed checkpoints and proofs
    #[command(subcommand)]
    Log(cmd::log::Verb),
    /// Follow the log, and decide in this process
    Follow(cmd::history::follow::Args),
    /// Print who gains and loses a permission, or publish that to NATS
    Feed(cmd::history::feed::Args),

    /// Sign in
    Login(cmd::account::login::Args),
    /// Sign out
    Logout,
    /// Show who is signed in, and at which server
    Whoami,
    /// Change your password
    Password(cmd::account::login::Password),
    /// Request a link to replace a forgotten password
    ForgotPassword(cmd::account::password_reset::Forgot),
    /// Choose a new password with a reset link
    ResetPassword(cmd::shared::links::LinkArgs),
    /// Second factors: an authenticator app, recovery codes
    #[command(subcommand)]
    Factor(cmd::account::factor::Verb),
    /// Prove who you are again, for a step that demands it
    StepUp(cmd::account::login::StepUp),
    /// API tokens, yours or those of a service
    #[command(subcommand)]
    Token(cmd::account::token::Verb),
    /// Your sessions, and those of others
    #[command(subcommand)]
    Session(cmd::account::session::Verb),
    /// The servers you use, with your sign-in at each
    #[command(subcommand)]
    Context(cmd::account::context::Verb),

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
    /// Check or show the server's configuration
    #[command(subcommand)]
    Config(cmd::host::config::Verb),
    /// List the running servers of this installation
    Servers,
    /// Show the server's clock, or confirm that it is right
    Clock(cmd::host::clock::Args),
    /// Show or rebuild the tables for the history and SQL
    #[command(subcommand)]
    Projections(cmd::host::projections::Verb),
    /// List or replace the keys of the installation
    #[command(subcommand)]
    Keys(cmd::host::keys::Verb),
    /// Take, verify or list backups
    Backup(cmd::host::backup::Args),

    /// Restore a backup and its later events into an empty store
    Restore(Box<cmd::offline::restore::Args>),
    /// Show lost events, or agree to continue without them
    AcceptLoss(cmd::offline::accept_loss::Args),
    /// Update the schema of a store
    Migrate(cmd::offline::migrate::Args),
    /// Make a user an administrator again, on the server's host
    RecoverAdmin(cmd::offline::recover::Args),
    /// Examine a store and its stream, without changing them
    Doctor(cmd::offline::doctor::Args),
    /// Verify every hash of a log
    Verify(cmd::offline::verify::Args),
    /// Verify, export, import or query a whole log
    #[command(subcommand)]
    Replay(cmd::offline::replay::Verb),
    /// Test policies: check scenario files against the evaluator
    Test(cmd::offline::test::Args),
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
