//! Writes a recovery into an empty store: the backup, the proven events, the secrets, and the event that records the
//! restore.

use super::{ChosenSecrets, Recovery, timelines::start_of};
use crate::{
    backup::{Additions, BackupError, FIRST_TIMELINE, Place, ProgressCallback, Timeline, restore_file},
    left_out::Repetition,
};
use charter_commands::{Command, Context, Limits, RecordRestore, RevokeAgent, decide};
use charter_events::{
    Actor, BackupRestored, CommandId, CommandMeta, Event, Hash, Head, StoredEvent, Timestamp, Via,
};
use charter_policy::{Caller, Policy};
use charter_store::{Chain, Store, restored};
use std::io::{Read, Seek};
use uuid::Uuid;

/// The events that a restore adds to the restored log. They exist before the store is written, so that a timeline can
/// name the first of them.
#[derive(Debug, Clone)]
pub struct RestoreRecord {
    events: Vec<StoredEvent>,
    pub first_hash: Hash,
    /// The policy after these events.
    pub policy: Policy,
    /// Whether the store is marked as a copy, because it does not replace its installation.
    pub is_copy: bool,
}

impl RestoreRecord {
    /// Adds commands that repeat what abandoned commands took away. They are written together with the log, so no
    /// interruption leaves a store without them.
    ///
    /// # Errors
    /// [`BackupError::Record`].
    pub fn repeat(&mut self, repetition: &Repetition, restored: Head) -> Result<(), BackupError> {
        let last = self.events.last().ok_or_else(|| BackupError::Record("it has no event".to_owned()))?;
        let now = last.recorded_at;
        let mut chain =
            Chain::new(Head { offset: last.offset, hash: last.hash, recorded_at: now, ..restored });
        let reason = format!(
            "The events after {} that a restore abandoned had taken this access away",
            restored.offset
        );
        for events in &repetition.commands {
            let meta = CommandMeta {
                command_id: CommandId::new(Uuid::now_v7()),
                actor: Actor::System,
                via: Via::Cli,
                request_id: None,
                reason: Some(reason.clone()),
            };
            self.events.extend(recorded(&mut chain, &mut self.policy, &meta, events, now)?);
        }
        Ok(())
    }
}

fn recorded(
    chain: &mut Chain,
    policy: &mut Policy,
    meta: &CommandMeta,
    events: &[Event],
    now: Timestamp,
) -> Result<Vec<StoredEvent>, BackupError> {
    let stored = chain.extend(meta, events, now, &mut Uuid::now_v7);
    let stored = stored.map_err(|error| BackupError::Record(error.to_string()))?;
    for event in &stored {
        crate::replay::apply(policy, event).map_err(|failure| BackupError::Record(failure.why))?;
    }
    Ok(stored)
}

impl Recovery {
    /// # Errors
    /// [`BackupError::Record`].
    pub fn record(
        &self,
        secrets: &ChosenSecrets,
        reason: Option<&str>,
        now: Timestamp,
    ) -> Result<RestoreRecord, BackupError> {
        let restored = BackupRestored {
            head: self.head.offset,
            hash: self.head.hash,
            digest: self.backup().contents.digest,
            complete: self.is_complete,
        };
        let mut commands =
            vec![Command::from(RecordRestore { restored, keeps_agents: secrets.keeps_agents })];
        commands
            .extend(secrets.ended_agents.iter().map(|&agent| RevokeAgent { agent, remove: false }.into()));

        let now = now.max(self.head.recorded_at);
        let limits = Limits::default();
        let mut ids = Uuid::now_v7;
        let mut policy = self.policy.clone();
        let mut chain = Chain::new(self.head);
        let mut events = Vec::new();
        for command in commands {
            let mut context = Context::new(&Caller::System, now, &mut ids, &limits);
            let decided = decide(&policy, &command, &mut context)
                .map_err(|refusal| BackupError::Record(refusal.detail))?;
            if decided.events.is_empty() {
                continue;
            }
            let meta = CommandMeta {
                command_id: CommandId::new(Uuid::now_v7()),
                actor: Caller::System.attribution(&policy),
                via: Via::Cli,
                request_id: None,
                reason: reason.map(str::to_owned),
            };
            events.extend(recorded(&mut chain, &mut policy, &meta, &decided.events, now)?);
        }
        let first = events.first().ok_or_else(|| BackupError::Record("it has no event".to_owned()))?;
        Ok(RestoreRecord { first_hash: first.hash, events, policy, is_copy: false })
    }

    /// Writes everything in one transaction, and returns the store's new head. `backup_file` is read again.
    ///
    /// # Errors
    /// [`BackupError::NotEmpty`], [`BackupError::Changed`], and the errors of the store. Nothing is written then.
    pub async fn restore(
        &self,
        store: &dyn Store,
        backup_file: &mut (impl Read + Seek + Send),
        secrets: &ChosenSecrets,
        record: &RestoreRecord,
        progress: ProgressCallback<'_>,
    ) -> Result<Head, BackupError> {
        let mut events = self.events().chain(record.events.iter().cloned().map(Ok));
        let mut writes = secrets.writes.clone();
        if let Some(first) = record.events.first() {
            let command = first.command.command_id.as_uuid();
            writes.extend(self.records_until().map(|time| restored::note_records_until(command, time)));
            writes.extend(record.is_copy.then(|| restored::mark_as_copy(first.recorded_at)));
        }
        let additions = Additions {
            events: &mut events,
            secrets: &writes,
            users_with_key: &secrets.users_with_key,
            cursor_key: secrets.cursor_key.clone(),
        };
        restore_file(store, backup_file, self.backup(), additions, progress).await
    }
}

/// Records that the history continues with the event `first_hash`, unless the place says so already. Returns the
/// timeline.
///
/// # Errors
/// If the place can't be read or written.
pub async fn record_timeline(
    place: &Place,
    recovery: &Recovery,
    first_hash: Hash,
    now: Timestamp,
) -> Result<Timeline, BackupError> {
    let timelines = place.installation(recovery.head.log_id).await?.timelines;
    let mut parent = FIRST_TIMELINE;
    for timeline in timelines.all() {
        if timeline.first_hash == first_hash {
            return Ok(*timeline);
        }
        if recovery.has(start_of(timeline))? {
            parent = parent.max(timeline.number);
        }
    }
    place.record_timeline(parent, recovery.head, first_hash, recovery.is_deliberate, now).await
}
