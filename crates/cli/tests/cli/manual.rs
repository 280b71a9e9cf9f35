//! Runs the examples of the manual's first pages for each reader as printed.

use crate::transcripts::Terminal;
use std::{fs, path::Path};

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

/// Runs a page on a new installation, in a folder with the page's files. Returns the page.
fn run_page(name: &str) -> String {
    run_page_in(&after_setup(), name)
}

pub(crate) fn after_setup() -> Terminal {
    let terminal = Terminal::new();
    let setup = "echo 'correct horse battery staple' | charter setup --username ada --password-stdin";
    terminal.run(setup, terminal.folder());
    terminal
}

pub(crate) fn read_page(name: &str) -> String {
    fs::read_to_string(Path::new(DOCS).join(name)).unwrap()
}

/// Runs a page in a terminal that was prepared for it.
pub(crate) fn run_page_in(terminal: &Terminal, name: &str) -> String {
    if read_page(name).lines().any(|line| line.starts_with("$ ") && line.contains("curl ")) {
        charter_test_services::Tool::CURL.require().unwrap();
    }
    save_files(&read_page(name), terminal.folder());
    let printed = terminal.check(&Path::new(DOCS).join(name), terminal.folder());
    assert!(printed.contains("\n$ ") && !printed.contains("[exit "), "{printed}");
    printed
}

/// Saves each YAML, TOML, shell or SQL block whose first line is a comment with the name of a file.
pub(crate) fn save_files(page: &str, folder: &Path) {
    let blocks = page.split("```");
    let openings = ["yaml\n# ", "toml\n# ", "sh\n# ", "sql\n-- "];
    let files = blocks.filter_map(|block| openings.iter().find_map(|opening| block.strip_prefix(opening)));
    for block in files {
        let (name, text) = block.split_once('\n').unwrap();
        fs::write(folder.join(name), text).unwrap();
    }
}

#[test]
fn decisions_are_made_as_printed() {
    assert!(run_page("concepts/decisions.md").contains("\n$ charter application test "));
}

#[test]
fn container_passes_a_grant_on_as_printed() {
    run_page("concepts/containers.md");
}

#[test]
fn guards_refuse_as_printed() {
    assert!(run_page("concepts/guards.md").contains("(not_held)"));
}

#[test]
#[ignore = "needs curl: make test"]
fn plain_service_asks_as_printed() {
    assert!(run_page("integrate/plain-service.md").contains("\n\"complete\":true\n"));
}

#[test]
fn users_are_signed_out_as_printed() {
    assert!(run_page("administer/signing-out.md").contains("All other sessions ended"));
}

#[test]
fn access_is_requested_as_printed() {
    assert!(run_page("administer/access-requests.md").contains("approved"));
}

#[test]
fn access_is_reviewed_as_printed() {
    assert!(run_page("audit/access-reviews.md").contains("The evidence is complete"));
}

#[test]
fn access_is_managed_as_printed() {
    run_page("administer/access.md");
}

#[test]
#[ignore = "needs curl: make test"]
fn question_leads_to_evidence_as_printed() {
    assert!(run_page("audit/investigating.md").contains("\n$ charter system replay check-proof "));
}

#[test]
fn configuration_and_restore_work_as_printed() {
    assert!(run_page("operate/production.md").contains("\n$ charter system restore "));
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
#[ignore = "needs curl: make test"]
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
    assert!(run_page("administer/directory-exports.md").contains("members: lena.lind"));
}

#[test]
fn later_person_gets_what_all_people_have_as_printed() {
    assert!(run_page("administer/all-people.md").contains("\nyes"));
}

#[test]
fn ceiling_beats_a_nearer_grant_as_documented() {
    assert!(run_page("administer/ceilings.md").contains("denied: a ceiling caps"));
}

#[test]
fn group_of_a_home_stays_in_its_folder_as_documented() {
    assert!(run_page("administer/homes.md").contains("only on that folder and below it"));
}

#[test]
#[ignore = "needs curl: make test"]
fn integration_shares_for_its_users_as_printed() {
    let terminal = after_setup();
    save_files(&read_page("integrate/first-app.md"), terminal.folder());
    assert!(run_page_in(&terminal, "integrate/integrations.md").contains("\ndocs:alice, through docs\n"));
}

#[test]
fn application_is_connected_as_printed() {
    assert!(run_page("integrate/connect.md").contains("\n\"allowed\":true\n"));
}
