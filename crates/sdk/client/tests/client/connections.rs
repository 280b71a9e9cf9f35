//! An application's client recovers from dead connections, and from the end of a runtime.

use axum::{Json, Router, http::HeaderMap, routing::post};
use charter_client::application::Charter;
use serde_json::json;
use std::{net::SocketAddr, sync::Arc, time::Duration};
use tokio::{
    io::copy_bidirectional,
    net::{TcpListener, TcpStream},
    runtime::{Builder, Runtime},
    sync::{Barrier, Notify},
};

const CONNECTIONS: usize = 4;

/// Starts a server that allows every check.
async fn serve() -> SocketAddr {
    let allow = async |headers: HeaderMap| {
        let answer = json!({"allowed": [true], "unknown_objects": [], "policy_version": 1});
        ([("charter-echo", headers.get("charter-echo").unwrap().clone())], Json(answer))
    };
    let routes = Router::new().route("/api/v1/check/batch/short", post(allow));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move { axum::serve(listener, routes).await.unwrap() });
    address
}

/// Passes bytes to the server. At the signal, the connections that exist fall silent and stay open.
async fn relay_to(server: SocketAddr, death: Arc<Notify>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    // The first connections start together, so that the client can't use one of them twice.
    let all_connected = Arc::new(Barrier::new(CONNECTIONS));
    tokio::spawn(async move {
        for number in 0..2 * CONNECTIONS {
            let (mut client, _) = listener.accept().await.unwrap();
            let death = Arc::clone(&death);
            let all_connected = Arc::clone(&all_connected);
            tokio::spawn(async move {
                if number < CONNECTIONS {
                    all_connected.wait().await;
                }
                let mut upstream = TcpStream::connect(server).await.unwrap();
                tokio::select! {
                    biased;
                    () = death.notified() => {}
                    _ = copy_bidirectional(&mut client, &mut upstream) => {}
                }
                std::future::pending::<()>().await;
            });
        }
    });
    address
}

async fn ask(charter: &Charter) -> bool {
    charter.can("alice", "docs.doc.read", "doc:plan").await.unwrap()
}

#[tokio::test]
async fn retry_gets_none_of_the_connections_that_died_together() {
    let death = Arc::new(Notify::new());
    let relay = relay_to(serve().await, Arc::clone(&death)).await;
    let builder = Charter::builder(format!("http://{relay}"), "token");
    let charter = builder.timeout(Duration::from_secs(2)).retries(1).build().unwrap();
    tokio::join!(ask(&charter), ask(&charter), ask(&charter), ask(&charter));

    death.notify_waiters();

    assert!(ask(&charter).await);
}

#[test]
fn client_outlives_the_runtime_of_its_connection() {
    let server_runtime = Runtime::new().unwrap();
    let server = server_runtime.block_on(serve());
    let charter = Charter::builder(format!("http://{server}"), "token").build().unwrap();
    for _ in 0..3 {
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        assert!(runtime.block_on(ask(&charter)));
    }
}
