//! The longest life of tokens, turned on in an installation that has tokens already.

use charter_tests::{Caller, DatabaseKind, Installation, Server, eventually};
use serde_json::json;

const TOKENS: &str = "/api/v1/user/me/tokens";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn limit_ends_new_tokens_and_warns_of_earlier_ones() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let earlier = admin.post(TOKENS, &json!({"name": "earlier"})).await.unwrap().expect(201).unwrap();
    server.stop().unwrap();

    let installation = installation.with_env("CHARTER_TOKEN_MAX", "2s");
    let server = Server::start(&installation).await.unwrap();
    let admin = Caller::new(&server.url, Some(admin.secret().unwrap().to_owned()));
    let long = json!({"name": "long", "expires_at": "2999-01-01T00:00:00Z"});
    assert_eq!(admin.post(TOKENS, &long).await.unwrap().code(), "invalid_time");
    let new = admin.post(TOKENS, &json!({"name": "new"})).await.unwrap().expect(201).unwrap();
    assert!(new.body["token"]["expires_at"].is_string());
    let status = async |secret: &str| {
        Caller::new(&server.url, Some(secret.to_owned())).get("/api/v1/user/me").await.unwrap().status
    };
    eventually("the new token ends", 30, async || status(new.text("secret").unwrap()).await == 401)
        .await
        .unwrap();
    assert_eq!(status(earlier.text("secret").unwrap()).await, 200);
    server.wait_for_output("Their users (1 of 1)").await.unwrap();
    server.stop().unwrap();
}
