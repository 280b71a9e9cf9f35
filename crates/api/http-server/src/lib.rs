//! Serves a router over HTTP/1.1 and HTTP/2, with TLS, with limits on connections and time, and with an orderly
//! shutdown. Must not know anything else of Charter.

mod client_ip;
mod connection_limit;
mod head_timeout;
mod idle_timer;
mod open_files;
mod routes;
mod server;
mod shutdown;
mod tls;
mod unread_body;
mod write_timeout;

pub use client_ip::{Peer, client_ip};
pub use open_files::raise_open_files_limit;
pub use routes::{PendingResponse, Routes};
pub use server::{CONNECTIONS_MAX, ServerOptions, serve, serve_with};
pub use shutdown::ShutdownSignal;
pub use tls::{Tls, TlsError};
