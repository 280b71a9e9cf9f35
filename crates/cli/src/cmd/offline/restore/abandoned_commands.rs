//! Describes the commands that `--until` abandons, beginning with the commands that took access away.

use super::lists::{FEW_LINES, username};
use crate::cmd::shared::values::counted;
use charter_events::{Namespace, Offset, SealedProfile, Timestamp};
use charter_replay_tools::{
    left_out::Words,
    roll_forward::{Judgements, Recovery},
};
use serde::Serialize;

#[derive(Serialize)]
pub(super) struct AbandonedCommand {
    /// The offset of its first event.
    pub(super) offset: Offset,
    recorded_at: Timestamp,
    pub(super) actor: String,
    reason: Option<String>,
    pub(super) takes_access: bool,
    pub(super) repeated: bool,
    /// A sentence for each of its events.
    events: Vec<String>,
}

pub(super) fn describe(recovery: &Recovery, judgements: &Judgements) -> Vec<AbandonedCommand> {
    let left_out = &recovery.remainder.left_out;
    let usernames = |user, profile: &SealedProfile, integration: Option<&Namespace>| {
        username(recovery, user, profile, integration)
    };
    let mut words = Words::new(&recovery.policy, &usernames);
    let sentences: Vec<String> = left_out.iter().map(|event| words.describe(event)).collect();
    let mut commands = Vec::new();
    for command in &judgements.abandoned_commands {
        let Some(first) = left_out.get(command.events.start) else { continue };
        commands.push(AbandonedCommand {
            offset: first.offset,
            recorded_at: first.recorded_at,
            actor: words.actor(&first.command.actor),
            reason: first.command.reason.clone(),
            takes_access: command.takes_access,
            repeated: false,
            events: sentences.get(command.events.clone()).unwrap_or_default().to_vec(),
        });
    }
    commands.sort_by_key(|command| !command.takes_access);
    commands
}

impl AbandonedCommand {
    pub(super) fn line(&self) -> String {
        format!("{} by {}: {}", self.offset, self.actor, self.summary())
    }

    pub(super) fn summary(&self) -> String {
        let shown: Vec<&str> = self.events.iter().take(FEW_LINES).map(String::as_str).collect();
        match self.events.len() - shown.len() {
            0 => shown.join("; "),
            others => format!("{}; and {} more", shown.join("; "), counted(others, "event")),
        }
    }
}
