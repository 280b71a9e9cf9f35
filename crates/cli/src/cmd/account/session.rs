//! `charter session`: manages the caller's own sessions.

use crate::{
    app::App,
    cmd::shared::{args::ConfirmArgs, table_layouts::SESSION},
    exit::{Exit, Outcome},
};
use reqwest::Method;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List your sessions
    Ls,
    /// End all your sessions, including this one
    EndAll {
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls => app.out.rows(&SESSION, &client.list_unpaged("/user/me/sessions").await?)?,
        Verb::EndAll { confirm } => {
            app.confirm(confirm.yes, "end all your sessions, including this one", "all")?;
            client.send(Method::DELETE, "/user/me/sessions").await?;
            app.out.note("All your sessions ended. Sign in again with `charter login`.");
        }
    }
    Ok(Exit::Done)
}
