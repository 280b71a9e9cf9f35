//! Each reason for which a follower can't start has its own clear error.

use crate::server::{Server, short_pauses};
use axum::{Router, routing::get};
use charter_follower::{Follower, FollowerError};

async fn start_error(server: &str, token: &str) -> FollowerError {
    let error = Follower::start(short_pauses(server, token)).await.unwrap_err();
    let text = format!("{error} {error:?}");
    assert!(!text.contains("cht_"), "{text}");
    error
}

#[tokio::test]
async fn unknown_and_unauthorized_tokens_have_different_errors() {
    let server = Server::new().await;
    let error = start_error(&server.base(), &format!("cht_{}", "A".repeat(43))).await;
    assert!(matches!(error, FollowerError::Unauthenticated { .. }), "{error}");
    let bob = server.user("bob").await;
    let error = start_error(&server.base(), &server.token_of(bob).await).await;
    assert_eq!(
        error.to_string(),
        "the token can't read the log: its user needs the permission `core.audit.read` platform-wide"
    );
    let error = start_error(&server.base(), "cht_with\nline break").await;
    assert!(matches!(error, FollowerError::Token), "{error}");
}

#[tokio::test]
async fn unreachable_and_foreign_servers_are_reported() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let unreachable = format!("http://{}", listener.local_addr().unwrap());
    drop(listener);
    let error = start_error(&unreachable, "cht_x").await;
    assert!(
        matches!(error, FollowerError::Unreachable { .. }) && error.to_string().contains(&unreachable),
        "{error}"
    );

    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let other = format!("http://{}", listener.local_addr().unwrap());
    let router = Router::new().route("/api/v1/log", get(|| async { "<html>hello</html>" }));
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    for address in [other.clone(), format!("{other}/elsewhere")] {
        let error = start_error(&address, "cht_x").await;
        assert!(matches!(error, FollowerError::NotAServer { .. }), "{error}");
    }
    // TLS with a server that has none.
    let error = start_error(&other.replace("http://", "https://"), "cht_x").await;
    assert!(matches!(error, FollowerError::Unreachable { .. }), "{error}");
    let error = start_error("127.0.0.1:7400", "cht_x").await;
    assert!(matches!(error, FollowerError::Address { .. }), "{error}");
}
