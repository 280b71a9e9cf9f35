//! `charter undo`: reverses a command by the commands that lead back, after showing what that would do.

use crate::{
    app::App,
    cmd::shared::{args::ConfirmArgs, previews::preview_text},
    exit::{Exit, Outcome, ResultExt},
};
use charter_api_types::{UndoRequest, UndoResponse};
use charter_events::Offset;
use reqwest::Method;
use serde_json::to_value;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Offset of any event of the change, as shown by `charter audit`
    #[arg(value_name = "OFFSET", value_parser = offset)]
    offset: Offset,
    #[command(flatten)]
    confirm: ConfirmArgs,
}

fn offset(text: &str) -> Result<Offset, String> {
    text.parse().ok().and_then(Offset::new).ok_or_else(|| "use a whole number, such as 17".to_owned())
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = app.client()?;
    let request = UndoRequest { offset: args.offset };
    if app.is_preview() {
        // The client requests a preview instead, which is then printed like any other.
        client.post("/history/undo", &request).await?;
        return Ok(Exit::Done);
    }
    let body = to_value(&request).context("write JSON")?;
    let preview = client.preview(Method::POST, "/history/undo", None, Some(&body)).await?;
    app.out.warn(&preview_text(&preview.parse()?));
    let what = format!("undo the change that event {} belongs to", args.offset);
    app.confirm(args.confirm.yes, &what, &args.offset.to_string())?;
    let answer = client.post("/history/undo", &request).await?;
    let undone: UndoResponse = answer.parse()?;
    app.out.value(&answer.body, || {
        let undid = range(undone.undone_first, undone.undone_last);
        let by = range(undone.first, undone.last);
        format!("Undid {undid} with {by}. `charter undo {}` reverses this.", undone.last)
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
        assert_eq!(offset("17").unwrap().get(), 17);
        for text in ["", "-1", "x", "1.5", "99999999999999999999"] {
            assert!(offset(text).is_err(), "{text}");
        }
    }
}
