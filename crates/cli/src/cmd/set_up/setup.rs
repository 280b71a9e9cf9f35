//! `charter setup`: creates the first administrator of a new installation.

use crate::{
    app::App,
    client::Client,
    cmd::{account::login::sign_in, shared::names::parse_username},
    exit::{Exit, Failure, Outcome},
    prompts::{is_at_terminal, variable},
    proof::AnswerSource,
};
use charter_api_types::{Secret, SetupRequest, SetupState};
use charter_events::{DisplayName, Slug};

#[derive(Debug, Default, clap::Args)]
pub(crate) struct Args {
    /// One-time setup code that the server printed when it started [default: a prompt]
    #[arg(long, env = "CHARTER_SETUP_CODE", hide_env_values = true)]
    code: Option<String>,
    /// Your username: lowercase letters, digits, `.`, `_` and `-` [default: a prompt]
    #[arg(long)]
    username: Option<String>,
    /// Your display name [default: the username]
    #[arg(long, value_name = "TEXT")]
    name: Option<DisplayName>,
    /// Your e-mail address
    #[arg(long)]
    email: Option<String>,
    /// Read the password from stdin. Otherwise it is in `CHARTER_PASSWORD`, or you are prompted
    #[arg(long)]
    password_stdin: bool,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let target = app.target()?;
    let client = Client::new(target.server.clone(), None, None)?;
    let state: SetupState = client.get("/setup", &[]).await?.parse()?;
    if !state.needed {
        return Err(Failure::new(Exit::Conflict, "this installation already has an administrator")
            .hint("`charter login` signs you in")
            .hint(
                "if no administrator can sign in, run `charter system recover-admin` on the server's host",
            ));
    }
    let code = app.text_or_prompt(args.code, "Setup code from the server's output", "--code")?;
    let username = app.text_or_prompt(args.username, "Username of the first administrator", "--username")?;
    let slug: Slug = parse_username(&username).map_err(Failure::usage)?;
    let password = app.password(args.password_stdin, true)?;
    let body = SetupRequest {
        code: Secret::new(code.trim()),
        username: slug,
        password: password.clone(),
        display_name: args.name,
        email: args.email,
    };
    client.post("/setup", &body).await.map_err(|failure| {
        if failure.code.as_deref() == Some("wrong_secret") {
            failure.hint(
                "copy the code from the server's output; of several servers, use the one that started last",
            )
        } else {
            failure
        }
    })?;
    app.out.note(&format!("{username} is the first administrator of this installation."));
    sign_in(app, &target, username, password, AnswerSource::VariableOrTerminal).await?;
    Ok(Exit::Done)
}

/// Asks for the first administrator, if there is none yet and a user is at the terminal.
pub(super) async fn run_if_needed(app: &App) -> Outcome<()> {
    let state: SetupState = app.client()?.get("/setup", &[]).await?.parse()?;
    if state.needed && is_at_terminal() {
        run(app, Args { code: variable("CHARTER_SETUP_CODE"), ..Args::default() }).await?;
    }
    Ok(())
}
