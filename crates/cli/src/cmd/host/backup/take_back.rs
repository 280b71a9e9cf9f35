//! `charter system backup take-back`: makes a store that a restore has replaced by mistake the installation again.

use super::take_backup;
use crate::{
    app::App,
    cmd::shared::times::now,
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_bus_nats::{Bus, connect};
use charter_events::Offset;
use charter_server::{
    backup::{BackupPlace, PlaceArgs},
    nats::NatsArgs,
    store::{Access, OpenStore, StoreArgs},
    wrapping::WrappingArgs,
};
use charter_store::{Store, lost_times, restored::remove_copy_mark};
use serde_json::json;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Don't ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    place: PlaceArgs,
    #[command(flatten)]
    wrapping: WrappingArgs,
    #[command(flatten)]
    nats: NatsArgs,
}

pub(super) async fn run(app: &App, args: &Args) -> Outcome {
    let location = args.store.location()?;
    let place = args.place.place_to_write(&location, &args.wrapping)?;
    // Opening a store for writing would create a missing one.
    location.open(Access::ReadOnly).await?.close().await;
    app.confirm(
        args.yes,
        &format!("abandon all changes that another store has backed up in `{place}`"),
        "take back",
    )?;
    let bus = match args.nats.config("charter system backup take-back")? {
        Some(config) => Some(connect(&config).await?),
        None => None,
    };
    let opened = location.open(Access::Server).await?;
    let done = take_back(app, &opened, &place, bus.as_ref()).await;
    opened.close().await;
    done.map(|()| Exit::Done)
}

async fn take_back(app: &App, opened: &OpenStore, place: &BackupPlace, bus: Option<&Bus>) -> Outcome<()> {
    opened.require_no_servers(now()).await?;
    let store = opened.store.as_ref();
    let failure = |error| {
        Failure::error(format!("the place can't be taken back: {}", error_chain(&error)))
            .hint("run the command again")
    };
    // The time is recorded first, so that the backup has it, and an interrupted command does not forget it.
    let lost = place.place().time_of_other_store(store, now()).await.map_err(failure)?;
    lost_times::write(store, lost.as_slice()).await?;
    // The event that records this backup begins the new timeline.
    let backup = take_backup(app, opened, place.before_taking_back()).await?;
    let old_key_file = place.place().take_back(store, now()).await.map_err(failure)?;
    remove_copy_mark(store).await?;
    if let Some(lost) = lost {
        app.out.warn(&format!(
            "This store lacks the other store's changes since {}, so access that was taken away in that time is back. \
             `charter system replay diff` on the other store shows that access. Take it away again.",
            lost.from
        ));
    }
    if let Some(bus) = bus {
        delete_foreign_stream(app, bus, store).await?;
    }
    if let Some(file) = &old_key_file {
        app.out.warn(&format!(
            "The other store's key file is now `{file}`. Delete it once you need that store no more."
        ));
    }
    let value = json!({"backup": backup, "old_key_file": old_key_file});
    app.out.value(&value, || {
        format!(
            "This store has `{place}` again, and the other store is replaced. Start this store's servers."
        )
    })
}

async fn delete_foreign_stream(app: &App, bus: &Bus, store: &dyn Store) -> Outcome<()> {
    let log_id = store.head().await?.log_id;
    let Some(state) = bus.stream_state(log_id).await?.filter(|state| state.last > 0) else { return Ok(()) };
    let before_last = Offset::new(state.last - 1).unwrap_or(Offset::MAX);
    if state.last_hash.is_some() && store.hashes(before_last, 1).await?.first() == state.last_hash.as_ref() {
        return Ok(());
    }
    if let Err(error) = bus.delete_head_stream(log_id).await {
        app.out.warn(&format!("The other store's signed heads can't be deleted: {}.", error_chain(&error)));
    }
    bus.delete_stream(log_id).await?;
    app.out.note("The other store's stream is deleted. The first server publishes this log. Restart the followers then.");
    Ok(())
}
