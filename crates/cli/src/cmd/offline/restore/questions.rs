//! Asks an operator at a terminal for the choices that a script makes with options.

use super::args::Args;
use crate::{
    app::App,
    cmd::shared::names::parse_username,
    exit::{Failure, Outcome},
    prompts::{is_at_terminal, line_from_stdin},
};
use charter_replay_tools::roll_forward::Kept;

/// Whether there is someone to ask. A preview and a trial decide nothing, and so ask nothing.
pub(super) fn can_ask(app: &App, args: &Args) -> bool {
    is_at_terminal() && !app.is_preview() && args.trial.is_none()
}

/// Asks what the restore is for, unless the options say so.
pub(super) fn complete_args(app: &App, args: &mut Args, has_key_file: bool) -> Outcome<()> {
    if !can_ask(app, args) {
        return Ok(());
    }
    if !args.take_over {
        let question = "Shall this restore replace the old installation, and stop its servers? Otherwise it makes a copy.";
        args.take_over = agrees(app, question)?;
    }
    if args.kept() != Kept::Nothing || args.admin.is_some() {
        return Ok(());
    }
    if has_key_file {
        args.keep_credentials =
            agrees(app, "Shall passwords and tokens go on working? Say no if a backup has leaked.")?;
    }
    if args.take_over && !args.keep_credentials {
        app.out.warn("Which user shall be an administrator, with a new password?");
        let username = parse_username(line_from_stdin()?.trim());
        args.admin = Some(username.map_err(|why| Failure::usage(format!("nothing was changed: {why}")))?);
    }
    Ok(())
}

/// There is no default answer, because either answer can lose something.
pub(super) fn agrees(app: &App, question: &str) -> Outcome<bool> {
    app.out.warn(&format!("{question} Type `yes` or `no`:"));
    match line_from_stdin()?.trim().to_lowercase().as_str() {
        "yes" | "y" => Ok(true),
        "no" | "n" => Ok(false),
        _ => Err(Failure::error("cancelled, and nothing was changed: the answer must be `yes` or `no`")),
    }
}

/// Returns the item whose number the operator types.
pub(super) fn choose<T>(
    app: &App,
    question: &str,
    items: Vec<T>,
    describe: impl Fn(&T) -> String,
) -> Outcome<T> {
    for (number, item) in (1..).zip(&items) {
        app.out.warn(&format!("  {number}  {}", describe(item)));
    }
    app.out.warn(&format!("{question} Type its number:"));
    let position = line_from_stdin()?.trim().parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    let chosen = position.and_then(|position| items.into_iter().nth(position));
    chosen.ok_or_else(|| {
        Failure::error("cancelled, and nothing was changed: the answer must be one of the numbers")
    })
}
