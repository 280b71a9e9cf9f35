//! An installation that is moved from SQLite to PostgreSQL and back keeps its history, state, passwords, tokens and
//! names.

use crate::{
    databases::database_variables,
    support::{Home, PASSWORD, RunResult, Server, finish},
};
use charter_test_services::Database;
use std::{path::Path, process::Stdio, time::Duration};

/// The password that a user chose in place of [`PASSWORD`].
const OWN_PASSWORD: &str = "a password of her own";

/// A store, as arguments and variables name it.
struct TestStore<'a> {
    variables: Vec<(&'a str, &'a str)>,
    data: &'a Path,
}

impl TestStore<'_> {
    fn run(&self, home: &Home, args: &str) -> RunResult {
        home.run_in(&self.variables, &format!("{args} --data {}", self.data.display()))
    }

    fn serve(&self) -> Server {
        Server::start_with(self.data, &self.variables)
    }
}

/// Returns what must not change: the head, its hash and the state.
fn log_identity(home: &Home, store: &TestStore<'_>) -> serde_json::Value {
    store.run(home, "system replay verify -o json").done().json()
}

/// Fills an installation, and returns a token of its administrator.
fn fill(store: &TestStore<'_>) -> String {
    let server = store.serve();
    let ada = server.set_up();
    ada.run("demo").done();
    ada.run_with(&["user", "create", "grace", "--name", "Grace Hopper", "--password-stdin"], PASSWORD).done();
    // The initial password is only valid for one sign-in.
    let grace = Home::at(&server);
    grace.run_with(&["login", "grace", "--password-stdin"], PASSWORD).done();
    grace
        .run_with(&["account", "password", "--password-stdin"], &format!("{PASSWORD}\n{OWN_PASSWORD}\n"))
        .done();
    assert_eq!(
        grace.run("account whoami -o json").done().json()["user"]["username"],
        "grace",
        "the session is still valid"
    );
    let token = ada.run("account token create moving --until 30d").done().stdout.trim().to_owned();
    assert_eq!(server.stop("-TERM"), 0);
    token
}

/// Checks that the password, the token and the names are still usable.
fn assert_usable(store: &TestStore<'_>, token: &str) {
    let server = store.serve();
    assert_eq!(server.code, None, "the administrator was kept");
    let grace = Home::at(&server);
    grace.run_with(&["login", "grace", "--password-stdin"], OWN_PASSWORD).done();
    let robot = Home::at(&server);
    let ran =
        finish(robot.command().env("CHARTER_TOKEN", token).args(["user", "get", "grace", "-o", "json"]), "");
    assert_eq!(ran.done().json()["display_name"], "Grace Hopper");
    assert_eq!(server.stop("-TERM"), 0);
}

fn move_installation(home: &Home, from: &TestStore<'_>, to: &TestStore<'_>, name: &str) {
    let log = home.path(&format!("{name}.ndjson"));
    let secrets = home.path(&format!("{name}.secrets"));
    let log = log.display();
    let secrets = secrets.display();
    from.run(home, &format!("system replay export --out {log} --secrets {secrets}")).done();
    to.run(home, &format!("system replay import {log} --secrets {secrets}")).done();
    let again = to.run(home, &format!("system replay import {log} --secrets {secrets}")).done();
    assert!(again.stderr.contains("already imported"), "{again:?}");
    assert_eq!(log_identity(home, from), log_identity(home, to));
    let left = std::fs::metadata(to.data.join("charter.db-wal")).map_or(0, |file| file.len());
    assert_eq!(left, 0, "`charter.db` alone contains everything");
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn installation_moves_to_another_store_and_back() {
    let home = Home::new();
    let database = Database::fresh("move").unwrap();
    let folders = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let first = TestStore { variables: vec![], data: folders[0].path() };
    let second = TestStore { variables: database_variables(&database).to_vec(), data: folders[1].path() };
    let third = TestStore { variables: vec![], data: folders[2].path() };
    let token = fill(&first);

    move_installation(&home, &first, &second, "there");
    assert_usable(&second, &token);
    move_installation(&home, &second, &third, "back");
    assert_usable(&third, &token);
}

#[test]
fn import_over_another_log_is_refused() {
    let home = Home::new();
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [first, second] = [0, 1].map(|n| TestStore { variables: vec![], data: folders[n].path() });
    fill(&first);
    assert_eq!(second.serve().stop("-TERM"), 0);
    let before = log_identity(&home, &second);
    let log = home.path("log.ndjson").display().to_string();
    first.run(&home, &format!("system replay export --out {log}")).done();
    second.run(&home, &format!("system replay import {log}")).fails(5, "the file is of log ");
    assert_eq!(log_identity(&home, &second), before);
    first.run(&home, &format!("system replay export --out {log}")).fails(1, "can't create `");
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn secrets_export_needs_stopped_server_and_new_private_file() {
    let home = Home::new();
    let database = Database::fresh("move").unwrap();
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let secrets = home.path("secrets");
    let export =
        format!("system replay export --out {} --secrets {}", home.path("log").display(), secrets.display());
    for (store, message) in [
        (TestStore { variables: vec![], data: folders[0].path() }, "is in use by another server"),
        (
            TestStore { variables: database_variables(&database).to_vec(), data: folders[1].path() },
            "servers run on this database",
        ),
    ] {
        let server = store.serve();
        let ran = store.run(&home, &export);
        assert!(ran.code != 0 && ran.stderr.contains(message), "{ran:?}");
        assert!(!secrets.exists() && !home.path("log").exists(), "{ran:?}");
        assert_eq!(server.stop("-TERM"), 0);
    }
    let first = TestStore { variables: vec![], data: folders[0].path() };
    first.run(&home, "system replay export --secrets -").fails(2, "never to stdout");
    let ran = first.run(&home, &export).done();
    assert!(ran.stderr.contains("destroy it after the import"), "{ran:?}");
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        assert_eq!(std::fs::metadata(&secrets).unwrap().permissions().mode() & 0o777, 0o600);
    }
}

#[test]
fn refused_import_creates_nothing() {
    let home = Home::new();
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let first = TestStore { variables: vec![], data: folders[0].path() };
    let new = folders[1].path().join("new");
    let second = TestStore { variables: vec![], data: &new };
    let token = fill(&first);
    let [log, secrets, bad] = ["log", "secrets", "bad"].map(|name| home.path(name).display().to_string());
    first.run(&home, &format!("system replay export --out {log} --secrets {secrets}")).done();
    let text = std::fs::read_to_string(&log).unwrap();
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let ends_command = |line: &&str| {
        let event: serde_json::Value = serde_json::from_str(line).unwrap();
        event["command_index"].as_u64().unwrap() + 1 == event["command_size"].as_u64().unwrap()
    };
    let end = lines.len() - 5 - lines[1..lines.len() - 5].iter().rev().position(ends_command).unwrap();
    let within = 2;
    assert!(!ends_command(&lines[1]), "the first command has several events");
    for (cut, message) in [
        (lines[..end].concat(), format!("line {end}: the file was cut here")),
        (lines[..within].concat(), format!("line {within}: the file was cut here")),
        (text.replacen("minecraft", "minecrafT", 1), "is not an unchanged export: line ".to_owned()),
    ] {
        std::fs::write(&bad, cut).unwrap();
        let ran = second.run(&home, &format!("system replay import {bad} --secrets {secrets}"));
        ran.fails(1, &message);
        assert!(ran.stderr.contains("nothing was written"), "{ran:?}");
        assert!(!new.exists(), "{ran:?}");
        let verified = second.run(&home, &format!("system replay verify --file {bad} -o json"));
        assert!(verified.code == 2, "`--data` is given too: {verified:?}");
        let verified = home.run(&format!("system replay verify --file {bad} -o json"));
        assert_eq!((verified.code, &verified.json()["sound"]), (1, &false.into()), "{verified:?}");
        assert!(verified.json()["line"].is_u64() && verified.json()["offset"].is_u64(), "{verified:?}");
        let read = home.run(&format!("system replay inventory --file {bad}"));
        read.fails(1, message.rsplit(": ").next().unwrap());
        assert!(!read.stderr.contains("continues"), "{read:?}");
    }
    let whole = std::fs::read_to_string(&secrets).unwrap();
    std::fs::write(&bad, whole.split_inclusive('\n').take(2).collect::<String>()).unwrap();
    second.run(&home, &format!("system replay import {log} --secrets {bad}")).fails(1, "the file was cut");
    assert!(!new.exists());
    let args = ["system", "replay", "import", "-", "--secrets", &secrets, "--data"];
    finish(home.command().args(args).arg(&new), &text).done();
    assert_usable(&second, &token);
}

#[test]
fn import_without_secrets_warns_and_takes_them_later() {
    let home = Home::new();
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [first, second] = [0, 1].map(|n| TestStore { variables: vec![], data: folders[n].path() });
    let token = fill(&first);
    let log = home.path("log");
    let secrets = home.path("secrets");
    let log = log.display();
    let secrets = secrets.display();
    first.run(&home, &format!("system replay export --out {log} --secrets {secrets}")).done();
    let ran = second.run(&home, &format!("system replay import {log}")).done();
    assert!(ran.stderr.contains("stay encrypted, and no user can sign in"), "{ran:?}");
    second.run(&home, &format!("system replay import {log} --secrets {secrets}")).done();
    assert_usable(&second, &token);
}

#[test]
fn export_from_running_server_imports_unchanged() {
    let home = Home::new();
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [first, second] = [0, 1].map(|n| TestStore { variables: vec![], data: folders[n].path() });
    let server = first.serve();
    server.set_up().run("demo").done();
    let exported = first.run(&home, "system replay export").done();
    assert!(!exported.stdout.contains("argon2") && exported.stderr.contains("`--secrets` also exports"));
    let import = ["system", "replay", "import", "-", "--data", second.data.to_str().unwrap()];
    home.run_with(&import, &exported.stdout).done();
    assert_eq!(log_identity(&home, &first), log_identity(&home, &second));
    assert_eq!(server.stop("-TERM"), 0);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn killed_import_continues_when_repeated() {
    let home = Home::new();
    home.run("bench gen --size X --out log").done();
    let database = Database::fresh("move").unwrap();
    home.run_in(&database_variables(&database), "system migrate").done();
    let from = TestStore { variables: vec![], data: &home.path("log") };
    from.run(&home, "system replay export --out events").done();
    for store in [
        TestStore { variables: database_variables(&database).to_vec(), data: &home.path("of-database") },
        TestStore { variables: vec![], data: &home.path("copy") },
    ] {
        for milliseconds in [20, 60, 180, 400] {
            let mut import = home.command();
            import.envs(store.variables.iter().copied());
            import.args(["system", "replay", "import", "events", "--data"]).arg(store.data);
            let mut child = import.stderr(Stdio::null()).stdout(Stdio::null()).spawn().unwrap();
            std::thread::sleep(Duration::from_millis(milliseconds));
            // It is an error if the process had already ended.
            drop(child.kill());
            child.wait().unwrap();
        }
        store.run(&home, "system replay import events").done();
        assert_eq!(log_identity(&home, &from), log_identity(&home, &store));
    }
}
