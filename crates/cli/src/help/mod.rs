//! How the program explains itself: the overview of its verbs, and what to type instead of a mistake. Must not know
//! what the verbs do.

mod overview;
#[cfg(test)]
mod reference;
mod serve_options;

use crate::{
    cli::Cli,
    verb_groups::{with_groups, without_group},
};
use charter_events::Pattern;
use clap::{
    Arg, ArgAction, ArgMatches, Command, CommandFactory, Error,
    error::{ContextKind, ContextValue, ErrorKind},
};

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

/// What to use instead of verbs that do not exist.
const NO_VERBS: [(&str, &[&str], &str); 2] = [
    (
        "charter grant",
        &["create", "add", "new", "give", "issue"],
        "`charter grant allow` and `charter grant deny` create grants",
    ),
    (
        " catalog",
        &["edit"],
        "`charter application catalog apply` deprecates each permission that the file no longer has",
    ),
];

/// The verbs that take `-p` for each permission.
const WITH_PERMISSIONS: [&str; 3] = ["charter grant allow", "charter grant deny", "charter role create"];

/// Verbs that people expect, and what Charter calls them.
const EXPECTED_VERBS: [(&str, &str); 8] = [
    ("history", "`charter audit` shows the history"),
    ("share", "`charter grant allow USER --role ROLE --on OBJECT` shares an object"),
    ("invite", "`charter user invite` invites a person"),
    ("offboard", "`charter user offboard` ends a person's access"),
    ("ask", "`charter request ask` asks for access"),
    ("approve", "`charter request approve` approves a request"),
    ("revoke", "`charter grant revoke` ends a grant"),
    ("can", "`charter check` says whether a user may do something"),
];

/// Returns all verbs without their groups, with their other names and with `--yes` everywhere.
pub(crate) fn command() -> Command {
    let yes = Arg::new("yes").short('y').long("yes").action(ArgAction::SetTrue);
    // Verbs that ask for confirmation show the flag. The others accept it, so that scripts can always add it.
    with_other_names(Cli::command()).arg(yes.global(true).hide(true).help("Don't ask for confirmation"))
}

/// Returns the command line as the help presents it.
pub(crate) fn presented(command: Command) -> Command {
    let command = serve_options::in_sections(with_groups(command));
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
    parsed.map(without_group).unwrap_or_else(|error| match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => error.exit(),
        _ => {
            // A usage line shows what was given. What a variable gives would look as if it were required.
            let typed = hide_variables(presented(command())).try_get_matches().err();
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
        ErrorKind::InvalidSubcommand if usage.contains("charter [OPTIONS]") => {
            EXPECTED_VERBS.iter().find(|(expected, _)| *expected == verb).map(|(_, tip)| *tip)
        }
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
    fn mistakes_get_tips() {
        let explain = |line: &str| {
            let error =
                hide_variables(presented(command())).try_get_matches_from(line.split(' ')).unwrap_err();
            with_tips(error).to_string()
        };
        for (line, tip) in [
            ("charter grant create", "`charter grant allow` and `charter grant deny`"),
            ("charter application catalog edit minecraft", "`charter application catalog apply` deprecates"),
            ("charter grant allow bob -p a.b.c a.b.d", "repeat `-p`"),
            ("charter grant allow bob -p a.b.c,a.b.d", "repeat `-p`"),
            ("charter role create ops -p a.*,a.b.d", "repeat `-p`"),
            ("charter object mv server:s1", "--top"),
            ("charter check bob server:s1 a.b.c", "comes before the object"),
            ("charter history", "`charter audit`"),
            ("charter share", "`charter grant allow"),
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
