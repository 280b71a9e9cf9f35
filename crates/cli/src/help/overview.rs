//! The lists of verbs: `charter --help`, which fits one screen, and `charter help --all`.

use clap::{Command, builder::StyledStr};

const SECTIONS: [(&str, &[&str]); 5] = [
    ("Start", &["init", "login", "account"]),
    ("Ask", &["check", "why", "who", "what"]),
    ("Manage", &["user", "group", "role", "object", "grant", "ceiling", "request", "application"]),
    ("Audit", &["audit", "review", "undo"]),
    ("Run", &["serve", "system"]),
];
const OPENING: &str = "{about-with-newline}{usage-heading} {usage}\n\n";

pub(super) fn short(program: &Command) -> StyledStr {
    let header = program.get_styles().get_header();
    let literal = program.get_styles().get_literal();
    let mut text = OPENING.to_owned();
    for (heading, names) in SECTIONS {
        for (index, verb) in names.iter().filter_map(|name| program.find_subcommand(name)).enumerate() {
            let heading = if index == 0 { heading } else { "" };
            let gap = " ".repeat(8 - heading.len());
            text.push_str(&format!(
                "{header}{heading}{header:#}{gap}{literal}{:13}{literal:#}{}\n",
                verb.get_name(),
                about(verb)
            ));
        }
    }
    text.push_str("\nMore: acl, deploy, escalate, import, export. Everything: charter help --all");
    text.into()
}

pub(super) fn complete(program: &Command) -> StyledStr {
    let mut text = OPENING.to_owned();
    for verb in shown_verbs(program) {
        text.push_str(&format!("{:24}{}\n", verb.get_name(), about(verb)));
        for below in shown_verbs(verb) {
            text.push_str(&format!("  {:22}{}\n", below.get_name(), about(below)));
        }
    }
    text.push_str("\nGlobal options:\n{options}\n\n`charter COMMAND --help` describes a command.\n");
    text.push_str("Exit codes: 0 yes or done, 1 error, 2 usage, 3 denied, 4 not signed in, 5 conflict.");
    text.into()
}

fn shown_verbs(command: &Command) -> Vec<&Command> {
    let mut verbs: Vec<_> = command.get_subcommands().filter(|verb| !verb.is_hide_set()).collect();
    verbs.sort_by_key(|verb| verb.get_name());
    verbs
}

fn about(verb: &Command) -> String {
    verb.get_about().map(ToString::to_string).unwrap_or_default()
}
