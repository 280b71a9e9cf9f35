//! Reads the pages of one feed from a server, and turns them into messages.

use super::{
    interruption::Interruption,
    message::Message,
    options::{Args, Start},
};
use crate::{app::App, client::Client, cmd::history::audit::unknown_changes, exit::Outcome};
use charter_api_types::AccessFeedPage;
use charter_client::Error;
use charter_control::codes;
use charter_events::PermissionKey;
use std::time::Duration;

const PRINTER_WAIT_SECONDS: u32 = 10;
/// Between two requests, a publisher looks at its subject and sends a sign of life.
const PUBLISHER_WAIT_SECONDS: u32 = 3;
const BUSY_PAUSE: Duration = Duration::from_secs(1);
/// So many rows with the longest names fit into the smallest message size that Charter accepts of a NATS server.
const MESSAGE_ROWS_MAX: usize = 200;

/// Where a feed continues.
#[derive(Debug, Default)]
pub(super) struct Position {
    pub(super) cursor: Option<String>,
    /// Whether the last message is a reset, so that the state has to follow without a second reset.
    follows_reset: bool,
}

impl Position {
    pub(super) fn after(message: &Message) -> Self {
        Self { cursor: message.cursor().map(str::to_owned), follows_reset: matches!(message, Message::Reset) }
    }
}

pub(super) struct Page {
    pub(super) messages: Vec<Message>,
    /// Where the feed continues once all messages are delivered.
    pub(super) cursor: String,
    pub(super) is_caught_up: bool,
}

pub(super) struct Pages<'a> {
    app: &'a App,
    args: &'a Args,
    permission: &'a PermissionKey,
    client: Client,
    pub(super) position: Position,
}

impl<'a> Pages<'a> {
    pub(super) fn new(app: &'a App, args: &'a Args, permission: &'a PermissionKey) -> Outcome<Self> {
        let position = Position { cursor: args.cursor.clone(), follows_reset: false };
        Ok(Self { app, args, permission, client: app.client()?, position })
    }

    /// Returns the page at the position. The caller moves the position, because a message may not be delivered.
    pub(super) async fn read(&mut self) -> Result<Page, Interruption> {
        let page = self.request().await?;
        page.unknown.iter().for_each(|span| self.app.out.warn(&unknown_changes(span)));
        let beginning = if page.reset {
            (!self.position.follows_reset).then_some(Message::Reset)
        } else {
            self.position.cursor.is_none().then(|| Message::Started { cursor: page.cursor.clone() })
        };
        let changes = page.changes.into_iter().map(|change| Message::Changed(Box::new(change)));
        let messages = beginning.into_iter().chain(changes).collect();
        Ok(Page { messages, cursor: page.cursor, is_caught_up: page.caught_up })
    }

    async fn request(&mut self) -> Result<AccessFeedPage, Interruption> {
        loop {
            let error = match self.client.api().get("/access-changes", &self.query()).await {
                Ok(page) => return Ok(page),
                Err(error) => error,
            };
            let status = error.status().map(|status| status.as_u16());
            if error.code() == Some(codes::HISTORY_REPLACED.name()) && self.position.cursor.is_some() {
                self.app.out.warn("warning: the server's history was replaced, so the feed starts again.");
                self.position = Position::default();
            } else if status == Some(429) || error.code() == Some(codes::STILL_REPLAYING.name()) {
                tokio::time::sleep(BUSY_PAUSE).await;
            } else if matches!(error, Error::Unreachable { .. }) || matches!(status, Some(500 | 502..=504)) {
                return Err(Interruption::Temporary(self.client.failure(&error).await));
            } else {
                return Err(Interruption::Permanent(self.client.failure(&error).await));
            }
        }
    }

    fn query(&self) -> Vec<(&'static str, String)> {
        let args = self.args;
        let folder = args.folder.as_deref().map(|name| name.strip_prefix("folder:").unwrap_or(name));
        let starts_now = args.start == Start::Now && !self.position.follows_reset;
        let wait_seconds = if args.publish.is_some() { PUBLISHER_WAIT_SECONDS } else { PRINTER_WAIT_SECONDS };
        let parameters = [
            ("permission", Some(self.permission.to_string())),
            ("type", args.object_type.clone()),
            ("folder", folder.map(str::to_owned)),
            ("start", starts_now.then(|| "now".to_owned())),
            ("cursor", self.position.cursor.clone()),
            ("wait", args.follow.then(|| wait_seconds.to_string())),
            ("limit", args.publish.is_some().then(|| MESSAGE_ROWS_MAX.to_string())),
        ];
        parameters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }
}
