//! Requests that are too large, too many on one connection, or never complete. Each gets a response, none uses much
//! memory, and other clients are served meanwhile.

use crate::{http2, serve, server, set_up};
use charter_http::BODY_BYTES_MAX;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// How much the memory of the process may grow during a test.
const GROWTH_BYTES_MAX: u64 = 50 * 1024 * 1024;

/// Returns the resident memory of this process.
fn resident() -> u64 {
    let statm = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    let pages = statm.split(' ').nth(1).and_then(|pages| pages.parse::<u64>().ok()).unwrap_or(0);
    pages * 4_096
}

fn post(headers: &str) -> String {
    format!(
        "POST /api/v1/session HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
         content-type: application/json\r\n{headers}\r\n"
    )
}

#[tokio::test]
async fn body_over_size_limit_is_refused() {
    let server = server().await;
    for (size, status) in [(BODY_BYTES_MAX - 1, "422"), (BODY_BYTES_MAX, "422"), (BODY_BYTES_MAX + 1, "413")]
    {
        let body = format!("{}{{}}", " ".repeat(size - 2));
        let request = format!("{}{body}", post(&format!("content-length: {size}\r\n")));
        let reply = server.exchange(request.as_bytes()).await;
        // A server that has read enough may close the connection before all is written.
        let closed = status == "413" && reply.is_empty();
        assert!(closed || reply.starts_with(&format!("HTTP/1.1 {status}")), "{size}: {reply}");
    }
    server.assert_responsive().await;
}

#[tokio::test]
#[ignore = "measures the memory of its whole process: make test"]
async fn compressed_body_is_refused_before_decompression() {
    let server = server().await;
    let memory_before = resident();
    for coding in ["gzip", "br", "deflate", "identity, gzip"] {
        let headers = format!("content-encoding: {coding}\r\ncontent-length: 10\r\n");
        let request = [post(&headers).as_bytes(), b"\x1f\x8b\x08\0\0\0\0\0\0\0"].concat();
        let reply = server.exchange(&request).await;
        assert!(reply.starts_with("HTTP/1.1 415"), "{coding}: {reply}");
    }
    assert!(resident().saturating_sub(memory_before) < GROWTH_BYTES_MAX);
}

#[tokio::test]
#[ignore = "measures the memory of its whole process: make test"]
async fn request_with_a_hundred_thousand_headers_is_refused_early() {
    let server = server().await;
    let memory_before = resident();
    let many: String = (0..100_000).map(|number| format!("x-{number}: y\r\n")).collect();
    for _ in 0..10 {
        let request = format!("GET /healthz HTTP/1.1\r\nhost: x\r\n{many}\r\n");
        let reply = server.exchange(request.as_bytes()).await;
        assert!(reply.is_empty() || reply.starts_with("HTTP/1.1 431"), "{reply}");
        server.assert_responsive().await;
    }
    assert!(resident().saturating_sub(memory_before) < GROWTH_BYTES_MAX);
}

#[tokio::test]
#[ignore = "measures the memory of its whole process: make test"]
async fn million_empty_frames_use_no_memory_and_block_no_client() {
    let server = server().await;
    let mut stream = http2::connect(&server).await;
    stream.write_all(&http2::post(1, "/api/v1/session", None)).await.unwrap();
    let memory_before = resident();
    let empty = http2::data(1, &[]).repeat(10_000);
    let sending = tokio::spawn(async move {
        for _ in 0..100 {
            // The server may refuse more frames by closing the connection.
            if stream.write_all(&empty).await.is_err() {
                return;
            }
        }
        if stream.write_all(&http2::frame(0, 0x1, 1, b"{}")).await.is_ok() {
            http2::wait_for_response(&mut stream, 1).await;
        }
    });
    let ended = async {
        while !sending.is_finished() {
            tokio::time::timeout(Duration::from_secs(5), server.assert_responsive()).await.unwrap();
        }
    };
    tokio::time::timeout(Duration::from_secs(60), ended).await.unwrap();
    sending.await.unwrap();
    assert!(resident().saturating_sub(memory_before) < GROWTH_BYTES_MAX, "{}", resident() - memory_before);
}

#[tokio::test]
#[ignore = "measures the memory of its whole process: make test"]
async fn incomplete_bodies_are_408_and_block_no_other_client() {
    let installation = set_up().await;
    let secret = installation.admin.clone();
    let server = serve(&installation).await;
    let memory_before = resident();
    let mut slow = Vec::new();
    for _ in 0..100 {
        let mut stream = server.open().await;
        stream.write_all(post("content-length: 1000000\r\n").as_bytes()).await.unwrap();
        slow.push(tokio::spawn(async move {
            let (mut reading, mut writing) = stream.into_split();
            let writing = tokio::spawn(async move {
                while writing.write_all(b" ").await.is_ok() {
                    tokio::time::sleep(Duration::from_millis(500)).await;
                }
            });
            let mut reply = Vec::new();
            let _ = reading.read_to_end(&mut reply).await;
            writing.abort();
            String::from_utf8_lossy(&reply).into_owned()
        }));
    }
    let request = format!(
        "GET /api/v1/user/me HTTP/1.1\r\nhost: x\r\nconnection: close\r\nauthorization: Bearer {secret}\r\n\r\n"
    );
    for _ in 0..20 {
        let response = tokio::time::timeout(Duration::from_secs(5), server.exchange(request.as_bytes()));
        let reply = response.await.unwrap();
        assert!(reply.starts_with("HTTP/1.1 200"), "{reply}");
    }
    assert!(slow.iter().all(|one| !one.is_finished()), "all of them are still sending");
    for one in slow {
        let reply = tokio::time::timeout(Duration::from_secs(30), one).await.unwrap().unwrap();
        assert!(reply.starts_with("HTTP/1.1 408"), "{reply}");
    }
    assert!(resident().saturating_sub(memory_before) < GROWTH_BYTES_MAX);
    server.assert_responsive().await;
}
