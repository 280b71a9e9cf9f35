//! The command line: every verb in one place. Only parses; each verb is implemented in its own file under `cmd`.

use crate::{
    app::Globals,
    cmd,
    verb_groups::{ACCOUNT, ASK, HISTORY, MANAGE, OFFLINE, SERVER, SET_UP},
};
use clap::{Parser, Subcommand};

const AFTER_HELP: &str = "\
Example:
  charter check alice minecraft.server.restart server:survival

`charter COMMAND --help` describes a command.
Exit codes: 0 yes or done, 1 error, 2 usage, 3 denied, 4 not signed in, 5 conflict.";

/// Charter decides who may do what, and explains why.
#[derive(Debug, Parser)]
#[command(name = "charter", version, propagate_version = true, max_term_width = 110, after_help = AFTER_HELP)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) globals: Globals,
    #[command(subcommand)]
    pub(crate) verb: Verb,
}

/// Every verb. `display_order` names its group in the overview.
#[derive(Debug, Subcommand)]
pub(crate) enum Verb {
    /// Check whether a user may do something (exit code 0 yes, 3 no)
    #[command(display_order = ASK)]
    Check(cmd::ask::decisions::Check),
    /// Check it, and explain the decision
    #[command(display_order = ASK)]
    Why(cmd::ask::why::Args),
    /// List the users who may do something
    #[command(display_order = ASK)]
    Who(cmd::ask::decisions::Who),
    /// List what a user may do
    #[command(display_order = ASK)]
    What(cmd::ask::decisions::What),
    /// List the objects on which a user may do something
    #[command(display_order = ASK)]
    Where(cmd::ask::decisions::Where),
    /// Print those objects as a condition for a database
    #[command(display_order = ASK)]
    Filter(cmd::ask::filter::Args),

    /// Users: people and services
    #[command(subcommand, display_order = MANAGE)]
    User(cmd::manage::user::Verb),
    /// Invitations: list, accept, resend or withdraw them
    #[command(subcommand, display_order = MANAGE)]
    Invitation(cmd::manage::invitation::Verb),
    /// Groups of users
    #[command(subcommand, display_order = MANAGE)]
    Group(cmd::manage::group::Verb),
    /// Roles: named sets of permissions
    #[command(subcommand, display_order = MANAGE)]
    Role(cmd::manage::role::Verb),
    /// Grants: allow or deny permissions
    #[command(subcommand, display_order = MANAGE)]
    Grant(cmd::manage::grant::Verb),
    /// Keep access in files: plan, apply, and find drift
    #[command(display_order = MANAGE)]
    Acl(cmd::manage::acl::Args),
    /// Objects that permissions apply to
    #[command(subcommand, display_order = MANAGE)]
    Object(cmd::manage::object::Verb),
    /// Folders, which hold other objects
    #[command(subcommand, display_order = MANAGE)]
    Folder(cmd::manage::folder::Verb),
    /// List the permissions and object types in the catalog
    #[command(subcommand, display_order = MANAGE)]
    Permission(cmd::manage::permission::Verb),
    /// Register permissions and object types, or print them as code
    #[command(subcommand, display_order = MANAGE)]
    Catalog(cmd::manage::catalog::Verb),
    /// Connect applications that have users of their own
    #[command(subcommand, display_order = MANAGE)]
    Integration(cmd::manage::integration::Verb),
    /// Install, upgrade, uninstall and call modules
    #[command(subcommand, display_order = MANAGE)]
    Module(cmd::manage::module::Verb),
    /// Enroll, list and revoke the agents of nodes
    #[command(subcommand, display_order = MANAGE)]
    Agent(cmd::manage::agent::Verb),
    /// Deploy an app with its access rules, or roll it back
    #[command(display_order = MANAGE)]
    Deploy(cmd::manage::deploy::Args),
    /// Limit what anyone can be given
    #[command(subcommand, display_order = MANAGE)]
    Ceiling(cmd::manage::ceiling::Verb),
    /// Ask for access to an object, and answer such requests
    #[command(subcommand, display_order = MANAGE)]
    Request(cmd::manage::request::Verb),
    /// Have owners confirm or revoke access, and verify the evidence
    #[command(subcommand, display_order = MANAGE)]
    Review(cmd::manage::review::Verb),
    /// Take a role for a time; approve, end and review escalations
    #[command(display_order = MANAGE)]
    Escalate(cmd::manage::escalate::Args),
    /// Say who may escalate to which role
    #[command(subcommand, display_order = MANAGE)]
    Eligibility(cmd::manage::eligibility::Verb),
    /// Import many users, groups or grants from a file
    #[command(subcommand, display_order = MANAGE)]
    Import(cmd::manage::import::Verb),
    /// Export users, groups or grants, as `import` reads them
    #[command(subcommand, display_order = MANAGE)]
    Export(cmd::manage::import::export::Verb),

    /// Show who changed what, when and why
    #[command(display_order = HISTORY)]
    Audit(cmd::history::audit::Args),
    /// Show who signed in, and who tried
    #[command(subcommand, display_order = HISTORY)]
    SignIn(cmd::history::sign_ins::Verb),
    /// Show what was asked and answered, and why
    #[command(display_order = HISTORY)]
    Decisions(Box<cmd::history::decisions::Args>),
    /// Find access that is probably not needed, and remove it
    #[command(display_order = HISTORY)]
    Findings(cmd::history::findings::Args),
    /// Show who gained or lost which permission between two versions
    #[command(display_order = HISTORY)]
    Diff(cmd::history::diff::Args),
    /// Undo an earlier change by making the opposite one
    #[command(display_order = HISTORY)]
    Undo(cmd::history::undo::Args),
    /// Print the events of the log
    #[command(subcommand, display_order = HISTORY)]
    Events(cmd::history::events::Verb),
    /// Print the log's head, signed checkpoints and proofs
    #[command(subcommand, display_order = HISTORY)]
    Log(cmd::history::log::Verb),
    /// Follow the log, and decide in this process
    #[command(display_order = HISTORY)]
    Follow(cmd::history::follow::Args),

    /// Sign in
    #[command(display_order = ACCOUNT)]
    Login(cmd::account::login::Args),
    /// Sign out
    #[command(display_order = ACCOUNT)]
    Logout,
    /// Show who is signed in, and at which server
    #[command(display_order = ACCOUNT)]
    Whoami,
    /// Change your password
    #[command(display_order = ACCOUNT)]
    Password(cmd::account::login::Password),
    /// Request a link to replace a forgotten password
    #[command(display_order = ACCOUNT)]
    ForgotPassword(cmd::account::password_reset::Forgot),
    /// Choose a new password with that link
    #[command(display_order = ACCOUNT)]
    ResetPassword(cmd::shared::links::LinkArgs),
    /// Second factors: an authenticator app, recovery codes
    #[command(subcommand, display_order = ACCOUNT)]
    Factor(cmd::account::factor::Verb),
    /// Prove who you are again, for a step that demands it
    #[command(display_order = ACCOUNT)]
    StepUp(cmd::account::login::StepUp),
    /// API tokens, yours or those of a service
    #[command(subcommand, display_order = ACCOUNT)]
    Token(cmd::account::token::Verb),
    /// Your sessions, and those of others
    #[command(subcommand, display_order = ACCOUNT)]
    Session(cmd::account::session::Verb),
    /// The servers you use, with your sign-in at each
    #[command(subcommand, display_order = ACCOUNT)]
    Context(cmd::account::context::Verb),

    /// Connect your first application
    #[command(display_order = SET_UP)]
    Init(cmd::set_up::init::Args),
    /// Create the first administrator of a new installation
    #[command(display_order = SET_UP)]
    Setup(cmd::set_up::setup::Args),
    /// Fill an empty installation with an example
    #[command(display_order = SET_UP)]
    Demo(cmd::set_up::demo::Args),
    /// Print a completion script for your shell
    #[command(display_order = SET_UP)]
    Completions(cmd::set_up::completions::Args),
    /// Write the manual pages to a folder
    #[command(display_order = SET_UP)]
    ManPages(cmd::set_up::man_pages::Args),
    /// Print the version
    #[command(display_order = SET_UP)]
    Version,

    /// Run the server
    #[command(display_order = SERVER)]
    Serve(Box<cmd::host::serve::Args>),
    /// Check or show the server's configuration
    #[command(subcommand, display_order = SERVER)]
    Config(cmd::host::config::Verb),
    /// List the running servers of this installation
    #[command(display_order = SERVER)]
    Servers,
    /// Show the server's clock, or confirm that it is right
    #[command(display_order = SERVER)]
    Clock(cmd::host::clock::Args),
    /// Show or rebuild the tables behind lists and searches
    #[command(subcommand, display_order = SERVER)]
    Projections(cmd::host::projections::Verb),
    /// List or replace the keys of the installation
    #[command(subcommand, display_order = SERVER)]
    Keys(cmd::host::keys::Verb),
    /// Take or verify a backup
    #[command(display_order = SERVER)]
    Backup(cmd::host::backup::Args),

    /// Restore a backup into an empty store
    #[command(display_order = OFFLINE)]
    Restore(cmd::offline::restore::Args),
    /// Show lost events, or agree to go on without them
    #[command(display_order = OFFLINE)]
    AcceptLoss(cmd::offline::accept_loss::Args),
    /// Update the schema of a store
    #[command(display_order = OFFLINE)]
    Migrate(cmd::offline::migrate::Args),
    /// Make a user an administrator again, on the server's host
    #[command(display_order = OFFLINE)]
    RecoverAdmin(cmd::offline::recover::Args),
    /// Examine a store and its stream, without changing them
    #[command(display_order = OFFLINE)]
    Doctor(cmd::offline::doctor::Args),
    /// Verify every hash of a log
    #[command(display_order = OFFLINE)]
    Verify(cmd::offline::verify::Args),
    /// Verify, export, import or query a whole log
    #[command(subcommand, display_order = OFFLINE)]
    Replay(cmd::offline::replay::Verb),
    /// Test policies: check scenario files against the evaluator
    #[command(display_order = OFFLINE)]
    Test(cmd::offline::test::Args),
    /// Generate logs for measurements
    #[command(subcommand, display_order = OFFLINE)]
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
