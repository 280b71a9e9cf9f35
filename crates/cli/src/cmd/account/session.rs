//! `charter account session`: lists and ends sessions.

use crate::{
    app::App,
    client::route,
    cmd::shared::{args::ConfirmArgs, names::without_user_prefix, table_layouts::SESSION},
    exit::{Exit, Outcome},
};
use reqwest::Method;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List sessions
    Ls {
        #[command(flatten)]
        owner: SessionOwnerArgs,
    },
    /// End one session
    End {
        #[command(flatten)]
        owner: SessionOwnerArgs,
        /// Id of the session
        session: String,
    },
    /// End all your sessions, including this one, or those of others
    EndAll {
        #[command(flatten)]
        owner: SessionOwnerArgs,
        /// End the sessions of all users, except this one
        #[arg(long, conflicts_with = "user")]
        everyone: bool,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct SessionOwnerArgs {
    /// Use the sessions of this user instead of yours
    #[arg(long = "user", alias = "for", value_name = "USER")]
    user: Option<String>,
}

impl SessionOwnerArgs {
    fn other_user(&self) -> Option<&str> {
        self.user.as_deref().filter(|user| *user != "me").map(without_user_prefix)
    }

    fn route(&self, session: Option<&str>) -> Outcome<String> {
        let mut segments = match self.other_user() {
            None => vec!["user", "me", "sessions"],
            Some(user) => vec!["users", user, "sessions"],
        };
        segments.extend(session);
        route(&segments)
    }
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { owner } => app.out.rows(&SESSION, &client.list_unpaged(&owner.route(None)?).await?)?,
        Verb::End { owner, session } => {
            client.send(Method::DELETE, &owner.route(Some(&session))?).await?;
            app.out.note(&format!("Session {session} ended."));
        }
        Verb::EndAll { everyone: true, confirm, .. } => {
            app.confirm(confirm.yes, "end the sessions of all users", "everyone")?;
            client.send(Method::DELETE, "/sessions").await?;
            app.out.note("All other sessions ended. Passwords and tokens still work.");
        }
        Verb::EndAll { owner, confirm, .. } => {
            if let Some(user) = owner.other_user() {
                app.confirm(confirm.yes, &format!("end all sessions of {user}"), user)?;
                client.send(Method::DELETE, &owner.route(None)?).await?;
                app.out.note(&format!("All sessions of {user} ended. Their password and tokens still work."));
            } else {
                app.confirm(confirm.yes, "end all your sessions, including this one", "all")?;
                client.send(Method::DELETE, &owner.route(None)?).await?;
                app.out.note("All your sessions ended. Sign in again with `charter login`.");
            }
        }
    }
    Ok(Exit::Done)
}
