//! Keeps a server from starting on a log that has lost events, until the operator agrees. Meanwhile it only answers
//! health checks. Nothing else has started, so nothing decides, appends, publishes or replaces the evidence.

use crate::{
    error::{Result, ResultExt},
    loss::{Examination, Loss, RETRY_PAUSE, Records, examine, examine_closed, open_log},
    options::Setup,
    reporter::Reporter,
    shutdown::Shutdown,
    store::{Access, OpenStore, StoreLocation, store_failure},
    stream::{self, BusConnection},
};
use charter_bus_nats::{Bus, NatsConfig};
use charter_events::Offset;
use std::{net::SocketAddr, path::Path, time::Duration};
use tokio::{net::TcpListener, time::sleep};
use tokio_util::sync::CancellationToken;

/// How often a server that waits looks for the agreement.
const AGREEMENT_CHECKED_EVERY: Duration = Duration::from_millis(500);

/// What a server has once it may start.
pub(crate) struct Cleared {
    pub(crate) bus: Option<BusConnection>,
    /// The listener of a server that has waited. It keeps its address.
    pub(crate) listener: Option<(TcpListener, SocketAddr)>,
}

/// Opens the store for a server and connects to the bus, once no loss waits for the operator. Returns `None` if the
/// server was stopped before.
pub(crate) async fn open_store(
    setup: &mut Setup,
    reporter: &dyn Reporter,
    shutdown: &mut Shutdown,
) -> Result<Option<(OpenStore, Cleared)>> {
    let log = open_log(&setup.location).await?;
    if let Some(log) = &log {
        setup.restrict_if_copy(log, reporter).await?;
    }
    let location = &setup.location;
    let examined = connect_and_examine(location, log.as_ref(), setup.nats.as_ref()).await;
    // A database was opened as a server needs it.
    let is_usable = location.is_shared() && matches!(examined, Ok((_, None)));
    let opened = match log {
        Some(log) if !is_usable => {
            log.close().await;
            None
        }
        log => log,
    };
    let (bus, loss) = examined?;
    let mut cleared = Cleared { bus, listener: None };
    if let Some(loss) = loss {
        let (listener, address) = setup.options.listening.bind().await?;
        let listener = listener.into_std().context("listen")?;
        let stop_request = shutdown.listen()?;
        let scheme = if setup.tls.is_some() { "https" } else { "http" };
        reporter.announce(&format!("Charter waits: {loss}.\n  listening on  {scheme}://{address}\n"))?;
        let bus = cleared.bus.as_ref().and_then(BusConnection::reachable);
        tokio::select! {
            waited = refuse_requests(setup, &listener, bus, loss) => waited?,
            () = stop_request => return Ok(None),
        }
        cleared.listener = Some((TcpListener::from_std(listener).context("listen")?, address));
    }
    let opened = match opened {
        Some(opened) => opened,
        None => location.open(Access::Server).await?,
    };
    Ok(Some((opened, cleared)))
}

async fn connect_and_examine(
    location: &StoreLocation,
    log: Option<&OpenStore>,
    nats: Option<&NatsConfig>,
) -> Result<(Option<BusConnection>, Option<Loss>)> {
    let store = log.map(|log| log.store.as_ref());
    let log_is_new = match store {
        Some(store) => store.head().await.map_err(|error| store_failure(&error))?.offset == Offset::ZERO,
        None => true,
    };
    let bus = stream::connect(nats, log_is_new, location.data_folder()).await?;
    let examined = examine(location, store, bus.as_ref().and_then(BusConnection::reachable)).await?;
    Ok((bus, unaccepted_loss(location.data_folder(), examined)?))
}

/// Returns the loss that needs the operator's agreement, if there is one.
fn unaccepted_loss(folder: &Path, Examination { loss, unread }: Examination) -> Result<Option<Loss>> {
    for what in unread {
        tracing::warn!("not examined for lost events: {what}");
    }
    let records = Records::new(folder);
    match loss {
        None => records.forget_pending()?,
        Some(loss) if loss.is_by_restore => {
            let kept = records.accept(&loss, None)?;
            tracing::warn!(kept_in = %kept.display(), "a backup was restored: {loss}");
        }
        Some(loss) => return Ok(Some(loss)),
    }
    Ok(None)
}

/// Refuses all requests until no loss waits for the operator any more.
async fn refuse_requests(
    setup: &Setup,
    listener: &std::net::TcpListener,
    bus: Option<&Bus>,
    first_loss: Loss,
) -> Result<()> {
    let location = &setup.location;
    let mut waiting = Some(first_loss);
    while let Some(loss) = waiting {
        loss.announce(location.data_folder());
        let listener = listener.try_clone().and_then(TcpListener::from_std).context("listen")?;
        let router = charter_http::not_ready_router(loss.not_ready());
        let options = setup.options.listening.server_options(setup.tls.clone());
        let changed = CancellationToken::new();
        let watching = async {
            let _on_return = changed.clone().drop_guard();
            wait_for_change(location, bus, &loss).await
        };
        let serving = charter_http::serve_with(listener, options, router, changed.cancelled());
        let (served, remaining) = tokio::join!(serving, watching);
        served.context("serve")?;
        waiting = remaining?;
    }
    tracing::info!("no lost events wait for an agreement any more: starting");
    Ok(())
}

/// Waits until a loss is accepted or has changed, and returns the one that remains.
async fn wait_for_change(location: &StoreLocation, bus: Option<&Bus>, known: &Loss) -> Result<Option<Loss>> {
    let records = Records::new(location.data_folder());
    loop {
        sleep(AGREEMENT_CHECKED_EVERY).await;
        if records.is_pending() {
            continue;
        }
        match examine_closed(location, bus).await {
            Ok(examined) => match unaccepted_loss(location.data_folder(), examined)? {
                Some(loss) if loss.range() == known.range() => {}
                remaining => return Ok(remaining),
            },
            Err(failure) => {
                tracing::warn!(error = failure.message, "the log can't be examined for lost events")
            }
        }
        sleep(RETRY_PAUSE).await;
    }
}
