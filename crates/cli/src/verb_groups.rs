//! The verbs that stand below another verb, such as `backup` in `charter system backup`.

use crate::cmd;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(crate) enum Account {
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
}

#[derive(Debug, Subcommand)]
pub(crate) enum System {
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
    /// List or replace the keys of the installation, or create a wrapping key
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
    /// Enroll, list and revoke the agents of nodes
    #[command(subcommand)]
    Agent(cmd::manage::agent::Verb),
}

// The filters of the history would be ignored before a verb, so they conflict with it.
#[derive(Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct AuditArgs {
    #[command(flatten)]
    pub(crate) filters: cmd::history::audit::Args,
    #[command(subcommand)]
    pub(crate) verb: Option<Audit>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Audit {
    /// Show who signed in, and who tried
    #[command(subcommand)]
    SignIn(cmd::history::sign_ins::Verb),
    /// Show recorded access checks, and explain their answers
    Decisions(Box<cmd::history::decisions::Args>),
    /// Find access that is probably not needed, and remove it
    Findings(cmd::history::findings::Args),
    /// Show who gained or lost which permission between two versions
    Diff(cmd::history::diff::Args),
    /// Print the events of the log
    #[command(subcommand)]
    Events(cmd::history::events::Verb),
    /// Print the log's head, signed checkpoints and proofs
    #[command(subcommand)]
    Log(cmd::log::Verb),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Application {
    #[command(flatten)]
    Own(cmd::manage::integration::Verb),
    /// Register permissions and object types, or print them as code
    #[command(subcommand)]
    Catalog(cmd::manage::catalog::Verb),
    /// List the permissions and object types in the catalog
    #[command(subcommand)]
    Permission(cmd::manage::permission::Verb),
    /// Install, upgrade, uninstall and call modules
    #[command(subcommand)]
    Module(cmd::manage::module::Verb),
    /// Test policies: check scenario files against the evaluator
    Test(cmd::offline::test::Args),
}

#[derive(Debug, Subcommand)]
pub(crate) enum User {
    #[command(flatten)]
    Own(cmd::manage::user::Verb),
    /// Invitations: list, accept, resend or withdraw them
    #[command(subcommand)]
    Invitation(cmd::manage::invitation::Verb),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Object {
    #[command(flatten)]
    Own(cmd::manage::object::Verb),
    /// Folders, which hold other objects
    #[command(subcommand)]
    Folder(cmd::manage::folder::Verb),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Request {
    #[command(flatten)]
    Own(cmd::manage::request::Verb),
    /// Say who may ask for which role
    #[command(subcommand)]
    Eligibility(cmd::manage::eligibility::Verb),
}
