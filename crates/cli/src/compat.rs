//! The command line and the configuration of a server stay compatible with earlier builds, which `tests/compat`
//! describes. Owns how this build is described in the same form; must not know what the options mean.

use crate::{cli::Cli, exit::Exit, variables};
use charter_server::settings::options;
use charter_testkit::{Promises, Surface};
use clap::{Arg, ArgAction, Command, CommandFactory};

/// Describes every verb below the program's name.
fn command_line(program: &Command) -> Surface {
    let mut surface = Surface::default();
    verb(&mut surface, program, "charter");
    surface
}

/// Describes a verb with its arguments, and the verbs below it, by each of their names.
fn verb(surface: &mut Surface, command: &Command, path: &str) {
    surface.offer(path);
    for (index, argument) in command.get_positionals().enumerate() {
        describe(surface, command, argument, path, &format!("argument {}", index + 1));
    }
    for argument in command.get_arguments().filter(|argument| !argument.is_positional()) {
        for name in flags(argument) {
            describe(surface, command, argument, path, &name);
        }
    }
    // One argument of the group is required, so the group is described as a whole.
    for group in command.get_groups().filter(|group| group.is_required_set()) {
        let members =
            group.get_args().filter_map(|id| command.get_arguments().find(|arg| arg.get_id() == id));
        let names: Vec<_> = members.filter_map(|argument| flags(argument).into_iter().next()).collect();
        surface.demand(path, &format!("one of {}", names.join(" ")));
    }
    for below in command.get_subcommands() {
        for name in std::iter::once(below.get_name()).chain(below.get_all_aliases()) {
            verb(surface, below, &format!("{path} {name}"));
        }
    }
}

/// Returns every spelling of a flag.
fn flags(argument: &Arg) -> Vec<String> {
    let long = argument.get_long().into_iter().chain(argument.get_all_aliases().into_iter().flatten());
    let short =
        argument.get_short().into_iter().chain(argument.get_all_short_aliases().into_iter().flatten());
    long.map(|name| format!("--{name}")).chain(short.map(|name| format!("-{name}"))).collect()
}

fn describe(surface: &mut Surface, command: &Command, argument: &Arg, path: &str, name: &str) {
    let subject = format!("{path} {name}");
    if argument.is_required_set() {
        surface.demand(path, name);
    }
    let is_switch = !argument.get_action().takes_values();
    surface.offer_with(&subject, if is_switch { "switch" } else { "value" });
    let many = argument.get_num_args().is_some_and(|range| range.max_values() > 1);
    if many || matches!(argument.get_action(), ArgAction::Append | ArgAction::Count) {
        surface.offer_with(&subject, "repeated");
    }
    if let Some(delimiter) = argument.get_value_delimiter() {
        surface.offer_with(&subject, &format!("split at `{delimiter}`"));
    }
    if let Some(variable) = argument.get_env() {
        surface.offer_with(&subject, &format!("variable {}", variable.to_string_lossy()));
    }
    if !is_switch {
        for value in argument.get_possible_values() {
            value.get_name_and_aliases().for_each(|word| surface.offer_with(&subject, &format!("= {word}")));
        }
        for value in argument.get_default_values() {
            surface.offer_with(&subject, &format!("default {}", value.to_string_lossy()));
        }
    }
    for other in command.get_arg_conflicts_with(argument) {
        // The lists of earlier builds know `--user` by its earlier name.
        let other = flags(other)
            .into_iter()
            .min_by_key(|name| name != "--for")
            .unwrap_or_else(|| other.get_id().to_string());
        surface.demand(&subject, &format!("not with {other}"));
    }
}

/// Describes the configuration of a server beside the command line, and the exit codes.
fn settings() -> Surface {
    let mut surface = Surface::default();
    for option in options() {
        let key = format!("key {}", option.key());
        surface.offer_with(&key, &format!("flag {}", option.flag()));
        surface.offer_with(&key, &format!("variable {}", option.variable()));
        let kind = match (option.is_switch(), option.is_list()) {
            (true, _) => "true or false",
            (_, true) => "list",
            _ => "value",
        };
        surface.offer_with(&key, kind);
    }
    variables::known().iter().for_each(|name| surface.offer(&format!("variable {name}")));
    for (name, code) in [
        ("done", Exit::Done),
        ("error", Exit::Error),
        ("usage", Exit::Usage),
        ("denied", Exit::Denied),
        ("not signed in", Exit::NotAuthenticated),
        ("conflict", Exit::Conflict),
        ("changes", Exit::Changes),
    ] {
        surface.offer_with(&format!("exit code for {name}"), &(code as u8).to_string());
    }
    surface
}

fn assert_compatible(file: &str, now: &Surface, why: &str) {
    Promises::read(file).unwrap().assert_kept(now, why);
}

#[test]
fn verbs_and_flags_of_earlier_builds_exist() {
    assert_compatible("command-line.txt", &command_line(&Cli::command()), "scripts call it");
}

#[test]
fn settings_of_earlier_builds_exist() {
    assert_compatible("settings.txt", &settings(), "installations are set up with it");
}

#[test]
fn metrics_of_earlier_builds_exist() {
    let mut surface = Surface::default();
    charter_server::described_metrics().for_each(|(name, kind)| surface.offer_with(name, kind));
    assert_compatible("metrics.txt", &surface, "dashboards and alarms read it");
}

#[test]
fn removed_or_changed_flag_is_found_and_new_one_is_not() {
    let flag = |name: &'static str| Arg::new(name).long(name);
    let with = |arguments: Vec<Arg>| {
        command_line(&Command::new("charter").subcommand(Command::new("ls").args(arguments)))
    };
    let before = with(vec![flag("limit").default_value("100"), flag("all").action(ArgAction::SetTrue)]);
    let breaks = |arguments: Vec<Arg>| before.broken_by(&with(arguments), "scripts call it");
    let all = || flag("all").action(ArgAction::SetTrue);
    let limit = || flag("limit").default_value("100");
    assert_eq!(breaks(vec![limit(), all(), flag("more")]), Vec::<String>::new());
    assert_eq!(
        breaks(vec![limit(), flag("every").alias("all").action(ArgAction::SetTrue)]),
        Vec::<String>::new()
    );
    for (arguments, expected) in [
        (vec![limit()], "`charter ls --all` is gone: scripts call it"),
        (vec![limit(), flag("all")], "`charter ls --all` no longer has `switch`: scripts call it"),
        (
            vec![flag("limit").default_value("10"), all()],
            "`charter ls --limit` no longer has `default 100`: scripts call it",
        ),
        (
            vec![limit(), all(), flag("more").required(true)],
            "`charter ls` newly demands `--more`: scripts call it",
        ),
    ] {
        assert_eq!(breaks(arguments), [expected]);
    }
}
