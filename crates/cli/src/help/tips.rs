//! Adds to the message about a wrong command line what to type instead.

use super::{guesses, meanings::OPTIONS};
use charter_events::Pattern;
use clap::{
    Command, Error,
    error::{ContextKind, ContextValue, ErrorKind},
};

/// The verbs that take `-p` for each permission.
const WITH_PERMISSIONS: [&str; 3] = ["charter grant allow", "charter grant deny", "charter role create"];

/// `words` are the arguments of the program.
pub(super) fn with_tips(mut error: Error, program: &Command, words: &[&str]) -> Error {
    let text = |kind| match error.get(kind) {
        Some(ContextValue::String(text)) => text.clone(),
        Some(ContextValue::StyledStr(text)) => text.to_string(),
        _ => String::new(),
    };
    let usage = text(ContextKind::Usage);
    let argument = text(ContextKind::InvalidArg);
    let verb = text(ContextKind::InvalidSubcommand);
    let tip = match error.kind() {
        ErrorKind::InvalidSubcommand => guesses::tip(program, words, &verb),
        ErrorKind::UnknownArgument => for_argument(&usage, &argument).map(str::to_owned),
        ErrorKind::MissingRequiredArgument if is_usage_of(&usage, "charter undo") => Some(
            "`charter undo last` undoes your last change, and `charter audit` shows the offsets".to_owned(),
        ),
        _ => return error,
    };
    if let Some(tip) = tip {
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedArg);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
        return error;
    }
    keep_near_names(&mut error, ContextKind::SuggestedSubcommand, &verb);
    keep_near_names(&mut error, ContextKind::SuggestedArg, &argument);
    if argument.starts_with("--") {
        // The tip to pass it as a value is of no use for a mistyped flag.
        error.remove(ContextKind::Suggested);
    }
    error
}

fn for_argument(usage: &str, argument: &str) -> Option<&'static str> {
    let takes_permissions = WITH_PERMISSIONS.iter().any(|path| is_usage_of(usage, path));
    if takes_permissions && argument.contains('.') && argument.parse::<Pattern>().is_ok() {
        return Some("repeat `-p` for each permission");
    }
    if is_usage_of(usage, "charter grant") && !argument.starts_with('-') && takes_permissions {
        return Some("name a role with `--role`, a permission with `-p`, and the object with `--on`");
    }
    OPTIONS.iter().find(|(names, _)| names.split(' ').any(|name| name == argument)).map(|(_, tip)| *tip)
}

/// Drops the parser's suggestions that only happen to share some letters, such as `ceiling` for `explain`.
fn keep_near_names(error: &mut Error, kind: ContextKind, typed: &str) {
    let mut names = match error.remove(kind) {
        Some(ContextValue::String(name)) => vec![name],
        Some(ContextValue::Strings(names)) => names,
        _ => return,
    };
    names.retain(|name| guesses::is_near(typed, name));
    if !names.is_empty() {
        error.insert(kind, ContextValue::Strings(names));
    }
}

fn is_usage_of(usage: &str, path: &str) -> bool {
    usage.split_once(path).is_some_and(|(_, rest)| !rest.starts_with('-'))
}

#[cfg(test)]
mod tests {
    use super::super::{command, hide_variables, meanings::MEANINGS, presented};
    use super::*;

    fn message(line: &str) -> String {
        let program = hide_variables(presented(command()));
        let words: Vec<&str> = line.split(' ').collect();
        let error = program.clone().try_get_matches_from([&["charter"], &words[..]].concat()).unwrap_err();
        with_tips(error, &program, &words).to_string()
    }

    #[test]
    fn guessed_command_leads_to_the_right_command() {
        for (line, tip) in [
            ("explain bob a.b.c", "`charter why "),
            ("permissions bob", "`charter what "),
            ("logs --user bob", "`charter audit`"),
            ("status", "`charter account whoami`"),
            ("user ls --json", "`-o json`"),
            ("role assign reader bob", "`charter grant allow "),
            ("grant bob a.b.c doc:plan", "`charter grant allow "),
            ("user disable bob", "`charter user suspend "),
            ("list users", "`charter user ls`"),
            ("undo", "`charter undo last`"),
            ("-q create team ops", "`charter group create`"),
            ("delete-user bob", "`charter user rm`"),
            ("backup --offline", "`charter system backup`:"),
            ("backups", "`charter system backup ls`"),
            ("users", "`charter user ls`"),
            ("list permissions", "`charter application permission ls`"),
            ("user describe bob", "`charter user show`"),
            ("user permissions bob", "`charter what "),
            ("suspend bob", "`charter user suspend`"),
            ("list", "`charter user ls`"),
            ("create grant", "`charter grant allow` and `charter grant deny`"),
            ("group add-member ops bob", "`charter group add "),
            ("request deny 7", "`charter request decline`"),
            ("user rm bob --force", "`--yes`"),
            ("grant create", "`charter grant allow` and `charter grant deny`"),
            ("application catalog edit minecraft", "`charter application catalog apply` deprecates"),
            ("grant allow bob -p a.b.c a.b.d", "repeat `-p`"),
            ("grant allow bob -p a.b.c,a.b.d", "repeat `-p`"),
            ("role create ops -p a.*,a.b.d", "repeat `-p`"),
            ("object mv server:s1", "--top"),
            ("check bob server:s1 a.b.c", "comes before the object"),
            ("history", "`charter audit`"),
            ("share", "`charter grant allow"),
            ("chek bob a.b.c", "'check'"),
            ("grant alow bob", "'allow'"),
            ("user ls --prevew", "'--preview'"),
        ] {
            assert!(message(line).contains(tip), "{line}: {}", message(line));
        }
    }

    #[test]
    fn distant_spelling_is_not_suggested() {
        for line in ["explore", "statue", "user ls --lesson", "user suspend bob --nothing"] {
            assert!(!message(line).contains("tip:"), "{line}: {}", message(line));
        }
    }

    #[test]
    fn each_tip_names_only_commands_and_options_that_exist() {
        let program = presented(command());
        for line in MEANINGS.iter().flat_map(|meaning| meaning.tip.split("`charter ").skip(1)) {
            let mut place = &program;
            for word in line.split('`').next().unwrap().split(' ') {
                if let Some(long) = word.strip_prefix("--") {
                    assert!(place.get_arguments().any(|arg| arg.get_long() == Some(long)), "{line}");
                } else if place.has_subcommands() {
                    place = place.find_subcommand(word).unwrap_or_else(|| panic!("{line}"));
                }
            }
        }
    }
}
