//! WebSockets.

use super::world::{TIMEOUT, World, until};
use crate::Node;
use futures_util::{SinkExt, StreamExt};
use tokio::net::TcpStream;
use tokio_tungstenite::{
    MaybeTlsStream, WebSocketStream, connect_async,
    tungstenite::{Error, Message},
};

struct Socket(WebSocketStream<MaybeTlsStream<TcpStream>>);

impl Socket {
    /// Returns the status of a refusal.
    async fn try_open(node: &Node, path: &str) -> Result<Self, u16> {
        match connect_async(format!("{}/actors/{path}", node.url.replace("http", "ws"))).await {
            Err(Error::Http(response)) => Err(response.status().as_u16()),
            opened => Ok(Self(opened.unwrap().0)),
        }
    }

    async fn open(node: &Node, path: &str) -> Self {
        let mut socket = Self::try_open(node, path).await.unwrap();
        assert_eq!(socket.next().await, "hello");
        socket
    }

    /// Returns the next text, or `closed CODE`.
    async fn next(&mut self) -> String {
        loop {
            match tokio::time::timeout(TIMEOUT, self.0.next()).await.unwrap().unwrap().unwrap() {
                Message::Text(text) => return text.to_string(),
                Message::Close(frame) => return format!("closed {}", frame.unwrap().code),
                _ => {}
            }
        }
    }

    async fn say(&mut self, text: &str) -> String {
        self.0.send(text.into()).await.unwrap();
        self.next().await
    }
}

/// "an open socket of a class a deploy makes internal is closed with 1008 at its next message"
pub(super) async fn socket_of_a_class_made_internal_is_closed_with_1008(world: &World) {
    world.deploy("actor:room=1 actor:front=1").await;
    let node = world.start(&[]).await;
    let mut socket = Socket::open(&node, "room/a").await;
    assert_eq!(socket.say("one").await, "one");

    world.deploy_to(&[&node], "access:room=internal").await;

    assert_eq!(socket.say("two").await, "closed 1008");
    assert_eq!(node.state("front/a/call/room/a/state").await["count"], 1);
    assert_eq!(Socket::try_open(&node, "room/a").await.err(), Some(403));
}

pub(super) async fn sockets_on_both_nodes_outlive_the_move_of_their_actor(world: &World) {
    world.deploy("actor:room=1").await;
    let (one, two) = tokio::join!(world.start(&[]), world.start(&[]));
    let mut first = Socket::open(&one, "room/a").await;
    let mut second = Socket::open(&two, "room/a").await;
    assert_eq!(two.send("room/a/broadcast", "to all").await.text, "2");
    assert_eq!([first.next().await, second.next().await], ["to all", "to all"]);

    let ((), end) = tokio::join!(one.stop(), async move { first.next().await });

    assert_eq!(end, "closed 1001");
    assert_eq!(second.say("still here").await, "still here");
    assert_eq!(two.send("room/a/broadcast", "to the rest").await.text, "1");
    assert_eq!(second.next().await, "to the rest");
}

#[tokio::test(flavor = "multi_thread")]
async fn client_that_only_listens_loses_its_socket_too() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&["--lease=5s"]).await;
    let mut socket = Socket::open(&node, "room/a").await;

    world.deploy_to(&[&node], "access:room=internal").await;

    assert_eq!(socket.next().await, "closed 1008");
}

#[tokio::test(flavor = "multi_thread")]
async fn either_end_can_refuse_or_close_and_a_failed_event_sends_nothing() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let node = world.start(&[]).await;

    assert_eq!(Socket::try_open(&node, "room/a/refuse").await.err(), Some(418));
    assert_eq!(Socket::open(&node, "room/a").await.say("close").await, "closed 4000");
    Socket::open(&node, "room/a").await.0.close(None).await.unwrap();
    until("the actor learns of it", async || node.state("room/a/state").await["closes"] == 1).await;
    assert_eq!(node.send("room/a/broadcast", "x").await.text, "0");
    assert_eq!(Socket::open(&node, "room/a").await.say("fail").await, "closed 1011");
}

#[tokio::test(flavor = "multi_thread")]
async fn actor_learns_of_sockets_that_died_with_their_node() {
    let world = World::on_folder();
    world.deploy("actor:room=1").await;
    let (one, two) = tokio::join!(world.start(&[]), world.start(&[]));
    one.state("room/a/state").await;
    let _socket = Socket::open(&two, "room/a").await;

    // Without its lease, the node can't report the close itself.
    two.router.node_state.lease.end().await.unwrap();
    drop(two);

    until("the actor learns of it", async || {
        one.send("room/a/broadcast", "x").await;
        one.state("room/a/state").await["closes"] == 1
    })
    .await;
    assert_eq!(one.send("room/a/broadcast", "x").await.text, "0");
}
