//! Publishes one feed to its subject, so that a subscriber is right, or can notice that it is not.
//!
//! A stream deletes its oldest messages first. So a subject gives the whole state as long as it has its beginning, and
//! the publisher looks for that beginning before each page.

use super::{
    interruption::Interruption,
    message::{Beginning, CloudEvent, Links, Message},
    options::{Args, Start},
    pages::{Page, Pages, Position},
    state_size::SentState,
};
use crate::{
    app::App,
    exit::{Failure, Outcome},
};
use charter_bus_nats::{Bus, BusError, FeedSubject, FeedSubjectName, StreamLimits};
use charter_events::PermissionKey;
use std::time::{Duration, Instant};

/// A busy feed sends at most one sign of life in this time.
const SIGN_PAUSE: Duration = Duration::from_secs(1);
/// A sign of life says that the feed is current, so it is not sent for a page whose delivery took longer.
const PAGE_AGE_MAX: Duration = Duration::from_secs(2);
/// After a refused message, the other publisher gets this much time to finish its page.
const CONFLICT_PAUSE: Duration = Duration::from_millis(100);

/// What a publisher remembers through an outage.
pub(super) struct Publisher<'a> {
    app: &'a App,
    args: &'a Args,
    permission: &'a PermissionKey,
    name: FeedSubjectName,
    /// The links of the next message.
    links: Links,
    sent_state: Option<SentState>,
    signed_at: Option<Instant>,
    has_reported_size: bool,
    has_reported_right: bool,
}

impl<'a> Publisher<'a> {
    pub(super) fn new(
        app: &'a App,
        args: &'a Args,
        permission: &'a PermissionKey,
        name: FeedSubjectName,
    ) -> Self {
        Self {
            app,
            args,
            permission,
            name,
            links: Links::default(),
            sent_state: None,
            signed_at: None,
            has_reported_size: false,
            has_reported_right: false,
        }
    }

    /// Publishes pages, and calls `on_progress` after each page. Without `--follow`, it ends with the last page.
    pub(super) async fn publish_pages(
        &mut self,
        bus: Bus,
        pages: &mut Pages<'_>,
        mut on_progress: impl FnMut(),
    ) -> Result<(), Interruption> {
        let mut subject = FeedSubject::open(bus, self.name.clone()).await?;
        let mut is_caught_up = false;
        loop {
            if self.has_beginning(&mut subject, &mut pages.position).await? {
                self.sent_state.iter_mut().for_each(SentState::note_beginning_found);
                if is_caught_up && !self.args.follow {
                    return Ok(());
                }
            } else {
                self.begin_again(&mut subject, &mut pages.position).await?;
            }
            let page = pages.read().await?;
            let read_at = Instant::now();
            is_caught_up = self.publish_page(&mut subject, page, &mut pages.position).await?;
            if is_caught_up {
                self.sent_state.iter_mut().for_each(SentState::note_caught_up);
                if self.args.follow && read_at.elapsed() < PAGE_AGE_MAX {
                    self.send_sign_of_life(&mut subject).await?;
                }
            }
            on_progress();
        }
    }

    /// Continues after the subject's last message, and returns whether the subject has that message's beginning.
    async fn has_beginning(
        &mut self,
        subject: &mut FeedSubject,
        position: &mut Position,
    ) -> Result<bool, Interruption> {
        let Some(body) = subject.read_last().await? else { return Ok(false) };
        let last = self.parse(&body)?;
        let is_known = self.links.previous.as_ref() == Some(&last.id);
        if !is_known {
            *position = Position::after(&last.message);
        }
        self.note_last(last, subject.last_sequence());
        // A message of release 0.5.0 names no beginning, and the subject's first message then has to be a beginning.
        let named = self.links.beginning.as_ref();
        let Some(found) = subject.read_from(named.map_or(0, |it| it.sequence)).await? else {
            return Ok(false);
        };
        let Ok(first) = serde_json::from_slice::<CloudEvent>(&found.body) else { return Ok(false) };
        let is_beginning = first.message.is_beginning() && named.is_none_or(|it| it.id == first.id);
        if is_beginning {
            self.links.beginning = Some(Beginning { sequence: found.sequence, id: first.id });
        }
        Ok(is_beginning)
    }

    fn parse(&self, body: &[u8]) -> Outcome<CloudEvent> {
        let fault = match serde_json::from_slice::<CloudEvent>(body) {
            Ok(event) if event.is_about(self.permission) => return Ok(event),
            Ok(_) => "belongs to another permission",
            Err(_) => "is not from a feed",
        };
        Err(Failure::error(format!("the last message of `{}` {fault}", self.name))
            .hint("give each feed its own subject"))
    }

    fn note_last(&mut self, last: CloudEvent, sequence: u64) {
        if let Some(state) =
            self.sent_state.as_mut().filter(|_| self.links.previous.as_ref() != Some(&last.id))
        {
            state.note_message(last.message.is_news(), Instant::now());
        }
        let own_beginning = last.message.is_beginning().then(|| Beginning { sequence, id: last.id.clone() });
        let beginning = own_beginning.or(last.links.beginning).or(self.links.beginning.take());
        self.links = Links { previous: Some(last.id), beginning };
    }

    /// Lets the next message be a reset or a start, unless the state does not fit into the stream.
    async fn begin_again(
        &mut self,
        subject: &mut FeedSubject,
        position: &mut Position,
    ) -> Result<(), Interruption> {
        let room = subject.room().await?;
        let state = self.sent_state.as_mut();
        if state.is_some_and(|state| state.is_too_large(room.limits, room.is_full, Instant::now())) {
            return Ok(self.report_size(room.limits)?);
        }
        if position.cursor.is_some() {
            self.app
                .out
                .note(&format!("`{}` has lost its first messages, so the feed begins again.", self.name));
        }
        match position.cursor.clone().filter(|_| self.args.start == Start::Now) {
            // The cursor is kept, so that no further change is left out.
            Some(cursor) => drop(self.publish(subject, Message::Started { cursor }, position).await?),
            None => *position = Position::default(),
        }
        Ok(())
    }

    /// With `--follow` the changes are still published, because they keep the present subscribers right.
    fn report_size(&mut self, limits: StreamLimits) -> Outcome<()> {
        let problem = format!(
            "the state of `{}` does not fit into the limits of its stream ({limits}), so new subscribers can't load it",
            self.name
        );
        if !self.args.follow {
            return Err(Failure::error(problem).hint("raise the limits with `nats stream edit`"));
        }
        if !std::mem::replace(&mut self.has_reported_size, true) {
            self.app.out.warn(&format!("warning: {problem}. Raise the limits, and the state is sent again."));
        }
        Ok(())
    }

    /// Returns whether the subject has caught up with the server.
    async fn publish_page(
        &mut self,
        subject: &mut FeedSubject,
        page: Page,
        position: &mut Position,
    ) -> Result<bool, Interruption> {
        for message in page.messages {
            if !self.publish(subject, message, position).await? {
                tokio::time::sleep(CONFLICT_PAUSE).await;
                return Ok(false);
            }
        }
        position.cursor = Some(page.cursor);
        Ok(page.is_caught_up)
    }

    /// Returns false if the subject has refused the message, because its last message is no longer the expected
    /// message.
    async fn publish(
        &mut self,
        subject: &mut FeedSubject,
        message: Message,
        position: &mut Position,
    ) -> Result<bool, Interruption> {
        let mut links = self.links.clone();
        let mut new_state = None;
        if message.is_beginning() {
            links.beginning = None;
            new_state = Some(SentState::new(subject.room().await?.limits, Instant::now()));
        }
        let event = CloudEvent::new(message, self.permission, links)?;
        if !subject.publish(event.to_json()?.into_bytes()).await? {
            return Ok(false);
        }
        if new_state.is_some() {
            self.sent_state = new_state;
            self.has_reported_size = false;
        }
        *position = Position::after(&event.message);
        self.note_last(event, subject.last_sequence());
        Ok(true)
    }

    async fn send_sign_of_life(&mut self, subject: &mut FeedSubject) -> Result<(), Interruption> {
        let is_due = self.signed_at.is_none_or(|at| at.elapsed() >= SIGN_PAUSE);
        let Some(last) = self.links.previous.clone().filter(|_| is_due) else { return Ok(()) };
        self.signed_at = Some(Instant::now());
        let sign = CloudEvent::new(Message::Alive { last }, self.permission, Links::default())?;
        match subject.send_sign_of_life(sign.to_json()?.into_bytes()).await {
            Err(error @ BusError::Forbidden { .. }) => {
                if !std::mem::replace(&mut self.has_reported_right, true) {
                    self.app
                        .out
                        .warn(&format!("warning: subscribers get no signs of life, because {error}."));
                }
                Ok(())
            }
            sent => Ok(sent?),
        }
    }
}
