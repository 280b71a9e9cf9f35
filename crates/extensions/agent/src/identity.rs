//! The node's key and certificate. A new key is stored before its certificate is requested, so the request can be
//! repeated if its response is lost.

use crate::{
    rpc::{answered, explained},
    state::StateFolder,
};
use anyhow::{Context, Result, anyhow, bail};
use charter_agent_protocol::{Certificate, CertificateRequest, Client, NodeKey, Token, connect};
use serde::{Deserialize, Serialize};
use tonic::Code;

const IDENTITY: &str = "identity.json";
const ENROLLMENT_KEY: &str = "enrollment.key";
const ROTATION_KEY: &str = "rotation.key";

/// It is one file, so a key and its certificate change together.
#[derive(Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) node: String,
    pub(crate) servers: Vec<String>,
    authority: [u8; 32],
    key: String,
    certificate: String,
}

impl Identity {
    pub(crate) fn read(state: &StateFolder) -> Result<Self> {
        let bytes =
            state.read(IDENTITY)?.context("this node is not enrolled: run `charter-agent enroll` first")?;
        // The parser's message could quote the key.
        serde_json::from_slice(&bytes).map_err(|_| anyhow!("`{IDENTITY}` is damaged: enroll the node again"))
    }

    pub(crate) async fn connect(&self, server: &str) -> Result<Client> {
        Ok(connect(server, &self.authority, Some((&self.certificate, &NodeKey::from_pem(&self.key)?)))
            .await?)
    }

    pub(crate) async fn rotate(self, state: &StateFolder, mut client: Client) -> Result<()> {
        let key = pending_key(state, ROTATION_KEY)?;
        match answered(client.rotate(CertificateRequest { public_key: key.public_key(), secret: Vec::new() }))
            .await
        {
            Ok(issued) => {
                let authority = authority_of(&issued).unwrap_or(self.authority);
                Self { authority, key: key.to_pem(), certificate: issued.pem, ..self }.save(state)
            }
            Err(status) => {
                if status.code() == Code::FailedPrecondition {
                    state.remove(ROTATION_KEY)?;
                }
                Err(explained(status).context("the key can't be rotated"))
            }
        }
    }

    fn save(&self, state: &StateFolder) -> Result<()> {
        state.write(IDENTITY, &serde_json::to_vec(self)?)?;
        Ok([ENROLLMENT_KEY, ROTATION_KEY].into_iter().try_for_each(|name| state.remove(name))?)
    }
}

pub(crate) fn is_rotating(state: &StateFolder) -> Result<bool> {
    Ok(state.read(ROTATION_KEY)?.is_some())
}

/// Enrolls at the first server that accepts the token, and returns the name of the node.
pub(crate) async fn enroll(state: &StateFolder, servers: Vec<String>, token: Token) -> Result<String> {
    let key = pending_key(state, ENROLLMENT_KEY)?;
    let mut failures = Vec::new();
    for server in servers.clone() {
        let request = CertificateRequest { public_key: key.public_key(), secret: token.secret.into() };
        let attempt = async {
            answered(connect(&server, &token.authority, None).await?.enroll(request)).await.map_err(explained)
        };
        match attempt.await {
            Ok(issued) => {
                let identity = Identity {
                    authority: authority_of(&issued).unwrap_or(token.authority),
                    node: issued.node,
                    servers,
                    key: key.to_pem(),
                    certificate: issued.pem,
                };
                identity.save(state)?;
                return Ok(identity.node);
            }
            Err(error) => failures.push(format!("{server}: {error}")),
        }
    }
    bail!("can't enroll at {}", failures.join("; "))
}

/// Returns the authority that a trusted server names as the current one.
fn authority_of(issued: &Certificate) -> Option<[u8; 32]> {
    issued.authority.as_slice().try_into().ok()
}

fn pending_key(state: &StateFolder, name: &str) -> Result<NodeKey> {
    if let Some(stored) = state.read(name)? {
        return NodeKey::from_pem(&String::from_utf8_lossy(&stored))
            .with_context(|| format!("`{name}` is damaged"));
    }
    let key = NodeKey::generate()?;
    state.write(name, key.to_pem().as_bytes())?;
    Ok(key)
}
