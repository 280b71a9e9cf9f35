//! Runs the manual's first application as printed, and the pages that continue it.

use crate::{
    dev_server::Running,
    manual::{read_page, run_page_in, save_files},
    transcripts::Terminal,
};
use charter_test_services::{Database, postgres_bin};
use std::{fs, thread, time::Duration};

const FIRST_APP: &str = "integrate/first-app.md";

/// Returns a terminal with psql, in which `DATABASE_URL` is the address of a database's owner.
fn terminal_with(database: &Database) -> Terminal {
    let mut terminal = Terminal::new();
    terminal.path.push(":");
    terminal.path.push(postgres_bin().unwrap());
    terminal.variables.push(("DATABASE_URL", database.owner_url.as_str().into()));
    terminal
}

/// Runs the page's line for the second terminal, and waits until its server is ready.
fn start_server(terminal: &Terminal) -> Running {
    let page = read_page(FIRST_APP);
    let folder = terminal.folder();
    save_files(&page, folder);
    let line = page.lines().find(|line| line.starts_with("charter serve --dev")).unwrap();
    // A killed server leaves its data, which goes with the terminal's folder.
    let mut server =
        Running(terminal.shell(&format!("exec {line}"), folder).env("TMPDIR", folder).spawn().unwrap());
    while !fs::read_to_string(folder.join("dev.json")).is_ok_and(|ready| ready.ends_with('\n')) {
        assert_eq!(server.0.try_wait().unwrap(), None, "the server has ended");
        thread::sleep(Duration::from_millis(20));
    }
    server
}

#[test]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
fn first_application_guards_shares_and_lists_as_printed() {
    let database = Database::fresh("lists").unwrap();
    let terminal = terminal_with(&database);
    let _server = start_server(&terminal);

    let first = run_page_in(&terminal, FIRST_APP);
    let lists = run_page_in(&terminal, "integrate/lists-in-sql.md");
    let mirroring = run_page_in(&terminal, "integrate/mirroring.md");

    assert!(first.contains("\n{\"allowed\":true") && first.contains("\n{\"allowed\":false"), "{first}");
    assert!(first.contains(r#""code":"outlives_holder""#), "{first}");
    let filter = r#""parents":["team"],"application_folder":"docs","allow":["agenda"],"deny":["salaries"]"#;
    assert!(first.contains(filter), "{first}");
    assert!(first.contains(" -f -\nagenda\nplan\n```"), "{first}");
    assert!(lists.contains(" -f count.sql\n2\n") && lists.contains("\nrefused\n"), "{lists}");
    assert!(mirroring.contains(r#""outcome":"removed""#) && mirroring.contains("\n201\n"), "{mirroring}");
    assert!(mirroring.contains(r#""field":"changes[1].object.parent""#), "{mirroring}");
    database.remove().unwrap();
}

#[test]
fn tables_feed_charter_as_printed() {
    let terminal = crate::manual::after_setup();
    save_files(&read_page("integrate/sync.md"), terminal.folder());
    let tables = fs::read_to_string(terminal.folder().join("tables.sql")).unwrap();
    rusqlite::Connection::open(terminal.folder().join("tracker.db")).unwrap().execute_batch(&tables).unwrap();

    let printed = run_page_in(&terminal, "integrate/sync.md");

    assert!(printed.contains("\n10 created, 0 changed, 0 removed.\n"), "{printed}");
}
