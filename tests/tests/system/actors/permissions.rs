//! Rules that name a permission, with a real server, and sockets that stay open for long.

use super::{
    node::{Node, is_in_bucket},
    socket::Socket,
};
use crate::deploy_cli::fixture::Fixture;
use charter_tests::{Caller, PASSWORD};
use serde_json::{Value, json};
use std::time::Duration;
use tokio_tungstenite::tungstenite::Message;

/// It applies to the object type `server`.
const RESTART: &str = "minecraft.server.restart";

/// Bob may restart `server:survival`, and not `server:creative`. Both classes need that permission.
struct Game {
    nodes: [Node; 2],
    session: String,
    grant: String,
    fixture: Fixture,
}

impl Game {
    async fn start() -> Self {
        let fixture = Fixture::on_folder().await;
        fixture.write("catalog.yaml", include_str!("../../../../crates/cli/examples/minecraft.yaml"));
        fixture.run("application catalog apply catalog.yaml").await.done();
        for name in ["survival", "creative"] {
            fixture.run(&format!("object create server:{name} --name {name}")).await.done();
        }
        create(&fixture, "users", json!({"username": "bob", "password": PASSWORD})).await;
        let bob = fixture.fleet.server(0).unwrap().sign_in("bob", PASSWORD).await.unwrap();
        let rules = format!("--access server=permission:{RESTART} --access room=permission:{RESTART}");
        fixture.deploy(&format!("--actor server=x.wasm --actor room=x.wasm {rules}")).await.done();
        let flags = format!("--server {}", bob.url());
        let nodes = tokio::join!(Node::start(&fixture, &flags), Node::start(&fixture, &flags)).into();
        let grant = allow(&fixture, "server:survival").await;
        Self { nodes, session: bob.secret().unwrap().to_owned(), grant, fixture }
    }

    async fn token(&self, permission: &str) -> String {
        let token = json!({"name": permission, "permissions": [permission]});
        let bob = Caller::new(self.fixture.admin().url(), Some(self.session.clone()));
        let created = bob.post("/api/v1/user/me/tokens", &token).await.unwrap().expect(201).unwrap();
        created.text("secret").unwrap().to_owned()
    }

    async fn revoke(&self) {
        self.fixture
            .admin()
            .delete(&format!("/api/v1/grants/{}", self.grant))
            .await
            .unwrap()
            .expect(204)
            .unwrap();
    }

    async fn stored_objects(&self) -> usize {
        self.fixture.stored().bucket().list("actors").await.unwrap().len()
    }
}

async fn create(fixture: &Fixture, collection: &str, body: Value) -> Value {
    fixture.admin().post(&format!("/api/v1/{collection}"), &body).await.unwrap().expect(201).unwrap().body
}

async fn allow(fixture: &Fixture, scope: &str) -> String {
    let grant = json!({"subject": "user:bob", "scope": scope, "permissions": [RESTART]});
    create(fixture, "grants", grant).await["id"].as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn each_request_is_decided_by_the_server() {
    let mut game = Game::start().await;
    let fitting = game.token(RESTART).await;
    let other = game.token("minecraft.server.read").await;
    let ended = game.fixture.fleet.server(0).unwrap().sign_in("bob", PASSWORD).await.unwrap();
    ended.delete("/api/v1/session").await.unwrap().expect(204).unwrap();
    for node in game.nodes.each_ref().map(|node| &node.client) {
        node.get("server/survival/add").await.refused(401, "unauthenticated");
        let signed_out = node.with_credential(ended.secret().unwrap());
        signed_out.get("server/survival/add").await.refused(401, "unauthenticated");
        node.with_credential(&other).get("server/survival/add").await.refused(403, "forbidden");
        for actor in ["server/creative", "server/missing", "room/survival"] {
            node.with_credential(&game.session).get(&format!("{actor}/add")).await.refused(403, "forbidden");
        }
    }
    assert_eq!(game.stored_objects().await, 0);

    // The second node forwards to the first.
    let clients = [&game.session, &fitting]
        .map(|credential| game.nodes.each_ref().map(|node| node.client.with_credential(credential)));
    let clients = clients.as_flattened();
    for (count, client) in (1..).zip(clients) {
        let state = client.get("server/survival/add").await.done();
        assert!(state["count"] == count && state["caller"] == "user:bob", "{state}");
        let headers = client.get("server/survival/headers").await.done().to_string();
        assert!(headers.contains("host: ") && !headers.contains("authorization"), "{headers}");
    }
    game.revoke().await;
    for client in clients {
        client.get("server/survival/add").await.refused(403, "forbidden");
    }

    allow(&game.fixture, "global").await;
    clients[0].get("room/any/add").await.done();
    let stored = game.stored_objects().await;
    game.fixture.fleet.stop(0).unwrap();
    for client in clients {
        client.get("server/survival/add").await.refused(503, "unavailable");
        client.get("room/new/add").await.refused(503, "unavailable");
    }
    assert_eq!(game.stored_objects().await, stored);
    game.fixture.fleet.restart(0).await.unwrap();
    assert_eq!(clients[1].get("server/survival/state").await.done()["count"], 4);

    for secret in [&game.session, &fitting, &other] {
        assert!(!is_in_bucket(&game.fixture, secret).await);
        assert!(game.nodes.iter().all(|node| !node.log().contains(secret)));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn revocation_closes_open_sockets_with_1008() {
    let mut game = Game::start().await;
    let [first, second] = game.nodes.each_ref().map(|node| &node.client);
    let session = &game.session;
    let as_header = Some(("authorization", format!("Bearer {session}")));
    let as_protocol = Some(("sec-websocket-protocol", format!("charter, {session}")));
    assert_eq!(Socket::open(first, "server/survival", None).await.err(), Some(401));
    assert_eq!(Socket::open(first, "server/creative", as_protocol.clone()).await.err(), Some(403));
    assert_eq!(game.stored_objects().await, 0);
    let mut sockets = Vec::new();
    for node in [first, second] {
        for (header, protocol) in [(&as_header, None), (&as_protocol, Some("charter"))] {
            let mut socket = Socket::open(node, "server/survival", header.clone()).await.unwrap();
            assert_eq!(socket.protocol.as_deref(), protocol);
            assert_eq!([socket.next().await, socket.say("one").await], ["hello", "one"]);
            sockets.push(socket);
        }
    }

    game.revoke().await;

    for socket in &mut sockets {
        assert_eq!(socket.say("two").await, "closed 1008");
    }
    allow(&game.fixture, "server:survival").await;
    assert_eq!(first.with_credential(session).get("server/survival/state").await.done()["count"], 4);
    let mut socket = Socket::open(second, "server/survival", as_protocol).await.unwrap();
    assert_eq!(socket.next().await, "hello");
    game.fixture.fleet.stop(0).unwrap();
    assert_eq!(socket.say("three").await, "closed 1013");
}

/// A listener closes a connection 10 seconds after the first bytes of a request head. A frame is no such head.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn socket_stays_open_while_it_is_silent() {
    let fixture = Fixture::on_folder().await;
    fixture.deploy("--actor room=x.wasm").await.done();
    let node = Node::start(&fixture, "").await;
    let mut socket = Socket::open(&node.client, "room/a", None).await.unwrap();
    assert_eq!(socket.next().await, "hello");

    socket.send(Message::Pong("unasked".into())).await;
    tokio::time::sleep(Duration::from_secs(12)).await;

    assert_eq!(socket.say("still here").await, "still here");
}
