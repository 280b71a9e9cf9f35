//! Opens a connection that can be encrypted.
//!
//! `smb2` offers ciphers, but does not set the capability of encryption, and without it Samba refuses every share that
//! requires encryption. So the bit is added on the way out, and the hash of the negotiation is computed again from what
//! was really sent.

use async_trait::async_trait;
use smb2::{
    Error, Result,
    client::connection::Connection,
    crypto::kdf::PreauthHasher,
    transport::{TcpTransport, TransportReceive, TransportSend},
};
use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
/// The position and the bit of `SMB2_GLOBAL_CAP_ENCRYPTION` in a request to negotiate (MS-SMB2 2.2.3).
const CAPABILITIES_AT: usize = 72;
const ENCRYPTION: u8 = 0x40;

/// Keeps the first message of each direction.
#[derive(Clone)]
struct Transport {
    tcp: Arc<TcpTransport>,
    request: Arc<OnceLock<Vec<u8>>>,
    response: Arc<OnceLock<Vec<u8>>>,
}

#[async_trait]
impl TransportSend for Transport {
    async fn send(&self, data: &[u8]) -> Result<()> {
        let Self { tcp, request, .. } = self;
        if request.get().is_some() {
            return tcp.send(data).await;
        }
        let mut first = data.to_vec();
        *first.get_mut(CAPABILITIES_AT).ok_or_else(|| Error::invalid_data("a request is too short"))? |=
            ENCRYPTION;
        tcp.send(request.get_or_init(|| first)).await
    }
}

#[async_trait]
impl TransportReceive for Transport {
    async fn receive(&self) -> Result<Vec<u8>> {
        let Self { tcp, response, .. } = self;
        let data = tcp.receive().await?;
        response.get_or_init(|| data.clone());
        Ok(data)
    }
}

pub(super) async fn connect(host: &str, port: u16) -> Result<Connection> {
    let tcp = TcpTransport::connect(format!("{host}:{port}"), CONNECT_TIMEOUT).await?;
    let transport = Transport { tcp: tcp.into(), request: Arc::default(), response: Arc::default() };
    let name = host.trim_matches(['[', ']']);
    let mut connection =
        Connection::from_transport(Box::new(transport.clone()), Box::new(transport.clone()), name);
    connection.set_compression_requested(false);
    connection.set_response_timeout(Some(RESPONSE_TIMEOUT));
    connection.negotiate().await?;
    let Transport { request, response, .. } = transport;
    connection.with_preauth_hasher_mut(|hasher| {
        *hasher = PreauthHasher::new();
        request.get().into_iter().chain(response.get()).for_each(|message| hasher.update(message));
    });
    Ok(connection)
}
