//! The list of commands in `docs/reference/commands.md`. It is generated from the help, so it can't become outdated.

use clap::{Arg, Command};

const BEGIN: &str = "<!-- commands: begin -->\n";
const END: &str = "<!-- commands: end -->\n";

fn reference() -> String {
    let mut program = super::presented(super::command());
    program.build();
    let options: String = program.get_arguments().filter(|arg| is_listed(arg)).map(list_item).collect();
    format!("## Options of every command\n\n{options}\n{}", sections(&program, "charter", "##"))
}

/// Returns a section for each command below `parent`.
fn sections(parent: &Command, path: &str, heading: &str) -> String {
    let mut verbs: Vec<&Command> =
        parent.get_subcommands().filter(|verb| !verb.is_hide_set() && verb.get_name() != "help").collect();
    verbs.sort_by_key(|&verb| verb.get_name());
    let mut text = String::new();
    for verb in verbs {
        let path = format!("{path} {}", verb.get_name());
        let about = verb.get_long_about().or(verb.get_about()).map(ToString::to_string).unwrap_or_default();
        let mut usage = verb.clone().render_usage().to_string();
        if let Some(examples) = verb.get_after_long_help().or(verb.get_after_help()) {
            usage += &format!("\n\n{examples}");
        }
        text +=
            &format!("{heading} {path}\n\n{}\n\n```text\n{}\n```\n\n", sentence(&about), usage.trim_end());
        let own = verb.get_arguments().filter(|arg| is_listed(arg) && !is_inherited(arg, parent));
        let list: String = own.map(list_item).collect();
        if !list.is_empty() {
            text += &format!("{list}\n");
        }
        text += &sections(verb, &path, "###");
    }
    text
}

fn is_listed(arg: &Arg) -> bool {
    !arg.is_hide_set() && arg.get_id().as_str() != "help"
}

fn is_inherited(arg: &Arg, parent: &Command) -> bool {
    let is_same = |other: &Arg| other.get_id() == arg.get_id() && other.get_help() == arg.get_help();
    parent.get_arguments().filter(|other| other.is_global_set()).any(is_same)
}

fn list_item(arg: &Arg) -> String {
    let short =
        arg.get_long().and(arg.get_short()).map(|letter| format!("`-{letter}`, ")).unwrap_or_default();
    let help = arg.get_long_help().or(arg.get_help()).map(ToString::to_string).unwrap_or_default();
    let mut text = format!("- {short}`{arg}`: {}", sentence(&help));
    if arg.get_action().takes_values() {
        let values = arg.get_possible_values();
        let shown = values.iter().filter(|value| !value.is_hide_set() && !arg.is_hide_possible_values_set());
        let names: Vec<String> = shown
            .map(|value| match value.get_help() {
                Some(meaning) => format!("`{}` ({meaning})", value.get_name()),
                None => format!("`{}`", value.get_name()),
            })
            .collect();
        if !names.is_empty() {
            text += &format!(" Values: {}.", names.join(", "));
        }
        let defaults: Vec<_> = arg.get_default_values().iter().map(|value| value.to_string_lossy()).collect();
        let default = defaults.join(",");
        if !default.is_empty() && !arg.is_hide_default_value_set() {
            text += &format!(" Default: `{default}`.");
        }
    }
    if let Some(variable) = arg.get_env() {
        text += &format!(" Variable: `{}`.", variable.to_string_lossy());
    }
    text.split_whitespace().collect::<Vec<_>>().join(" ") + "\n"
}

/// The help leaves out the last full stop.
fn sentence(help: &str) -> String {
    if help.is_empty() || help.ends_with(['.', '?']) { help.to_owned() } else { format!("{help}.") }
}

#[test]
fn documented_commands_match_the_help() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/commands.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (before, rest) = page.split_once(BEGIN).unwrap();
    let (_, after) = rest.split_once(END).unwrap();
    let expected = format!("{before}{BEGIN}\n{}{END}{after}", reference());
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(path, expected).unwrap();
    } else {
        assert!(page == expected, "docs/reference/commands.md is outdated: BLESS=1 writes it again");
    }
}
