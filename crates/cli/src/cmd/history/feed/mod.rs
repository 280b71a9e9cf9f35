//! `charter feed`: prints who gains and loses a permission, or publishes these changes to a subject of JetStream.

mod message;

use super::{audit::unknown_changes, follow::nats_config};
use crate::{
    app::App,
    client::Client,
    exit::{Exit, Failure, Outcome, error_chain},
    output::Format,
};
use charter_api_types::AccessFeedPage;
use charter_bus_nats::{BusError, FeedSubject, FeedSubjectName};
use charter_client::Error;
use charter_control::codes;
use charter_events::PermissionKey;
use charter_server::{input::SecretArg, shutdown_signal};
use message::{Message, lines_of};
use std::{path::PathBuf, time::Duration};

const WAIT_SECONDS: u32 = 25;
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// So many rows with the longest names fit into the smallest message size that Charter accepts of a NATS server.
const MESSAGE_ROWS_MAX: usize = 200;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The permission, such as docs.doc.read
    permission: PermissionKey,
    /// Only objects of this type
    #[arg(long = "type", value_name = "TYPE")]
    object_type: Option<String>,
    /// Only this folder and everything in it
    #[arg(long)]
    folder: Option<String>,
    /// Where to begin without a cursor, and after the history was replaced
    #[arg(long, value_enum, default_value_t = Start::State)]
    start: Start,
    /// Continue at a cursor that an earlier run printed
    #[arg(long, conflicts_with = "publish")]
    cursor: Option<String>,
    /// Wait for further changes until interrupted, and reconnect after an outage
    #[arg(long)]
    follow: bool,
    /// Publish CloudEvents to this subject of a JetStream stream, and continue after the subject's last message
    #[arg(long, value_name = "SUBJECT")]
    publish: Option<FeedSubjectName>,
    /// The NATS server to publish to: nats://USER:PASSWORD@HOST:PORT. Set a URL with a password as a variable: other
    /// users of this machine can see arguments
    #[arg(long, env = "CHARTER_NATS_URL", hide_env_values = true, value_name = "URL")]
    nats_url: Option<SecretArg>,
    /// Credentials file of the NATS user, as `nsc` writes it
    #[arg(long, env = "CHARTER_NATS_CREDENTIALS", value_name = "FILE")]
    nats_credentials: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Start {
    /// With all access that exists now
    State,
    /// With the next change
    Now,
}

/// Why the feed stopped before its end.
enum Interruption {
    /// Trying again can help.
    Temporary(Failure),
    Permanent(Failure),
}

impl From<Failure> for Interruption {
    fn from(failure: Failure) -> Self {
        Self::Permanent(failure)
    }
}

impl From<BusError> for Interruption {
    fn from(error: BusError) -> Self {
        // JetStream was enabled at the start, so it is only missing while its server stops or starts.
        let is_temporary = matches!(error, BusError::Away { .. } | BusError::NoJetStream { .. });
        let failure = Failure::error(error_chain(&error));
        if is_temporary { Self::Temporary(failure) } else { Self::Permanent(failure) }
    }
}

/// Passes the pages of the server on to stdout or to a subject.
struct Relay<'a> {
    app: &'a App,
    args: &'a Args,
    client: Client,
    subject: Option<FeedSubject>,
    cursor: Option<String>,
    /// Whether the last message is a reset, so that the state has to follow without a second reset.
    follows_reset: bool,
    /// Whether the present outage has been reported.
    has_warned: bool,
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    if matches!(app.out.format(), Format::Csv | Format::Name) {
        return Err(Failure::usage("a feed is printed as lines or as CloudEvents").hint("use `-o jsonl`"));
    }
    let mut relay = Relay {
        app,
        args: &args,
        client: app.client()?,
        subject: open_subject(&args).await?,
        cursor: args.cursor.clone(),
        follows_reset: false,
        has_warned: false,
    };
    let shutdown = shutdown_signal()?;
    tokio::select! {
        ended = relay.run() => ended?,
        () = shutdown => {}
    }
    if let (None, Some(cursor)) = (&relay.subject, &relay.cursor) {
        app.out.note(&format!("`--cursor {cursor}` continues from here."));
    }
    Ok(Exit::Done)
}

async fn open_subject(args: &Args) -> Outcome<Option<FeedSubject>> {
    let Some(name) = args.publish.clone() else { return Ok(None) };
    let config = nats_config(args.nats_url.as_ref(), args.nats_credentials.clone(), "charter feed")?
        .ok_or_else(|| Failure::usage("`--publish` needs a NATS server").hint("set `CHARTER_NATS_URL`"))?;
    let opening = async { FeedSubject::open(charter_bus_nats::connect(&config).await?, name).await };
    opening.await.map(Some).map_err(|error| Failure::error(error_chain(&error)))
}

impl Relay<'_> {
    async fn run(&mut self) -> Outcome<()> {
        loop {
            match self.relay_pages().await {
                Ok(()) => return Ok(()),
                Err(Interruption::Temporary(failure)) if self.args.follow => {
                    if !std::mem::replace(&mut self.has_warned, true) {
                        self.app
                            .out
                            .warn(&format!("warning: {}. Trying again every second.", failure.message));
                    }
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
                Err(Interruption::Temporary(failure) | Interruption::Permanent(failure)) => {
                    return Err(failure);
                }
            }
        }
    }

    async fn relay_pages(&mut self) -> Result<(), Interruption> {
        self.continue_after_last_message().await?;
        loop {
            let page = self.next_page().await?;
            let is_last = page.caught_up && !self.args.follow;
            if !self.deliver_page(page).await? {
                self.continue_after_last_message().await?;
            } else if is_last {
                return Ok(());
            }
            self.has_warned = false;
        }
    }

    /// Takes the cursor from the subject. If the stream's limits have deleted every message, the cursor stays.
    async fn continue_after_last_message(&mut self) -> Result<(), Interruption> {
        let Some(subject) = &mut self.subject else { return Ok(()) };
        let Some(body) = subject.read_last().await? else { return Ok(()) };
        let last: Message = serde_json::from_slice(&body).map_err(|_| {
            Failure::error("the subject's last message is not from a feed")
                .hint("give each feed its own subject")
        })?;
        self.continue_after(&last);
        Ok(())
    }

    fn continue_after(&mut self, message: &Message) {
        self.cursor = message.cursor().map(str::to_owned);
        self.follows_reset = matches!(message, Message::Reset);
    }

    async fn next_page(&mut self) -> Result<AccessFeedPage, Interruption> {
        loop {
            let error = match self.client.api().get("/access-changes", &self.query()).await {
                Ok(page) => return Ok(page),
                Err(error) => error,
            };
            let status = error.status().map(|status| status.as_u16());
            if error.code() == Some(codes::HISTORY_REPLACED.name()) && self.cursor.is_some() {
                self.app.out.warn("warning: the server's history was replaced, so the feed starts again.");
                self.cursor = None;
            } else if status == Some(429) || error.code() == Some(codes::STILL_REPLAYING.name()) {
                tokio::time::sleep(RETRY_PAUSE).await;
            } else if matches!(error, Error::Unreachable { .. }) || matches!(status, Some(502..=504)) {
                return Err(Interruption::Temporary(self.client.failure(&error).await));
            } else {
                return Err(Interruption::Permanent(self.client.failure(&error).await));
            }
        }
    }

    fn query(&self) -> Vec<(&'static str, String)> {
        let args = self.args;
        let folder = args.folder.as_deref().map(|name| name.strip_prefix("folder:").unwrap_or(name));
        let starts_now = args.start == Start::Now && !self.follows_reset;
        let parameters = [
            ("permission", Some(args.permission.to_string())),
            ("type", args.object_type.clone()),
            ("folder", folder.map(str::to_owned)),
            ("start", starts_now.then(|| "now".to_owned())),
            ("cursor", self.cursor.clone()),
            ("wait", args.follow.then(|| WAIT_SECONDS.to_string())),
            ("limit", self.subject.is_some().then(|| MESSAGE_ROWS_MAX.to_string())),
        ];
        parameters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// Returns false if the subject has refused a message, because its last message is no longer the expected message.
    async fn deliver_page(&mut self, page: AccessFeedPage) -> Result<bool, Interruption> {
        page.unknown.iter().for_each(|span| self.app.out.warn(&unknown_changes(span)));
        let opening = if page.reset {
            (!self.follows_reset).then_some(Message::Reset)
        } else {
            self.cursor.is_none().then(|| Message::Started { cursor: page.cursor.clone() })
        };
        let changes = page.changes.into_iter().map(|change| Message::Changed(Box::new(change)));
        for message in opening.into_iter().chain(changes) {
            match &mut self.subject {
                Some(subject) => {
                    let event = message.to_cloud_event(&self.args.permission)?;
                    if !subject.publish(event.into_bytes()).await? {
                        return Ok(false);
                    }
                }
                None => self.print(&message)?,
            }
            self.continue_after(&message);
        }
        self.cursor = Some(page.cursor);
        Ok(true)
    }

    fn print(&self, message: &Message) -> Outcome<()> {
        let out = &self.app.out;
        match (out.format(), message) {
            (Format::Table, Message::Changed(change)) => {
                lines_of(change).iter().try_for_each(|line| out.endless_line(line))
            }
            (Format::Table, Message::Reset | Message::Started { .. }) => Ok(()),
            _ => out.endless_line(&message.to_cloud_event(&self.args.permission)?),
        }
    }
}
