//! Lists the commands that `--until` abandons, beginning with the commands that took access away.

use super::Report;
use crate::cmd::{
    offline::restore::lists::{FEW_LINES, LINES_MAX, listing, paragraph, username},
    shared::values::counted,
};
use charter_events::{Namespace, Offset, SealedProfile, Timestamp};
use charter_replay_tools::{
    left_out::Words,
    roll_forward::{Judgements, Recovery},
};
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Serialize)]
pub(crate) struct AbandonedCommand {
    /// The offset of its first event.
    offset: Offset,
    recorded_at: Timestamp,
    actor: String,
    reason: Option<String>,
    pub(crate) takes_access: bool,
    repeated: bool,
    /// A sentence for each of its events.
    events: Vec<String>,
}

pub(crate) fn describe(recovery: &Recovery, judgements: &Judgements) -> Vec<AbandonedCommand> {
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

impl Report<'_> {
    pub(super) fn abandoned_commands(&self) -> Vec<AbandonedCommand> {
        let mut commands = describe(&self.plan.recovery, &self.plan.judgements);
        for command in &mut commands {
            command.repeated =
                self.plan.repetition.as_ref().is_some_and(|it| it.repeated.contains(&command.offset));
        }
        commands
    }

    pub(super) fn abandoned_paragraphs(&self, commands: &[AbandonedCommand]) -> Vec<String> {
        let of_taking = |heading: &str, repeated: bool| {
            let taking = commands.iter().filter(|it| it.takes_access && it.repeated == repeated);
            let lines: Vec<String> = taking.map(AbandonedCommand::line).collect();
            (!lines.is_empty()).then(|| listing(heading, &lines, LINES_MAX))
        };
        let remaining = self.plan.repetition.as_ref().and_then(|repetition| {
            let heading = "`--repeat` can't take this away safely, so it needs you:";
            paragraph(&self.plan.recovery, heading, &repetition.remaining, LINES_MAX)
        });
        let paragraphs = [
            of_taking(
                "These abandoned commands took access away, which is back until you repeat them:",
                false,
            ),
            of_taking("These abandoned commands took access away, and are repeated:", true),
            remaining,
            of_other_commands(commands),
        ];
        paragraphs.into_iter().flatten().collect()
    }
}

fn of_other_commands(commands: &[AbandonedCommand]) -> Option<String> {
    let mut by_actor: BTreeMap<&str, Vec<&AbandonedCommand>> = BTreeMap::new();
    for command in commands.iter().filter(|command| !command.takes_access) {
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
    let heading = "These commands are abandoned, and took no access to a remaining object away:";
    (!lines.is_empty()).then(|| listing(heading, &lines, LINES_MAX))
}

impl AbandonedCommand {
    pub(crate) fn line(&self) -> String {
        format!("{} by {}: {}", self.offset, self.actor, self.summary())
    }

    fn summary(&self) -> String {
        let shown: Vec<&str> = self.events.iter().take(FEW_LINES).map(String::as_str).collect();
        match self.events.len() - shown.len() {
            0 => shown.join("; "),
            others => format!("{}; and {} more", shown.join("; "), counted(others, "event")),
        }
    }
}
