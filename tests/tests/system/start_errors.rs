//! A wrong configuration prevents the start of a server. One line says what to change, and no password is printed.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_test_services::{Database, Nats, NatsSettings, free_port};
use charter_tests::{DatabaseKind, Installation, Server};
use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpListener,
    process::Stdio,
    time::{Duration, Instant},
};

/// How long a server may take to exit before it counts as started.
const END_SECONDS_MAX: u64 = 45;
/// The password in every wrong URL. It must not be printed.
const SECRET: &str = "hunter2-and-more";

/// Starts a server that must fail to start, and returns its stderr.
#[track_caller]
fn stderr_of_failed_start(installation: &Installation) -> String {
    let mut command = installation.command().unwrap();
    command.args(["serve", "--listen", "127.0.0.1:0"]).stdin(Stdio::null());
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let deadline = Instant::now() + Duration::from_secs(END_SECONDS_MAX);
    let status = loop {
        if let Some(status) = child.try_wait().unwrap() {
            break status;
        }
        if Instant::now() >= deadline {
            child.kill().unwrap();
            break child.wait().unwrap();
        }
        std::thread::sleep(Duration::from_millis(20));
    };
    let mut stdout = String::new();
    let mut stderr = String::new();
    child.stdout.take().unwrap().read_to_string(&mut stdout).unwrap();
    child.stderr.take().unwrap().read_to_string(&mut stderr).unwrap();
    assert_eq!(status.code(), Some(1), "{stdout}{stderr}");
    assert!(!stdout.contains(SECRET) && !stderr.contains(SECRET), "a password is printed: {stdout}{stderr}");
    stderr
}

/// Checks that a server fails to start with a single `error:` line, and that this line or the hints after it contain
/// all of these texts.
#[track_caller]
fn assert_start_fails(installation: &Installation, texts: &[&str]) {
    let stderr = stderr_of_failed_start(installation);
    let errors = stderr.lines().filter(|line| line.starts_with("error:")).count();
    assert_eq!(errors, 1, "not a single error: {stderr}");
    let message = stderr.split_once("error:").unwrap().1;
    for expected in texts {
        assert!(message.contains(expected), "`{expected}` is missing: {stderr}");
    }
}

fn installation_with_database(url: &str) -> Installation {
    Installation::unmigrated(None)
        .unwrap()
        .with_env("CHARTER_DATABASE_URL", url)
        .with_env("CHARTER_BACKUPS", "none")
}

fn installation_with_nats(url: &str) -> Installation {
    Installation::new(DatabaseKind::Sqlite).unwrap().with_nats(url)
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn unreachable_database_is_named() {
    let port = free_port().unwrap();
    let url = format!("postgres://ann:{SECRET}@127.0.0.1:{port}/charter");
    assert_start_fails(
        &installation_with_database(&url),
        &[&format!("nothing answers at `127.0.0.1:{port}`"), "check the host and port"],
    );
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn invalid_database_url_is_refused_and_not_printed() {
    for url in [format!("mysql://ann:{SECRET}@127.0.0.1/charter"), format!("ann:{SECRET}@somewhere")] {
        assert_start_fails(&installation_with_database(&url), &["CHARTER_DATABASE_URL"]);
    }
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn wrong_database_password_is_reported() {
    let database = Database::fresh("wrong").unwrap();
    let (_, server) = database.server_url.rsplit_once('@').unwrap();
    let url = format!("postgres://{}:{SECRET}@{server}", database.server_role);
    assert_start_fails(
        &installation_with_database(&url),
        &["the password of the role", &database.server_role, "is wrong"],
    );
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn missing_database_is_named() {
    let database = Database::fresh("missing").unwrap();
    let (server, _) = database.server_url.rsplit_once('/').unwrap();
    assert_start_fails(
        &installation_with_database(&format!("{server}/no_such_database")),
        &["no_such_database"],
    );
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn empty_database_requires_migration_by_its_owner() {
    let installation = Installation::unmigrated(Some(Database::fresh("empty").unwrap())).unwrap();
    assert_start_fails(&installation, &["charter system migrate", "CHARTER_MIGRATION_URL"]);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn missing_database_privilege_is_named() {
    let installation = Installation::new(DatabaseKind::Postgres).unwrap();
    let database = installation.database().unwrap();
    database.sql(&format!("REVOKE INSERT ON log.events FROM {}", database.server_role)).unwrap();
    assert_start_fails(&installation, &["INSERT", "log.events", &database.server_role]);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn database_of_newer_build_is_refused() {
    let installation = Installation::new(DatabaseKind::Postgres).unwrap();
    let database = installation.database().unwrap();
    database.sql("UPDATE log.schema_version SET version = 9999").unwrap();
    assert_start_fails(&installation, &["9999", "newer"]);
    assert_eq!(installation.run(&["system", "migrate"]).unwrap().status.code(), Some(1));
}

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn wrong_nats_password_is_reported() {
    let config = "authorization { user: ann, password: other }".to_owned();
    let nats = Nats::start_with(NatsSettings { config: Some(config), ..NatsSettings::default() }).unwrap();
    assert_start_fails(
        &installation_with_nats(&nats.url_as("ann", SECRET)),
        &["does not accept", "CHARTER_NATS_URL"],
    );
}

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn invalid_nats_url_is_refused_and_not_printed() {
    assert_start_fails(
        &installation_with_nats(&format!("https://ann:{SECRET}@127.0.0.1")),
        &["CHARTER_NATS_URL"],
    );
}

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn nats_server_without_jetstream_is_reported() {
    let settings = NatsSettings { without_jetstream: true, ..NatsSettings::default() };
    let nats = Nats::start_with(settings).unwrap();
    assert_start_fails(&installation_with_nats(&nats.url()), &["JetStream", "--jetstream"]);
}

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn missing_nats_permission_is_named() {
    let config = format!(
        "authorization {{ users: [{{ user: ann, password: \"{SECRET}\", \
         permissions: {{ publish: {{ deny: [\"$JS.API.STREAM.CREATE.>\"] }} }} }}] }}"
    );
    let nats = Nats::start_with(NatsSettings { config: Some(config), ..NatsSettings::default() }).unwrap();
    assert_start_fails(
        &installation_with_nats(&nats.url_as("ann", SECRET)),
        &["may not publish to", "$JS.API.STREAM.CREATE"],
    );
}

/// Starts a mock NATS server that reports an old version and answers pings. Returns its URL.
fn start_old_nats_server() -> String {
    let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let url = format!("nats://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            std::thread::spawn(move || {
                let mut out = stream.try_clone().unwrap();
                let info = r#"{"server_id":"A","server_name":"old","version":"2.9.10","proto":1,"headers":true,
                    "host":"127.0.0.1","port":4222,"max_payload":1048576,"jetstream":true,"client_id":1,"go":"go1"}"#;
                out.write_all(format!("INFO {}\r\n", info.replace('\n', "")).as_bytes()).unwrap();
                for line in BufReader::new(stream).lines().map_while(Result::ok) {
                    if line.starts_with("PING") && out.write_all(b"PONG\r\n").is_err() {
                        break;
                    }
                }
            });
        }
    });
    url
}

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn old_nats_server_is_refused_with_required_version() {
    assert_start_fails(&installation_with_nats(&start_old_nats_server()), &["2.9.10", "2.10"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn unreachable_nats_server_does_not_prevent_start() {
    let url = format!("nats://ann:{SECRET}@127.0.0.1:{}", free_port().unwrap());
    let installation = installation_with_nats(&url);
    let server = Server::start(&installation).await.unwrap();
    server.set_up().await.unwrap();
    assert!(!server.output().contains(SECRET), "{}", server.output());
    server.stop().unwrap();
}
