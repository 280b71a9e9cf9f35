//! The output of the commands that are newer than 7371cec: those of integrations, access requests and reviews, the
//! decision log, sign-ins and keys. `output.rs` explains how a command is written here.

use super::{
    assert_compatible,
    features::person,
    output::{describe_labels, describe_members, describe_outputs, metrics_of},
};
use crate::support::{Home, PASSWORD, Server};
use charter_testkit::Surface;

/// The command lines of earlier releases read this file too, so it has only the members that release 0.3.0 knows.
const CATALOG: &str = "\
namespace: docs
permissions:
  - {key: docs.doc.read, description: Read a document, object_types: [doc]}
  - {key: docs.doc.edit, description: Edit a document, object_types: [doc]}
  - {key: docs.doc.create, description: Create a document, object_types: [folder]}
  - {key: docs.doc.manage, description: Rename or delete a document, object_types: [doc]}
object_types:
  - {name: doc, read: docs.doc.read, create: docs.doc.create, manage: docs.doc.manage}
";

const INTEGRATION_COMMANDS: &[&str] = &[
    "integration create | docs --folder docs --catalog docs.yaml --acts-for builders",
    "integration edit | docs --max-objects 10",
    "*integration ls |",
    "integration show | docs",
    "import objects | objects.csv",
    "integration rm | docs --yes",
];

const REVIEW_COMMANDS: &[&str] = &[
    "review start | Autumn --on folder:eu",
    "*review ls |",
    "review keep | <review ls> 1",
    "review revoke | <review ls> 2 --reason Moved",
    "*review items | <review ls>",
    "review close | <review ls> --yes",
    "*review show | <review ls>",
    "review evidence | <review ls>",
];

const OTHER_COMMANDS: &[&str] = &[
    "filter | farah minecraft.server.read server",
    "*decisions ls | --user chiara",
    "decisions why | <decisions ls --user chiara>",
    "grant deny --preview | user:chiara -p minecraft.server.restart --on server:survival",
    "user copy-access | noor --from chiara",
    "user suspend | chiara",
    "*findings |",
    "findings fix | <findings --kind suspended_user> --yes",
    "*sign-in ls | --everyone",
    "*factor ls |",
    "session end | <session ls --for noor> --for noor",
    "user offboard | noor --successor farah --yes",
    "keys rotate | --all",
    "*keys ls |",
    "clock |",
];

fn describe_requests(surface: &mut Surface, noor: &Home, ada: &Home) {
    let ask = "request ask | server:survival --role game-support --for 4h --reason Stuck";
    for (home, command) in [
        (noor, "*request roles | server:survival"),
        (noor, ask),
        (noor, "request withdraw | <request ls --state pending>"),
        (noor, ask),
        (ada, "request decline | <request ls --to-answer> --reason No"),
        (noor, ask),
        (ada, "request grant | <request ls --to-answer> --for 1h"),
        (ada, "request show | <request ls --state granted>"),
        (ada, "*request ls |"),
    ] {
        describe_outputs(surface, home, &[], &[command]);
    }
}

fn describe_verification(surface: &mut Surface, home: &Home) {
    let review = home.run("review ls -o name").done().stdout;
    let evidence = home.run(&format!("review evidence {review}")).done();
    home.file("evidence.json", &evidence.stdout);
    let command =
        format!("review verify | evidence.json --items --key {}", evidence.json()["key"].as_str().unwrap());
    describe_outputs(surface, home, &[], &[&command]);
}

/// Describes the commands that print one event a line, for a SIEM.
fn describe_exports(surface: &mut Surface, home: &Home) {
    for command in ["decisions export", "sign-in export"] {
        for line in home.run(command).done().stdout.lines() {
            describe_members(
                surface,
                &format!("charter {command} line "),
                &serde_json::from_str(line).unwrap(),
            );
        }
    }
}

#[tokio::test]
async fn output_of_earlier_builds_exists() {
    let host = Home::new();
    let server = Server::start_with(&host.path("data"), &[("CHARTER_DECISION_DAYS", "1")]);
    let ada = server.set_up();
    ada.run("demo").done();
    let noor = person(&server, &ada, "noor");
    // A user is not told of a no if they can't see the object.
    ada.run("grant allow noor -p minecraft.server.read --on server:survival").done();
    ada.run("grant allow chiara -p minecraft.console.read --on server:lobby").done();
    ada.file("docs.yaml", CATALOG);
    ada.file("objects.csv", "type,external_id,name,parent\ndoc,42,Minutes,folder:docs\n");
    ada.run("check chiara minecraft.server.restart server:survival").done();
    let refused = noor.run_with(&["login", "noor", "--password-stdin"], &format!("not the {PASSWORD}"));
    assert_ne!(refused.code, 0);
    let mut surface = Surface::default();

    describe_outputs(&mut surface, &ada, &[], INTEGRATION_COMMANDS);
    describe_requests(&mut surface, &noor, &ada);
    describe_outputs(&mut surface, &ada, &[], REVIEW_COMMANDS);
    describe_verification(&mut surface, &ada);
    describe_outputs(&mut surface, &ada, &[], OTHER_COMMANDS);
    describe_exports(&mut surface, &ada);
    describe_labels(&mut surface, &metrics_of(&ada).await);

    assert_compatible("output-oversight.txt", &surface, "programs read it");
}
