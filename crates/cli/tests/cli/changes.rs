//! `charter audit diff` and `--preview` against a real server.

use crate::support::{Home, PASSWORD, Server};

const CATALOG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/minecraft.yaml");

pub(crate) fn prepared(data: &std::path::Path) -> (Server, Home) {
    let server = Server::start(data);
    let ada = server.set_up();
    ada.run(&format!("application catalog apply {CATALOG}")).done();
    ada.run_with(&["user", "create", "bob", "--password-stdin"], PASSWORD).done();
    ada.run("object create server:s1").done();
    (server, ada)
}

#[test]
fn preview_shows_effects_and_changes_nothing() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    let before = ada.run("audit events ls -o json").done().stdout;
    let shown = ada.run("grant allow bob -p minecraft.server.restart --on server:s1 --preview").done();
    assert!(shown.stdout.starts_with("1 user gains"), "{}", shown.stdout);
    assert!(
        shown.stdout.contains("1 user gains access.\n+ bob gains minecraft.server.restart on server:s1\n"),
        "{}",
        shown.stdout
    );
    assert!(shown.stderr.contains("This would append 1 event: grant.issued."), "{}", shown.stderr);
    assert!(shown.stderr.contains("Nothing was changed: this is a preview at version "), "{}", shown.stderr);
    // An administrator is one line, however many permissions there are. No confirmation is needed.
    let shown = ada.run("--preview grant allow bob --role administrator").done();
    assert!(shown.stdout.contains("+ bob gains the role administrator everywhere"), "{}", shown.stdout);
    let json = ada.run("--preview object rm server:s1 -o json").done().json();
    assert_eq!(json["complete"], true);
    assert_eq!(json["events"][1]["type"], "object.deleted");
    ada.run("--preview user suspend ada").fails(5, "last_administrator");
    ada.run("--preview check bob minecraft.server.restart")
        .fails(2, "`--preview` can't show what this command does");
    ada.run("--preview serve").fails(2, "`--preview` can't show what this command does");
    assert_eq!(ada.run("audit events ls -o json").done().stdout, before);
}

#[test]
fn diff_lists_gained_and_lost_permissions() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    let head = || ada.run("account whoami -o json").done().json()["policy_version"].to_string();
    let start = head();
    ada.run("grant allow bob -p minecraft.server.restart -p minecraft.server.read --on server:s1").done();
    let given = head();
    ada.run("user suspend bob").done();
    let shown = ada.run(&format!("audit diff --from {start} --to {given}")).done();
    let (heading, changes) = shown.stdout.split_once("\n\n").unwrap();
    assert_eq!(
        changes,
        "1 user gains access.\n\
         + bob gains minecraft.server.read, minecraft.server.restart on server:s1\n    \
         through an allow for user:bob on server:s1 (it begins)\n"
    );
    assert!(heading.contains(&format!("Offset {start} (")), "{heading}");
    let lost = ada
        .run(&format!("audit diff --from {given} --permission minecraft.server.read -o json"))
        .done()
        .json();
    assert_eq!(lost["changes"][0]["change"], "lost");
    assert_eq!(lost["changes"][0]["after"]["reason_code"], "inactive_subject");
    ada.run(&format!("audit diff --from {start}")).done();
    ada.run(&format!("audit diff --from {start} --to {given} --rows 1")).fails(1, "diff_too_large");
    ada.run("audit diff --from 999999").fails(1, "beyond_head");
    ada.run("audit diff").fails(2, "--from");
}

#[test]
fn checkpoint_and_proof_are_printed_as_json() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    let note = ada.run("audit log checkpoint -o json").done().json();
    assert!(note["checkpoint"].as_str().unwrap().starts_with("charter/"), "{note}");
    let proof = ada.run("audit log prove 1 -o json").done().json();
    assert_eq!(proof["offset"], 1);
    assert!(proof["proof"].as_str().unwrap().contains("charter/"), "{proof}");
}
