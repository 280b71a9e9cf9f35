//! The output of the commands that are newer than 5e98c12: those of ceilings, homes, handovers, the terms of reviews,
//! imports from a directory, and restores. `output.rs` explains how a command is written here.

use super::{
    assert_compatible,
    features::person,
    output::{describe_labels, describe_members, describe_outputs, metrics_of},
};
use crate::support::{Home, PASSWORD, Server};
use charter_testkit::Surface;

const SERVER_COMMANDS: &[&str] = &[
    "ceiling set --preview | only --on folder:eu --only builders",
    "ceiling set | stop --on folder:eu --never contractors --except builders -p minecraft.server.stop --yes",
    "*ceiling ls |",
    "*what | kofi server:survival",
    // This review stays open, so that the restore reports it.
    "review start | Winter --on folder:us",
    "review start | Autumn --on folder:eu --reviewer ada --without-memberships --quarterly",
    "review edit | Autumn --due 60d",
    "review close | Autumn --yes",
    "review evidence | Autumn",
    "*review show | Autumn",
    "ceiling rm | stop --on folder:eu --yes",
    "object folder make-home | eu",
    "*object folder show | eu",
    "group create | eu/on-call",
    "role create | eu/restarter -p minecraft.server.restart",
    "*group ls --home | eu",
    "*role ls --home | eu",
    "*request ls --kind any |",
    "request approve | <request ls --to-answer>",
    "user identity set | noor --issuer https://id.example --subject 7",
    "user hand-over | noor --email noor@example.org --yes",
    "*user show | noor",
    "import groups | members.csv --group builders",
    "init | notes --type note:edit --no-wait",
    "application show | notes",
    "*account token ls --everyone |",
    "*account token replace --everyone | --working-too --yes",
    "*user reset-link --everyone | --yes",
    "system projections prune | directory",
    "system backup |",
    // The restore reports this change, because the backup lacks it.
    "user suspend | chiara",
];

/// The commands that are run on the data folder after the server has ended.
const HOST_COMMANDS: &[&str] = &["*system doctor |", "system restore --trial | trial"];

/// The commands that are run on a new data folder.
const RESTORE_COMMANDS: &[&str] = &[
    "system restore --preview | --backups data/backups --old-store data",
    "system restore --take-over | --backups data/backups --old-store data --admin ada --yes",
];

/// These commands exit with a code for "denied", which `describe_outputs` would take for a failure.
fn describe_capped_decision(surface: &mut Surface, ada: &Home) {
    ada.run("ceiling set capped --on folder:eu --never contractors -p minecraft.server.stop --yes").done();
    for verb in ["check", "why"] {
        let denial = ada.run(&format!("{verb} kofi minecraft.server.stop server:survival -o json"));
        describe_members(
            surface,
            &format!("charter {verb} json "),
            &serde_json::from_str(&denial.stdout).unwrap(),
        );
    }
}

fn describe_verification(surface: &mut Surface, host: &Home) {
    let ending_in = |ending: &str| {
        let entries = std::fs::read_dir(host.path("data/backups")).unwrap();
        let mut paths = entries.map(|entry| format!("data/backups/{}", entry.unwrap().file_name().display()));
        paths.find(|path| path.ends_with(ending)).unwrap()
    };
    let command = format!("system backup verify | {} --keys {}", ending_in(".backup"), ending_in(".keys"));
    describe_outputs(surface, host, &[("CHARTER_DATA", "data")], &[&command]);
}

#[tokio::test]
async fn output_of_earlier_builds_exists() {
    let host = Home::new();
    let server = Server::start(&host.path("data"));
    let ada = server.set_up();
    ada.run("demo").done();
    ada.run("grant allow kofi -p minecraft.server.stop --on server:survival").done();
    ada.run("user create noor").done();
    let lea = person(&server, &ada, "lea");
    ada.run("grant allow lea -p minecraft.server.read --on server:survival").done();
    lea.run("request ask server:survival --role game-support --for 4h --reason Stuck").done();
    ada.file("members.csv", "username\nnoor\n");
    let mut surface = Surface::default();

    describe_outputs(&mut surface, &ada, &[], SERVER_COMMANDS);
    describe_capped_decision(&mut surface, &ada);
    describe_labels(&mut surface, &metrics_of(&ada).await);
    assert_eq!(server.stop("-TERM"), 0);
    describe_outputs(&mut surface, &host, &[("CHARTER_DATA", "data")], HOST_COMMANDS);
    describe_verification(&mut surface, &host);
    let new_store = [("CHARTER_DATA", "restored"), ("CHARTER_PASSWORD", PASSWORD)];
    describe_outputs(&mut surface, &host, &new_store, RESTORE_COMMANDS);

    assert_compatible("output-delegation.txt", &surface, "programs read it");
}
