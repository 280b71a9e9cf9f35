//! The output of the commands that are newer than 90bed61: those of modules, agents, lists of access and
//! escalations. `output.rs` explains how a command is written here.

use super::{
    assert_compatible,
    background::{Background, until_printed},
    output::{describe_labels, describe_outputs, metrics_of},
};
use crate::support::{Home, PASSWORD, Server, finish, program};
use charter_testkit::Surface;
use std::os::unix::fs::symlink;

const MODULE_COMMANDS: &[&str] = &[
    "module install | charter-module-minetest",
    "module install | charter-module-acl",
    "*module ls |",
    "*module show | minetest",
    "module upgrade | minetest",
    r#"module call minetest POST servers | {"name":"island","node":"eu-1"}"#,
    "module call minetest GET nodes |",
    "module call minetest GET servers |",
    r#"module call minetest PATCH servers/island | {"motd":"Hello"}"#,
    "module call minetest GET servers/island |",
    "module call minetest POST servers/island/backups |",
    "module call minetest GET servers/island/backups |",
    "module call minetest GET servers/island/jobs |",
    "*agent ls |",
    "*agent show | eu-1",
    "agent enroll | spare",
    "agent revoke | spare --yes",
    "agent rm | spare --yes",
    "module uninstall --preview | minetest",
    "module uninstall | minetest --yes",
];

/// They are run for each kind of target, which `TARGET` stands for.
const ACL_COMMANDS: &[&str] = &[
    "acl plan | lists.pp --out plan.json TARGET",
    "acl drift | lists.pp TARGET",
    "acl apply | plan.json --reason Review TARGET",
    "*acl history | TARGET",
    "acl undo | <acl history TARGET> TARGET",
    "acl drift | lists.pp TARGET",
];

fn start_agent(server: &Server, home: &Home) -> Background {
    let address = server.banner.lines().find_map(|line| line.trim().strip_prefix("agents:")).unwrap();
    let token = home.run("agent enroll eu-1 -q").done().stdout;
    let mut enroll = home.command_of(&program("charter-agent"));
    finish(enroll.args(["enroll", "--state", "node", "--server", address.trim()]), &token).done();
    for name in
        ["charter-module-acl", "charter-module-minetest", "charter-runtime-acl", "charter-runtime-minetest"]
    {
        symlink(program(name), home.path(name)).unwrap();
    }
    let agent = Background::start(home, "charter-agent", "run --state node --runtimes .");
    until_printed(home, "agent ls", "acl, minetest");
    agent
}

fn describe_lists_of_access(surface: &mut Surface, home: &Home) {
    let descriptors = "lab/\nO:BAG:BAD:AI(A;OICI;FA;;;BA)\n";
    home.file("files.sddl", descriptors);
    home.file("node/runtimes/acl/files.sddl", descriptors);
    home.file("node/runtimes/acl/targets.toml", "[files]\naddress = 'sddl:files.sddl'\n");
    home.run("object create acl-target:eu-1.files").done();
    home.run("folder create lab").done();
    for (target, path, identity) in [
        ("charter", "folder:lab", "nina"),
        ("sddl:files.sddl", "lab", "Users"),
        ("acl-target:eu-1.files", "lab", "Users"),
    ] {
        let entry = format!("{{ identity => '{identity}', rights => [read] }}");
        home.file("lists.pp", &format!("acl {{ '{path}': permissions => [{entry}] }}"));
        for command in ACL_COMMANDS {
            describe_outputs(
                surface,
                home,
                &[],
                &[&command.replace("TARGET", &format!("--target {target}"))],
            );
        }
    }
}

/// Creates a person, and returns the home in which they are signed in.
pub(crate) fn person(server: &Server, admin: &Home, name: &str) -> Home {
    let home = Home::at(server);
    admin.run(&format!("user create {name}")).done();
    let link = admin.run(&format!("user reset-link {name} -q")).done().stdout;
    home.run_with(&["reset-password", "--stdin"], &format!("{link}{PASSWORD}\n")).done();
    home.run_with(&["login", name, "--password-stdin"], PASSWORD).done();
    home
}

fn describe_escalations(surface: &mut Surface, server: &Server, ada: &Home) {
    let nina = &person(server, ada, "nina");
    let lea = &person(server, ada, "lea");
    ada.run("group create leads").done();
    ada.run("group add leads lea").done();
    for (home, command) in [
        (ada, "eligibility give | nina --role viewer --approvers leads --extensions 1 --activate-within 1h"),
        (ada, "eligibility give | nina --role viewer --approvers leads --break-glass"),
        (ada, "*eligibility ls |"),
        (nina, "*escalate targets |"),
        (nina, "escalate --dry-run | --to viewer --reason Look"),
        (nina, "escalate | --to viewer --break-glass --reason The-leaked-token-of-a-robot-is-in-use"),
        (nina, "escalate revoke | --reason Done"),
        (lea, "escalate review | <escalate status --state unreviewed> --reason Needed"),
        (nina, "escalate | --to viewer --ticket INC-1 --reason Look"),
        (lea, "escalate approve | <escalate status --state pending> --reason Fine"),
        (nina, "escalate activate |"),
        (nina, "escalate extend | --for 30m --reason More"),
        (lea, "*escalate status |"),
        (lea, "escalate deny | <escalate status --state pending> --reason Enough"),
        (lea, "*escalate show | <escalate history>"),
        (lea, "*escalate history |"),
        (ada, "eligibility withdraw | <eligibility ls> --yes"),
    ] {
        describe_outputs(surface, home, &[], &[command]);
    }
}

#[tokio::test]
#[ignore = "needs the programs of the agent and the modules: make test"]
async fn output_of_earlier_builds_exists() {
    let host = Home::new();
    let server = Server::start_with(&host.path("data"), &[("CHARTER_AGENT_LISTEN", "127.0.0.1:0")]);
    let home = server.set_up();
    let _agent = start_agent(&server, &home);
    let mut surface = Surface::default();

    describe_outputs(&mut surface, &home, &[], MODULE_COMMANDS);
    describe_escalations(&mut surface, &server, &home);
    describe_lists_of_access(&mut surface, &home);
    describe_outputs(&mut surface, &home, &[], &["export users |", "export groups |", "export grants |"]);
    describe_labels(&mut surface, &metrics_of(&home).await);

    assert_compatible("output-features.txt", &surface, "programs read it");
}
