//! The key of a node, and its connection to a server.

use crate::{
    authority::{TlsError, roots},
    generated::control_client::ControlClient,
};
use rcgen::{KeyPair, PKCS_ED25519};
use rustls::{
    ClientConfig,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    version::TLS13,
};
use std::{io, sync::Arc, time::Duration};
use tokio::{net::TcpStream, time::timeout};
use tonic::transport::Channel;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// One connection to a server. Once it is lost, every call fails.
pub type Client = ControlClient<Channel>;

pub struct NodeKey(KeyPair);

impl NodeKey {
    /// Creates a random key.
    pub fn generate() -> io::Result<Self> {
        KeyPair::generate_for(&PKCS_ED25519).map(Self).map_err(io::Error::other)
    }

    pub fn from_pem(text: &str) -> io::Result<Self> {
        KeyPair::from_pem(text).map(Self).map_err(io::Error::other)
    }

    /// Returns the secret text.
    pub fn to_pem(&self) -> String {
        self.0.serialize_pem()
    }

    pub fn public_key(&self) -> Vec<u8> {
        self.0.public_key_raw().to_vec()
    }
}

/// Connects to `HOST:PORT`, if a server of the authority answers there. `identity` has a certificate in PEM.
pub async fn connect(
    address: &str,
    authority: &[u8; 32],
    identity: Option<(&str, &NodeKey)>,
) -> io::Result<Client> {
    let connector = Arc::new(client_config(authority, identity).map_err(io::Error::other)?).into();
    let connected = async {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        charter_plugin::connect_over(stream, &connector).await.map_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => io::Error::other(format!(
                "it is not the `--agent-listen` address of this installation ({error})"
            )),
            _ => error,
        })
    };
    timeout(CONNECT_TIMEOUT, connected).await?.map(ControlClient::new)
}

fn client_config(authority: &[u8; 32], identity: Option<(&str, &NodeKey)>) -> Result<ClientConfig, TlsError> {
    let builder = ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into())
        .with_protocol_versions(&[&TLS13])?
        .with_root_certificates(roots(authority));
    let mut config = match identity {
        Some((certificate, key)) => builder.with_client_auth_cert(
            vec![CertificateDer::from_pem_slice(certificate.as_bytes())?],
            PrivateKeyDer::Pkcs8(key.0.serialize_der().into()),
        )?,
        None => builder.with_no_client_auth(),
    };
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(config)
}
