//! Runs the examples of the manual's first pages for each reader as printed.

use crate::transcripts::Terminal;
use std::{fs, path::Path};

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

/// Runs a page on a new installation, in a folder with the page's files. Returns the page.
fn run_page(name: &str) -> String {
    run_page_in(&Terminal::new(), name)
}

/// Does the same in a terminal that was prepared for the page.
pub(crate) fn run_page_in(terminal: &Terminal, name: &str) -> String {
    charter_test_services::Tool::UTILITIES.require().unwrap();
    let page = Path::new(DOCS).join(name);
    let folder = terminal.folder();
    save_files(&fs::read_to_string(&page).unwrap(), folder);
    terminal
        .run("echo 'correct horse battery staple' | charter setup --username ada --password-stdin", folder);
    let printed = terminal.check(&page, folder);
    assert!(printed.contains("\n$ ") && !printed.contains("[exit "), "{printed}");
    printed
}

/// Saves each YAML, TOML or SQL block whose first line is a comment with the name of a file.
fn save_files(page: &str, folder: &Path) {
    let blocks = page.split("```");
    let openings = ["yaml\n# ", "toml\n# ", "sql\n-- "];
    let files = blocks.filter_map(|block| openings.iter().find_map(|opening| block.strip_prefix(opening)));
    for block in files {
        let (name, text) = block.split_once('\n').unwrap();
        fs::write(folder.join(name), text).unwrap();
    }
}

#[test]
fn decisions_are_made_as_printed() {
    assert!(run_page("concepts/decisions.md").contains("\n$ charter test "));
}

#[test]
fn guards_refuse_as_printed() {
    assert!(run_page("concepts/guards.md").contains("(not_held)"));
}

#[test]
fn first_application_works_as_printed() {
    assert!(run_page("integrate/first-app.md").contains("\"allowed\":true"));
}

#[test]
fn access_is_managed_as_printed() {
    run_page("administer/access.md");
}

#[test]
fn question_leads_to_evidence_as_printed() {
    assert!(run_page("audit/investigating.md").contains("\n$ charter replay check-proof "));
}

#[test]
fn configuration_and_restore_work_as_printed() {
    assert!(run_page("operate/production.md").contains("\n$ charter restore "));
}

#[test]
fn consumer_gets_its_token_as_printed() {
    run_page("integrate/stream.md");
}

#[test]
fn earlier_version_answers_as_printed() {
    assert!(run_page("concepts/log.md").contains("As of version "));
}

#[test]
fn catalog_is_applied_as_printed() {
    assert!(run_page("integrate/catalog.md").contains("Registered shop"));
}

#[test]
fn queries_are_answered_as_printed() {
    assert!(run_page("integrate/queries.md").contains("\"results\":"));
}

#[test]
fn scenario_passes_and_fails_as_printed() {
    assert!(run_page("integrate/testing.md").contains("\nexit code 1\n"));
}

#[test]
fn users_are_imported_as_printed() {
    assert!(run_page("administer/importing.md").contains("\nusers: 2 created.\n"));
}

#[test]
fn data_is_mirrored_as_printed() {
    assert!(run_page("integrate/mirroring.md").contains("\"outcome\":\"created\""));
}

#[test]
fn later_person_gets_what_all_people_have_as_printed() {
    assert!(run_page("administer/all-people.md").contains("\nyes"));
}

#[test]
fn integration_shares_for_its_users_as_printed() {
    assert!(run_page("integrate/integrations.md").contains("alice, through docs"));
}
