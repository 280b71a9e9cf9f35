//! Puts verbs below other verbs, so that the help stays short: `charter system backup` is `charter backup`.

use clap::{ArgMatches, Command};

struct Group {
    name: &'static str,
    members: &'static [&'static str],
}

const GROUPS: [Group; 7] = [
    Group {
        name: "account",
        members: &[
            "logout",
            "whoami",
            "password",
            "forgot-password",
            "reset-password",
            "factor",
            "step-up",
            "token",
            "session",
            "context",
        ],
    },
    Group {
        name: "system",
        members: &[
            "config",
            "servers",
            "clock",
            "projections",
            "keys",
            "backup",
            "restore",
            "accept-loss",
            "migrate",
            "recover-admin",
            "doctor",
            "verify",
            "replay",
            "agent",
        ],
    },
    Group { name: "audit", members: &["sign-in", "decisions", "findings", "diff", "events", "log"] },
    Group { name: "application", members: &["catalog", "permission", "module", "test"] },
    Group { name: "user", members: &["invitation"] },
    Group { name: "object", members: &["folder"] },
    Group { name: "request", members: &["eligibility"] },
];

/// Copies each member into its group, and hides the member at the top.
pub(crate) fn with_groups(program: Command) -> Command {
    let only_group = |name| Command::new(name).subcommand_required(true).arg_required_else_help(true);
    let mut program = program
        .subcommand(only_group("account").about("Your password, factors and tokens"))
        .subcommand(only_group("system").about("Backups, keys and repairs"))
        // The filters of `audit` would otherwise be ignored before a member.
        .mut_subcommand("audit", |audit| audit.args_conflicts_with_subcommands(true));
    for Group { name, members } in GROUPS {
        let copies: Vec<Command> =
            members.iter().filter_map(|member| program.find_subcommand(member)).cloned().collect();
        program = program.mut_subcommand(name, |group| group.subcommands(copies));
    }
    program.mut_subcommands(|verb| {
        let is_member = GROUPS.iter().any(|group| group.members.contains(&verb.get_name()));
        verb.hide(is_member)
    })
}

/// Returns the arguments as if the member had been typed without its group. Each level has the global options.
pub(crate) fn without_group(matches: ArgMatches) -> ArgMatches {
    let Some((name, below)) = matches.subcommand() else { return matches };
    let member = below.subcommand_name().unwrap_or_default();
    let is_grouped = GROUPS.iter().any(|group| group.name == name && group.members.contains(&member));
    if is_grouped { below.clone() } else { matches }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::Cli;
    use clap::{CommandFactory, FromArgMatches};

    #[test]
    fn member_means_the_same_with_and_without_its_group() {
        let program = with_groups(Cli::command());
        for Group { name, members } in GROUPS {
            let group = program.find_subcommand(name).unwrap();
            assert!(members.iter().all(|member| group.find_subcommand(member).is_some()), "{name}");
        }
        let parsed = |line: &str| {
            let matches = program.clone().try_get_matches_from(line.split(' ')).unwrap();
            format!("{:?}", Cli::from_arg_matches(&without_group(matches)).unwrap())
        };
        assert_eq!(parsed("charter -q account token ls -o json"), parsed("charter -q token ls -o json"));
        assert_eq!(parsed("charter audit log show"), parsed("charter log show"));
        assert_eq!(parsed("charter application ls"), parsed("charter integration ls"));
    }
}
