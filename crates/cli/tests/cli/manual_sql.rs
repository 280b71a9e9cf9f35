//! Runs the manual's pages that use psql as printed, on a database of their own.

use crate::{manual::run_page_in, transcripts::Terminal};
use charter_test_services::{Database, postgres_bin};

/// Returns a terminal with psql, in which `DATABASE_URL` is the address of a database's owner.
pub(crate) fn terminal_with(database: &Database) -> Terminal {
    let mut terminal = Terminal::new();
    terminal.path.push(":");
    terminal.path.push(postgres_bin().unwrap());
    terminal.variables.push(("DATABASE_URL", database.owner_url.as_str().into()));
    terminal
}

#[test]
fn list_is_filtered_as_printed() {
    let database = Database::fresh("lists").unwrap();

    let printed = run_page_in(&terminal_with(&database), "integrate/lists-in-sql.md");

    assert!(printed.contains(r#""parents":["team"],"allow":["agenda"],"deny":["salaries"]"#), "{printed}");
    assert!(printed.contains(" -f -\nagenda\nnotes\nplan\n```"), "{printed}");
    assert!(printed.contains(" -f count.sql\n3\n") && printed.contains("\nrefused\n"), "{printed}");
    database.remove().unwrap();
}
