//! `charter serve --dev`, and the catalog file that it shares with `charter application test`.

use crate::support::{Home, finish};
use serde_json::Value;
use std::{
    fs,
    io::{BufRead, BufReader, Write},
    net::TcpStream,
    process::{Child, Stdio},
};

const CATALOG: &str = "namespace: docs
permissions:
  - {key: docs.doc.read, object_types: [doc]}
  - {key: docs.doc.create, object_types: [folder]}
  - {key: docs.doc.manage, object_types: [doc]}
object_types:
  - {name: doc, read: docs.doc.read, create: docs.doc.create, manage: docs.doc.manage}
";

/// A process that is killed when its test ends.
pub(crate) struct Running(pub(crate) Child);

impl Drop for Running {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

#[test]
fn temporary_installation_prints_one_line_and_leaves_nothing() {
    let home = Home::new();
    let catalog = home.file("docs.yaml", CATALOG);
    let temporary = home.path("tmp");
    fs::create_dir(&temporary).unwrap();
    let mut command = home.command();
    command
        .args(["serve", "--dev", "--catalog", &catalog])
        .env("TMPDIR", &temporary)
        .env("CHARTER_DATA", home.path("real"));
    let mut server = Running(command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(server.0.stdout.take().unwrap()).lines();
    let ready: Value = serde_json::from_str(&lines.next().unwrap().unwrap()).unwrap();
    let run = |token: &str, args: &str| {
        let mut client = home.command();
        client
            .env("CHARTER_SERVER", ready["url"].as_str().unwrap())
            .env("CHARTER_TOKEN", ready[token].as_str().unwrap());
        finish(client.args(args.split(' ')), "").done()
    };

    assert!(!run("token", "user create alice").stderr.contains("password"));
    let exported = run("admin_token", "export users");
    assert!(
        !exported.stdout.contains("alice") && exported.stderr.contains("leaves out 1 user "),
        "{exported:?}"
    );
    assert!(run("admin_token", "audit --events -q --subject docs:alice").stdout.contains("user.registered"));
    let shown = run("admin_token", "-o json application show docs").json();
    assert_eq!((&shown["usage"]["users"], &ready["folder"]), (&Value::from(1), &Value::from("folder:docs")));

    charter_test_services::signal(server.0.id(), "TERM").unwrap();
    assert!(server.0.wait().unwrap().success());
    assert!(lines.next().is_none());
    assert_eq!(fs::read_dir(&temporary).unwrap().count(), 0);
    assert!(!home.path("real").exists());
}

#[test]
fn temporary_installation_takes_no_real_store() {
    let home = Home::new();
    let catalog = home.file("docs.yaml", CATALOG);
    let mut command = home.command();
    command.args(["serve", "--dev", "--catalog", &catalog, "--data", "real"]);
    let refused = finish(&mut command, "");
    assert!(refused.code == 2 && refused.stderr.contains("`--data`"), "{}", refused.stderr);
    assert!(!home.path("real").exists());

    let mut command = home.command();
    command.args(["serve", "--dev", "--catalog", &catalog, "--config", "real.toml"]);
    finish(&mut command, "").fails(2, "reads no configuration file");
}

#[test]
fn scenario_takes_its_permissions_from_the_catalog_file() {
    let home = Home::new();
    home.file("docs.yaml", CATALOG);
    let scenario = "name: owners read
users: [alice]
objects: [{type: doc, name: plan, owner: alice}]
checks: [{user: alice, permission: docs.doc.read, on: 'doc:plan', expect: allow}]
";
    home.file("owners.yaml", scenario);
    let run = |args: &[&str]| finish(home.command().args(args), "").code;
    assert_eq!(run(&["application", "test", "--catalog", "docs.yaml", "owners.yaml"]), 0);
    assert_ne!(run(&["application", "test", "owners.yaml"]), 0);
}

#[test]
fn company_with_a_past_takes_no_real_store_and_serves_no_other_machine() {
    let home = Home::new();
    home.run("serve --company").fails(2, "--dev");
    home.run("serve --dev --company --data real").fails(2, "takes none of");
    home.run("serve --dev --company --public-url https://charter.example").fails(2, "only this machine");
    home.run("serve --dev --company --listen 192.0.2.1:0 --allow-plaintext").fails(2, "only this machine");
}

#[test]
fn chosen_token_stays_valid_when_a_test_empties_the_application() {
    const TOKEN: &str = "token-for-development";
    let home = Home::new();
    let catalog = home.file("docs.yaml", CATALOG);
    let mut command = home.command();
    command.args(["serve", "--dev", "--catalog", &catalog, "--application-token", TOKEN]);
    let mut server = Running(command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap());
    let line = BufReader::new(server.0.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let ready: Value = serde_json::from_str(&line).unwrap();
    let url = ready["url"].as_str().unwrap();
    let create_alice = || {
        let mut client = home.command();
        client.env("CHARTER_SERVER", url).env("CHARTER_TOKEN", TOKEN).args(["user", "create", "alice"]);
        finish(&mut client, "").code
    };
    let reset = |token: &str| {
        let mut connection = TcpStream::connect(url.strip_prefix("http://").unwrap()).unwrap();
        write!(connection, "POST /dev/reset HTTP/1.0\r\nAuthorization: Bearer {token}\r\n\r\n").unwrap();
        let status_line = BufReader::new(connection).lines().next().unwrap().unwrap();
        status_line.split(' ').nth(1).unwrap().to_owned()
    };

    assert_eq!(create_alice(), 0);
    assert_eq!(reset("another-token-of-this-length"), "401");
    assert_ne!(create_alice(), 0);
    assert_eq!(reset(TOKEN), "204");
    assert_eq!(create_alice(), 0);

    charter_test_services::signal(server.0.id(), "TERM").unwrap();
    assert!(server.0.wait().unwrap().success());
}
