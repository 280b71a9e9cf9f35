//! Many connections at once: how many an address may open, and what happens to silent ones.

use crate::{read_all, server_with};
use charter_http::ServerOptions;
use std::{num::NonZeroUsize, time::Duration};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

/// Returns whether a connection is open: a request on it gets a response.
async fn gets_response(stream: &mut TcpStream) -> bool {
    if stream.write_all(b"GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n").await.is_err() {
        return false;
    }
    let mut received = Vec::new();
    while !String::from_utf8_lossy(&received).contains("\r\n\r\n") {
        match stream.read_buf(&mut received).await {
            Ok(0) | Err(_) => return false,
            Ok(_) => {}
        }
    }
    received.starts_with(b"HTTP/1.1 200")
}

fn with_connection_limit(count: usize, trusted: &[&str]) -> ServerOptions {
    ServerOptions {
        connections_of_address_max: NonZeroUsize::new(count),
        trusted_proxies: trusted.iter().map(|text| text.parse().unwrap()).collect(),
        ..ServerOptions::default()
    }
}

#[tokio::test]
async fn connection_over_address_limit_is_closed_and_counted() {
    let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
    let handle = recorder.handle();
    let _recorder = metrics::set_default_local_recorder(&recorder);
    let refused = || {
        let text = handle.render();
        let line = text.lines().find(|line| line.starts_with("charter_http_connections_refused_total "));
        line.and_then(|line| line.rsplit(' ').next()?.parse::<u64>().ok())
    };
    let server = server_with(with_connection_limit(8, &[])).await;
    let mut open = Vec::new();
    for _ in 0..8 {
        let mut stream = server.open_from("127.0.0.2").await;
        assert!(gets_response(&mut stream).await);
        open.push(stream);
    }
    assert_eq!(refused(), Some(0));
    for more in 1..=20 {
        let mut stream = server.open_from("127.0.0.2").await;
        assert!(!gets_response(&mut stream).await, "{more} over the limit");
        assert_eq!(refused(), Some(more));
    }
    assert!(gets_response(&mut server.open_from("127.0.0.3").await).await);
    server.assert_responsive().await;
    // A closed connection frees its place as soon as the server has noticed.
    open.truncate(7);
    let until_admitted = async {
        while !gets_response(&mut server.open_from("127.0.0.2").await).await {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(10), until_admitted).await.unwrap();
    for stream in &mut open {
        assert!(gets_response(stream).await, "open connections stay open");
    }
}

#[tokio::test]
async fn trusted_proxy_has_no_connection_limit() {
    let server = server_with(with_connection_limit(2, &["127.0.0.2/32"])).await;
    let mut open = Vec::new();
    for _ in 0..20 {
        let mut stream = server.open_from("127.0.0.2").await;
        assert!(gets_response(&mut stream).await);
        open.push(stream);
    }
    let mut others = [server.open_from("127.0.0.3").await, server.open_from("127.0.0.3").await];
    for stream in &mut others {
        assert!(gets_response(stream).await);
    }
    assert!(!gets_response(&mut server.open_from("127.0.0.3").await).await);
}

#[tokio::test]
#[ignore = "needs a raised limit of open files: make test"]
async fn silent_connections_are_closed_and_block_no_other_client() {
    let server = server_with(with_connection_limit(1_000, &[])).await;
    let mut stalled = Vec::new();
    for number in 0..1_000 {
        let mut stream = server.open_from("127.0.0.2").await;
        stalled.push(tokio::spawn(async move {
            let sent: &[u8] = match number % 4 {
                0 => b"",
                1 => b"PRI * HTTP/2.0\r\n",
                2 => b"GET /healthz HTTP/1.1\r\nhost: x\r\nx-",
                _ => b"POST /api/v1/session HTTP/1.1\r\n",
            };
            stream.write_all(sent).await.unwrap();
            // Some of them continue with a byte a second.
            while number % 8 >= 4 && number % 4 >= 2 && stream.write_all(b"a").await.is_ok() {
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            drop(read_all(&mut stream).await);
        }));
    }
    assert!(!gets_response(&mut server.open_from("127.0.0.2").await).await, "the limit is reached");
    for _ in 0..5 {
        tokio::time::timeout(Duration::from_secs(5), server.assert_responsive()).await.unwrap();
        assert!(gets_response(&mut server.open_from("127.0.0.3").await).await);
    }
    assert!(stalled.iter().all(|one| !one.is_finished()), "all silent connections were still open meanwhile");
    let all_closed = async {
        for one in stalled {
            one.await.unwrap();
        }
    };
    // Each has ten seconds to send a request.
    tokio::time::timeout(Duration::from_secs(30), all_closed).await.unwrap();
    let until_admitted = async {
        while !gets_response(&mut server.open_from("127.0.0.2").await).await {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(10), until_admitted).await.unwrap();
}
