//! Folds events into a policy: verifies, decodes and applies each one, and publishes a policy only at the end of a
//! command. Ensures that no event is skipped. Must not know where events come from.

use crate::{error::StoppedError, freshness::RecentHashes};
use charter_events::{Event, EventMeta, Hash, Head, Offset, StoredEvent};
use charter_policy::Policy;
use charter_store::{Fault, FaultKind, chain::Verifier, error_chain};

/// A policy that is kept up to date from a log.
pub(crate) struct Fold {
    /// Includes all applied events, also those of an unfinished command.
    policy: Policy,
    verifier: Verifier,
    known: RecentHashes,
}

/// The result of applying events.
#[derive(Default)]
pub(crate) struct Applied {
    /// The newest state in which all commands are complete, if there is a new one.
    pub(crate) publish: Option<(Policy, Head)>,
    /// The indexes of the applied events.
    pub(crate) indexes: Vec<usize>,
    /// Set if there is a gap: the events after this offset are missing.
    pub(crate) missing_after: Option<Offset>,
    /// Why no further event can be applied.
    pub(crate) stopped: Option<StoppedError>,
    /// How many of the events belong to complete commands.
    complete: usize,
}

/// A verified and decoded event.
struct DecodedEvent {
    index: usize,
    meta: EventMeta,
    event: Event,
    head: Head,
    ends_command: bool,
}

impl Fold {
    /// Starts from a policy and its head, which must be the end of a command.
    pub(crate) fn new(policy: Policy, head: Head) -> Self {
        Self { policy, verifier: Verifier::between_commands(head), known: RecentHashes::new(head) }
    }

    /// Returns the head after the last applied event.
    pub(crate) const fn head(&self) -> Head {
        self.verifier.head()
    }

    /// Returns the hash of the event at an offset, if it was applied recently.
    pub(crate) fn recent_hash(&self, offset: Offset) -> Option<Hash> {
        self.known.hash(offset)
    }

    /// Applies events in order, and ignores those that were already applied. If an event can't be applied, the complete
    /// commands before it still are, because one of them may be a revocation. The result then has `stopped` set, and
    /// the caller decides whether the follower stops.
    pub(crate) fn feed(&mut self, events: &[StoredEvent]) -> Applied {
        let before = (self.policy.clone(), self.verifier.clone());
        let applied = self.try_feed(events);
        if applied.stopped.is_none() {
            return applied;
        }
        (self.policy, self.verifier) = before;
        self.known.truncate(self.verifier.head().offset);
        let complete = self.try_feed(events.get(..applied.complete).unwrap_or_default());
        Applied { stopped: applied.stopped, ..complete }
    }

    fn try_feed(&mut self, events: &[StoredEvent]) -> Applied {
        let mut applied = Applied::default();
        let decoded = self.decode(events, &mut applied);
        let complete = decoded.iter().rposition(|decoded| decoded.ends_command);
        for (number, DecodedEvent { index, meta, event, head, ends_command }) in decoded.iter().enumerate() {
            if let Err(error) = self.policy.apply(meta, event) {
                applied.stopped =
                    Some(StoppedError::Inconsistent { offset: meta.offset, what: error_chain(&error) });
                break;
            }
            applied.indexes.push(*index);
            if *ends_command {
                applied.complete = index.saturating_add(1);
            }
            if Some(number) == complete {
                applied.publish = Some((self.policy.clone(), *head));
            }
        }
        applied
    }

    /// Verifies and decodes events, up to the first that fails.
    fn decode(&mut self, events: &[StoredEvent], applied: &mut Applied) -> Vec<DecodedEvent> {
        let mut decoded = Vec::with_capacity(events.len());
        for (index, stored) in events.iter().enumerate() {
            let at = self.verifier.head();
            if stored.offset <= at.offset {
                if self.known.hash(stored.offset).is_some_and(|known| known != stored.hash) {
                    applied.stopped = Some(StoppedError::Fork { offset: stored.offset });
                    break;
                }
                continue;
            }
            if at.offset.plus(1) != Some(stored.offset) {
                applied.missing_after = Some(at.offset);
                break;
            }
            let result = self.verifier.next(stored).map_err(stopped_error).and_then(|head| {
                let event = stored.decode().map_err(|error| StoppedError::UnknownEvent {
                    offset: stored.offset,
                    what: error_chain(&error),
                })?;
                Ok(DecodedEvent {
                    index,
                    meta: stored.meta(),
                    event,
                    head,
                    ends_command: stored.ends_command(),
                })
            });
            match result {
                Ok(next) => {
                    self.known.push(next.head);
                    decoded.push(next);
                }
                Err(stopped) => {
                    applied.stopped = Some(stopped);
                    break;
                }
            }
        }
        decoded
    }
}

fn stopped_error(fault: Fault) -> StoppedError {
    match fault {
        // It links to another predecessor than ours: there are two histories.
        Fault { offset, what: FaultKind::BrokenLink } => StoppedError::Fork { offset },
        Fault { offset, what } => StoppedError::Damaged { offset, what: what.to_string() },
    }
}
