//! `charter system clock`: shows a server's clock beside its time of decisions, and confirms that the clock is right.

use crate::{
    app::App,
    cmd::shared::{args::ConfirmArgs, previews::preview_text},
    exit::{Exit, Outcome},
};
use charter_api_types::{ClockState, PreviewResponse};
use charter_control::erasures::describe_gap;
use reqwest::Method;

const CONFIRM_ROUTE: &str = "/clock/confirm";

/// What to do. Without a verb, both times are shown.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Option<Verb>,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// Confirm that the clock is right, so that decisions use it again and erasures resume
    Confirm(ConfirmArgs),
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = app.client()?;
    let answer = match args.verb {
        None => client.get("/clock", &[]).await?,
        Some(Verb::Confirm(confirm)) => {
            if !confirm.yes && !app.is_preview() {
                ask(app).await?;
            }
            client.send(Method::POST, CONFIRM_ROUTE).await?
        }
    };
    let state: ClockState = answer.parse()?;
    app.out.value(&answer.body, || describe(&state))?;
    Ok(Exit::Done)
}

async fn ask(app: &App) -> Outcome<()> {
    let client = app.client()?;
    let state: ClockState = client.get("/clock", &[]).await?.parse()?;
    app.out.warn(&describe(&state));
    // Only setting the time back is a command.
    if state.clock < state.decisions && state.fault.is_some() {
        let preview: PreviewResponse =
            client.preview(Method::POST, CONFIRM_ROUTE, None, None).await?.parse()?;
        app.out.warn(&preview_text(&preview));
    }
    app.confirm(false, &format!("confirm {} as the right time", state.clock), "right")
}

fn describe(state: &ClockState) -> String {
    let mut lines = vec![format!("clock      {}", state.clock), format!("decisions  {}", state.decisions)];
    lines.push(match &state.fault {
        None => "Decisions follow the clock.".to_owned(),
        Some(fault) => format!(
            "Decisions don't follow the clock ({fault}). Set it if it is wrong, or run `charter system clock confirm`."
        ),
    });
    lines.extend(state.erasures_wait_since.map(describe_gap));
    lines.join("\n")
}
