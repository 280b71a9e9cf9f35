//! `charter user`: manages users: people and services.

use super::{
    acceptance::{Accept, accept},
    deletion::{Rm, delete},
    handover::{HandOver, hand_over},
    identity,
    invitation::{Invite, invite, reset_link},
    offboard::{CopyAccess, Offboard, copy_access, offboard},
    reset_links_in_bulk, user_list,
};
use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::{AsOfArgs, ConfirmArgs},
        names::{parse_username, user_name},
        table_layouts::USER,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
    output::Format,
};
use charter_api_types::{CredentialResetRequest, User, UserCreate, UserPatch};
use charter_events::{DisplayName, ExternalId, Slug, UserKind, suggested_command};
use reqwest::Method;

/// Person or service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Kind {
    /// A person who signs in
    Person,
    /// A program that calls the API with a token
    Service,
}

impl From<Kind> for UserKind {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::Person => Self::Person,
            Kind::Service => Self::Service,
        }
    }
}

/// What to do with users. A user is named by username, external id or id.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List users
    Ls(user_list::Args),
    /// Show a user
    #[command(alias = "get")]
    Show {
        /// Username, external id or id; `me` is you
        user: String,
        #[command(flatten)]
        as_of: AsOfArgs,
    },
    /// Invite a person, who chooses a password with the link that they get
    Invite(Invite),
    /// Create a user, active at once (no password yet: see `reset-link`)
    Create(Create),
    /// Change the names, the e-mail address or the kind of a user
    Edit(Edit),
    /// Suspend a user. They can't sign in, and keep everything that they have
    Suspend {
        /// Username, external id or id
        user: String,
    },
    /// Reactivate a suspended user
    Reactivate {
        /// Username, external id or id
        user: String,
    },
    /// Set a new password for a user. It works for one sign-in, and their sessions end
    ResetPassword {
        /// Username, external id or id
        user: String,
        /// Read the password from stdin
        #[arg(long)]
        password_stdin: bool,
    },
    /// Show or change the identity that a user signs in with at an identity provider
    Identity {
        /// What to do with it
        #[command(subcommand)]
        verb: identity::Verb,
    },
    /// Let a user choose a new password: send a link to their e-mail address, or print it once. Their sessions end.
    /// A privileged account's link is always printed
    ResetLink {
        /// Username, external id or id
        #[arg(required_unless_present = "everyone")]
        user: Option<String>,
        /// Do it for all other people who sign in with a password, after a restore or a leak. `--preview` lists them
        #[arg(long, conflicts_with = "user")]
        everyone: bool,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
    /// End an account's credentials, which other users may know, so that the account can become privileged
    HandOver(HandOver),
    /// Replace a former administrator as the keeper of the accounts that they created. No credential ends
    #[command(after_help = example(&["charter user accept --from ada"]))]
    Accept(Accept),
    /// Give a user the groups and grants of another
    #[command(after_help = example(&["charter user copy-access jun --from chiara"]))]
    CopyAccess(CopyAccess),
    /// Take all access from a user who leaves, and give their objects to a successor
    #[command(after_help = example(&["charter user offboard kofi --successor chiara --yes"]))]
    Offboard(Offboard),
    /// Suspend a user, and delete the account later. `restore` cancels this
    Rm(Rm),
    /// Cancel the deletion of a user
    Restore {
        /// Username, external id or id
        user: String,
    },
}

#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter user create nora --name 'Nora Novak' --email nora@example.org",
    "charter user create deployer --kind service",
]))]
pub(crate) struct Create {
    /// Username: lowercase letters, digits, `.`, `_` and `-`
    #[arg(value_parser = parse_username)]
    username: Slug,
    /// Person or service
    #[arg(long, value_enum, default_value = "person")]
    kind: Kind,
    /// Display name [default: the username]
    #[arg(long, value_name = "TEXT")]
    name: Option<DisplayName>,
    /// E-mail address
    #[arg(long)]
    email: Option<String>,
    /// Another name that the user can sign in with
    #[arg(long)]
    login_name: Option<String>,
    /// Id of the user in another system
    #[arg(long, value_name = "ID")]
    external_id: Option<ExternalId>,
    /// Read the first password from stdin
    #[arg(long)]
    password_stdin: bool,
}

/// Changes of a user. An empty text clears an optional value.
#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter user edit jun --name 'Jun J.' --email ''"]))]
pub(crate) struct Edit {
    /// Username, external id or id
    user: String,
    /// New username: lowercase letters, digits, `.`, `_` and `-`
    #[arg(long, value_parser = parse_username)]
    username: Option<Slug>,
    /// Person or service
    #[arg(long, value_enum)]
    kind: Option<Kind>,
    /// New display name
    #[arg(long, value_name = "TEXT")]
    name: Option<String>,
    /// New e-mail address
    #[arg(long)]
    email: Option<String>,
    /// Another name that the user can sign in with
    #[arg(long)]
    login_name: Option<String>,
    /// Id of the user in another system
    #[arg(long, value_name = "ID")]
    external_id: Option<String>,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls(args) => user_list::run(app, &client, args).await?,
        Verb::Show { user, as_of } => {
            let path = route(&["users", &user_name(&client, &user).await?])?;
            app.out.one(&USER, &client.get(&path, &as_of.query()).await?.body)?
        }
        Verb::Create(args) => create(app, &client, args).await?,
        Verb::Invite(args) => invite(app, &client, args).await?,
        Verb::Edit(args) => edit(app, &client, args).await?,
        Verb::Suspend { user } => post_action(app, &client, &user, "suspend", "suspended").await?,
        Verb::Reactivate { user } => post_action(app, &client, &user, "reactivate", "reactivated").await?,
        Verb::Restore { user } => post_action(app, &client, &user, "restore", "restored").await?,
        Verb::ResetPassword { user, password_stdin } => {
            let password = app.password(password_stdin, true)?;
            let path = route(&["users", &user_name(&client, &user).await?, "credential-reset"])?;
            client.post(&path, &CredentialResetRequest { password }).await?;
            app.out.note(&format!("{user} has a new password, which works for one sign-in."));
            app.out.note("Their sessions ended. Their API tokens still work.");
        }
        Verb::HandOver(args) => hand_over(app, &client, args).await?,
        Verb::Accept(args) => accept(app, &client, args).await?,
        Verb::CopyAccess(args) => copy_access(app, &client, args).await?,
        Verb::Offboard(args) => offboard(app, &client, args).await?,
        Verb::Identity { verb } => identity::run(app, &client, verb).await?,
        Verb::ResetLink { user: Some(user), .. } => reset_link(app, &client, &user).await?,
        Verb::ResetLink { confirm, .. } => return reset_links_in_bulk::run(app, &client, confirm).await,
        Verb::Rm(args) => delete(app, &client, args).await?,
    }
    Ok(Exit::Done)
}

async fn create(app: &App, client: &Client, args: Create) -> Outcome<()> {
    let password = args.password_stdin.then(|| app.password(true, false)).transpose()?;
    let body = UserCreate {
        username: args.username,
        kind: Some(args.kind.into()),
        display_name: args.name,
        email: args.email,
        login_name: args.login_name,
        external_id: args.external_id,
        password,
        groups: Vec::new(),
        same_access_as: None,
        leave_out: Vec::new(),
    };
    let response = client.post("/users", &body).await?;
    app.report_change("User", "created", &USER, &response.body)?;
    let can_sign_in = body.kind == Some(UserKind::Person) && response.parse::<User>()?.integration.is_none();
    if can_sign_in && body.password.is_none() && app.out.format() == Format::Table {
        let name = body.username;
        app.out.note(&format!(
            "To let them choose a password, run `{command}`.",
            command = suggested_command!("charter user reset-link {}", name)
        ));
    }
    Ok(())
}

async fn edit(app: &App, client: &Client, args: Edit) -> Outcome<()> {
    let body = UserPatch {
        username: args.username,
        kind: args.kind.map(Into::into),
        display_name: args.name.map(parsed).transpose()?,
        email: args.email.map(|text| Some(text).filter(|t| !t.is_empty())),
        login_name: args.login_name.map(|text| Some(text).filter(|t| !t.is_empty())),
        external_id: args.external_id.map(parsed).transpose()?,
    };
    if body == UserPatch::default() {
        return Err(
            Failure::usage("nothing to change").hint("`charter user edit --help` lists what can be changed")
        );
    }
    let at = route(&["users", &user_name(client, &args.user).await?])?;
    let current = client.get(&at, &[]).await?;
    let response = client.patch(&at, &current, &body).await?;
    app.report_change("User", "changed", &USER, &response.body)
}

/// Parses a value. An empty text means none.
fn parsed<T>(text: String) -> Outcome<Option<T>>
where
    T: std::str::FromStr,
    T::Err: std::fmt::Display,
{
    if text.is_empty() {
        Ok(None)
    } else {
        text.parse().map(Some).map_err(|error: T::Err| Failure::usage(error.to_string()))
    }
}

async fn post_action(app: &App, client: &Client, user: &str, action: &str, done: &str) -> Outcome<()> {
    let user = user_name(client, user).await?;
    let response = client.send(Method::POST, &route(&["users", &user, action])?).await?;
    app.report_change("User", done, &USER, &response.body)
}
