//! A request that is refused before its body is read leaves its connection usable, or says that the connection closes.

use crate::{Server, read_all, serve};
use charter_http::{HttpConfig, RateLimit};
use charter_test_installation::{Installation, Options};
use std::time::Duration;
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
};

/// Returns a server, and the header of a caller who may send one request a second.
async fn limited_server() -> (Server, String) {
    let http = HttpConfig { credential_rate: RateLimit::new(1, 1), ..HttpConfig::default() };
    let mut installation = Installation::start(Options { http, ..Options::default() }).await;
    installation.set_up().await;
    (serve(&installation).await, format!("authorization: Bearer {}\r\n", installation.admin))
}

fn head(path: &str, headers: &str, body_bytes: usize) -> String {
    format!(
        "POST {path} HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\n{headers}\
         content-length: {body_bytes}\r\n\r\n"
    )
}

/// Reads one response, and returns its head.
async fn read_response(stream: &mut BufReader<TcpStream>) -> String {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert_ne!(stream.read_line(&mut head).await.unwrap(), 0, "closed after {head:?}");
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).unwrap();
    stream.read_exact(&mut vec![0; length.parse().unwrap()]).await.unwrap();
    head
}

#[tokio::test]
async fn body_that_follows_its_head_is_discarded_and_the_connection_stays_open() {
    let (server, authorization) = limited_server().await;
    let mut stream = BufReader::new(server.open().await);
    let limited = [("/api/v1/filter", authorization.as_str()); 4];
    let mut statuses = Vec::new();

    for (path, headers) in limited.into_iter().chain([("/api/v1/filter", ""), ("/none", "")]) {
        let body = vec![b' '; 200_000];
        stream.write_all(head(path, headers, body.len()).as_bytes()).await.unwrap();
        tokio::time::sleep(Duration::from_millis(20)).await;
        stream.write_all(&body).await.unwrap();
        let response = read_response(&mut stream).await;
        assert!(!response.contains("connection: close"), "{response}");
        statuses.push(response.split(' ').nth(1).unwrap().to_owned());
    }

    assert!(statuses.iter().any(|status| status == "429"), "{statuses:?}");
    assert_eq!(statuses[4..], ["401", "404"]);
}

#[tokio::test]
async fn refusal_says_that_it_closes_if_the_body_is_late_too_large_or_not_invited() {
    let (server, _) = limited_server().await;
    for request in [
        head("/api/v1/filter", "", 100),
        head("/api/v1/filter", "", 100_000_000),
        head("/api/v1/filter", "expect: 100-continue\r\n", 100),
    ] {
        let mut stream = server.open().await;
        stream.write_all(request.as_bytes()).await.unwrap();

        let response = read_all(&mut stream).await;

        assert!(response.starts_with("HTTP/1.1 401") && response.contains("connection: close"), "{response}");
    }
}
