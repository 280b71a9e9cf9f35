//! `charter system accept-loss`: shows which events a log has lost, and records that the operator goes on without them.

use crate::{
    app::App,
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_server::{
    loss::{Examination, Loss, Records, examine_closed},
    nats::{NatsArgs, connect_now_or_later},
    store::StoreArgs,
};
use serde_json::json;
use std::path::Path;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The lost events that you agree to give up, such as 491-588. By default the lost events are only shown, with exit
    /// code 3 if there are any
    #[arg(value_name = "FIRST-LAST")]
    events: Option<String>,
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    nats: NatsArgs,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let location = args.store.location()?;
    let mut bus = None;
    if let Some(config) = args.nats.config("charter system accept-loss")? {
        match connect_now_or_later(&config, false).await? {
            (connected, None) => bus = Some(connected),
            (_, Some(error)) => app.out.warn(&format!("Not examined: the stream: {}.", error_chain(&error))),
        }
    }
    let Examination { loss, unread } = examine_closed(&location, bus.as_ref()).await?;
    for what in unread {
        app.out.warn(&format!("Not examined: {what}."));
    }
    let folder = location.data_folder();
    let records = Records::new(folder);
    match (loss, args.events) {
        (None, None) => print_no_loss(app, folder),
        (None, Some(_)) => {
            // If the events are back, a server that waits for them can start.
            records.forget_pending()?;
            print_no_loss(app, folder)
        }
        (Some(loss), None) => {
            print_loss(app, &loss, None)?;
            app.out.note(&format!("They may include revocations. Either {}.", loss.advice()));
            app.out.note(
                "If segments or the stream still have them, a restore into an empty store brings them back.",
            );
            Ok(Exit::Denied)
        }
        (Some(loss), Some(events)) if events == loss.range() => {
            let kept = records.accept(&loss, app.reason())?;
            print_loss(app, &loss, Some(&kept))?;
            app.out.note(
                "A server that waits for this now starts. Repeat the lost changes, the revocations first.",
            );
            Ok(Exit::Done)
        }
        (Some(loss), Some(_)) => {
            let failure = Failure::from(loss.failure());
            Err(Failure { message: format!("nothing was accepted: {}", failure.message), ..failure })
        }
    }
}

fn print_no_loss(app: &App, folder: &Path) -> Outcome {
    let value = json!({"log_id": null, "first": null, "last": null, "evidence": [], "kept_in": null});
    app.out
        .value(&value, || format!("A server would find no sign of lost events in `{}`.", folder.display()))?;
    Ok(Exit::Done)
}

fn print_loss(app: &App, loss: &Loss, kept: Option<&Path>) -> Outcome<()> {
    let kept = kept.map(|folder| folder.display().to_string());
    let value = json!({
        "log_id": loss.log_id,
        "first": loss.first,
        "last": loss.last,
        "evidence": loss.sources(),
        "kept_in": kept,
    });
    app.out.value(&value, || match &kept {
        None => format!("At least {loss}."),
        Some(kept) => format!("Accepted that {loss}.\nThe evidence is kept in `{kept}`."),
    })
}
