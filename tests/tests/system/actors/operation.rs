//! A node's metrics, its cache of compiled components, and the codes with which it closes sockets.

use super::{
    node::{Answer, Node, Scraper},
    socket::Socket,
};
use crate::deploy_cli::fixture::Fixture;
use std::{
    collections::BTreeSet,
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt,
    process::Command,
};
use tokio_tungstenite::tungstenite::{
    Message,
    protocol::frame::{
        Frame,
        coding::{Data, OpCode},
    },
};

const MANUAL: &str = include_str!("../../../../docs/reference/metrics.md");
const COUNTER: &[u8] = include_bytes!("../../../../crates/extensions/actors/examples/counter.wasm");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn metrics_count_what_happens_and_are_those_of_the_manual() {
    charter_test_services::Tool::PROMTOOL.require().unwrap();
    let fixture = Fixture::on_folder().await;
    fixture.deploy("--actor room=x.wasm").await.done();
    let metrics = Scraper::new();
    let node = Node::start(&fixture, &metrics.flag()).await;
    for path in ["room/chosen/add", "room/chosen/fail", "chosen/a/add"] {
        node.client.get(path).await;
    }
    let _socket = Socket::open(&node.client, "room/chosen", None).await.unwrap();

    for name in [
        "ready",
        "lease",
        "sequence",
        "resident",
        "sockets",
        r#"requests_total{status="200"}"#,
        r#"requests_total{status="404"}"#,
        r#"events_total{class="room",outcome="failed"}"#,
    ] {
        assert_eq!(metrics.value(name).await, 1, "{name}");
    }
    let text = metrics.0.get_text("/metrics").await.unwrap();
    assert!(!text.contains("chosen"), "a client has made a label: {text}");
    let offered: BTreeSet<_> =
        text.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()).collect();
    let rows = MANUAL.lines().filter(|line| line.starts_with("| `charter_actors_"));
    assert_eq!(offered, rows.filter_map(|row| row.split('`').nth(1)).collect());
    fixture.write("metrics", &text);
    let file = fs::File::open(fixture.path("metrics")).unwrap();
    assert!(Command::new("promtool").args(["check", "metrics"]).stdin(file).status().unwrap().success());
}

/// Starts a node, and returns whether its component came from the cache.
async fn starts_from_cache(fixture: &Fixture, cache: &str) -> bool {
    let metrics = Scraper::new();
    let mut node = Node::start(fixture, &format!("--cache {cache} {}", metrics.flag())).await;
    node.client.get("counter/a").await.done();
    assert_eq!(metrics.value("components_total").await, 1);
    let cached = metrics.value(r#"components_total{source="cache"}"#).await;
    node.signal("TERM");
    node.exit_code().await;
    cached == 1
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn restarted_node_compiles_nothing_and_trusts_only_a_folder_of_its_own() {
    let fixture = Fixture::on_folder().await;
    fixture.write("counter.wasm", COUNTER);
    fixture.deploy("--actor counter=counter.wasm").await.done();

    assert!(!starts_from_cache(&fixture, ".").await);
    assert!(starts_from_cache(&fixture, ".").await);
    assert!(fixture.path("counter.wasm").exists(), "other files in the folder stay");
    for compiler in fs::read_dir(fixture.path("compiled-components/modules")).unwrap() {
        for entry in fs::read_dir(compiler.unwrap().path()).unwrap() {
            let file = fs::File::options().write(true).open(entry.unwrap().path()).unwrap();
            file.set_len(file.metadata().unwrap().len() / 2).unwrap();
        }
    }
    assert!(!starts_from_cache(&fixture, ".").await, "a file that was cut short is compiled again");
    assert!(!starts_from_cache(&fixture, "off").await && !fixture.path("off").exists());

    fs::create_dir(fixture.path("shared")).unwrap();
    for folder in ["shared", "compiled-components"] {
        fs::set_permissions(fixture.path(folder), Permissions::from_mode(0o777)).unwrap();
    }
    for (cache, cause) in [
        ("bucket/cache", "apart from the bucket"),
        ("shared", "other users can write"),
        (".", "the mode 700"),
    ] {
        let mut node = Node::spawn(&fixture, &fixture.address, &format!("--cache {cache}"));
        assert_eq!(node.exit_code().await, Some(1));
        assert!(node.log().contains(cause), "{cache}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn actor_sees_the_offered_protocols_and_a_client_sees_why_a_message_is_refused() {
    let fixture = Fixture::on_folder().await;
    fixture.deploy("--actor room=x.wasm").await.done();
    let node = Node::start(&fixture, "").await;

    let request = node.client.request(reqwest::Method::GET, "room/a/headers");
    let request = request.header("sec-websocket-protocol", "charter,\tcht_secret, mqtt");
    let seen = Answer::of(request).await.unwrap().done();
    assert!(seen.as_str().unwrap().contains("sec-websocket-protocol: charter, mqtt\n"), "{seen}");

    for (bytes, kind, end) in [
        (vec![0xFF], Data::Text, "closed 1007"),
        (vec![0; 5 << 20], Data::Binary, "closed 1009"),
        (vec![0], Data::Continue, "closed 1002"),
    ] {
        let mut socket = Socket::open(&node.client, "room/a", None).await.unwrap();
        assert_eq!(socket.next().await, "hello");
        socket.send(Message::Frame(Frame::message(bytes, OpCode::Data(kind), true))).await;
        assert_eq!(socket.next().await, end);
    }
}
