//! How the program explains itself: the overview of its verbs, and what to type instead of a mistake. Must not know
//! what the verbs do.

use crate::{
    cli::Cli,
    verb_groups::{FIRST, HEADINGS},
};
use charter_events::Pattern;
use clap::{
    Arg, ArgAction, ArgMatches, Command, CommandFactory, Error,
    builder::StyledStr,
    error::{ContextKind, ContextValue, ErrorKind},
};

/// What other programs call these verbs. The names are accepted where no other verb has them, and not shown.
const OTHER_NAMES: [(&str, &[&str]); 7] = [
    ("ls", &["list"]),
    ("get", &["show"]),
    ("create", &["add", "new"]),
    ("edit", &["update"]),
    ("mv", &["move"]),
    ("rm", &["delete", "remove"]),
    ("revoke", &["rm", "delete"]),
];

/// What to use instead of verbs that do not exist.
const NO_VERBS: [(&str, &[&str], &str); 2] = [
    (
        "charter grant",
        &["create", "add", "new", "give", "issue"],
        "`charter grant allow` and `charter grant deny` create grants",
    ),
    (
        "charter catalog",
        &["edit"],
        "`charter catalog apply` deprecates each permission that the file no longer has",
    ),
];

/// The verbs that take `-p` for each permission.
const WITH_PERMISSIONS: [&str; 3] = ["charter grant allow", "charter grant deny", "charter role create"];

/// Returns the command line as people use it: with the overview, other names of verbs, and `--yes` everywhere.
pub(crate) fn command() -> Command {
    let command = Cli::command();
    let overview = overview(&command);
    let yes = Arg::new("yes").short('y').long("yes").action(ArgAction::SetTrue);
    with_other_names(command)
        .help_template(overview)
        // Verbs that ask for confirmation show the flag. The others accept it, so that scripts can always add it.
        .arg(yes.global(true).hide(true).help("Don't ask for confirmation"))
}

/// Lists the verbs by group.
fn overview(command: &Command) -> StyledStr {
    let header = command.get_styles().get_header();
    let literal = command.get_styles().get_literal();
    let width = command.get_subcommands().map(|verb| verb.get_name().len()).max().unwrap_or(0);
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (group, heading) in (FIRST..).zip(HEADINGS) {
        text.push_str(&format!("\n{header}{heading}:{header:#}\n"));
        for verb in command.get_subcommands().filter(|verb| verb.get_display_order() == group) {
            let about = verb.get_about().map(ToString::to_string).unwrap_or_default();
            text.push_str(&format!("  {literal}{:width$}{literal:#}  {about}\n", verb.get_name()));
        }
    }
    text.push_str(&format!("\n{header}Global options:{header:#}\n{{options}}{{after-help}}"));
    text.into()
}

fn with_other_names(command: Command) -> Command {
    let names = command
        .get_subcommands()
        .flat_map(|verb| [verb.get_name()].into_iter().chain(verb.get_all_aliases()));
    let taken: Vec<String> = names.map(str::to_owned).collect();
    command.mut_subcommands(|verb| {
        let others =
            OTHER_NAMES.iter().filter(|(name, _)| *name == verb.get_name()).flat_map(|(_, others)| *others);
        // Beside `rm`, the words for deleting don't mean `revoke`.
        let is_overshadowed = verb.get_name() == "revoke" && taken.iter().any(|name| name == "rm");
        let free: Vec<&'static str> = others
            .copied()
            .filter(|other| !is_overshadowed && !taken.iter().any(|name| name == other))
            .collect();
        with_other_names(verb.aliases(free))
    })
}

/// Parses the arguments of this run. If they are wrong, or ask for help, prints that and ends the program.
pub(crate) fn parse(arguments: Command) -> ArgMatches {
    arguments.try_get_matches().unwrap_or_else(|error| match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => error.exit(),
        _ => {
            // A usage line shows what was given. What a variable gives would look as if it were required.
            let typed = hide_variables(command()).try_get_matches().err();
            with_tips(typed.unwrap_or(error)).exit()
        }
    })
}

fn hide_variables(command: Command) -> Command {
    command.mut_args(|arg| arg.env(None::<&str>)).mut_subcommands(hide_variables)
}

/// Adds what to type instead.
fn with_tips(mut error: Error) -> Error {
    let text = |kind| match error.get(kind) {
        Some(ContextValue::String(text)) => text.clone(),
        Some(ContextValue::StyledStr(text)) => text.to_string(),
        _ => String::new(),
    };
    let usage = text(ContextKind::Usage);
    let argument = text(ContextKind::InvalidArg);
    let verb = text(ContextKind::InvalidSubcommand);
    let tip = match error.kind() {
        ErrorKind::InvalidSubcommand => NO_VERBS
            .iter()
            .find(|(path, names, _)| is_usage_of(&usage, path) && names.contains(&verb.as_str()))
            .map(|(_, _, tip)| *tip),
        ErrorKind::UnknownArgument => {
            let takes_permissions = WITH_PERMISSIONS.iter().any(|path| is_usage_of(&usage, path));
            let is_permission = argument.contains('.') && argument.parse::<Pattern>().is_ok();
            (takes_permissions && is_permission).then_some("repeat `-p` for each permission")
        }
        _ => return error,
    };
    if let Some(tip) = tip {
        error.remove(ContextKind::SuggestedSubcommand);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    } else if argument.starts_with("--") {
        // The tip to pass it as a value is of no use for a mistyped flag.
        error.remove(ContextKind::Suggested);
    }
    error
}

fn is_usage_of(usage: &str, path: &str) -> bool {
    usage.split_once(path).is_some_and(|(_, rest)| !rest.starts_with('-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_verb_is_in_one_group_of_the_overview() {
        let command = Cli::command();
        for verb in command.get_subcommands() {
            let group = verb.get_display_order().checked_sub(FIRST).and_then(|group| HEADINGS.get(group));
            assert!(group.is_some(), "`{}` names no group: add `display_order = …`", verb.get_name());
        }
        let text = overview(&command).to_string();
        for line in text.lines() {
            assert!(line.chars().count() <= 80, "too long for a terminal: {line}");
        }
    }

    #[test]
    fn command_with_several_arguments_has_an_example() {
        fn visit(command: &Command, path: &str) {
            for verb in command.get_subcommands() {
                let path = format!("{path} {}", verb.get_name());
                let required = verb.get_arguments().filter(|arg| arg.is_required_set()).count();
                if verb.get_positionals().count().max(required) > 1 {
                    let example = verb.get_after_help().map(ToString::to_string).unwrap_or_default();
                    assert!(example.contains(&format!("  {path} ")), "`{path}` has no example");
                }
                visit(verb, &path);
            }
        }
        visit(&Cli::command(), "charter");
    }

    #[test]
    fn mistakes_get_tips() {
        let explain = |line: &str| {
            let error = hide_variables(command()).try_get_matches_from(line.split(' ')).unwrap_err();
            with_tips(error).to_string()
        };
        for (line, tip) in [
            ("charter grant create", "`charter grant allow` and `charter grant deny`"),
            ("charter catalog edit minecraft", "`charter catalog apply` deprecates"),
            ("charter grant allow bob -p a.b.c a.b.d", "repeat `-p`"),
            ("charter grant allow bob -p a.b.c,a.b.d", "repeat `-p`"),
            ("charter role create ops -p a.*,a.b.d", "repeat `-p`"),
            ("charter object mv server:s1", "--top"),
            ("charter check bob server:s1 a.b.c", "USER PERMISSION OBJECT"),
            ("charter chek bob a.b.c", "'check'"),
        ] {
            assert!(explain(line).contains(tip), "{line}: {}", explain(line));
        }
        assert!(!explain("charter user suspend bob --nothing").contains("as a value"));
    }

    #[test]
    fn verbs_have_their_usual_names_too() {
        for line in [
            "charter user list",
            "charter user show bob",
            "charter user delete bob -y",
            "charter user suspend bob --yes",
            "charter group delete ops",
            "charter group remove ops bob",
            "charter grant rm 7",
            "charter object move server:s1 --top",
            "charter --yes token revoke 7",
        ] {
            assert!(command().try_get_matches_from(line.split(' ')).is_ok(), "{line}");
        }
    }
}
