//! Lists the commands that `--until` abandons, beginning with the commands that took access away.

use super::Report;
use crate::cmd::{
    offline::restore::lists::{FEW_LINES, LINES_MAX, listing},
    shared::values::counted,
};
use charter_events::{Offset, Timestamp};
use charter_replay_tools::left_out::Words;
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Serialize)]
pub(super) struct AbandonedCommand {
    /// The offset of its first event.
    offset: Offset,
    recorded_at: Timestamp,
    actor: String,
    reason: Option<String>,
    takes_access: bool,
    /// A sentence for each of its events.
    events: Vec<String>,
}

impl Report<'_> {
    pub(super) fn abandoned_commands(&self) -> Vec<AbandonedCommand> {
        let left_out = &self.plan.recovery.remainder.left_out;
        let usernames = self.usernames();
        let mut words = Words::new(&self.plan.recovery.policy, &usernames);
        let sentences: Vec<String> = left_out.iter().map(|event| words.describe(event)).collect();
        let mut commands = Vec::new();
        for command in &self.plan.judgements.abandoned_commands {
            let Some(first) = left_out.get(command.events.start) else { continue };
            commands.push(AbandonedCommand {
                offset: first.offset,
                recorded_at: first.recorded_at,
                actor: words.actor(&first.command.actor),
                reason: first.command.reason.clone(),
                takes_access: command.takes_access,
                events: sentences.get(command.events.clone()).unwrap_or_default().to_vec(),
            });
        }
        commands.sort_by_key(|command| !command.takes_access);
        commands
    }
}

pub(super) fn paragraphs(commands: &[AbandonedCommand]) -> Vec<String> {
    let (taking, others): (Vec<_>, Vec<_>) = commands.iter().partition(|command| command.takes_access);
    let mut paragraphs = Vec::new();
    if !taking.is_empty() {
        let lines: Vec<String> =
            taking.iter().map(|it| format!("{} by {}: {}", it.offset, it.actor, it.summary())).collect();
        let heading = "These abandoned commands took access away, which is back until you repeat them:";
        paragraphs.push(listing(heading, &lines, LINES_MAX));
    }
    let mut by_actor: BTreeMap<&str, Vec<&AbandonedCommand>> = BTreeMap::new();
    for command in others {
        by_actor.entry(&command.actor).or_default().push(command);
    }
    let of_actor = |(actor, commands): (&str, Vec<&AbandonedCommand>)| {
        Some(format!(
            "{} by {actor}, beginning with: {}",
            counted(commands.len(), "command"),
            commands.first()?.summary()
        ))
    };
    let lines: Vec<String> = by_actor.into_iter().filter_map(of_actor).collect();
    if !lines.is_empty() {
        paragraphs.push(listing(
            "These commands are abandoned, and took no access to a remaining object away:",
            &lines,
            LINES_MAX,
        ));
    }
    paragraphs
}

impl AbandonedCommand {
    fn summary(&self) -> String {
        let shown: Vec<&str> = self.events.iter().take(FEW_LINES).map(String::as_str).collect();
        match self.events.len() - shown.len() {
            0 => shown.join("; "),
            others => format!("{}; and {} more", shown.join("; "), counted(others, "event")),
        }
    }
}
