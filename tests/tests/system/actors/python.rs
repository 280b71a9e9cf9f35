//! The chat room in Python, beside the counter in Rust.

use super::{
    node::{Node, TIMEOUT_SECONDS},
    socket::Socket,
};
use crate::deploy_cli::fixture::Fixture;
use charter_tests::eventually;
use serde_json::{Value, json};
use std::{fs, time::Instant};

const ROOM: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../target/guests/room.wasm");
/// The component contains an interpreter, and the compiler of a debug build is slow.
const COMPILE_SECONDS_MAX: u64 = 480;

async fn next_message(socket: &mut Socket) -> Value {
    serde_json::from_str(&socket.next().await).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn room_chats_keeps_its_history_and_calls_the_counter() {
    charter_test_services::Tool::COMPONENTIZE.require().unwrap();
    let fixture = Fixture::on_folder().await;
    fixture.write("room.wasm", fs::read(ROOM).expect("`make test SUITE=deploys` builds the room"));
    fixture
        .write("counter.wasm", include_bytes!("../../../../crates/extensions/actors/examples/counter.wasm"));
    fixture
        .deploy("--actor room=room.wasm --actor counter=counter.wasm --access counter=existing")
        .await
        .done();
    let began = Instant::now();
    let node = Node::spawn(&fixture, &fixture.address, "").ready(COMPILE_SECONDS_MAX).await;
    println!("the node was ready after {:?}", began.elapsed());
    let client = &node.client;
    client.get("counter/messages").await.refused(404, "no_such_actor");

    let offered = ("sec-websocket-protocol", "charter, cht_secret, mqtt, chat".to_owned());
    let mut early = Socket::open(client, "room/room%201", Some(offered)).await.unwrap();
    assert_eq!(early.protocol.as_deref(), Some("chat"));
    early.send("Grüß Gott").await;
    let first = next_message(&mut early).await;
    assert!(first["text"] == "Grüß Gott" && first["author"] == "anonymous", "{first}");
    let mut late = Socket::open(client, "room/room%201", None).await.unwrap();
    assert_eq!(next_message(&mut late).await, first);
    let second = client.post("room/room%201", "by HTTP").await.done();
    assert_eq!(second["text"], "by HTTP");
    for socket in [&mut early, &mut late] {
        assert_eq!(next_message(socket).await, second);
    }
    assert_eq!(late.say("").await, "closed 4000");

    assert_eq!(client.get("room/room%201").await.done(), json!([first, second]));
    assert_eq!(client.get("room/other").await.done(), json!([]));
    assert_eq!(client.get("counter/messages").await.done(), "Hello, the count is 2\n");

    fixture.write("room.env", "KEEP_SECONDS=1\n");
    fixture.deploy("--config room=room.env --wait").await.done();
    client.post("room/room%201", "soon gone").await.done();
    let is_pruned = async || client.get("room/room%201").await.done() == json!([]);
    eventually("the alarm prunes the history", TIMEOUT_SECONDS, is_pruned).await.unwrap();
}
