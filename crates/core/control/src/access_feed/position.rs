//! A consumer's place in the log: how it is found from a cursor, and which command follows it.

use super::cursor::{ChangeKind, FeedCursor};
use crate::{
    control::ControlPlane,
    feed_resources::{AppliedCommand, FeedError, read_commands},
    replays,
};
use charter_engine::{ClientKey, Folding, State, fold_to};
use charter_events::{Head, Offset};
use charter_store::as_of;
use std::{collections::VecDeque, sync::Arc};

pub(super) struct LogPosition {
    pub(super) state: Arc<State>,
    /// Whether the state descends from a published policy, so that keeping it for other requests takes little memory.
    shares_memory: bool,
    /// The commands after the state that have been read already.
    upcoming: VecDeque<Arc<AppliedCommand>>,
}

impl LogPosition {
    pub(super) const fn published(state: Arc<State>) -> Self {
        Self { state, shares_memory: true, upcoming: VecDeque::new() }
    }

    /// Returns the position of a cursor. If the cursor is within a command, the position is before that command.
    pub(super) async fn of_cursor(
        control: &ControlPlane,
        client: ClientKey,
        cursor: &FeedCursor,
    ) -> Result<Self, FeedError> {
        if cursor.offset > control.version() && !control.sync().await {
            return Err(FeedError::Behind);
        }
        let mut head = head_until(control, cursor.offset).await?;
        if head.offset != cursor.offset || head.hash != cursor.hash {
            return Err(FeedError::HistoryReplaced);
        }
        if cursor.unfinished.is_some_and(|change| change.kind == ChangeKind::Command) {
            let previous = Offset::new(head.offset.get().saturating_sub(1)).unwrap_or(Offset::ZERO);
            head = head_until(control, previous).await?;
        }
        let inner = &control.inner;
        match nearest(control, head.offset) {
            Some(state) if state.head == head => Ok(Self::published(state)),
            Some(state) => {
                let folding = Folding::new((*state.policy).clone(), state.head);
                let _turn = inner.feed_resources.take_turn(client).await?;
                Ok(Self::published(fold_to(inner.store.as_ref(), folding, head).await?))
            }
            None => {
                let state = replays::state(&inner.historical_policies, client, head).await?;
                Ok(Self { state, shares_memory: false, upcoming: VecDeque::new() })
            }
        }
    }

    /// Returns the next command, without passing it. The position must be behind the published head.
    pub(super) async fn next_command(
        &mut self,
        control: &ControlPlane,
    ) -> Result<Arc<AppliedCommand>, FeedError> {
        if self.upcoming.is_empty() {
            let commands = if self.shares_memory {
                control.inner.feed_resources.recent.commands_after(control, &self.state).await?
            } else {
                read_commands(control, &self.state).await?
            };
            self.upcoming = commands.into();
        }
        self.upcoming.front().cloned().ok_or(FeedError::Failed)
    }

    /// Moves past the command that [`Self::next_command`] returned.
    pub(super) fn pass(&mut self, command: &AppliedCommand) {
        self.upcoming.pop_front();
        self.state = Arc::clone(&command.after);
    }

    /// Keeps the state with which the consumer's next request will begin.
    pub(super) fn keep(&self, control: &ControlPlane, unfinished: Option<&AppliedCommand>) {
        if self.shares_memory {
            let state = unfinished.map_or(&self.state, |command| &command.before);
            control.inner.feed_resources.recent.keep(state, control.version());
        }
    }
}

fn nearest(control: &ControlPlane, offset: Offset) -> Option<Arc<State>> {
    let latest = control.state();
    if latest.head.offset <= offset {
        Some(latest)
    } else {
        control.inner.feed_resources.recent.nearest(offset)
    }
}

/// Returns the end of the last published command up to an offset.
async fn head_until(control: &ControlPlane, offset: Offset) -> Result<Head, FeedError> {
    let end = control.head();
    let offset = offset.min(end.offset);
    if let Some(state) = nearest(control, offset).filter(|state| state.head.offset == offset) {
        return Ok(state.head);
    }
    let head = as_of::last_complete_command(control.inner.store.as_ref(), &end, offset).await?;
    head.ok_or(FeedError::HistoryReplaced)
}
