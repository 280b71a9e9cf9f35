//! What `--follow` does after an interruption: it warns once, waits, and tries again.

use super::interruption::Interruption;
use crate::{app::App, exit::Outcome};
use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

const OUTAGE_PAUSE: Duration = Duration::from_secs(1);
const FAILURE_PAUSE: Duration = Duration::from_secs(10);

/// The interruptions of one feed.
pub(super) struct Retries<'a> {
    app: &'a App,
    follows: bool,
    /// What a warning says first, such as the subject among several subjects.
    prefix: String,
    /// How many feeds of the command have no permanent failure.
    working_feeds: &'a AtomicUsize,
    has_failed: bool,
    last_warning: Option<String>,
}

impl<'a> Retries<'a> {
    pub(super) const fn new(
        app: &'a App,
        follows: bool,
        prefix: String,
        working_feeds: &'a AtomicUsize,
    ) -> Self {
        Self { app, follows, prefix, working_feeds, has_failed: false, last_warning: None }
    }

    pub(super) fn note_progress(&mut self) {
        if self.last_warning.take().is_some() {
            self.app.out.note(&format!("{}The feed continues.", self.prefix));
        }
        if std::mem::take(&mut self.has_failed) {
            self.working_feeds.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Waits until the next attempt, or fails if the command ends. A permanent failure ends the command only when all
    /// its feeds have failed, so that one deleted folder or permission does not stop the other feeds.
    pub(super) async fn wait_after(&mut self, interruption: Interruption) -> Outcome<()> {
        let is_permanent = matches!(interruption, Interruption::Permanent(_));
        let (Interruption::Temporary(mut failure) | Interruption::Permanent(mut failure)) = interruption;
        failure.message.insert_str(0, &self.prefix);
        if is_permanent && !std::mem::replace(&mut self.has_failed, true) {
            self.working_feeds.fetch_sub(1, Ordering::Relaxed);
        }
        if !self.follows || self.working_feeds.load(Ordering::Relaxed) == 0 {
            return Err(failure);
        }
        if self.last_warning.as_ref() != Some(&failure.message) {
            self.app.out.warn(&format!("warning: {}. Trying again until it works.", failure.message));
            self.last_warning = Some(failure.message);
        }
        tokio::time::sleep(if is_permanent { FAILURE_PAUSE } else { OUTAGE_PAUSE }).await;
        Ok(())
    }
}
