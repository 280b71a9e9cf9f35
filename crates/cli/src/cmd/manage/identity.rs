//! `charter user identity`: manages the link between a user and their identity at an identity provider.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::ConfirmArgs,
        names::user_name,
        table_layouts::{IDENTITY, USER},
    },
    example::example,
    exit::Outcome,
};
use charter_api_types::{self as dto, User};
use charter_events::{IssuedSubject, Issuer};
use reqwest::Method;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Show the identity that a user is linked to
    Show {
        /// Username, external id or id
        user: String,
    },
    /// Link a user to an identity, which can then sign in as them. Replaces an earlier one, and ends their sessions
    #[command(after_help = example(&[
        "charter user identity set alice --issuer https://id.example.org --subject 248289761001",
    ]))]
    Set {
        /// Username, external id or id
        user: String,
        /// Issuer URL of the provider, exactly as it states it
        #[arg(long, value_name = "URL")]
        issuer: Issuer,
        /// The provider's id for the user, exactly as in `sub` of its ID tokens. Never an e-mail address
        #[arg(long, value_name = "TEXT")]
        subject: IssuedSubject,
    },
    /// Vouch for the identity and the address of a user. If an untrusted user has opened the account, it is handed
    /// over: its password, tokens, second factors, sessions and escalations end
    Confirm {
        /// Username, external id or id
        user: String,
    },
    /// Unlink a user from their identity. Their sessions end, and they need a password to sign in again
    Remove {
        /// Username, external id or id
        user: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(super) async fn run(app: &App, client: &Client, verb: Verb) -> Outcome<()> {
    match verb {
        Verb::Show { user } => {
            let found = client.get(&route(&["users", &user_name(client, &user).await?])?, &[]).await?;
            match found.parse::<User>()?.identity {
                Some(identity) => app.out.one(&IDENTITY, &serde_json::json!(identity)),
                None => {
                    app.out.note(&format!("{user} is not linked to an identity."));
                    Ok(())
                }
            }
        }
        Verb::Set { user, issuer, subject } => {
            let body = dto::Identity { issuer, subject };
            let name = user_name(client, &user).await?;
            let response = client.put(&route(&["users", &name, "identity"])?, &body).await?;
            app.report(
                &format!("{user} is linked to the identity. Their sessions ended."),
                &USER,
                &response.body,
            )
        }
        Verb::Confirm { user } => {
            let name = user_name(client, &user).await?;
            client.send(Method::POST, &route(&["users", &name, "identity", "confirm"])?).await?;
            app.out.note(&format!("The identity of {user} is confirmed."));
            Ok(())
        }
        Verb::Remove { user, confirm } => {
            let what = format!("unlink {user}, who then can't sign in at the identity provider");
            app.confirm(confirm.yes, &what, &user)?;
            let name = user_name(client, &user).await?;
            client.send(Method::DELETE, &route(&["users", &name, "identity"])?).await?;
            app.out.note(&format!("{user} is no longer linked to an identity. Their sessions ended."));
            Ok(())
        }
    }
}
