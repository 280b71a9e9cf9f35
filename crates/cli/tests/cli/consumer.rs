//! The page for consumers of the stream: its message and test vector, and its consumer in Python on a real NATS.

use crate::support::{Home, RunResult, Server, finish};
use charter_events::{EventJson, LogId};
use charter_store::chain;
use charter_test_services::{Nats, Tool, installed};
use serde_json::{Value, json};
use std::{path::PathBuf, process::Command};

const PAGE: &str = include_str!("../../../../docs/integrate/stream.md");
const CONSUMER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/examples/consumer.py");
/// Takes the URL, a subject and a body.
const PUBLISH: &str = "
import asyncio, nats, sys
async def publish():
    connection = await nats.connect(sys.argv[1])
    await connection.jetstream().publish(sys.argv[2], sys.argv[3].encode())
    await connection.close()
asyncio.run(publish())";

/// Returns the first code block below a heading of the page.
fn block_below(heading: &str) -> &'static str {
    let (_, section) = PAGE.split_once(heading).unwrap();
    let (_language, text) = section.split("```").nth(1).unwrap().split_once('\n').unwrap();
    text
}

#[test]
fn documented_message_has_the_documented_record_and_hash() {
    let (headers, body) = block_below("## A message").split_once("\n\n").unwrap();
    let header = |name: &str| headers.lines().find_map(|line| line.strip_prefix(name)).unwrap();
    let log_id: LogId = header("ce-source: urn:charter:").parse().unwrap();
    let event = serde_json::from_str::<EventJson<'_>>(body).unwrap().into_event();
    assert_eq!(chain::hash(log_id, &event), event.hash);
    assert_eq!(header("charter-hash: "), event.hash.to_string());
    assert!(headers.contains(&charter_bus_nats::subject(log_id, &event.type_name)));

    let mut record = Vec::new();
    chain::write_record(log_id, &event, &mut record);
    let fields = block_below("### A test vector").lines().filter_map(|line| line.split(' ').next());
    assert_eq!(fields.collect::<String>(), hex::encode(record));
}

/// A stream that has the log up to `published`, and a server that no longer publishes. So a test decides what the
/// stream has after that.
struct Fixture {
    _server: Server,
    nats: Nats,
    home: Home,
    token: String,
    published: usize,
}

impl Fixture {
    fn new() -> Self {
        Tool::API_CLIENTS.require().unwrap();
        let nats = Nats::start().unwrap();
        let mut home = Home::new();
        let publishing = Server::start_with(&home.path("data"), &[("CHARTER_NATS_URL", nats.url().as_str())]);
        let ada = publishing.set_up();
        ada.run("user create reader --kind service").done();
        ada.run("grant allow reader -p core.audit.read -p core.group.create").done();
        let token = ada.run("account token create stream --for reader").done().stdout.trim().to_owned();
        // Text that a consumer could hash in another form than it was sent, or take for the payload.
        let awkward = r#"Zoë,"payload":{}\"#;
        ada.run_with(&["group", "create", "ops", "--name", awkward, "--reason", awkward], "").done();
        let published = ada.run("audit events ls -o jsonl").done().stdout.lines().count();
        assert_eq!(publishing.stop("-TERM"), 0);

        let server = Server::start(&home.path("data"));
        home.server = Some(server.url.clone());
        Self { _server: server, nats, home, token, published }
    }

    fn charter(&self, arguments: &str) -> RunResult {
        self.home.run_in(&[("CHARTER_TOKEN", self.token.as_str())], arguments).done()
    }

    fn log(&self) -> Vec<Value> {
        json_lines(&self.charter("audit events ls -o jsonl"))
    }

    fn python(&self) -> Command {
        let named = std::env::var_os("CHARTER_TEST_PYTHON").map(PathBuf::from);
        self.home.command_of(&named.unwrap_or_else(|| installed("python-with-clients").unwrap()))
    }

    fn publish(&self, body: &Value) {
        let log = self.charter("audit log show -o json").json();
        let subject = format!("charter.{}.group.created", log["log_id"].as_str().unwrap());
        let arguments = [self.nats.url(), subject, body.to_string()];
        finish(self.python().args(["-c", PUBLISH]).args(arguments), "").done();
    }

    fn consume(&self, until: usize) -> RunResult {
        let mut python = self.python();
        python.args([CONSUMER, "--until", &until.to_string()]);
        finish(python.env("CHARTER_TOKEN", &self.token).env("CHARTER_NATS_URL", self.nats.url()), "")
    }
}

fn json_lines(run: &RunResult) -> Vec<Value> {
    run.stdout.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn consumer_in_python_resumes_and_trusts_only_the_log() {
    let fixture = Fixture::new();
    let published = fixture.published;

    let from_stream = fixture.consume(published).done();
    assert_eq!(json_lines(&from_stream), fixture.log()[..published]);
    assert_eq!(from_stream.stderr, "", "a message was refused");

    fixture.charter("group create support");
    let log = fixture.log();
    let mut forged = log[published].clone();
    forged["payload"]["name"] = json!("Forged");
    fixture.publish(&forged);
    let resumed = fixture.consume(log.len()).done();
    assert_eq!(json_lines(&resumed), log[published..]);
    assert!(resumed.stderr.contains("has another hash than its content"), "{}", resumed.stderr);

    let saved = std::fs::read_to_string(fixture.home.path("position.json")).unwrap();
    let mut position: Value = serde_json::from_str(&saved).unwrap();
    position["offset"] = json!(1);
    fixture.home.file("position.json", &position.to_string());
    assert_eq!(fixture.consume(log.len()).fails(1, "the log has another history").stdout, "");
}
