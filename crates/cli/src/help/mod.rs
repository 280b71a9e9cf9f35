//! How the program explains itself: the overview of its verbs, and what to type instead of a mistake. Must not know
//! what the verbs do.

mod guesses;
mod meanings;
mod overview;
#[cfg(test)]
mod reference;
mod serve_options;
mod tips;

use crate::cli::Cli;
use clap::{Arg, ArgAction, ArgMatches, Command, CommandFactory, error::ErrorKind};

/// What other programs call these verbs. The names are accepted where no other verb has them, and not shown.
const OTHER_NAMES: [(&str, &[&str]); 7] = [
    ("ls", &["list"]),
    ("show", &["get"]),
    ("create", &["add", "new"]),
    ("edit", &["update"]),
    ("mv", &["move"]),
    ("rm", &["delete", "remove"]),
    ("revoke", &["rm", "delete"]),
];

/// Returns all verbs with their other names and with `--yes` everywhere.
pub(crate) fn command() -> Command {
    let yes = Arg::new("yes").short('y').long("yes").action(ArgAction::SetTrue);
    // Verbs that ask for confirmation show the flag. The others accept it, so that scripts can always add it.
    with_other_names(Cli::command()).arg(yes.global(true).hide(true).help("Don't ask for confirmation"))
}

/// Returns the command line as the help presents it.
pub(crate) fn presented(command: Command) -> Command {
    let command = serve_options::in_sections(command);
    let overview = overview::short(&command);
    command.help_template(overview)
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
    let program = presented(arguments);
    let parsed = if std::env::args_os().skip(1).eq(["help", "--all"]) {
        let everything = overview::complete(&program);
        program.help_template(everything).try_get_matches_from(["charter", "-h"])
    } else {
        program.try_get_matches()
    };
    parsed.unwrap_or_else(|error| match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => error.exit(),
        _ => {
            // A usage line shows what was given. What a variable gives would look as if it were required.
            let program = hide_variables(presented(command()));
            let typed = program.clone().try_get_matches().err();
            let words: Vec<_> = std::env::args_os().skip(1).collect();
            let words: Vec<&str> = words.iter().filter_map(|word| word.to_str()).collect();
            tips::with_tips(typed.unwrap_or(error), &program, &words).exit()
        }
    })
}

fn hide_variables(command: Command) -> Command {
    command.mut_args(|arg| arg.env(None::<&str>)).mut_subcommands(hide_variables)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_with_several_arguments_has_an_example() {
        fn visit(command: &Command, path: &str) {
            for verb in command.get_subcommands().filter(|verb| !verb.is_hide_set()) {
                let path = format!("{path} {}", verb.get_name());
                let required = verb.get_arguments().filter(|arg| arg.is_required_set()).count();
                if verb.get_positionals().count().max(required) > 1 {
                    let example = verb.get_after_help().map(ToString::to_string).unwrap_or_default();
                    assert!(example.contains(&format!("  {path} ")), "`{path}` has no example");
                }
                visit(verb, &path);
            }
        }
        visit(&presented(command()), "charter");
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
            "charter --yes account token revoke 7",
        ] {
            assert!(command().try_get_matches_from(line.split(' ')).is_ok(), "{line}");
        }
    }
}
