//! An error at the start of a server is one line that names what to change, and shows no secret.

use crate::{
    databases::{NO_BACKUPS, database_variables},
    support::{Home, RunResult},
};
use charter_test_services::{Database, Nats, NatsSettings};

#[track_caller]
fn fails_in_one_line(ran: &RunResult, message: &str) {
    ran.fails(1, message);
    let errors: Vec<&str> = ran.stderr.lines().filter(|line| line.starts_with("error: ")).collect();
    assert_eq!(errors.len(), 1, "{ran:?}");
    assert!(!ran.stderr.contains("hunter2"), "{ran:?}");
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn unusable_database_is_one_line() {
    let home = Home::new();
    let database = Database::fresh("cli").unwrap();
    let (signed_in, address) = database.server_url.split_once('@').unwrap();
    let user = signed_in.rsplit_once(':').unwrap().0;
    for (url, message) in [
        ("mysql://ann:hunter2@db/charter".to_owned(), "must start with `postgres://`"),
        ("postgres://ann:hunter2@127.0.0.1:1/charter".to_owned(), "nothing answers at `127.0.0.1:1`"),
        (format!("{user}:hunter2@{address}"), "the password of the role"),
        (format!("{}_not", database.server_url), "there is no database `"),
        (format!("postgres://{address}"), "the address contains no role"),
        (format!("{user}@{address}"), "the address contains none"),
        (database.server_url.clone(), "run `charter system migrate` first"),
    ] {
        for verb in ["serve --listen 127.0.0.1:0 --log warn", "system doctor", "system verify"] {
            fails_in_one_line(&home.run_in(&[("CHARTER_DATABASE_URL", &url), NO_BACKUPS], verb), message);
        }
    }
}

#[test]
fn unescaped_password_gets_a_hint() {
    let ran = Home::new()
        .run_in(&[("CHARTER_DATABASE_URL", "postgres://ann:hunter2/x@db/charter")], "system doctor");
    fails_in_one_line(&ran, "`/` as `%2F`");
}

#[test]
fn silent_nats_port_does_not_delay_start() {
    // This server accepts connections, and never responds.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("nats://{}", silent.local_addr().unwrap());
    let data = tempfile::tempdir().unwrap();
    let server = crate::support::Server::start_with(data.path(), &[("CHARTER_NATS_URL", &url)]);
    assert!(server.banner.contains("(away: "), "{}", server.banner);
    assert_eq!(server.stop("-TERM"), 0);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn missing_privilege_is_named() {
    let home = Home::new();
    let database = Database::fresh("cli").unwrap();
    home.run_in(&database_variables(&database), "system migrate").done();
    database.sql(&format!("REVOKE INSERT ON log.events FROM {}", database.server_role)).unwrap();
    let ran = home
        .run_in(&[("CHARTER_DATABASE_URL", &database.server_url), NO_BACKUPS], "serve --listen 127.0.0.1:0");
    fails_in_one_line(&ran, "INSERT");
    let doctor = home.run_in(&[("CHARTER_DATABASE_URL", &database.server_url), NO_BACKUPS], "system doctor");
    doctor.fails(1, "1 of ");
    assert!(doctor.stdout.contains("WRONG") && doctor.stdout.contains("INSERT"), "{doctor:?}");
}

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn misconfigured_bus_is_one_line_and_unreachable_one_passes() {
    let home = Home::new();
    let without = NatsSettings { without_jetstream: true, ..NatsSettings::default() };
    let without = Nats::start_with(without).unwrap();
    let closed = "authorization { users = [{ user: ann, password: right }] }";
    let closed = NatsSettings { config: Some(closed.to_owned()), ..NatsSettings::default() };
    let closed = Nats::start_with(closed).unwrap();
    let serve = "serve --listen 127.0.0.1:0 --log warn";
    for (url, message) in [
        ("amqp://ann:hunter2@bus".to_owned(), "must start with `nats://`"),
        (without.url(), "JetStream is not enabled"),
        (closed.url_as("ann", "hunter2"), "does not accept the user and password"),
    ] {
        fails_in_one_line(&home.run_in(&[("CHARTER_NATS_URL", &url)], serve), message);
    }
    // Once there is a log, an error that may pass does not prevent a start.
    let data = tempfile::tempdir().unwrap();
    let server = crate::support::Server::start(data.path());
    assert_eq!(server.stop("-TERM"), 0);
    let url = without.url();
    let server = crate::support::Server::start_with(data.path(), &[("CHARTER_NATS_URL", &url)]);
    assert!(server.banner.contains("JetStream is not enabled"), "{}", server.banner);
    server.set_up();
    assert_eq!(server.stop("-TERM"), 0);
    let data = tempfile::tempdir().unwrap();
    let unreachable = [("CHARTER_NATS_URL", "nats://ann:hunter2@127.0.0.1:1")];
    let server = crate::support::Server::start_with(data.path(), &unreachable);
    assert!(server.banner.contains("nats://***@127.0.0.1:1 (away: "), "{}", server.banner);
    server.set_up();
    assert_eq!(server.stop("-TERM"), 0);
}

#[test]
fn help_shows_no_password() {
    let home = Home::new();
    let url = "postgres://ann:hunter2@db/charter";
    let secret = [("CHARTER_DATABASE_URL", url), ("CHARTER_MIGRATION_URL", url), ("CHARTER_NATS_URL", url)];
    for verb in [
        "serve",
        "system migrate",
        "system doctor",
        "system verify",
        "system recover-admin",
        "system replay export",
        "system replay import",
    ] {
        let ran = home.run_in(&secret, &format!("{verb} --help")).done();
        assert!(!ran.stdout.contains("hunter2") && ran.stdout.contains("CHARTER_DATABASE_URL"), "{ran:?}");
    }
}
