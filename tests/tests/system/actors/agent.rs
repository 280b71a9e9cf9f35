//! The node as a runtime of a real agent, with the `apps.toml` of the manual.

use super::node::{Client, TIMEOUT_SECONDS, program};
use crate::deploy_cli::fixture::Fixture;
use charter_deploy_bucket::{Bucket, NodeId, Values};
use charter_test_services::{S3, free_port, signal};
use charter_tests::{Background, DatabaseKind, Installation, eventually};
use std::{fs, process::Command};

const MANUAL: &str = include_str!("../../../../docs/deploys/actor-nodes.md");
const APPS: &str = "agent/runtimes/actors/apps.toml";

/// Returns the manual's file with addresses of this test. A key that is not known here could name another machine.
fn documented_apps(fixture: &Fixture, port: u16) -> String {
    let block = MANUAL.split_once("```toml\n").unwrap().1.split_once("```").unwrap().0;
    let line = |line: &str| match line.split_once(" = ").map(|(key, _)| key) {
        Some("bucket") => format!("bucket = \"{}\"\n", fixture.address),
        Some("listen") => format!("listen = \"127.0.0.1:{port}\"\n"),
        Some("peer_listen") => "peer_listen = \"127.0.0.1:0\"\n".to_owned(),
        Some("server") => format!("server = \"{}\"\n", fixture.admin().url()),
        Some("bucket_credentials" | "env") | None => format!("{line}\n"),
        Some(key) => panic!("the manual has the new key `{key}`"),
    };
    block.lines().map(line).collect()
}

/// Replaces the file in one step, as an editor does: an empty file means that no node is wanted.
fn save_apps(fixture: &Fixture, text: &str) {
    fixture.write("apps.new", text);
    fs::rename(fixture.path("apps.new"), fixture.path(APPS)).unwrap();
}

async fn start_fixture(s3: &S3) -> Fixture {
    let address = s3.address("agent");
    let credentials = Values::from_pairs(s3.credentials()).unwrap();
    let bucket = Bucket::open(&address, Some(&credentials)).unwrap();
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_agents(1).unwrap();
    let installation = credentials
        .iter()
        .fold(installation, |installation, (name, value)| installation.with_env(name, value));
    let fixture = Fixture::start(installation, address, bucket, None, tempfile::tempdir().unwrap()).await;
    fs::create_dir_all(fixture.path("agent/runtimes/actors")).unwrap();
    fixture.write("agent/runtimes/actors/aws.env", credentials.to_canonical());
    fixture.write("agent/runtimes/actors/room.env", "GREETING=Moin\n");
    fixture
}

async fn start_agent(fixture: &Fixture) -> Background {
    fixture.write("token", fixture.run("system agent enroll eu-1 -q").await.done().stdout);
    fs::create_dir(fixture.path("programs")).unwrap();
    std::os::unix::fs::symlink(program("runtime-actors"), fixture.path("programs/charter-runtime-actors"))
        .unwrap();
    let agent = |verb: &str| {
        let mut command = Command::new(program("agent"));
        command.env_clear().args([verb, "--state", "agent"]).current_dir(fixture.path("."));
        command
    };
    let server = &fixture.fleet.installation().agent_addresses()[0];
    let token = fs::File::open(fixture.path("token"));
    assert!(agent("enroll").args(["--server", server]).stdin(token.unwrap()).status().unwrap().success());
    let log = fs::File::create(fixture.path("agent.log")).unwrap();
    Background(agent("run").args(["--runtimes", "programs"]).stderr(log).spawn().unwrap())
}

async fn until_logged(fixture: &Fixture, level: &str, text: &str) {
    let log = || fs::read_to_string(fixture.path("agent.log")).unwrap();
    let has_it = async || log().lines().any(|line| line.contains(level) && line.contains(text));
    assert!(eventually(text, TIMEOUT_SECONDS, has_it).await.is_ok(), "`{text}` is not in: {}", log());
}

async fn leases(fixture: &Fixture) -> Vec<NodeId> {
    fixture.stored().heartbeats().await.unwrap().into_iter().map(|(id, ..)| id).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn agent_runs_the_nodes_of_its_file() {
    let s3 = S3::start().unwrap();
    let fixture = start_fixture(&s3).await;
    fixture.deploy("--actor room=x.wasm --access room=permission:core.user.read").await.done();
    let ports = [free_port().unwrap(), free_port().unwrap()];
    let [first, second] =
        ports.map(|port| Client::new(port).with_credential(fixture.admin().secret().unwrap()));
    save_apps(&fixture, &documented_apps(&fixture, ports[0]));

    let mut agent = start_agent(&fixture).await;
    until_logged(&fixture, "INFO", "acme/chat is listening on").await;
    first.until_ready_at(1).await;
    let state = first.get("room/a/add").await.done();
    assert!(state["count"] == 1 && state["greeting"] == "Moin" && state["caller"] == "user:ada", "{state}");
    let is_listed = async || fixture.run("system agent ls").await.done().stdout.contains("actors");
    eventually("the agent reports its runtime", TIMEOUT_SECONDS, is_listed).await.unwrap();

    // A broken file leaves the node alone.
    let before = leases(&fixture).await;
    save_apps(&fixture, "[\"acme/chat\"\n");
    until_logged(&fixture, "ERROR", "apps.toml: line 1").await;
    save_apps(&fixture, &(documented_apps(&fixture, ports[1]) + "lisen = \"127.0.0.1:0\"\n"));
    until_logged(&fixture, "ERROR", "--lisen").await;
    assert_eq!(first.get("room/a/add").await.done()["events"], 2);
    assert_eq!((before.len(), &leases(&fixture).await), (1, &before));

    // A changed table restarts it.
    save_apps(&fixture, &documented_apps(&fixture, ports[1]));
    second.until_ready_at(1).await;
    assert!(!first.is_listening().await && !leases(&fixture).await.contains(&before[0]));
    let state = second.get("room/a/add").await.done();
    assert!(state["count"] == 3 && state["events"] == 1, "{state}");

    signal(agent.0.id(), "TERM").unwrap();
    assert!(agent.0.wait().unwrap().success());
    assert!(!second.is_listening().await && leases(&fixture).await.is_empty());
}
