//! `charter undo`: reverses a command by the commands that lead back, after showing what that would do.

use crate::{
    app::App,
    client::Client,
    cmd::shared::{args::ConfirmArgs, names::user_name, previews::preview_text},
    exit::{Exit, Failure, Outcome, ResultExt},
};
use charter_api_types::{AuditEntry, UndoRequest, UndoResponse};
use charter_events::{Offset, suggested_command};
use reqwest::Method;
use serde_json::to_value;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Offset of any event of the change, as shown by `charter audit`, or `last` for your last change
    #[arg(value_name = "OFFSET", value_parser = offset)]
    offset: Undone,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Undone {
    At(Offset),
    Last,
}

/// How many events of the caller are searched for their last change.
const RECENT_EVENTS: usize = 100;

fn offset(text: &str) -> Result<Undone, String> {
    if text == "last" {
        return Ok(Undone::Last);
    }
    let offset = text.parse().ok().and_then(Offset::new);
    offset.map(Undone::At).ok_or_else(|| "use a whole number, such as 17, or `last`".to_owned())
}

/// Signing out and stepping up are events too, but a user who undoes their last change does not mean those events.
async fn last_change(client: &Client) -> Outcome<Offset> {
    for row in client.list("/audit", &[("actor", user_name(client, "me").await?)], RECENT_EVENTS).await?.rows
    {
        let entry: AuditEntry = serde_json::from_value(row).context("understand the server's response")?;
        if entry.type_name != "credential.session_ended" {
            return Ok(entry.offset);
        }
    }
    Err(Failure::error("you have made no recent change").hint("`charter audit` lists all changes"))
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = app.client()?;
    let offset = match args.offset {
        Undone::At(offset) => offset,
        Undone::Last => last_change(&client).await?,
    };
    let request = UndoRequest { offset };
    if app.is_preview() {
        // The client requests a preview instead, which is then printed like any other.
        client.post("/history/undo", &request).await?;
        return Ok(Exit::Done);
    }
    let body = to_value(&request).context("write JSON")?;
    let preview = client.preview(Method::POST, "/history/undo", None, Some(&body)).await?;
    app.out.warn(&preview_text(&preview.parse()?));
    let what = format!("undo the change that event {} belongs to", offset);
    app.confirm(args.confirm.yes, &what, &offset.to_string())?;
    let answer = client.post("/history/undo", &request).await?;
    let undone: UndoResponse = answer.parse()?;
    app.out.value(&answer.body, || {
        let undid = range(undone.undone_first, undone.undone_last);
        let by = range(undone.first, undone.last);
        format!(
            "Undid {undid} with {by}. `{command}` reverses this.",
            command = suggested_command!("charter undo {}", undone.last)
        )
    })?;
    Ok(Exit::Done)
}

fn range(first: Offset, last: Offset) -> String {
    if first == last { format!("event {first}") } else { format!("events {first} to {last}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offset_must_be_a_whole_number() {
        assert_eq!(offset("17").unwrap(), Undone::At(Offset::new(17).unwrap()));
        for text in ["", "-1", "x", "1.5", "99999999999999999999"] {
            assert!(offset(text).is_err(), "{text}");
        }
    }
}
