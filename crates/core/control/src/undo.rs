//! Undoes a command. Its events are read from the log, and the state before it is replayed. The writer then decides the
//! commands that reverse it.
//!
//! Must not decide whether a command can be undone. The commands do, at the head of the log like for everything else.

use crate::{control::ControlPlane, replays::AsOfError};
use charter_commands::{Code, NotUndoable, UNDO_EVENTS_MAX, Undo};
use charter_engine::{CommandError, Receipt, Request, RequestMeta};
use charter_events::{Actor, CorePermission, DecodeError, Event, Offset, Scope, StoredEvent};
use charter_policy::{AccessControl, AccessError, Caller, Policy};
use charter_store::{READ_EVENTS_MAX, StoreError, as_of::AsOf};

/// How many events may follow a command that is undone. All of them are read, to find what was changed again since.
const LATER_EVENTS_MAX: u64 = 1_000_000;
/// How often an undo is tried again if the log grew between reading it and a decision without the writer.
const ATTEMPTS_MAX: usize = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UndoneCommand {
    /// The first event of the command that was undone.
    pub first: Offset,
    /// The last event of the command that was undone.
    pub last: Offset,
    /// The command that undid it.
    pub receipt: Receipt,
}

struct LoggedCommand {
    first: Offset,
    actor: Actor,
    events: Vec<Event>,
}

/// What remains of a command after its undo.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeftByUndo {
    /// How many eligibilities the command withdrew. An undo never restores an eligibility.
    pub withdrawn_eligibilities: usize,
    /// The events that the undo skips, because of what has happened since.
    pub skipped: Option<NotUndoable>,
}

/// Why a command was not undone. Nothing was appended.
#[derive(Debug, thiserror::Error)]
pub enum UndoError {
    /// The caller may not read what happened.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The event does not exist, or the state before it is not available.
    #[error(transparent)]
    Past(#[from] AsOfError),
    /// The command has more events than can be undone at once.
    #[error("this change has {events} events, and at most {UNDO_EVENTS_MAX} can be undone at once")]
    TooLarge {
        /// How many events it has.
        events: u32,
    },
    /// Too many events followed the command.
    #[error(
        "this change is too old to undo: {events} events followed it, and the limit is {LATER_EVENTS_MAX}"
    )]
    TooLongAgo { events: u64 },
    /// One of the events can't be undone, or nothing is left to undo.
    #[error(transparent)]
    NotUndoable(#[from] NotUndoable),
    /// A command that reverses the events was refused, or no command is accepted now.
    #[error(transparent)]
    Command(#[from] CommandError),
    /// This build can't read one of the events.
    #[error("the event at offset {offset} can't be read")]
    Unreadable {
        offset: Offset,
        #[source]
        source: DecodeError,
    },
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl ControlPlane {
    /// Undoes the command that an event is part of, by the commands that reverse it. Every guard applies to each of
    /// them, and either all are carried out or none.
    ///
    /// # Errors
    /// [`UndoError`].
    pub async fn undo(
        &self,
        caller: Caller,
        offset: Offset,
        meta: RequestMeta,
    ) -> Result<UndoneCommand, UndoError> {
        self.require_undo_permission(&caller)?;
        let LoggedCommand { first, actor, events } = self.command_at(offset).await?;
        let mut undo = Undo::of(&self.state_before(first).await?, first, &actor, &events)?;
        let mut attempts = 1;
        loop {
            self.observe_new_events(&mut undo).await?;
            match self.undo_once(&caller, &undo, meta.clone()).await {
                Err(UndoError::Command(CommandError::Refused(refusal)))
                    if refusal.code == Code::Stale && attempts < ATTEMPTS_MAX =>
                {
                    attempts = attempts.saturating_add(1);
                }
                result => return result,
            }
        }
    }

    /// Returns what an undo of this offset would leave as it is.
    ///
    /// # Errors
    /// [`UndoError`], if the caller may not undo commands or the events can't be read.
    pub async fn left_by_undo(&self, caller: &Caller, offset: Offset) -> Result<LeftByUndo, UndoError> {
        self.require_undo_permission(caller)?;
        let LoggedCommand { first, actor, events } = self.command_at(offset).await?;
        let mut undo = Undo::of(&self.state_before(first).await?, first, &actor, &events)?;
        self.observe_new_events(&mut undo).await?;
        let withdrawals = events.iter().filter(|event| matches!(event, Event::EligibilityWithdrawn(_)));
        Ok(LeftByUndo {
            withdrawn_eligibilities: withdrawals.count(),
            skipped: undo.skipped_events(&self.policy(), self.now()),
        })
    }

    async fn undo_once(
        &self,
        caller: &Caller,
        undo: &Undo,
        meta: RequestMeta,
    ) -> Result<UndoneCommand, UndoError> {
        match self.submit(Request::new(caller.clone(), undo.clone().into(), meta)).await {
            Ok(receipt) => Ok(UndoneCommand { first: undo.first(), last: undo.last(), receipt }),
            Err(CommandError::Refused(refusal)) if refusal.code == Code::NotUndoable => {
                // Decided again, because a refusal can't hold the events that prevent the undo.
                let mut undo = undo.clone();
                self.observe_new_events(&mut undo).await?;
                match undo.commands(&self.policy(), self.now()) {
                    Err(not) => Err(not.into()),
                    Ok(_) => Err(CommandError::Refused(refusal).into()),
                }
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Passes to an undo what happened since the last call, up to the head of the log as it is read. The writer passes
    /// what comes later.
    async fn observe_new_events(&self, undo: &mut Undo) -> Result<(), UndoError> {
        let events = self.head().offset.get().saturating_sub(undo.last().get());
        if events > LATER_EVENTS_MAX {
            return Err(UndoError::TooLongAgo { events });
        }
        loop {
            let page = self.inner.store.read(undo.last_observed(), READ_EVENTS_MAX).await?;
            let seen = undo.last_observed();
            undo.observe_stored(&page)
                .map_err(|(offset, source)| UndoError::Unreadable { offset, source })?;
            if undo.last_observed() == seen {
                return Ok(());
            }
        }
    }

    /// Requires the permission to read the history, because the caller learns what the undone command did. It is
    /// checked before the log is read, so that a refusal reveals nothing of the log.
    fn require_undo_permission(&self, caller: &Caller) -> Result<(), UndoError> {
        Ok(self.policy().at(self.now()).require(caller, CorePermission::AuditRead.key(), Scope::Global)?)
    }

    /// Returns the command that the event is part of.
    async fn command_at(&self, offset: Offset) -> Result<LoggedCommand, UndoError> {
        let requested = AsOf::Offset(offset);
        if offset > self.head().offset {
            let _ = self.sync().await;
        }
        let head = self.head().offset;
        if offset > head {
            return Err(AsOfError::BeyondHead { requested, head }.into());
        }
        let Some(before) = offset.get().checked_sub(1).and_then(Offset::new) else {
            return Err(AsOfError::BeforeFirstEvent { requested }.into());
        };
        let missing = || AsOfError::BeyondHead { requested, head };
        let event = self.inner.store.read(before, 1).await?.into_iter().next().ok_or_else(missing)?;
        let size = usize::try_from(event.command_size).unwrap_or(usize::MAX);
        if size > UNDO_EVENTS_MAX {
            return Err(UndoError::TooLarge { events: event.command_size });
        }
        let start = before.get().saturating_sub(u64::from(event.command_index));
        let mut after = Offset::new(start).unwrap_or(Offset::ZERO);
        let first = after.plus(1).unwrap_or(Offset::MAX);
        let mut events = Vec::with_capacity(size);
        while events.len() < size {
            let rest = size.saturating_sub(events.len()).min(READ_EVENTS_MAX);
            let page = self.inner.store.read(after, rest).await?;
            after = page.last().ok_or_else(missing)?.offset;
            for stored in &page {
                events.push(decode(stored)?);
            }
        }
        Ok(LoggedCommand { first, actor: event.command.actor, events })
    }

    /// Returns the state just before a command.
    async fn state_before(&self, first: Offset) -> Result<Policy, UndoError> {
        match first.get().checked_sub(1).and_then(Offset::new) {
            None | Some(Offset::ZERO) => Ok(Policy::new()),
            Some(before) => Ok((*self.as_of(AsOf::Offset(before)).await?.policy).clone()),
        }
    }
}

fn decode(stored: &StoredEvent) -> Result<Event, UndoError> {
    stored.decode().map_err(|source| UndoError::Unreadable { offset: stored.offset, source })
}
