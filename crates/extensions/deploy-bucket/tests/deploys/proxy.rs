//! An HTTP proxy between a client and a server on loopback. It records requests, and can step in once.

use std::sync::{Arc, Mutex};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
    task::JoinHandle,
};

const SERVER_ERROR: &[u8] =
    b"HTTP/1.1 500 Internal Server Error\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";

/// What the client gets for a request that the server has carried out.
pub(crate) enum Reply {
    Original,
    ServerError,
}

/// A request as the proxy saw it.
#[derive(Debug, Clone)]
pub(crate) struct Request {
    /// Its first line and its headers, in lower case.
    pub(crate) head: String,
    pub(crate) body_bytes: usize,
}

impl Request {
    pub(crate) fn path(&self) -> &str {
        self.head.split(' ').nth(1).unwrap()
    }

    fn is(&self, method: &str, path_end: &str) -> bool {
        self.head.starts_with(&method.to_lowercase()) && self.path().ends_with(path_end)
    }
}

pub(crate) struct Proxy {
    pub(crate) port: u16,
    seen: Arc<Mutex<Vec<Request>>>,
    task: JoinHandle<()>,
}

impl Proxy {
    /// Forwards one request at a time. After the server has answered the first one with this method and end of the
    /// path, `step_in` runs while the client waits.
    pub(crate) async fn start(
        server: u16,
        method: &'static str,
        path_end: &'static str,
        step_in: impl Future<Output = Reply> + Send + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let seen = Arc::new(Mutex::new(Vec::new()));
        let record = Arc::clone(&seen);
        let mut step_in = Some(step_in);
        let task = tokio::spawn(async move {
            loop {
                let mut client = BufReader::new(listener.accept().await.unwrap().0);
                let (request, mut response) = forward(&mut client, server).await;
                if let Some(step_in) = step_in.take_if(|_| request.is(method, path_end))
                    && matches!(step_in.await, Reply::ServerError)
                {
                    response = SERVER_ERROR.to_vec();
                }
                record.lock().unwrap().push(request);
                client.write_all(&response).await.unwrap();
            }
        });
        Self { port, seen, task }
    }

    /// Returns the requests with a method and an end of the path, in their order.
    pub(crate) fn seen(&self, method: &str, path_end: &str) -> Vec<Request> {
        self.seen.lock().unwrap().iter().filter(|request| request.is(method, path_end)).cloned().collect()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// The signed headers stay as they are. The server closes the connection, so the response needs no parsing.
async fn forward(client: &mut BufReader<TcpStream>, server: u16) -> (Request, Vec<u8>) {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert_ne!(client.read_line(&mut head).await.unwrap(), 0, "the request is cut short");
    }
    let lower = head.to_lowercase();
    let length = lower.lines().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
    client.read_exact(&mut body).await.unwrap();
    let head = format!("{}\r\nconnection: close\r\n\r\n", head.trim_end());
    let mut server = TcpStream::connect(("127.0.0.1", server)).await.unwrap();
    let mut response = Vec::new();
    server.write_all(&[head.as_bytes(), &body].concat()).await.unwrap();
    server.read_to_end(&mut response).await.unwrap();
    (Request { head: lower, body_bytes: body.len() }, response)
}
