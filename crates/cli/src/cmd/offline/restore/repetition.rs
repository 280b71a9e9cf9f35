//! Lets the operator choose which abandoned commands are repeated, among those that took access away. There is no
//! default, because such a command may be a suspension that must last, or the very mistake that the restore undoes.

use super::{
    args::Args,
    lists::{LINES_MAX, listing},
    questions,
    report::abandoned::{AbandonedCommand, describe},
};
use crate::{
    app::App,
    exit::{Failure, Outcome},
    prompts::line_from_stdin,
};
use charter_events::Offset;
use charter_replay_tools::{
    left_out::LeftOutCommand,
    roll_forward::{Judgements, Recovery},
};
use std::str::FromStr;

#[derive(Debug, Clone)]
pub(crate) enum Repeat {
    All,
    /// The offset of each command's first event.
    Only(Vec<Offset>),
}

impl FromStr for Repeat {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, &'static str> {
        let offset = |number: &str| number.trim().parse().ok().and_then(Offset::new);
        match text.trim() {
            "all" => Ok(Self::All),
            "none" => Ok(Self::Only(Vec::new())),
            numbers => numbers
                .split(',')
                .map(offset)
                .collect::<Option<_>>()
                .map(Self::Only)
                .ok_or("must be `all`, `none`, or offsets with commas between them"),
        }
    }
}

impl Repeat {
    /// Returns the chosen commands in the order of the log.
    pub(super) fn among<'a>(&self, judgements: &'a Judgements) -> Outcome<Vec<&'a LeftOutCommand>> {
        let mut commands: Vec<_> =
            judgements.abandoned_commands.iter().filter(|it| it.takes_access).collect();
        let Self::Only(offsets) = self else { return Ok(commands) };
        if let Some(other) = offsets.iter().find(|offset| commands.iter().all(|it| it.offset != **offset)) {
            let message = format!(
                "nothing was changed: no abandoned command that took access away begins at offset {other}"
            );
            return Err(Failure::usage(message).hint("`--preview` lists these commands with their offsets"));
        }
        commands.retain(|command| offsets.contains(&command.offset));
        Ok(commands)
    }
}

/// Asks at a terminal. A script that has given no answer stops here, before anything is written.
pub(super) fn ask(app: &App, args: &Args, recovery: &Recovery, judgements: &Judgements) -> Outcome<Repeat> {
    let commands = describe(recovery, judgements);
    let lines: Vec<String> =
        commands.iter().filter(|it| it.takes_access).map(AbandonedCommand::line).collect();
    app.out.warn(&listing("These abandoned commands took access away:", &lines, LINES_MAX));
    if !questions::can_ask(app, args) {
        return Err(Failure::usage("nothing was changed: without these commands, users get access back")
            .hint("`--repeat all` takes that access away again, and `--repeat none` gives it back")
            .hint("to repeat only some of the commands, list their offsets, as in `--repeat 120,124`"));
    }
    app.out.warn(
        "Which of them shall be repeated? Type `all`, `none`, or their offsets with commas between them:",
    );
    let answer = line_from_stdin()?.parse();
    answer.map_err(|why| Failure::error(format!("cancelled, and nothing was changed: the answer {why}")))
}
