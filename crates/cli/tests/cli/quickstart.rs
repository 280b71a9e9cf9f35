//! Runs README.md and the manual's tutorial as printed against a real server: every `console` block, command by
//! command, and its output.

use crate::{support::Home, transcripts::Terminal};
use std::{fs, path::Path};

const README: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../README.md");
const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

#[test]
fn quickstart_works_as_printed() {
    let terminal = Terminal::new();
    let printed = terminal.check(Path::new(README), Path::new(ROOT));
    assert!(printed.contains("\n$ charter why ") && !printed.contains("[exit "), "{printed}");

    // The README opens with a preview of a change to what the quickstart has created.
    let (_, opening) = printed.split_once("```text\n$ ").unwrap();
    let (preview, _) = opening.split_once("```").unwrap();
    let (command, output) = preview.split_once('\n').unwrap();
    assert_eq!(terminal.run(command, Path::new(ROOT)), output);
}

#[test]
fn tutorial_works_as_printed() {
    let terminal = Terminal::new();
    let printed = terminal.check(&Path::new(ROOT).join("docs/concepts/tutorial.md"), Path::new(ROOT));
    assert!(printed.matches("\n$ ").count() > 15 && !printed.contains("[exit "), "{printed}");
}

#[test]
fn every_variable_is_documented() {
    // The options of the server are on one page, and those of all other commands on the other.
    let pages = ["docs/reference/configuration.md", "docs/reference/command-line.md"];
    let documents = pages.map(|page| fs::read_to_string(format!("{ROOT}/{page}")).unwrap()).concat();
    let help = Home::new();
    for verb in ["", "serve", "setup", "migrate", "doctor", "follow"] {
        let text = help
            .run_with(&[verb, "--help"].into_iter().filter(|a| !a.is_empty()).collect::<Vec<_>>(), "")
            .stdout;
        for part in text.split("[env: ").skip(1) {
            let name: String = part.chars().take_while(|c| c.is_ascii_uppercase() || *c == '_').collect();
            assert!(documents.contains(&name), "{name} of `charter {verb} --help`");
        }
    }
}
