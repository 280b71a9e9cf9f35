//! `charter follow`: runs a follower and prints its status, with its events or with a decision whenever that changes.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{names::without_user_prefix, table_layouts::EVENT},
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
    output::Format,
};
use charter_api_types::{CurrentUser, User};
use charter_bus_nats::{InvalidNatsUrl, NatsConfig};
use charter_events::{
    EventJson, ObjectId, ObjectReference, Offset, PermissionKey, Scope, StoredEvent, UserId,
};
use charter_follower::{Follower, FollowerConfig, FollowerError, StaleError, Status, Token};
use charter_policy::Decision;
use charter_server::{input::SecretArg, shutdown_signal};
use serde_json::{Value, json};
use std::{
    path::PathBuf,
    time::{Duration, Instant},
};
use tokio::sync::broadcast::error::RecvError;

/// How often the follower's status is checked.
const STATUS_CHECK_EVERY: Duration = Duration::from_secs(1);
/// The shortest time between two reports of the status if only the version has changed.
const STATUS_PRINT_EVERY: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Print this decision whenever it changes, instead of events. It is `unknown` while the server can't confirm it
    #[arg(long, num_args = 2..=3, value_names = ["USER", "PERMISSION", "OBJECT"])]
    check: Option<Vec<String>>,
    /// Store the state in this folder, so that the next start only reads new events
    #[arg(long, value_name = "FOLDER")]
    folder: Option<PathBuf>,
    /// Follow the stream on NATS JetStream: nats://USER:PASSWORD@HOST:PORT. `none` follows the server over HTTP. Set a
    /// URL with a password as a variable: other users of this machine can see arguments
    #[arg(long, env = "CHARTER_NATS_URL", hide_env_values = true, value_name = "URL")]
    nats_url: Option<SecretArg>,
    /// Credentials file of the NATS user, as `nsc` writes it
    #[arg(long, env = "CHARTER_NATS_CREDENTIALS", value_name = "FILE")]
    nats_credentials: Option<PathBuf>,
}

/// The decision that `--check` selects.
struct WatchedDecision {
    user: UserId,
    permission: PermissionKey,
    object: Option<(String, String)>,
}

/// Runs until it is interrupted, or until the follower stops.
pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let target = app.target()?;
    let secret = target.secret.ok_or_else(|| {
        Failure::new(Exit::NotAuthenticated, "you are not signed in").hint("`charter login` signs you in")
    })?;
    let watched = match &args.check {
        None => None,
        Some(arguments) => Some(parse_check(&app.client()?, arguments).await?),
    };
    let mut config = FollowerConfig::new(target.server, Token::new(secret.expose()));
    config.nats = nats_config(args.nats_url.as_ref(), args.nats_credentials, "charter follow")?;
    config.snapshot_dir = args.folder;
    let mut shutdown = std::pin::pin!(shutdown_signal()?);
    // The first start reads the whole log, which takes a while, so it can be interrupted too.
    let follower = tokio::select! {
        started = Follower::start(config) => started.map_err(|error| not_started(&error))?,
        () = &mut shutdown => return Ok(Exit::Done),
    };
    let result = tokio::select! {
        result = show(app, &follower, watched.as_ref()) => result,
        () = shutdown => Ok(Exit::Done),
    };
    follower.shutdown().await;
    result
}

/// Returns the connection that the options describe, or `None` without a URL. The NATS server shows `name` for it.
pub(super) fn nats_config(
    url: Option<&SecretArg>,
    credentials_file: Option<PathBuf>,
    name: &str,
) -> Outcome<Option<NatsConfig>> {
    let Some(text) = url.and_then(SecretArg::given) else { return Ok(None) };
    let url = text.parse().map_err(|error: InvalidNatsUrl| {
        Failure::usage(error_chain(&error)).hint("correct `CHARTER_NATS_URL`, or the flag given instead")
    })?;
    Ok(Some(NatsConfig { credentials_file, ..NatsConfig::new(url, name) }))
}

fn not_started(error: &FollowerError) -> Failure {
    let exit = match error {
        FollowerError::Address { .. } | FollowerError::Token => Exit::Usage,
        FollowerError::Unauthenticated { .. } => Exit::NotAuthenticated,
        FollowerError::Forbidden { .. } => Exit::Denied,
        _ => Exit::Error,
    };
    Failure::new(exit, error_chain(error))
}

/// Parses the arguments of `--check`. A follower only knows users by id, so the server resolves other names.
async fn parse_check(client: &Client, arguments: &[String]) -> Outcome<WatchedDecision> {
    let [user, permission, object @ ..] = arguments else {
        return Err(Failure::usage("`--check` takes a user, a permission and optionally an object"));
    };
    let permission =
        permission.parse().map_err(|error| Failure::usage(format!("`{permission}`: {error}")))?;
    let object = object.first().map(|text| parse_object(text)).transpose()?;
    let user = match user.parse() {
        Ok(id) => id,
        Err(_) => id_of(client, user).await?,
    };
    Ok(WatchedDecision { user, permission, object })
}

async fn id_of(client: &Client, user: &str) -> Outcome<UserId> {
    Ok(match user {
        "me" => client.get("/user/me", &[]).await?.parse::<CurrentUser>()?.user.id,
        user => client.get(&route(&["users", without_user_prefix(user)])?, &[]).await?.parse::<User>()?.id,
    })
}

fn parse_object(text: &str) -> Outcome<(String, String)> {
    let Some(ObjectReference { object_type, name }) = ObjectReference::parse(text) else {
        return Err(Failure::usage(format!("`{text}` is not the name of an object"))
            .hint("write an object as `type:id`, such as server:s1"));
    };
    Ok((object_type.to_owned(), name.to_owned()))
}

impl WatchedDecision {
    /// Evaluates the decision. No user is allowed anything on an object that does not exist.
    fn decide(&self, follower: &Follower) -> Result<Decision, StaleError> {
        let policy = follower.policy();
        let missing_object = Scope::Object(ObjectId::UNKNOWN);
        let scope = match &self.object {
            None => Scope::Global,
            Some((object_type, name)) => {
                let named = policy.object_by_external_id(object_type, name);
                named.or_else(|| name.parse().ok()).map_or(missing_object, Scope::Object)
            }
        };
        follower.check(self.user, &self.permission, scope, follower.now())
    }
}

/// Prints events or decisions until the follower stops.
async fn show(app: &App, follower: &Follower, watched: Option<&WatchedDecision>) -> Outcome {
    let mut events = follower.events();
    let mut versions = follower.versions();
    let mut timer =
        tokio::time::interval_at(tokio::time::Instant::now() + STATUS_CHECK_EVERY, STATUS_CHECK_EVERY);
    let mut printer = StatusPrinter::new();
    let mut last = None;
    loop {
        if let Some(watched) = watched {
            let decision = watched.decide(follower);
            let allowed = decision.as_ref().ok().map(Decision::allowed);
            if last.replace(allowed) != Some(allowed) {
                print_decision(app, watched, follower.version(), &decision)?;
            }
        }
        tokio::select! {
            event = events.recv(), if watched.is_none() => match event {
                Ok(event) => print_event(app, &event)?,
                Err(RecvError::Lagged(count)) => app.out.warn(&format!("{count} events are not shown: too many at once")),
                Err(RecvError::Closed) => return Ok(Exit::Done),
            },
            changed = versions.changed(), if watched.is_some() => if changed.is_err() { return Ok(Exit::Done) },
            _ = timer.tick() => {
                let status = follower.status();
                printer.print(app, &status)?;
                if let Some(stopped) = status.stopped {
                    return Err(Failure::error(stopped.to_string()));
                }
            }
        }
    }
}

fn print_event(app: &App, event: &StoredEvent) -> Outcome<()> {
    let json =
        EventJson::new(event).and_then(|event| serde_json::to_string(&event)).context("write an event")?;
    match app.out.format() {
        Format::Table | Format::Name => {
            let row: Value = serde_json::from_str(&json).context("read an event")?;
            let table = app.out.format() == Format::Table;
            app.out.endless_line(&if table { EVENT.cells(&row)?.join("  ") } else { EVENT.name_of(&row) })
        }
        _ => app.out.endless_line(&json),
    }
}

fn print_decision(
    app: &App,
    watched: &WatchedDecision,
    version: Offset,
    decision: &Result<Decision, StaleError>,
) -> Outcome<()> {
    let (allowed, because, version) = match decision {
        Ok(decision) => (Some(decision.allowed()), decision.because.as_str().to_owned(), decision.version),
        Err(error) => (None, error.to_string(), version),
    };
    match (app.out.format(), allowed) {
        (Format::Table | Format::Name, Some(allowed)) => {
            let word = app.out.mark(if allowed { "yes" } else { "no" }, allowed);
            app.out.endless_line(&format!("{word}  at version {version}  {because}"))
        }
        (Format::Table | Format::Name, None) => app
            .out
            .line(&format!("{}  at version {version}", app.out.mark(&format!("unknown ({because})"), false))),
        _ => {
            let object = watched.object.as_ref().map(|(object_type, name)| format!("{object_type}:{name}"));
            let value = json!({"decision": {
                "user": watched.user, "permission": watched.permission, "object": object,
                "allowed": allowed, "because": because, "version": version,
            }});
            app.out.endless_line(&value.to_string())
        }
    }
}

/// Prints the follower's status, and remembers what it printed to avoid repetition.
struct StatusPrinter {
    printed: Option<Value>,
    printed_at: Instant,
    last_count: (u64, Instant),
}

impl StatusPrinter {
    fn new() -> Self {
        let now = Instant::now();
        Self { printed: None, printed_at: now, last_count: (0, now) }
    }

    /// Prints the status: immediately if the connection has changed, from time to time if only the version has.
    fn print(&mut self, app: &App, status: &Status) -> Outcome<()> {
        let connection = json!([
            status.source.as_str(),
            status.connected,
            status.gaps,
            status.last_error,
            status.stopped.is_some()
        ]);
        let state = json!([connection, status.version]);
        let same_connection = self.printed.as_ref().and_then(|printed| printed.get(0)) == Some(&connection);
        let same = self.printed.as_ref() == Some(&state);
        if same || (same_connection && self.printed_at.elapsed() < STATUS_PRINT_EVERY) {
            return Ok(());
        }
        let (count, since) = std::mem::replace(&mut self.last_count, (status.applied, Instant::now()));
        let seconds = since.elapsed().as_secs_f64();
        // The events read at the start say nothing about the current rate.
        let rate = match &self.printed {
            Some(_) if seconds > 0.0 => status.applied.saturating_sub(count) as f64 / seconds,
            _ => 0.0,
        };
        self.printed = Some(state);
        self.printed_at = Instant::now();
        if matches!(app.out.format(), Format::Table | Format::Name) {
            app.out.note(&status_text(status, rate));
            return Ok(());
        }
        app.out.endless_line(&status_json(status, rate).to_string())
    }
}

fn lag(status: &Status) -> u64 {
    status.server_version.get().saturating_sub(status.version.get())
}

fn status_text(status: &Status, rate: f64) -> String {
    let Status { version, source, gaps, .. } = status;
    let connection = if status.connected { source.as_str() } else { "nothing" };
    let lag = lag(status);
    let text = format!("Version {version} from {connection}, lag {lag}, {gaps} gaps, {rate:.1} events/s");
    match &status.last_error {
        Some(trouble) => format!("{text}: {trouble}"),
        None => text,
    }
}

/// Converts a duration to seconds with one decimal.
fn seconds(duration: Duration) -> f64 {
    (duration.as_secs_f64() * 10.0).round() / 10.0
}

fn status_json(status: &Status, rate: f64) -> Value {
    let version: Offset = status.version;
    json!({"status": {
        "log_id": status.log_id, "version": version, "hash": status.hash, "recorded_at": status.recorded_at,
        "source": status.source.as_str(), "connected": status.connected, "lag": lag(status), "gaps": status.gaps,
        "events_per_second": (rate * 10.0).round() / 10.0, "trouble": status.last_error,
        "age_seconds": seconds(status.age), "heard_seconds_ago": seconds(status.last_contact),
        "stopped": status.stopped.as_ref().map(|stopped| stopped.code()),
    }})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn watched_object_needs_type_and_name() {
        assert_eq!(parse_object("server:s:1").unwrap(), ("server".to_owned(), "s:1".to_owned()));
        assert_eq!(parse_object("s1").unwrap_err().exit, Exit::Usage);
    }
}
