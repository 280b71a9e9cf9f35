//! Lets the operator choose which abandoned commands are repeated, among those that took access away. There is no
//! default, because such a command may be a suspension that must last, or the very mistake that the restore undoes.

use super::{
    abandoned_commands::{AbandonedCommand, describe},
    args::Args,
    lists::{LINES_MAX, listing},
    questions,
    repeat_option::Repeat,
};
use crate::{
    app::App,
    exit::{Failure, Outcome},
    prompts::line_from_stdin,
};
use charter_replay_tools::roll_forward::{Judgements, Recovery};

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
