//! Servers that redirect, respond with too much or with something else, stay silent, or have a private authority.

use axum::{Router, response::Redirect, routing::get};
use charter_client::{BuildError, Client, Error, RESPONSE_MEBIBYTES_MAX, StatusCode};
use rustls::{ServerConfig, pki_types::PrivateKeyDer};
use serde_json::Value;
use std::{sync::Arc, time::Duration};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};
use tokio_rustls::TlsAcceptor;

/// Serves these routes below `/api/v1`, and returns the server's URL.
async fn serve(routes: Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, Router::new().nest("/api/v1", routes)).await.unwrap() });
    url
}

async fn client_of(routes: Router) -> Client {
    Client::builder(serve(routes).await).build().unwrap()
}

#[tokio::test]
async fn redirect_is_a_refusal_without_a_code() {
    let routes = Router::new()
        .route("/old", get(async || Redirect::temporary("/api/v1/new")))
        .route("/new", get(async || "{}"));
    let error = client_of(routes).await.get::<Value>("/old", &[]).await.unwrap_err();
    assert_eq!(error.status(), Some(StatusCode::TEMPORARY_REDIRECT));
    assert_eq!(error.code(), None);
}

#[tokio::test]
async fn unusable_body_is_an_error_of_its_kind() {
    let routes = Router::new()
        .route("/large", get(async || " ".repeat(RESPONSE_MEBIBYTES_MAX * 1024 * 1024 + 1)))
        .route("/page", get(async || "<html>"))
        .route("/empty-object", get(async || "{}"));
    let client = client_of(routes).await;
    assert!(matches!(client.get::<Value>("/large", &[]).await, Err(Error::TooLarge { .. })));
    assert!(matches!(client.get::<Value>("/page", &[]).await, Err(Error::NotJson { .. })));
    assert!(matches!(client.list::<Value>("/empty-object", &[], 1).await, Err(Error::UnexpectedJson(_))));
}

#[tokio::test]
async fn stale_header_counts_whatever_its_value() {
    let routes = Router::new().route("/stale", get(async || ([("policy-stale", "long")], "{}")));
    assert!(matches!(client_of(routes).await.get::<Value>("/stale", &[]).await, Err(Error::Stale { .. })));
}

#[tokio::test]
async fn silent_server_is_unreachable_after_the_time_limit() {
    let url = serve(Router::new().route("/silent", get(std::future::pending::<()>))).await;
    let client = Client::builder(url).timeout(Duration::from_millis(50)).build().unwrap();
    assert!(matches!(client.get::<Value>("/silent", &[]).await, Err(Error::Unreachable { .. })));
}

#[test]
fn invalid_url_and_empty_authorities_are_refused() {
    assert!(matches!(Client::builder("ftp://127.0.0.1").build(), Err(BuildError::InvalidUrl(_))));
    let builder = Client::builder("https://127.0.0.1").authorities("no certificate");
    assert!(matches!(builder.build(), Err(BuildError::NoAuthority)));
}

#[tokio::test]
async fn only_the_given_authority_is_trusted() {
    let new_certificate = || rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let own = new_certificate();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    let trusting = Client::builder(&url).authorities(own.cert.pem()).build().unwrap();
    let distrusting = Client::builder(&url).authorities(new_certificate().cert.pem()).build().unwrap();

    let key = PrivateKeyDer::try_from(own.signing_key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![own.cert.der().clone()], key);
    let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
    tokio::spawn(async move {
        loop {
            let (socket, _) = listener.accept().await.unwrap();
            let Ok(mut stream) = acceptor.accept(socket).await else { continue };
            assert!(stream.read(&mut [0; 4096]).await.unwrap() > 0);
            stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue").await.unwrap();
            stream.shutdown().await.unwrap();
        }
    });
    assert!(matches!(distrusting.get::<bool>("/any", &[]).await, Err(Error::Unreachable { .. })));
    assert!(trusting.get::<bool>("/any", &[]).await.unwrap());
}
