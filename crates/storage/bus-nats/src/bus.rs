//! The connection to NATS: connecting, checking the server, and calling JetStream's API. Owns the mapping of NATS
//! errors to [`BusError`]. Must not know what is published.

use crate::{
    config::NatsConfig,
    error::{BusError, MESSAGE_BYTES_MAX},
    refusal::Refusal,
};
use async_nats::{
    Client, ClientError, ConnectError, ConnectErrorKind, ConnectOptions, Event, HeaderMap, ServerError,
    connection::State, jetstream,
};
use jetstream::{context::RequestErrorKind, response::Response};
use serde::{Serialize, de::DeserializeOwned};
use std::{
    collections::HashSet,
    fmt::Display,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::sync::{broadcast, watch};

/// The timeout of a connection attempt.
const CONNECT_SECONDS_MAX: u64 = 5;
/// The timeout of a JetStream request.
const REQUEST_SECONDS_MAX: u64 = 5;
/// The interval of keep-alive pings.
const PING_SECONDS: u64 = 10;
/// The longest pause between two attempts to reconnect.
const RECONNECT_MILLIS_MAX: u64 = 2_000;
/// The oldest server version that supports `first_sequence` for a stream.
const VERSION_MIN: (u64, u64) = (2, 10);
/// The errors that mean that the credentials are rejected, or can't be used.
const REFUSALS: [ConnectErrorKind; 2] =
    [ConnectErrorKind::AuthorizationViolation, ConnectErrorKind::Authentication];

/// A connection to NATS, shared by its clones. It reconnects automatically, without a limit on attempts.
#[derive(Clone)]
pub struct Bus {
    connection: Arc<Connection>,
}

struct Connection {
    client: Client,
    jetstream: jetstream::Context,
    /// The address without secrets.
    url: String,
    replicas: usize,
    /// Names the credentials in the error if the server rejects them.
    credential_source: CredentialSource,
    status: Arc<ConnectionStatus>,
}

/// The credentials in use and the setting they come from, as error messages name them.
#[derive(Debug, Clone, Copy)]
struct CredentialSource {
    what: &'static str,
    variable: &'static str,
}

/// What the NATS client last reported about the connection.
struct ConnectionStatus {
    connected: watch::Sender<bool>,
    denied: broadcast::Sender<PermissionDenied>,
    /// The inbox that the user may not subscribe to. It is kept because the client subscribes only once.
    inbox_denied: Mutex<Option<String>>,
    /// The last connection error.
    last_error: Mutex<Option<ClientError>>,
    /// The streams whose number of replicas has caused a warning since the connection was established.
    reported_replicas: Mutex<HashSet<String>>,
}

/// A permission that the user lacks.
#[derive(Debug, Clone, PartialEq, Eq)]
struct PermissionDenied {
    action: &'static str,
    subject: String,
}

/// Collects the reports of missing permissions, for messages that NATS does not acknowledge.
#[derive(Debug)]
pub(crate) struct Denials(broadcast::Receiver<PermissionDenied>);

impl Denials {
    /// Fails if NATS has refused a message on this subject since the last call.
    pub(crate) fn require_none(&mut self, subject: &str) -> Result<(), BusError> {
        let mut result = Ok(());
        loop {
            match self.0.try_recv() {
                Ok(denied) if denied.subject == subject => {
                    result = Err(BusError::Forbidden { action: denied.action, subject: denied.subject });
                }
                Ok(_) | Err(broadcast::error::TryRecvError::Lagged(_)) => {}
                Err(_) => return result,
            }
        }
    }
}

impl std::fmt::Debug for Bus {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Bus").field("url", &self.connection.url).finish_non_exhaustive()
    }
}

/// Connects, and checks that the server can be used.
///
/// # Errors
/// [`BusError::Away`] if no server answers; [`connect_later`] continues without one. Any other error names a setting
/// that must be changed.
pub async fn connect(config: &NatsConfig) -> Result<Bus, BusError> {
    let bus = Bus::build(config, config.options().await?).await?;
    bus.check().await?;
    Ok(bus)
}

/// Returns at once and connects in the background, retrying until a server answers.
///
/// # Errors
/// [`BusError::CredentialsFile`] if the file can't be read.
pub async fn connect_later(config: &NatsConfig) -> Result<Bus, BusError> {
    let options = config.options().await?.retry_on_initial_connect();
    Bus::build(config, options).await
}

impl Bus {
    async fn build(config: &NatsConfig, options: ConnectOptions) -> Result<Self, BusError> {
        let status = Arc::new(ConnectionStatus {
            connected: watch::Sender::new(false),
            denied: broadcast::Sender::new(64),
            inbox_denied: Mutex::new(None),
            last_error: Mutex::new(None),
            reported_replicas: Mutex::default(),
        });
        let event_status = status.clone();
        let options = options
            .connection_timeout(Duration::from_secs(CONNECT_SECONDS_MAX))
            .request_timeout(Some(Duration::from_secs(REQUEST_SECONDS_MAX)))
            .ping_interval(Duration::from_secs(PING_SECONDS))
            .reconnect_delay_callback(reconnect_delay)
            .event_callback(move |event| {
                event_status.on_event(event);
                std::future::ready(())
            });
        let client = options.connect(config.url.servers()).await.map_err(|e| connect_error(config, &e))?;
        let jetstream = jetstream::ContextBuilder::new()
            .timeout(Duration::from_secs(REQUEST_SECONDS_MAX))
            .build(client.clone());
        let url = config.url.to_string();
        let replicas = config.replicas.max(1);
        let credential_source = credential_source(config);
        Ok(Self {
            connection: Arc::new(Connection { client, jetstream, url, replicas, credential_source, status }),
        })
    }

    /// Returns whether the connection is established.
    pub fn is_connected(&self) -> bool {
        self.connection.client.connection_state() == State::Connected
    }

    /// Returns the address without secrets.
    pub fn url(&self) -> &str {
        &self.connection.url
    }

    /// Checks the server's version and its maximum message size, and that JetStream is enabled.
    ///
    /// # Errors
    /// See [`connect`].
    pub async fn check(&self) -> Result<(), BusError> {
        let Some(info) = self.connection.client.try_server_info() else {
            return Err(self.unreachable("not connected yet"));
        };
        let url = self.connection.url.clone();
        if version(&info.version).is_some_and(|found| found < VERSION_MIN) {
            return Err(BusError::TooOld { url, found: info.version });
        }
        if info.max_payload < MESSAGE_BYTES_MAX {
            return Err(BusError::MaxPayload { url, found: info.max_payload });
        }
        match self.api_request::<serde::de::IgnoredAny>("INFO", &()).await {
            // A user without this permission may still have all permissions that are needed.
            Ok(Response::Ok(_)) | Err(BusError::Forbidden { action: "publish to", .. }) => Ok(()),
            Ok(Response::Err { error }) => Err(self.refused("to say whether it is enabled", &error)),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn jetstream(&self) -> &jetstream::Context {
        &self.connection.jetstream
    }

    pub(crate) fn replicas(&self) -> usize {
        self.connection.replicas
    }

    pub(crate) fn has_reported_replicas(&self, stream: &str) -> bool {
        lock(&self.connection.status.reported_replicas).contains(stream)
    }

    pub(crate) fn note_reported_replicas(&self, stream: &str) {
        lock(&self.connection.status.reported_replicas).insert(stream.to_owned());
    }

    /// Sends a plain message, which NATS neither stores nor acknowledges.
    pub(crate) async fn send(
        &self,
        subject: &str,
        headers: HeaderMap,
        body: Vec<u8>,
    ) -> Result<(), BusError> {
        let sent =
            self.connection.client.publish_with_headers(subject.to_owned(), headers, body.into()).await;
        sent.map_err(|error| self.unreachable(error.to_string()))
    }

    /// Waits until the connection is established (`true`) or lost (`false`).
    pub(crate) async fn wait_for_connection(&self, connected: bool) {
        let mut state = self.connection.status.connected.subscribe();
        // It only fails if the sender is dropped, which `self` prevents.
        let _ = state.wait_for(|now| *now == connected).await;
    }

    /// Calls JetStream's API. A refusal is a response, unless JetStream is not enabled.
    pub(crate) async fn api_request<T: DeserializeOwned>(
        &self,
        name: &str,
        payload: &(impl Serialize + ?Sized),
    ) -> Result<Response<T>, BusError> {
        let subject = format!("$JS.API.{name}");
        let answer =
            self.unless_denied(&subject, self.connection.jetstream.request(name.to_owned(), payload)).await?;
        match answer {
            Ok(Response::Err { error }) if Refusal::of(&error) == Refusal::NotEnabled => {
                Err(self.no_jetstream())
            }
            Ok(response) => Ok(response),
            Err(error) if error.kind() == RequestErrorKind::NoResponders => Err(self.no_jetstream()),
            Err(error) => {
                let inbox = lock(&self.connection.status.inbox_denied).clone();
                Err(match inbox {
                    Some(subject) => BusError::Forbidden { action: "subscribe to", subject },
                    None => self.unanswered(&error),
                })
            }
        }
    }

    /// Waits for the result of a message to `subject`. Fails if the server reports that the user may not publish there.
    pub(crate) async fn unless_denied<T>(
        &self,
        subject: &str,
        sent: impl Future<Output = T>,
    ) -> Result<T, BusError> {
        let mut denied = self.connection.status.denied.subscribe();
        tokio::select! {
            done = sent => Ok(done),
            error = wait_for_denial(&mut denied, |found| found == subject) => Err(error),
        }
    }

    /// Waits until the server reports that the user may not publish to one of these subjects, or may not subscribe.
    pub(crate) fn permission_error(&self, subject: impl Fn(&str) -> bool) -> impl Future<Output = BusError> {
        let mut denied = self.connection.status.denied.subscribe();
        async move { wait_for_denial(&mut denied, subject).await }
    }

    pub(crate) fn denials(&self) -> Denials {
        Denials(self.connection.status.denied.subscribe())
    }

    /// Returns the error for a server that does not answer, with the last connection error if there is one.
    pub(crate) fn unreachable(&self, why: impl Into<String>) -> BusError {
        let url = self.connection.url.clone();
        let last_error = lock(&self.connection.status.last_error).clone();
        match last_error {
            Some(error) if is_refusal(&error) => {
                let CredentialSource { what, variable } = self.connection.credential_source;
                BusError::Unauthorized { url, what, variable }
            }
            Some(error) => BusError::Away { url, why: error.to_string() },
            None => BusError::Away { url, why: why.into() },
        }
    }

    /// Returns the error for a request that JetStream has not answered. On a cluster, that also happens while the
    /// connected node works.
    pub(crate) fn unanswered(&self, cause: &dyn Display) -> BusError {
        if !self.is_connected() {
            return self.unreachable(cause.to_string());
        }
        self.unreachable(format!("one server is connected, but no server answers for the stream: {cause}"))
    }

    pub(crate) fn refused(&self, asked: impl Into<String>, error: &jetstream::Error) -> BusError {
        match Refusal::of(error) {
            Refusal::Temporary => self.unanswered(error),
            _ => BusError::Refused { asked: asked.into(), why: error.to_string() },
        }
    }

    fn no_jetstream(&self) -> BusError {
        BusError::NoJetStream { url: self.connection.url.clone() }
    }
}

impl ConnectionStatus {
    fn on_event(&self, event: Event) {
        match event {
            Event::Connected => {
                *lock(&self.last_error) = None;
                *lock(&self.inbox_denied) = None;
                lock(&self.reported_replicas).clear();
                self.connected.send_replace(true);
            }
            Event::Disconnected | Event::Closed => drop(self.connected.send_replace(false)),
            Event::ServerError(ServerError::Other(text)) => {
                if let Some(denied) = denied(&text) {
                    if denied.action == "subscribe to" {
                        *lock(&self.inbox_denied) = Some(denied.subject.clone());
                    }
                    // It fails if no request is waiting.
                    let _ = self.denied.send(denied);
                }
            }
            Event::ClientError(error) => *lock(&self.last_error) = Some(error),
            _ => {}
        }
    }
}

async fn wait_for_denial(
    denied: &mut broadcast::Receiver<PermissionDenied>,
    subject: impl Fn(&str) -> bool,
) -> BusError {
    loop {
        match denied.recv().await {
            Ok(PermissionDenied { action, subject: found })
                if action == "subscribe to" || subject(&found) =>
            {
                return BusError::Forbidden { action, subject: found };
            }
            Ok(_) | Err(broadcast::error::RecvError::Lagged(_)) => {}
            Err(broadcast::error::RecvError::Closed) => std::future::pending().await,
        }
    }
}

/// Parses `Permissions Violation for Publish to "subject"`.
fn denied(text: &str) -> Option<PermissionDenied> {
    let (_, what) = text.split_once("ermissions Violation for ")?;
    let action = if what.starts_with("Publish") { "publish to" } else { "subscribe to" };
    let subject = what.split('"').nth(1)?;
    // Each inbox has a new name.
    let subject = if subject.starts_with("_INBOX.") { "_INBOX.>" } else { subject };
    Some(PermissionDenied { action, subject: subject.to_owned() })
}

/// Returns the major and minor version of a text such as `2.10.4-RC.1`; `None` if it has another form.
fn version(text: &str) -> Option<(u64, u64)> {
    let mut parts = text.trim_start_matches('v').split('.');
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

fn reconnect_delay(attempts: usize) -> Duration {
    let doublings = u32::try_from(attempts.saturating_sub(1)).unwrap_or(u32::MAX).min(16);
    let millis = if attempts <= 1 { 0 } else { 25_u64.saturating_mul(1 << doublings) };
    Duration::from_millis(millis.min(RECONNECT_MILLIS_MAX))
}

fn connect_error(config: &NatsConfig, error: &ConnectError) -> BusError {
    use std::error::Error;
    let url = config.url.to_string();
    let why = error.source().map_or_else(|| error.kind().to_string(), ToString::to_string);
    let io = error.source().and_then(|source| source.downcast_ref::<std::io::Error>());
    if REFUSALS.contains(&error.kind()) {
        let CredentialSource { what, variable } = credential_source(config);
        return BusError::Unauthorized { url, what, variable };
    }
    match error.kind() {
        ConnectErrorKind::Tls => BusError::Tls { url, why },
        _ if io.is_some_and(|e| e.kind() == std::io::ErrorKind::InvalidData) => BusError::Tls { url, why },
        _ => BusError::Away { url, why },
    }
}

/// Returns whether an attempt to reconnect failed for its credentials. The client reports only the name of the error's
/// kind there, so it is compared with the client's own names.
fn is_refusal(error: &ClientError) -> bool {
    REFUSALS.iter().any(|kind| *error == ClientError::Other(kind.to_string()))
}

const fn credential_source(config: &NatsConfig) -> CredentialSource {
    match config.credentials_file {
        Some(_) => CredentialSource {
            what: "the credentials in the file",
            variable: "the file that CHARTER_NATS_CREDENTIALS names",
        },
        None => CredentialSource {
            what: "the user and password or the token",
            variable: "them in CHARTER_NATS_URL",
        },
    }
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_version_before_2_10_is_too_old() {
        for (text, new_enough) in [
            ("2.9.10", false),
            ("2.9.25-beta.1", false),
            ("1.4.0", false),
            ("2.10.0", true),
            ("v2.10.29", true),
            ("2.15.1", true),
            ("3.0.0-dev", true),
            ("strange", true),
        ] {
            assert_eq!(version(text).is_none_or(|v| v >= VERSION_MIN), new_enough, "{text}");
        }
    }

    #[test]
    fn permission_violation_names_action_and_subject() {
        for (text, action, subject) in [
            (
                "Permissions Violation for Publish to \"$JS.API.STREAM.INFO.S\"",
                "publish to",
                "$JS.API.STREAM.INFO.S",
            ),
            ("Permissions Violation for Subscription to \"_INBOX.abc.*\"", "subscribe to", "_INBOX.>"),
        ] {
            assert_eq!(denied(text), Some(PermissionDenied { action, subject: subject.to_owned() }));
        }
        assert_eq!(denied("Stale Connection"), None);
    }

    #[test]
    fn words_in_another_error_do_not_make_it_a_refusal() {
        let config = NatsConfig::new("nats://127.0.0.1:4222".parse().unwrap(), "test");
        let revoked = ConnectError::from(std::io::Error::other("the certificate is revoked"));
        assert!(matches!(connect_error(&config, &revoked), BusError::Away { .. }));
        let refused = ConnectError::from(ConnectErrorKind::AuthorizationViolation);
        assert!(matches!(connect_error(&config, &refused), BusError::Unauthorized { .. }));
    }

    #[test]
    fn reconnect_delay_grows_up_to_a_limit() {
        let delays: Vec<u128> = [0, 1, 2, 3, 8, 1_000_000].map(|n| reconnect_delay(n).as_millis()).to_vec();
        assert_eq!(delays, [0, 0, 50, 100, 2_000, 2_000]);
    }
}
