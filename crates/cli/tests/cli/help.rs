//! Runs the examples in the help of every command against the demo installation.

use crate::support::{Home, Server, finish};
use std::process::Command;

/// Examples that need a state which no example creates. They must not be usage errors.
const WITHOUT_STATE: &[&str] = &[
    "charter ceiling rm",
    "charter object folder remove-user",
    "charter system projections skip",
    "charter system replay periods",
    "charter system restore",
    "charter deploy",
    "charter audit decisions why",
    "charter application confirm",
    "charter application sync",
    "charter audit findings fix",
    "charter review edit",
    "charter review keep",
    "charter review revoke",
    "charter review verify",
    "charter user accept",
];

/// Returns the examples of a command and of those below it.
fn examples(home: &Home, path: &[&str]) -> Vec<String> {
    let help = home.run_with(&[path, &["--help"]].concat(), "").done().stdout;
    let own = help.lines().skip_while(|line| !line.starts_with("Example"));
    let own = own.filter_map(|line| line.strip_prefix("  charter ")).map(|line| format!("charter {line}"));
    let mut found: Vec<String> = own.collect();
    let below =
        help.lines().skip_while(|line| *line != "Commands:").skip(1).take_while(|line| !line.is_empty());
    let names =
        below.filter(|line| !line.starts_with("   ")).filter_map(|line| line.split_whitespace().next());
    for name in names.filter(|name| *name != "help") {
        found.extend(examples(home, &[path, &[name]].concat()));
    }
    found
}

#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn examples_work_as_printed() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let home = server.set_up();
    home.run("demo").done();
    home.run("group create leads").done();
    home.file("users.csv", "username\nnew-user\n");
    home.file("docs.yaml", "namespace: docs\npermissions: [{key: docs.doc.read, object_types: [folder]}]\n");
    home.file("event.tlog-proof", &home.run("audit log prove 3").done().stdout);
    let key = home.run("audit log show -o json").done().json()["verifier_key"].as_str().unwrap().to_owned();
    let overview = home.run("help --all").done().stdout;
    let verbs = overview.lines().filter(|line| line.starts_with(|char: char| char.is_ascii_lowercase()));
    let mut verbs: Vec<_> = verbs.filter_map(|line| line.split_whitespace().next()).collect();
    // The examples of these verbs build on each other.
    verbs.sort_by_key(|verb| {
        ["user", "group", "role", "grant", "object", "request", "ceiling"].iter().position(|it| it == verb)
    });
    let all: Vec<String> = verbs.into_iter().flat_map(|verb| examples(&home, &[verb])).collect();
    assert!(all.len() > 30, "{all:?}");
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_charter")).parent().unwrap();
    let path = format!("{}:{}", program.display(), std::env::var("PATH").unwrap());
    for line in all {
        let mut shell = Command::new("bash");
        for (name, value) in home.command().get_envs() {
            match value {
                Some(value) => shell.env(name, value),
                None => shell.env_remove(name),
            };
        }
        shell.args(["-c", &line]).env("PATH", &path).env("KEY", &key).current_dir(home.folder.path());
        let ran = finish(&mut shell, "");
        let is_expected = match ran.code {
            0 => true,
            3 if line.starts_with("charter why") || line.starts_with("charter check") => true,
            code => code != 2 && WITHOUT_STATE.iter().any(|start| line.starts_with(start)),
        };
        assert!(is_expected, "`{line}` exits with {}:\n{}{}", ran.code, ran.stdout, ran.stderr);
    }
}

#[test]
fn help_fits_one_screen_and_the_server_has_a_short_help() {
    let home = Home::new();
    let help = home.run("--help").done().stdout;
    assert_eq!(help.lines().count(), 25, "20 commands, and five other lines: {help}");
    assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
    let short = home.run("serve -h").done().stdout;
    assert_eq!(short.lines().filter(|line| line.starts_with("      --")).count(), 11, "{short}");
    assert!(home.run("serve --help").done().stdout.contains("\nSign-in:\n"));
}
