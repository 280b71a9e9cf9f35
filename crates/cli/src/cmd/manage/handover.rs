//! `charter user hand-over`: takes an account from the other users who have opened it.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{args::ConfirmArgs, names::user_name, table_layouts::USER},
    exit::Outcome,
};
use charter_api_types::{HandoverRequest, User, UserStatus};
use charter_events::{UserKind, suggested_command};

#[derive(Debug, clap::Args)]
pub(crate) struct HandOver {
    /// Username, external id or id
    user: String,
    /// Their e-mail address. An empty text removes it [default: the present address]
    #[arg(long)]
    email: Option<String>,
    /// Give them a password for one sign-in, read from stdin, in place of an identity at a provider
    #[arg(long)]
    password_stdin: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

pub(super) async fn hand_over(app: &App, client: &Client, args: HandOver) -> Outcome<()> {
    let path = route(&["users", &user_name(client, &args.user).await?])?;
    let account: User = client.get(&path, &[]).await?.parse()?;
    let name = account.username.unwrap_or(args.user);
    let email = args.email.or(account.email).filter(|address| !address.is_empty());
    let identity = account.identity.filter(|_| !args.password_stdin);

    // A keeper may have set both, so the caller has to see what they vouch for.
    if let Some(address) = &email {
        app.out.warn(&format!(
            "You vouch that this e-mail address belongs to {name}: {}",
            address.escape_debug()
        ));
    }
    if let Some(identity) = &identity {
        app.out.warn(&format!(
            "You vouch that this identity belongs to {name}: {} at {}",
            identity.subject.as_str(),
            identity.issuer.as_str()
        ));
    }
    app.confirm(
        args.confirm.yes,
        &format!("end the password, tokens, second factors, sessions and escalations of {name}"),
        &name,
    )?;

    let signs_in = account.kind == UserKind::Person && account.status != UserStatus::Invited;
    let needs_password = args.password_stdin || (signs_in && identity.is_none());
    let password = needs_password.then(|| app.password(args.password_stdin, true)).transpose()?;
    let path = route(&["users", &account.id.to_string(), "handover"])?;
    let response = client.post(&path, &HandoverRequest { email, identity, password }).await?;
    let way_in = match (account.kind, account.status) {
        (UserKind::Service, _) => {
            format!(
                "`{command}` issues a new token.",
                command = suggested_command!("charter account token create NAME --user {}", name)
            )
        }
        (_, UserStatus::Invited) => format!(
            "`{command}` makes a new link.",
            command = suggested_command!("charter user invitation resend {}", name)
        ),
        _ if needs_password => "The new password works for one sign-in.".to_owned(),
        _ => "They sign in at the identity provider.".to_owned(),
    };
    app.report(&format!("The account of {name} is handed over. {way_in}"), &USER, &response.body)
}
