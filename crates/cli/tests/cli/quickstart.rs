//! The ways to meet Charter for the first time use one catalog, and work in any order on one installation.

use crate::{
    manual::{after_setup, read_page},
    support::Home,
    transcripts::Terminal,
};
use std::{fs, path::Path};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// Each introduction returns what it printed.
const INTRODUCTIONS: [fn(&Terminal) -> String; 5] = [readme, guided_start, init, tutorial, example];

fn readme(terminal: &Terminal) -> String {
    let text = fs::read_to_string(format!("{ROOT}/README.md")).unwrap();
    let (_, after_setup) = text.split_once("Register an application's permissions").unwrap();
    terminal.replay(after_setup, Path::new(ROOT))
}

/// The dashboard sends the same requests as `charter init`, and keeps the token elsewhere.
fn guided_start(terminal: &Terminal) -> String {
    terminal.run("mkdir guided && cd guided && charter init Docs --type doc --no-wait", terminal.folder())
}

fn init(terminal: &Terminal) -> String {
    let printed = terminal.replay(&read_page("integrate/connect.md"), terminal.folder());
    assert!(printed.contains("\n\"allowed\":true\n"), "{printed}");
    printed
}

fn tutorial(terminal: &Terminal) -> String {
    terminal.replay(&read_page("concepts/tutorial.md"), Path::new(ROOT))
}

fn example(terminal: &Terminal) -> String {
    let init = format!("charter init docs --catalog '{ROOT}/examples/documents/catalog.yaml' --no-wait");
    terminal.run(&format!("mkdir example && cd example && {init}"), terminal.folder())
}

/// Each introduction comes once before and once after each other introduction, and is the first in one order.
#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn introductions_work_in_any_order_and_agree_on_the_catalog() {
    charter_test_services::Tool::CURL.require().unwrap();
    for first in 0..INTRODUCTIONS.len() {
        let terminal = after_setup();
        for introduction in INTRODUCTIONS.iter().cycle().skip(first).take(INTRODUCTIONS.len()) {
            let printed = introduction(&terminal);
            assert!(
                !printed.contains("[exit ") && !printed.contains("eprecated"),
                "order {first}:\n{printed}"
            );
            let keys =
                terminal.run("charter application permission ls --namespace docs -o name", terminal.folder());
            assert_eq!(
                keys, "docs.doc.create\ndocs.doc.edit\ndocs.doc.manage\ndocs.doc.read\n",
                "order {first}"
            );
        }
    }
}

#[test]
fn every_variable_is_documented() {
    // The options of the server are on one page, and those of all other commands on the other.
    let pages = ["docs/reference/configuration.md", "docs/reference/command-line.md"];
    let documents = pages.map(|page| fs::read_to_string(format!("{ROOT}/{page}")).unwrap()).concat();
    let help = Home::new();
    for verb in ["", "serve", "setup", "system migrate", "system doctor", "follow"] {
        let text = help
            .run_with(&[verb, "--help"].into_iter().filter(|a| !a.is_empty()).collect::<Vec<_>>(), "")
            .stdout;
        for part in text.split("[env: ").skip(1) {
            let name: String = part.chars().take_while(|c| c.is_ascii_uppercase() || *c == '_').collect();
            assert!(documents.contains(&name), "{name} of `charter {verb} --help`");
        }
    }
}
