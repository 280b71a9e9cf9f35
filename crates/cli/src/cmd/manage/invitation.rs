//! `charter user invitation`: invited users, and the one-time links that administrators issue.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::{ConfirmArgs, LimitArgs},
        links::{LinkArgs, anonymous_client},
        lists::list,
        names::{parse_username, user_name, without_user_prefix},
    },
    example::example,
    exit::{Exit, Outcome},
    output::{TableLayout, column},
};
use charter_api_types::{Invitation, InvitationAccept, InvitationCreate, ResetLink, Secret};
use charter_events::{DisplayName, ExternalId, Slug, Timestamp, suggested_command};
use reqwest::Method;
use serde_json::Value;

/// One-time links that were sent: invitations and password resets.
const LINK: TableLayout = TableLayout {
    of: "Invitation",
    columns: &[
        column("USERNAME", "/user/username /user/id"),
        column("UNTIL", "/expires_at"),
        column("LINK", "/delivery"),
    ],
    name: "/user/username /user/id",
    view: None,
};

/// Accounts whose invitation was not accepted yet.
const PENDING: TableLayout = TableLayout {
    of: "PendingInvitation",
    columns: &[
        column("USERNAME", "/user/username /user/id"),
        column("UNTIL", "/expires_at"),
        column("EMAIL", "/email_status"),
    ],
    name: "/user/username /user/id",
    view: None,
};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List invited users, and whether the e-mail was sent. `charter user invite` invites one
    Ls {
        #[command(flatten)]
        limit: LimitArgs,
    },
    /// Accept an invitation with its link, and choose a password
    Accept {
        /// Your display name [default: the one in the invitation]
        #[arg(long, value_name = "TEXT")]
        name: Option<DisplayName>,
        #[command(flatten)]
        link: LinkArgs,
    },
    /// Send an invitation again with a new link. The old link stops working
    Resend {
        /// Username, external id or id
        user: String,
    },
    /// Withdraw an invitation: delete the account and free its names
    Withdraw {
        /// Username, external id or id
        user: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter user invite grace --email grace@example.org --name 'Grace Hopper'"]))]
pub(crate) struct Invite {
    /// Username: lowercase letters, digits, `.`, `_` and `-`
    #[arg(value_parser = parse_username)]
    username: Slug,
    /// E-mail address to send the invitation to. Without it, the link is printed once
    #[arg(long)]
    email: Option<String>,
    /// Display name [default: the username]
    #[arg(long, value_name = "TEXT")]
    name: Option<DisplayName>,
    /// Another name that the user can sign in with
    #[arg(long, value_name = "NAME")]
    login_name: Option<String>,
    /// Id of the user in another system
    #[arg(long, value_name = "ID")]
    external_id: Option<ExternalId>,
    /// Group that they join. Repeat it for several
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    /// Also give them the groups and grants of this user
    #[arg(long, value_name = "USER")]
    same_access_as: Option<String>,
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    match verb {
        Verb::Ls { limit } => list(app, &app.client()?, "/invitations", &[], limit, &PENDING).await?,
        Verb::Accept { name, link } => accept(app, name, link).await?,
        Verb::Resend { user } => {
            let client = app.client()?;
            let user = without_user_prefix(&user);
            let response = client.send(Method::POST, &route(&["invitations", user, "resend"])?).await?;
            print_invitation(app, &response.parse()?, &response.body)?;
        }
        Verb::Withdraw { user, confirm } => {
            let what = format!("withdraw the invitation of {user} and delete the account");
            app.confirm(confirm.yes, &what, &user)?;
            let path = route(&["invitations", without_user_prefix(&user)])?;
            app.client()?.send(Method::DELETE, &path).await?;
            app.out.note(&format!("The invitation of {user} is withdrawn. The account is deleted."));
        }
    }
    Ok(Exit::Done)
}

/// Runs `charter user invite`.
pub(super) async fn invite(app: &App, client: &Client, args: Invite) -> Outcome<()> {
    let body = InvitationCreate {
        username: args.username,
        email: args.email,
        display_name: args.name,
        login_name: args.login_name,
        external_id: args.external_id,
        groups: args.groups,
        same_access_as: args.same_access_as,
        leave_out: Vec::new(),
    };
    let response = client.post("/invitations", &body).await?;
    print_invitation(app, &response.parse()?, &response.body)
}

/// Runs `charter user reset-link`.
pub(super) async fn reset_link(app: &App, client: &Client, user: &str) -> Outcome<()> {
    let user = user_name(client, user).await?;
    let response = client.send(Method::POST, &route(&["users", &user, "reset-link"])?).await?;
    let ResetLink { link, secret, expires_at, .. } = response.parse()?;
    match (link, secret) {
        (None, None) => {
            let text = format!("Sent {} a link to choose a new password.", LINK.name_of(&response.body));
            app.report(&text, &LINK, &response.body)
        }
        (link, secret) => print_link(
            app,
            &response.body,
            link,
            secret,
            expires_at,
            "reset-password",
            "charter account reset-password",
        ),
    }
}

/// Prints the link if the caller has to hand it over. Otherwise it was sent by e-mail.
fn print_invitation(app: &App, invitation: &Invitation, body: &Value) -> Outcome<()> {
    match (invitation.link.clone(), invitation.secret.clone()) {
        (None, None) => app.report(&format!("Sent {} an invitation.", LINK.name_of(body)), &LINK, body),
        (link, secret) => print_link(
            app,
            body,
            link,
            secret,
            invitation.expires_at,
            "invitation",
            "charter user invitation accept",
        ),
    }
}

/// Prints a link for the caller to hand over. Without a public URL, there is only the code in it.
fn print_link(
    app: &App,
    body: &Value,
    link: Option<Secret>,
    code: Option<Secret>,
    until: Timestamp,
    page: &str,
    command: &str,
) -> Outcome<()> {
    let (what, in_browser) = match link {
        Some(_) => ("link", "open it in a browser".to_owned()),
        None => ("code", format!("paste it at {}/{page}", app.target()?.server)),
    };
    app.out.value(body, || link.or(code).map(|secret| secret.expose().to_owned()).unwrap_or_default())?;
    let name = LINK.name_of(body);
    app.out.note(&format!("Send {name} this {what}. It is shown once, and works once until {until}."));
    app.out.note(&format!("They can {in_browser}, or run `{command}`."));
    Ok(())
}

async fn accept(app: &App, name: Option<DisplayName>, link: LinkArgs) -> Outcome<()> {
    let (secret, password) = link.read(app)?;
    let body = InvitationAccept { secret, password, display_name: name };
    let done = anonymous_client(app)?.post("/invitations/accept", &body).await?;
    let user: charter_api_types::UserRef = done.parse()?;
    let username = user.username.unwrap_or_default();
    app.out.note(&format!(
        "Your account is ready. Sign in with `{command}`.",
        command = suggested_command!("charter login {}", username)
    ));
    Ok(())
}
