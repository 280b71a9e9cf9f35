//! `charter system verify`: recomputes every hash of a log, with or without a running server.

use crate::{
    app::App,
    exit::{Exit, Outcome},
};
use charter_events::Offset;
use charter_server::store::{Access, StoreArgs, store_failure};
use charter_store::verify::{Progress, scan};
use serde_json::json;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    store: StoreArgs,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let opened = args.store.location()?.open(Access::ReadOnly).await?;
    let store = &opened.store;
    let head = store.head().await.map_err(|error| store_failure(&error))?;
    let bar = app.out.progress("verifying", Some(head.offset.get()));
    let scanned = scan(store.as_ref(), Offset::ZERO, |Progress { at, .. }| bar.set_position(at.get())).await;
    bar.finish();
    let scanned = scanned.map_err(|error| store_failure(&error))?;
    opened.close().await;
    let value = json!({
        "log_id": scanned.head.log_id,
        "events": scanned.events,
        "head": scanned.head.offset,
        "head_hash": scanned.head.hash,
    });
    app.out.value(&value, || {
        format!(
            "Verified {} events of log {}.\nhead {}  hash {}",
            scanned.events, scanned.head.log_id, scanned.head.offset, scanned.head.hash
        )
    })?;
    app.out.note(
        "This does not reveal a log that was rewritten or cut as a whole. `charter system replay verify --checkpoint` \
         compares it with a checkpoint that you kept elsewhere.",
    );
    Ok(Exit::Done)
}
