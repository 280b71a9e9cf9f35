//! The program on a PostgreSQL database: its migration, several servers, and the tools beside them.

use crate::support::{Home, PASSWORD, Server};
use charter_test_services::Database;
use std::time::{Duration, Instant};

/// How long a server may take to notice another, or its changes.
const NOTICE_SECONDS_MAX: u64 = 60;

/// Creates a migrated database.
pub(crate) fn migrated_database(home: &Home) -> Database {
    let database = Database::fresh("cli").unwrap();
    home.run_in(&database_variables(&database), "system migrate").done();
    database
}

pub(crate) const NO_BACKUPS: (&str, &str) = ("CHARTER_BACKUPS", "none");

/// Returns the URLs of the server's role and of the owner, as variables.
pub(crate) fn database_variables(database: &Database) -> [(&str, &str); 3] {
    [
        ("CHARTER_DATABASE_URL", &database.server_url),
        ("CHARTER_MIGRATION_URL", &database.owner_url),
        NO_BACKUPS,
    ]
}

fn server_variables(database: &Database) -> [(&'static str, &str); 2] {
    [("CHARTER_DATABASE_URL", &database.server_url), NO_BACKUPS]
}

/// Waits until a server knows this many servers. It only updates their number when it renews its lease.
fn wait_for_servers(home: &Home, count: usize) {
    wait_for_lines(home, "system servers -o name", count);
}

fn wait_for_lines(home: &Home, command: &str, count: usize) {
    let deadline = Instant::now() + Duration::from_secs(NOTICE_SECONDS_MAX);
    loop {
        let ran = home.run(command);
        if ran.stdout.lines().count() == count {
            ran.done();
            return;
        }
        assert!(Instant::now() < deadline, "{ran:?}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn database_is_migrated_once_and_by_its_owner() {
    let home = Home::new();
    let database = Database::fresh("cli").unwrap();
    let checked = home.run_in(&database_variables(&database), "system migrate --check");
    assert_eq!(checked.code, 3, "{checked:?}");
    assert!(checked.stdout.contains("is empty; this build needs schema"), "{checked:?}");
    let refused = home.run_in(&server_variables(&database), "serve --listen 127.0.0.1:0");
    refused.fails(1, "run `charter system migrate` first");
    assert!(!refused.stderr.contains("Creating schema"), "{refused:?}");
    let not_owner = home.run_in(&server_variables(&database), "system migrate");
    not_owner.fails(1, "put the address with the owner into `CHARTER_MIGRATION_URL`");
    home.run_in(&server_variables(&database), "system doctor").fails(1, "hint: set `CHARTER_MIGRATION_URL`");

    let done = home.run_in(&database_variables(&database), "system migrate").done();

    assert!(done.stdout.contains("Created schema"), "{done:?}");
    assert!(
        done.stderr.contains(&format!("Servers can use it with the role {}", database.server_role)),
        "{done:?}"
    );
    let again = home.run_in(&database_variables(&database), "system migrate").done();
    assert!(again.stdout.contains(" already has schema"), "{again:?}");
    let checked = home.run_in(&server_variables(&database), "system migrate --check -o json").done().json();
    assert_eq!(checked["up_to_date"], true);
    let by_server = home.run_in(&server_variables(&database), "system migrate").done();
    assert!(by_server.stdout.contains(" already has schema") && by_server.stderr.is_empty(), "{by_server:?}");
    let by_owner = [("CHARTER_MIGRATION_URL", database.owner_url.as_str())];
    let by_owner = home.run_in(&by_owner, "system migrate").done();
    assert!(by_owner.stderr.contains("Only its owner"), "{by_owner:?}");
    let password = database.server_url.split(['@', ':']).nth(2).unwrap();
    assert!(!format!("{done:?}{again:?}{refused:?}").contains(password));
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn server_with_owner_url_migrates_empty_database() {
    let data = tempfile::tempdir().unwrap();
    let database = Database::fresh("cli").unwrap();
    std::fs::write(data.path().join("charter.db"), "").unwrap();
    let server = Server::start_with(data.path(), &database_variables(&database));
    assert!(server.banner.contains(&format!("/{}\n", database.name)), "{}", server.banner);
    assert!(!server.banner.contains("postgres://") && server.code.is_some(), "{}", server.banner);
    let other = ["setup", "--code", "AAAA-AAAA", "--username", "eve", "--password-stdin"];
    Home::at(&server).run_with(&other, PASSWORD).fails(3, "hint: copy the code from the server's output");
    server.set_up().run("account whoami -o name").is(0, "ada\n", "");
    assert_eq!(server.stop("-TERM"), 0);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn servers_on_one_database_share_state() {
    let home = Home::new();
    let database = migrated_database(&home);
    let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
    let first = Server::start_with(folders[0].path(), &server_variables(&database));
    let ada = first.set_up();
    let second = Server::start_with(folders[1].path(), &server_variables(&database));
    assert!(second.banner.contains(", beside another (build "), "{}", second.banner);
    assert_eq!(second.code, None);

    let second_home = Home::at(&second);
    second_home.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();
    second_home.run("group create ops").done();

    // A read that names no version is answered from what its server has so far.
    wait_for_lines(&ada, "group get ops -o name", 1);
    ada.run("group get ops -o name").is(0, "ops\n", "");
    ada.run(&format!("account whoami --server {}", second.url))
        .fails(4, &format!("is not sent to {}", second.url));
    wait_for_servers(&ada, 2);
    let doctor = home.run_in(&server_variables(&database), "system doctor -o json").done().json();
    let found = |check: &str| {
        let row = doctor.as_array().unwrap().iter().find(|row| row["check"] == check);
        row.unwrap_or_else(|| panic!("{check}: {doctor}"))["detail"].as_str().unwrap().to_owned()
    };
    assert!(found("servers").starts_with("2 running"), "{doctor}");
    assert!(found("state").contains("digest"), "{doctor}");
    home.run_in(&server_variables(&database), "system verify").done();
    assert_eq!(second.stop("-TERM"), 0);
    wait_for_servers(&ada, 1);
    assert_eq!(first.stop("-INT"), 0);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn administrator_is_recovered_while_servers_run() {
    let home = Home::new();
    let database = migrated_database(&home);
    let data = tempfile::tempdir().unwrap();
    let server = Server::start_with(data.path(), &server_variables(&database));
    server.set_up();
    let mut recover = home.command();
    recover.env("CHARTER_DATABASE_URL", &database.server_url);
    recover.args(["system", "recover-admin", "--username", "eve", "--password-stdin"]);
    let recovered = crate::support::finish(&mut recover, PASSWORD).done();
    assert!(
        recovered.stderr.contains("as an administrator. Sign in with `charter login eve`"),
        "{recovered:?}"
    );
    let again = crate::support::finish(&mut recover, PASSWORD).done();
    assert!(again.stderr.contains("eve was already an administrator"), "{again:?}");
    let eve = Home::at(&server);
    eve.run_with(&["login", "eve", "--password-stdin"], PASSWORD).done();
    assert_eq!(eve.run("account whoami -o json").json()["administrator"], true);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn database_of_newer_build_is_refused() {
    let home = Home::new();
    let database = migrated_database(&home);
    database.sql("UPDATE log.schema_version SET version = 99").unwrap();
    home.run_in(&database_variables(&database), "system migrate --check").fails(3, "");
    for verb in ["serve --listen 127.0.0.1:0", "system migrate", "system doctor", "system verify"] {
        home.run_in(&database_variables(&database), verb)
            .fails(1, "the database has schema 99, and this build only supports schemas up to");
    }
}
