//! Messages between nodes, over HTTPS. Each end proves that it is the node that a heartbeat describes: the receiver by
//! its certificate, and the sender by the secret whose digest is there. So only a writer of the bucket can join.

use super::{
    lease::{Lease, random_bytes},
    members::Members,
};
use crate::event::{Event, Output, SocketId};
use anyhow::{Context, Result, anyhow};
use charter_deploy_bucket::{Digest, NodeId, Peer};
use charter_http_server::Tls;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{sync::Arc, time::Duration};

/// The version in the path keeps nodes that encode differently from misreading each other.
pub(crate) const PATH: &str = "/v1/messages";
pub(crate) const MESSAGE_BYTES_MAX: usize = 24 << 20;

#[derive(Serialize, Deserialize)]
pub(crate) enum PeerMessage {
    /// An event, with the sequence of the node where it arrived. The answer is a `Handled`.
    Event(Arc<Event>, u64),
    /// The answer lists the sockets that are not open.
    Outputs(Vec<(SocketId, Output)>),
}

pub(crate) enum SendError {
    /// The other node has not acted on the message.
    NotSent(anyhow::Error),
    Unknown(anyhow::Error),
}

/// What this process proves itself with. Neither part is ever stored.
pub(crate) struct Identity {
    pub(crate) tls: Tls,
    pub(crate) peer: Peer,
    secret: String,
}

impl Identity {
    pub(crate) fn new(address: String) -> Result<Self> {
        let host = address.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
        let (host, _) = host.context("--peer-address is HOST:PORT")?;
        let made = rcgen::generate_simple_self_signed([host.trim_matches(['[', ']']).to_owned()])?;
        let tls = Tls::from_der(
            made.cert.der().clone(),
            made.signing_key.serialize_der().try_into().map_err(|error| anyhow!("{error}"))?,
        )?;
        let secret = hex::encode(random_bytes::<32>()?);
        let peer =
            Peer { address, certificate: made.cert.pem(), secret_digest: Digest::of(secret.as_bytes()) };
        Ok(Self { tls, peer, secret })
    }

    pub(crate) async fn send<Answer: DeserializeOwned>(
        &self,
        lease: &Lease,
        members: &Members,
        to: &NodeId,
        message: &PeerMessage,
        timeout: Duration,
    ) -> Result<Answer, SendError> {
        let request = async {
            let own = lease.id().context("this node has no lease")?;
            let member = members.find(to).await?.context("its lease is over")?;
            let request = member.client()?.post(format!("https://{}{PATH}", member.peer.address));
            anyhow::Ok(
                request.bearer_auth(format!("{own}:{}", self.secret)).timeout(timeout).body(encode(message)?),
            )
        };
        let response = match request.await.map_err(SendError::NotSent)?.send().await {
            Err(error) if error.is_connect() => return Err(SendError::NotSent(error.into())),
            sent => sent.map_err(|error| SendError::Unknown(error.into()))?,
        };
        if response.status().is_client_error() {
            return Err(SendError::NotSent(anyhow!("it answered {}", response.status())));
        }
        async { decode(&response.error_for_status()?.bytes().await?) }.await.map_err(SendError::Unknown)
    }
}

/// Returns whether the value of an `Authorization` header is that of a node.
pub(crate) async fn is_member(members: &Members, authorization: &str) -> bool {
    let parts = authorization.strip_prefix("Bearer ").and_then(|token| token.split_once(':'));
    let Some((Ok(node), secret)) = parts.map(|(node, secret)| (node.parse(), secret)) else { return false };
    matches!(members.find(&node).await, Ok(Some(member)) if member.peer.secret_digest == Digest::of(secret.as_bytes()))
}

pub(crate) fn encode(value: &impl Serialize) -> Result<Vec<u8>> {
    Ok(bincode::serde::encode_to_vec(value, bincode::config::standard())?)
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T> {
    // The limit counts memory, in which numbers are longer than they are encoded.
    let config = bincode::config::standard().with_limit::<{ 4 * MESSAGE_BYTES_MAX }>();
    Ok(bincode::serde::decode_from_slice(bytes, config)?.0)
}
