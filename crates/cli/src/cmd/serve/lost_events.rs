//! Keeps a server from starting on a log that has lost events, until the operator agrees. Meanwhile it only answers
//! health checks. Nothing else has started, so nothing decides, appends, publishes or replaces the evidence.

use super::{
    Args,
    stream::{self, BusConnection},
};
use crate::{
    app::App,
    cmd::{
        loss::{Examination, Loss, Records, examine, examine_closed, examine_stream, open_log},
        signals::shutdown_signal,
        store::{Access, OpenStore, StoreLocation, store_failure},
    },
    exit::{Outcome, ResultExt},
};
use charter_bus_nats::{Bus, NatsConfig};
use charter_control::ControlPlane;
use charter_events::Offset;
use charter_http::Tls;
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    pin::Pin,
    time::Duration,
};
use tokio::{net::TcpListener, time::sleep};
use tokio_util::sync::CancellationToken;

/// How often a server that waits looks for the agreement.
const AGREEMENT_CHECKED_EVERY: Duration = Duration::from_millis(500);
/// The pause before a store or a stream that did not answer is examined again.
const RETRY_PAUSE: Duration = Duration::from_secs(5);

pub(super) type ShutdownSignal = Pin<Box<dyn Future<Output = ()> + Send>>;

/// What a server has once it may start.
pub(super) struct Cleared {
    pub(super) bus: Option<BusConnection>,
    /// The listener of a server that has waited. It keeps its address.
    pub(super) listener: Option<(TcpListener, SocketAddr)>,
    /// The signals that a server that has waited listens for. They no longer end the process by themselves.
    pub(super) shutdown: Option<ShutdownSignal>,
}

/// Opens the store for a server and connects to the bus, once no loss waits for the operator. Returns `None` if the
/// server was stopped before.
pub(super) async fn open_store(
    app: &App,
    args: &Args,
    location: &StoreLocation,
    nats: Option<&NatsConfig>,
    tls: Option<&Tls>,
) -> Outcome<Option<(OpenStore, Cleared)>> {
    let log = open_log(location).await?;
    let examined = connect_and_examine(location, log.as_ref(), nats).await;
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
    let mut cleared = Cleared { bus, listener: None, shutdown: None };
    if let Some(loss) = loss {
        let (listener, address) = args.listening.bind().await?;
        let listener = listener.into_std().context("listen")?;
        let mut shutdown: ShutdownSignal = Box::pin(shutdown_signal()?);
        let scheme = if tls.is_some() { "https" } else { "http" };
        app.out.text(&format!("Charter waits: {loss}.\n  listening on  {scheme}://{address}\n"))?;
        let bus = cleared.bus.as_ref().and_then(BusConnection::reachable);
        tokio::select! {
            waited = refuse_requests(args, location, &listener, tls, bus, loss) => waited?,
            () = &mut shutdown => return Ok(None),
        }
        cleared.listener = Some((TcpListener::from_std(listener).context("listen")?, address));
        cleared.shutdown = Some(shutdown);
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
) -> Outcome<(Option<BusConnection>, Option<Loss>)> {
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
fn unaccepted_loss(folder: &Path, Examination { loss, unread }: Examination) -> Outcome<Option<Loss>> {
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
    args: &Args,
    location: &StoreLocation,
    listener: &std::net::TcpListener,
    tls: Option<&Tls>,
    bus: Option<&Bus>,
    first_loss: Loss,
) -> Outcome<()> {
    let mut waiting = Some(first_loss);
    while let Some(loss) = waiting {
        announce(location.data_folder(), &loss);
        let listener = listener.try_clone().and_then(TcpListener::from_std).context("listen")?;
        let router = charter_http::not_ready_router(loss.not_ready());
        let options = args.listening.server_options(tls.cloned());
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
async fn wait_for_change(location: &StoreLocation, bus: Option<&Bus>, known: &Loss) -> Outcome<Option<Loss>> {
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

/// Logs a loss, and remembers it for the next start.
fn announce(folder: &Path, loss: &Loss) {
    let Loss { first, last, .. } = loss;
    tracing::error!(code = loss.not_ready().code(), %first, %last, "{loss}: {}", loss.advice());
    if let Err(failure) = Records::new(folder).remember(loss) {
        tracing::error!(error = failure.message, "the lost events can't be recorded");
    }
}

/// Finds out whether a stream that differs from the log has lost events, and if so, makes the running server refuse
/// commands and questions. NATS may have been unreachable at its start.
pub(super) async fn examine_fork(control: ControlPlane, bus: Bus, folder: PathBuf) {
    loop {
        match examine_stream(&folder, control.store().as_ref(), &bus).await {
            Ok(None) => return,
            Ok(Some(loss)) => {
                announce(&folder, &loss);
                return control.report_lost_events(loss.first, loss.last);
            }
            Err(failure) => {
                tracing::warn!(error = failure.message, "the stream can't be examined for lost events")
            }
        }
        sleep(RETRY_PAUSE).await;
    }
}
