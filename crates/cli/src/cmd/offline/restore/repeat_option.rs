//! The value of `--repeat`: which of the abandoned commands that took access away are repeated.

use crate::exit::{Failure, Outcome};
use charter_events::Offset;
use charter_replay_tools::{left_out::LeftOutCommand, roll_forward::Judgements};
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
