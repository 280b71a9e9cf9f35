//! Notifications between servers by NOTIFY and LISTEN, each on its own connection. They are best effort: one that can't
//! be sent is dropped, and no caller waits for one. A transaction that appends never sends one: NOTIFY takes a lock of
//! the whole server's until its commit is done, which would make all appends wait for each other's disk.

use crate::{
    connect::{self, Route},
    error::{map, within},
};
use async_trait::async_trait;
use charter_events::Offset;
use charter_store::{HeadNotifications, StoreError};
use sqlx::{
    PgConnection,
    postgres::{PgListener, PgPoolOptions},
};
use std::time::Duration;
use tokio::{sync::watch, task::JoinHandle};

const CHANNEL: &str = "charter";
const RESPONSE_MAX: Duration = Duration::from_secs(connect::CONNECT_SECONDS_MAX);
/// The pause after a notification could not be sent.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// After this time without a notification, the listener checks its connection.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(15);

/// Sends notifications in a background task. While it is sending one, later ones are merged into one.
pub(crate) struct Notifier {
    newest: watch::Sender<Offset>,
    task: JoinHandle<()>,
}

impl Notifier {
    /// Starts the task, which connects when it sends the first notification.
    pub(crate) fn spawn(route: Route) -> Self {
        let (newest, heads) = watch::channel(Offset::ZERO);
        Self { newest, task: tokio::spawn(run_notifier(route, heads)) }
    }

    /// Requests a notification and returns at once.
    pub(crate) fn notify(&self, head: Offset) {
        self.newest.send_replace(head);
    }
}

impl Drop for Notifier {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn run_notifier(route: Route, mut heads: watch::Receiver<Offset>) {
    let mut connection = None;
    while heads.changed().await.is_ok() {
        let head = *heads.borrow_and_update();
        match send_or_reconnect(&route, connection.take(), head).await {
            Ok(connected) => connection = Some(connected),
            Err(error) => {
                tracing::debug!(%error, "other servers can't be notified of new events");
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
    }
}

/// An idle connection may have been lost, for instance because the server was restarted. Then it connects again and
/// retries once.
async fn send_or_reconnect(
    route: &Route,
    idle: Option<PgConnection>,
    head: Offset,
) -> Result<PgConnection, sqlx::Error> {
    if let Some(mut connection) = idle
        && send(&mut connection, head).await.is_ok()
    {
        return Ok(connection);
    }
    let mut connection = route.connect().await?;
    send(&mut connection, head).await?;
    Ok(connection)
}

async fn send(connection: &mut PgConnection, head: Offset) -> Result<(), sqlx::Error> {
    let query = sqlx::query("SELECT pg_notify($1, $2)").bind(CHANNEL).bind(head.to_string());
    within(RESPONSE_MAX, query.execute(connection)).await.map(drop)
}

/// Receives notifications.
pub(crate) struct Listener {
    /// `None` after its connection was lost.
    listener: Option<PgListener>,
}

impl Listener {
    pub(crate) async fn listen(route: Route) -> Result<Self, StoreError> {
        let options = route.options();
        // A listener takes its connection from a pool, so it gets its own pool of one.
        let pool = PgPoolOptions::new()
            .max_connections(1)
            .acquire_timeout(RESPONSE_MAX)
            .test_before_acquire(false)
            .idle_timeout(None)
            .max_lifetime(None)
            .after_connect(move |connection, _| {
                let route = route.clone();
                Box::pin(async move { route.configure(connection).await })
            })
            .connect_lazy_with(options);
        let listening = async {
            let mut listener = PgListener::connect_with(&pool).await?;
            // Notifications may be lost with a connection, so the caller has to notice that it was lost.
            listener.eager_reconnect(false);
            listener.listen(CHANNEL).await?;
            Ok(listener)
        };
        let listener = within(2 * RESPONSE_MAX, listening).await.map_err(|e| map("listening", e))?;
        Ok(Self { listener: Some(listener) })
    }
}

#[async_trait]
impl HeadNotifications for Listener {
    async fn next(&mut self) -> Result<(), StoreError> {
        let lost = || StoreError::Unavailable { what: "subscribing to new events", source: None };
        let listener = self.listener.as_mut().ok_or_else(lost)?;
        let result = loop {
            if let Ok(received) = tokio::time::timeout(IDLE_CHECK_INTERVAL, listener.try_recv()).await {
                break match received {
                    Ok(Some(_)) => Ok(()),
                    Ok(None) => Err(lost()),
                    Err(error) => Err(map("subscribing to new events", error)),
                };
            }
            let check = sqlx::query("SELECT 1").execute(&mut *listener);
            if let Err(error) = within(RESPONSE_MAX, check).await {
                break Err(map("subscribing to new events", error));
            }
        };
        match result {
            // Notifications that have already arrived are merged into one.
            Ok(()) => while listener.next_buffered().is_some() {},
            Err(_) => self.listener = None,
        }
        result
    }
}
