//! Keys are replaced under running servers and nodes, a leaked backup becomes worthless, and wrapped keys need their
//! wrapping key.

use charter_agent_protocol::{Token, connect};
use charter_test_services::Tool;
use charter_tests::{
    ADMIN, Background, Caller, DatabaseKind, Fleet, Installation, PASSWORD, Server, companion, eventually,
    on_both_databases,
};
use serde_json::{Value, json};
use std::{
    fs,
    io::Write,
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
};

const WAIT_SECONDS_MAX: u64 = 60;
const NEW_PASSWORD: &str = "a password that no backup has";

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

fn printed(output: &Output) -> String {
    String::from_utf8([output.stdout.as_slice(), &output.stderr].concat()).unwrap()
}

/// Runs `charter` as a client, and returns its stdout.
#[track_caller]
fn cli(installation: &Installation, caller: &Caller, arguments: &str) -> String {
    let mut command = installation.command().unwrap();
    command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
    let output = command.args(arguments.split(' ')).output().unwrap();
    assert!(output.status.success(), "{arguments}: {}", printed(&output));
    String::from_utf8(output.stdout).unwrap()
}

#[track_caller]
fn assert_refused(installation: &Installation, arguments: &[&str], reason: &str) {
    let output = installation.run(arguments).unwrap();
    assert!(
        !output.status.success() && printed(&output).contains(reason),
        "{arguments:?}: {}",
        printed(&output)
    );
}

async fn get(caller: &Caller, path: &str) -> Value {
    caller.get(&format!("/api/v1/{path}")).await.unwrap().expect(200).unwrap().body
}

async fn post(caller: &Caller, path: &str, body: Value, status: u16) -> Value {
    caller.post(&format!("/api/v1/{path}"), &body).await.unwrap().expect(status).unwrap().body
}

async fn verifier_key(admin: &Caller) -> String {
    let keys = get(admin, "keys").await;
    let newest = keys["items"].as_array().unwrap().iter().find_map(|key| key["verifier_key"].as_str());
    newest.unwrap().to_owned()
}

/// Waits until a server has signed all that it knows now, and saves that checkpoint.
async fn save_checkpoint(admin: &Caller, file: &Path) {
    let head = get(admin, "log").await["head"].as_u64().unwrap();
    let is_saved = async || {
        let note = admin.get_text("/api/v1/log/checkpoint").await.unwrap_or_default();
        fs::write(file, &note).unwrap();
        note.lines().nth(1).and_then(|size| size.parse::<u64>().ok()).is_some_and(|size| size >= head)
    };
    eventually("the checkpoint is signed", WAIT_SECONDS_MAX, is_saved).await.unwrap();
}

struct Backup {
    file: String,
    keys_file: String,
}

fn take_backup(installation: &Installation, admin: &Caller) -> Backup {
    let taken: Value = serde_json::from_str(&cli(installation, admin, "system backup -o json")).unwrap();
    let path = |member: &str| taken["result"][member].as_str().unwrap().to_owned();
    Backup { file: path("file"), keys_file: path("keys_file") }
}

/// A real agent, without runtimes.
struct Node(tempfile::TempDir);

impl Node {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn command(&self, verb: &str, address: &str) -> Command {
        let mut command = Command::new(companion("charter-agent").unwrap());
        command.args([verb, "--server", address, "--state", text(self.0.path())]);
        command.env("CHARTER_AGENT_RUNTIMES", self.0.path());
        command
    }

    fn enrolls(&self, token: &str, address: &str) -> bool {
        let mut child = self.command("enroll", address).stdin(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(token.as_bytes()).unwrap();
        child.wait().unwrap().success()
    }

    fn run(&self, address: &str) -> Background {
        Background(self.command("run", address).spawn().unwrap())
    }

    fn authority(&self) -> [u8; 32] {
        let identity: Value =
            serde_json::from_slice(&fs::read(self.0.path().join("identity.json")).unwrap()).unwrap();
        serde_json::from_value(identity["authority"].clone()).unwrap()
    }
}

async fn until_connected(admin: &Caller, name: &str) {
    let is_connected = async || get(admin, &format!("agents/{name}")).await["status"] == "connected";
    eventually("the node is connected", WAIT_SECONDS_MAX, is_connected).await.unwrap();
}

async fn keys_are_replaced_under_running_servers_and_nodes(installation: Installation) {
    let servers = if installation.kind() == DatabaseKind::Sqlite { 1 } else { 2 };
    let fleet = Fleet::start(installation.with_agents(servers).unwrap(), servers).await.unwrap();
    let installation = fleet.installation();
    let admin = fleet.admin(0).unwrap();
    // All else happens at another server than the rotation, if there is one.
    let at_other = fleet.admin(servers - 1).unwrap();
    let address = installation.agent_addresses().last().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let [old, new] = ["old", "new"].map(|name| folder.path().join(name));
    let node = Node::new();
    assert!(node.enrolls(&cli(installation, &admin, "system agent enroll eu-1 -q"), address));
    let _running = node.run(address);
    until_connected(&admin, "eu-1").await;
    let old_authority = node.authority();
    let old_token = cli(installation, &admin, "system agent enroll eu-2 -q");
    let old_key = verifier_key(&admin).await;
    save_checkpoint(&admin, &old).await;
    let page = get(&admin, "roles?limit=1").await;
    let next_page = format!("/api/v1/roles?limit=1&cursor={}", page["next"].as_str().unwrap());

    cli(installation, &admin, "system keys rotate --all");

    let has_changed = async || node.authority() != old_authority;
    eventually("the node trusts the new authority", WAIT_SECONDS_MAX, has_changed).await.unwrap();
    let late = Node::new();
    assert!(late.enrolls(&old_token, address));
    assert_eq!(late.authority(), node.authority());
    let _late_running = late.run(address);
    until_connected(&admin, "eu-2").await;
    until_connected(&admin, "eu-1").await;
    fleet.catch_up().await.unwrap();
    at_other.get(&next_page).await.unwrap().expect(200).unwrap();
    let new_key = verifier_key(&at_other).await;
    save_checkpoint(&at_other, &new).await;
    let verify = ["system", "replay", "verify", "--checkpoint"];
    installation.run_ok(&[&verify[..], &[text(&new), "--key", &new_key]].concat()).unwrap();
    assert_refused(installation, &[&verify[..], &[text(&new), "--key", &old_key]].concat(), "not signed");
    assert_refused(installation, &[&verify[..], &[text(&old), "--key", &new_key]].concat(), "not signed");
    for keys in [&[][..], &["--key", &new_key, "--key", &old_key]] {
        let verified = installation
            .run(&[&verify[..], &[text(&old), "--checkpoint", text(&new)], keys].concat())
            .unwrap();
        assert!(verified.status.success() && printed(&verified).contains("Not current: 1 "), "{verified:?}");
    }

    cli(installation, &admin, "system keys rotate agent_authority clients --no-overlap --yes");

    let is_refused = async || at_other.get(&next_page).await.unwrap().code() == "invalid_cursor";
    eventually("the cursor has ended", WAIT_SECONDS_MAX, is_refused).await.unwrap();
    for authority in [old_authority, node.authority()] {
        assert!(connect(address, &authority, None).await.is_err());
    }
    assert_eq!(get(&admin, "agents/eu-1").await["status"], "revoked");
    fleet.stop_and_verify().unwrap();
}

/// Gives a user one-time codes, and returns their recovery codes.
async fn add_codes(user: &Caller) -> Value {
    let enrolment = post(user, "user/me/factors/enrolments", json!({"kind": "code"}), 200).await;
    let secret = enrolment["code"]["secret"].as_str().unwrap();
    let oathtool: PathBuf = charter_test_services::installed("oathtool").unwrap();
    let code = Command::new(oathtool).args(["--totp", "--base32", secret]).output().unwrap().stdout;
    let body = json!({"enrolment": enrolment["id"], "code": String::from_utf8(code).unwrap().trim()});
    post(user, "user/me/factors", body, 201).await["recovery_codes"].clone()
}

/// Runs the installation that a backup and its key file hold, and checks that nothing of it passes for the real one.
async fn check_copy_is_not_trusted(
    backup: &Backup,
    node: &Node,
    old_token: &str,
    old_key: &str,
    new_key: &str,
) {
    let copy = Installation::new(DatabaseKind::Sqlite).unwrap().with_agents(1).unwrap();
    copy.run_ok(&["system", "restore", &backup.file, "--keys", &backup.keys_file, "--keep-passwords"])
        .unwrap();
    let proof = copy
        .secret_file("proof", &copy.run_ok(&["system", "replay", "prove", "--offset", "1"]).unwrap())
        .unwrap();
    copy.run_ok(&["system", "replay", "check-proof", text(&proof), "--key", old_key]).unwrap();
    assert_refused(&copy, &["system", "replay", "check-proof", text(&proof), "--key", new_key], "not signed");
    let server = Server::start(&copy).await.unwrap();
    let address = &copy.agent_addresses()[0];
    connect(address, &Token::parse(old_token.as_bytes()).unwrap().authority, None).await.unwrap();
    assert!(connect(address, &node.authority(), None).await.is_err());
    server.stop().unwrap();
}

async fn nothing_of_a_leaked_backup_works_after_the_procedure(installation: Installation) {
    Tool::OATHTOOL.require().unwrap();
    let backups = tempfile::tempdir().unwrap();
    let installation = installation.with_agents(1).unwrap().with_env("CHARTER_BACKUPS", text(backups.path()));
    let installation = installation.with_env("CHARTER_PASSWORD", NEW_PASSWORD);
    let address = &installation.agent_addresses()[0];
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let user = post(&admin, "users", json!({"username": "bob", "password": PASSWORD}), 201).await;
    let bob = server.sign_in("bob", PASSWORD).await.unwrap();
    post(&bob, "keys/rotate", json!({"keys": ["clients"]}), 403).await;
    let recovery_codes = add_codes(&bob).await;
    let node = Node::new();
    assert!(node.enrolls(&cli(&installation, &admin, "system agent enroll eu-1 -q"), address));
    // The backup holds a key that was made later, and one that still overlaps with it.
    cli(&installation, &admin, "system keys rotate --all");
    let unused_token = cli(&installation, &admin, "system agent enroll eu-2 -q");
    let old_key = verifier_key(&admin).await;
    let backup = take_backup(&installation, &admin);
    let procedure = ["system", "recover-admin", "--username", ADMIN, "--after-leak", "--yes"];
    assert_refused(&installation, &procedure, "stop");
    server.stop().unwrap();

    installation.run_ok(&procedure).unwrap();

    let server = Server::start(&installation).await.unwrap();
    admin.with_url(&server.url).get("/api/v1/user/me").await.unwrap().expect(401).unwrap();
    let anonymous = Caller::new(&server.url, None);
    post(&anonymous, "session", json!({"username": ADMIN, "password": PASSWORD}), 401).await;
    let with_code = json!({"username": "bob", "password": PASSWORD, "proof": {"code": recovery_codes[0]}});
    post(&anonymous, "session", with_code, 401).await;
    let admin = server.sign_in(ADMIN, NEW_PASSWORD).await.unwrap();
    assert_eq!(
        get(&admin, &format!("users/{}/factors", user["id"].as_str().unwrap())).await["items"],
        json!([])
    );
    let new_token = cli(&installation, &admin, "system agent enroll eu-1 -q");
    assert!(connect(address, &node.authority(), None).await.is_err());
    assert!(node.enrolls(&new_token, address));
    let _running = node.run(address);
    until_connected(&admin, "eu-1").await;
    let readdressed = Token { authority: node.authority(), ..Token::parse(unused_token.as_bytes()).unwrap() };
    for token in [&unused_token, &readdressed.expose()] {
        assert!(!Node::new().enrolls(token, address));
    }
    check_copy_is_not_trusted(&backup, &node, &unused_token, &old_key, &verifier_key(&admin).await).await;
    server.stop().unwrap();
    installation.verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wrapped_keys_need_their_wrapping_key_to_serve_or_restore() {
    let first = Installation::new(DatabaseKind::Sqlite).unwrap();
    let right = first.secret_file("right", &"a".repeat(64)).unwrap();
    let wrong = first.secret_file("wrong", &"b".repeat(64)).unwrap();
    let first = first.with_env("CHARTER_WRAPPING_KEY_FILE", text(&right));
    let server = Server::start(&first).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let keys = get(&admin, "keys").await;
    let current = keys["items"].as_array().unwrap().iter().filter(|key| key["state"] == "current");
    assert_eq!(current.map(|key| &key["wrapped"]).collect::<Vec<_>>(), [true; 4].map(Value::from).each_ref());
    let key = verifier_key(&admin).await;
    let backup = take_backup(&first, &admin);
    server.stop().unwrap();

    let second = Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_PASSWORD", NEW_PASSWORD);
    let reason = "key that was not given";
    assert_refused(&second, &["system", "restore", &backup.file], reason);
    assert_refused(
        &second,
        &["system", "restore", &backup.file, "--wrapping-key-file", text(&wrong)],
        reason,
    );
    second
        .run_ok(&[
            "system",
            "restore",
            &backup.file,
            "--keys",
            &backup.keys_file,
            "--wrapping-key-file",
            text(&right),
        ])
        .unwrap();
    let refusal = Server::start(&second).await.err().unwrap().to_string();
    assert!(refusal.contains("exited"), "{refusal}");
    let prove = ["system", "replay", "prove", "--offset", "1"];
    assert_refused(&second, &prove, reason);
    let proof = second.run_ok(&[&prove[..], &["--wrapping-key-file", text(&right)]].concat()).unwrap();
    let proof = second.secret_file("proof", &proof).unwrap();
    second.run_ok(&["system", "replay", "check-proof", text(&proof), "--key", &key]).unwrap();

    second.run_ok(&["system", "recover-admin", "--username", ADMIN, "--after-leak", "--yes"]).unwrap();
    Server::start(&second).await.unwrap().stop().unwrap();
}

on_both_databases!(
    ignore_on_sqlite = "needs the programs of the agent and the modules: make test",
    keys_are_replaced_under_running_servers_and_nodes,
);
on_both_databases!(
    ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases",
    nothing_of_a_leaked_backup_works_after_the_procedure,
);
