//! The help of `charter serve`: the options of a first start with `-h`, and all options in sections with `--help`.

use clap::{Arg, Command};

const FIRST_OPTIONS: [&str; 11] = [
    "data",
    "database-url",
    "listen",
    "public-url",
    "tls-certificate",
    "tls-key",
    "decision-days",
    "config",
    "dev",
    "catalog",
    "company",
];

/// Each heading, with the beginnings of its options. The first heading that fits counts.
const SECTIONS: [(&str, &[&str]); 13] = [
    ("Storage", &["data", "migration-", "backup", "wrapping-", "installation-", "history-"]),
    ("Network", &["listen", "tls-", "public-", "allow-plaintext", "trusted-", "proxy-", "shutdown-"]),
    ("Sign-in", &["oidc-", "password-", "session-", "sign-in-", "token-max", "require-factor", "step-up"]),
    ("E-mail", &["smtp-", "mail-"]),
    ("Requests", &["escalation-", "access-requests-", "webhook-"]),
    ("Decisions", &["decision", "follower-", "stale-", "authzen-"]),
    ("Stream", &["nats-"]),
    ("Modules", &["module-", "no-modules", "peer-", "agent-"]),
    ("Gateways", &["gateway-"]),
    ("Deploys", &["bucket", "keep-versions", "app-"]),
    ("Limits", &["address-", "caller-", "credential-"]),
    ("Monitoring", &["otlp-", "log"]),
    ("Trying it", &["dev", "catalog", "company"]),
];

pub(super) fn in_sections(program: Command) -> Command {
    // With copies of its own, `serve` can leave the options of clients out of its short help.
    let globals: Vec<Arg> = program.get_arguments().cloned().collect();
    program.mut_subcommand("serve", |serve| serve.args(globals).mut_args(in_section))
}

fn in_section(option: Arg) -> Arg {
    let name = option.get_long().unwrap_or_default();
    let section =
        SECTIONS.iter().find(|(_, beginnings)| beginnings.iter().any(|start| name.starts_with(start)));
    let is_for_later = !FIRST_OPTIONS.contains(&name);
    option.help_heading(section.map(|(heading, _)| *heading)).hide_short_help(is_for_later)
}
