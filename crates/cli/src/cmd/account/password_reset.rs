//! `charter account forgot-password` and `reset-password`: replace a forgotten password with a one-time link.

use crate::{
    app::App,
    cmd::shared::links::{LinkArgs, anonymous_client},
    exit::{Exit, Outcome},
};
use charter_api_types::{ForgotPasswordRequest, ResetRequest};

#[derive(Debug, clap::Args)]
pub(crate) struct Forgot {
    /// Your username or login name [default: a prompt]
    username: Option<String>,
}

/// Runs `charter account forgot-password`.
pub(crate) async fn forgot(app: &App, args: Forgot) -> Outcome {
    let username = app.text_or_prompt(args.username, "Username", "USERNAME")?;
    anonymous_client(app)?.post("/password/forgotten", &ForgotPasswordRequest { username }).await?;
    app.out.note(
        "If the account exists and has an e-mail address, a link to choose a new password is on its way.",
    );
    app.out.note("Open it in a browser, or run `charter account reset-password`.");
    Ok(Exit::Done)
}

/// Runs `charter account reset-password`.
pub(crate) async fn reset(app: &App, link: LinkArgs) -> Outcome {
    let (secret, password) = link.read(app)?;
    anonymous_client(app)?.post("/password/reset", &ResetRequest { secret, password }).await?;
    app.out.note("Your password was changed and your sessions ended. Sign in with `charter login`.");
    Ok(Exit::Done)
}
