//! The API as other machines reach it: over TLS with the same limits as without, with a certificate that is replaced at
//! run time, behind proxies, and with rate limits.
#![expect(clippy::unwrap_used, reason = "tests")]

use charter_http::{HttpConfig, RateLimit, ServerOptions, Tls};
use charter_test_installation::{Installation, Listening, Options};
use rustls::{
    ClientConfig, RootCertStore,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, ServerName, pem::PemObject},
};
use std::{
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::{TlsConnector, client::TlsStream};

/// The files of a certificate for `localhost` and its key.
struct CertificateFiles {
    folder: tempfile::TempDir,
}

impl CertificateFiles {
    fn new() -> Self {
        let files = Self { folder: tempfile::tempdir().unwrap() };
        files.replace();
        files
    }

    fn paths(&self) -> (PathBuf, PathBuf) {
        (self.folder.path().join("certificate.pem"), self.folder.path().join("key.pem"))
    }

    fn replace(&self) {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let (certificate, key) = self.paths();
        std::fs::write(certificate, made.cert.pem()).unwrap();
        std::fs::write(key, made.signing_key.serialize_pem()).unwrap();
    }

    fn tls(&self) -> Tls {
        let (certificate, key) = self.paths();
        Tls::from_files(&certificate, &key).unwrap()
    }

    fn client(&self, protocol: &str) -> TlsConnector {
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(self.paths().0).unwrap()).unwrap();
        let builder = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
        let mut config = builder
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = vec![protocol.as_bytes().to_vec()];
        TlsConnector::from(Arc::new(config))
    }
}

struct Server {
    listening: Listening,
}

async fn server(tls: Option<Tls>, http: HttpConfig) -> Server {
    let installation = Installation::start(Options { http, ..Options::default() }).await;
    Server { listening: installation.listen(ServerOptions { tls, ..ServerOptions::default() }).await }
}

impl Server {
    async fn open(&self, files: &CertificateFiles, protocol: &str) -> std::io::Result<TlsStream<TcpStream>> {
        let stream = TcpStream::connect(self.listening.at).await?;
        files.client(protocol).connect(ServerName::try_from("localhost").unwrap(), stream).await
    }

    /// Sends a request over TLS, and returns the response, read until the server closes the connection.
    async fn exchange_tls(&self, files: &CertificateFiles, request: &str) -> String {
        let mut stream = self.open(files, "http/1.1").await.unwrap();
        let _ = stream.write_all(request.as_bytes()).await;
        read_all(&mut stream).await
    }

    /// Sends a request in plain text.
    async fn exchange_plain(&self, request: &str) -> String {
        let mut stream = TcpStream::connect(self.listening.at).await.unwrap();
        let _ = stream.write_all(request.as_bytes()).await;
        read_all(&mut stream).await
    }
}

async fn read_all(stream: &mut (impl AsyncRead + Unpin)) -> String {
    let mut reply = Vec::new();
    let _ = stream.read_to_end(&mut reply).await;
    String::from_utf8_lossy(&reply).into_owned()
}

fn get(path: &str, headers: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n{headers}\r\n")
}

#[tokio::test]
async fn tls_serves_both_protocols_with_transport_security_header() {
    let files = CertificateFiles::new();
    let server = server(Some(files.tls()), HttpConfig::default()).await;
    let reply = server.exchange_tls(&files, &get("/healthz", "")).await;
    assert!(
        reply.starts_with("HTTP/1.1 200") && reply.contains("strict-transport-security: max-age="),
        "{reply}"
    );

    let mut stream = server.open(&files, "h2").await.unwrap();
    assert_eq!(stream.get_ref().1.alpn_protocol(), Some(&b"h2"[..]));
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").await.unwrap();
    let mut frame = [0; 9];
    stream.read_exact(&mut frame).await.unwrap();
    assert_eq!(frame.get(3), Some(&4), "the first frame is SETTINGS");
}

#[tokio::test]
async fn plain_text_on_tls_port_gets_no_response() {
    let files = CertificateFiles::new();
    let server = server(Some(files.tls()), HttpConfig::default()).await;
    let reply = server.exchange_plain(&get("/healthz", "")).await;
    assert!(!reply.contains("HTTP/1.1"), "{reply}");
    assert!(server.exchange_tls(&files, &get("/healthz", "")).await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn head_and_body_over_tls_have_the_same_size_limits() {
    let files = CertificateFiles::new();
    let server = server(Some(files.tls()), HttpConfig::default()).await;
    let many: String = (0..200).map(|n| format!("x-{n}: y\r\n")).collect();
    let large = format!("x-large: {}\r\n", "y".repeat(1_000_000));
    for headers in [many, large] {
        let reply = server.exchange_tls(&files, &get("/healthz", &headers)).await;
        assert!(reply.is_empty() || reply.starts_with("HTTP/1.1 431"), "{reply}");
    }
    let body = " ".repeat(charter_http::BODY_BYTES_MAX + 1);
    let request = format!(
        "POST /api/v1/session HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\
         content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    );
    let reply = server.exchange_tls(&files, &request).await;
    assert!(reply.is_empty() || reply.starts_with("HTTP/1.1 413"), "{reply}");
    assert!(server.exchange_tls(&files, &get("/healthz", "")).await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn stalled_tls_handshakes_are_closed_and_block_no_other_client() {
    let files = CertificateFiles::new();
    let server = server(Some(files.tls()), HttpConfig::default()).await;
    let mut stalled = Vec::new();
    for number in 0..200 {
        let mut stream = TcpStream::connect(server.listening.at).await.unwrap();
        if number % 2 == 0 {
            // The first bytes of a ClientHello, and no more.
            stream.write_all(&[0x16, 0x03, 0x01, 0x02]).await.unwrap();
        }
        stalled.push(stream);
    }
    let began = Instant::now();
    assert!(server.exchange_tls(&files, &get("/healthz", "")).await.starts_with("HTTP/1.1 200"));
    assert!(began.elapsed() < Duration::from_secs(5), "{:?}", began.elapsed());
    for stream in &mut stalled {
        tokio::time::timeout(Duration::from_secs(30), read_all(stream)).await.unwrap();
    }
}

#[tokio::test]
async fn running_request_over_tls_is_completed_at_shutdown() {
    let files = CertificateFiles::new();
    let mut server = server(Some(files.tls()), HttpConfig::default()).await;
    let mut stream = server.open(&files, "http/1.1").await.unwrap();
    let head = b"POST /api/v1/session HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\
        content-type: application/json\r\ncontent-length: 2\r\n\r\n{";
    stream.write_all(head).await.unwrap();
    assert!(server.exchange_tls(&files, &get("/healthz", "")).await.starts_with("HTTP/1.1 200"));
    server.listening.stop();
    stream.write_all(b"}").await.unwrap();
    let reply = read_all(&mut stream).await;
    assert!(reply.starts_with("HTTP/1.1 422"), "{reply}");
    tokio::time::timeout(Duration::from_secs(15), server.listening.stopped()).await.unwrap();
}

#[tokio::test]
async fn replaced_certificate_is_served_and_invalid_one_refused() {
    let files = CertificateFiles::new();
    let tls = files.tls();
    let server = server(Some(tls.clone()), HttpConfig::default()).await;
    let (certificate, key) = files.paths();
    let before = std::fs::read(&certificate).unwrap();

    files.replace();
    assert!(server.open(&files, "http/1.1").await.is_err(), "the server still has the old certificate");
    tls.reload().unwrap();
    assert!(server.exchange_tls(&files, &get("/healthz", "")).await.starts_with("HTTP/1.1 200"));

    let new = std::fs::read(&certificate).unwrap();
    for broken in [&before[..], b"", b"nonsense"] {
        std::fs::write(&certificate, broken).unwrap();
        let error = tls.reload().unwrap_err().to_string();
        assert!(error.contains("certificate.pem"), "{error}");
    }
    std::fs::write(&certificate, new).unwrap();
    let secret = std::fs::read_to_string(&key).unwrap();
    std::fs::write(&key, "nonsense").unwrap();
    let error = tls.reload().unwrap_err().to_string();
    assert!(error.contains("key.pem") && !secret.lines().any(|line| error.contains(line)), "{error}");
    assert!(server.exchange_tls(&files, &get("/healthz", "")).await.starts_with("HTTP/1.1 200"));
}

fn with_rate_limit(trusted: &[&str]) -> HttpConfig {
    HttpConfig {
        trusted_proxies: trusted.iter().map(|text| text.parse().unwrap()).collect(),
        address_rate: RateLimit::new(1, 3),
        ..HttpConfig::default()
    }
}

#[tokio::test]
async fn anonymous_client_over_rate_limit_is_429_except_for_probes() {
    let server = server(None, with_rate_limit(&[])).await;
    for remaining in [2, 1, 0] {
        let reply = server.exchange_plain(&get("/api/v1/setup", "")).await;
        assert!(
            reply.starts_with("HTTP/1.1 200")
                && reply.contains(&format!("ratelimit: \"address\";r={remaining}"))
        );
    }
    for headers in ["", "x-forwarded-for: 192.0.2.1\r\n", "authorization: Bearer cht_nonsense\r\n"] {
        let path = if headers.starts_with("auth") { "/api/v1/users" } else { "/api/v1/setup" };
        let reply = server.exchange_plain(&get(path, headers)).await;
        assert!(reply.starts_with("HTTP/1.1 429") && reply.contains("\"code\":\"rate_limited\""), "{reply}");
        assert!(
            reply.contains("retry-after: ") && reply.contains("ratelimit-policy: \"address\";q=3"),
            "{reply}"
        );
        assert!(server.exchange_plain(&get("/healthz", "")).await.starts_with("HTTP/1.1 200"));
    }
}

#[tokio::test]
async fn each_client_behind_trusted_proxy_has_its_own_rate_limit() {
    let server = server(None, with_rate_limit(&["127.0.0.0/8"])).await;
    let status_for = async |from: &str| {
        let reply =
            server.exchange_plain(&get("/api/v1/setup", &format!("x-forwarded-for: {from}\r\n"))).await;
        reply.get(9..12).unwrap_or_default().to_owned()
    };
    for _ in 0..3 {
        assert_eq!(status_for("192.0.2.1").await, "200");
    }
    assert_eq!(status_for("192.0.2.1").await, "429");
    assert_eq!(
        status_for("203.0.113.9, 192.0.2.1").await,
        "429",
        "addresses that the client adds have no effect"
    );
    assert_eq!(status_for("192.0.2.2").await, "200");
}
