//! The paragraphs of the report about the commands that `--until` abandons.

use super::Report;
use crate::cmd::{
    offline::restore::{
        abandoned_commands::{AbandonedCommand, describe},
        lists::{LINES_MAX, listing, paragraph},
    },
    shared::values::counted,
};
use std::collections::BTreeMap;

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
