//! The certificate authority of an installation. All its keys are Ed25519.

use charter_plugin::{SERVER_NAME, key_from_seed};
use rcgen::{
    BasicConstraints, Certificate, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    PKCS_ED25519, PublicKeyData, SignatureAlgorithm, date_time_ymd,
};
use rustls::{
    RootCertStore, ServerConfig, crypto::aws_lc_rs, pki_types::TrustAnchor, server::WebPkiClientVerifier,
    version::TLS13,
};
use std::{error::Error, io, ops::Range, sync::Arc, time::Duration};
use tokio_rustls::TlsAcceptor;

const NAME: &str = "Charter";
/// `CN=Charter` in DER, without the outer sequence.
const NAME_DER: &[u8] = b"\x31\x10\x30\x0e\x06\x03\x55\x04\x03\x0c\x07Charter";
/// What precedes an Ed25519 key in a `SubjectPublicKeyInfo` (RFC 8410), without the outer sequence.
const KEY_PREFIX_DER: &[u8] = b"\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";

pub(crate) type TlsError = Box<dyn Error + Send + Sync>;

/// Trusts the authority with a public key, and no other.
pub(crate) fn roots(authority: &[u8; 32]) -> RootCertStore {
    let subject_public_key_info = [KEY_PREFIX_DER, authority].concat().into();
    RootCertStore {
        roots: vec![TrustAnchor {
            subject: NAME_DER.into(),
            subject_public_key_info,
            name_constraints: None,
        }],
    }
}

/// Signs the certificates of agents and servers.
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    public_key: [u8; 32],
}

impl Authority {
    /// Derives the authority from a secret, so that all servers of an installation have the same one.
    pub fn from_seed(seed: &[u8; 32]) -> io::Result<Self> {
        let key = key_from_seed(seed).map_err(io::Error::other)?;
        let public_key = key.public_key_raw().try_into().map_err(io::Error::other)?;
        Ok(Self { issuer: Issuer::new(named(NAME), key), public_key })
    }

    /// Returns what agents recognise the installation by.
    pub const fn public_key(&self) -> [u8; 32] {
        self.public_key
    }

    /// Signs a client certificate. Its validity is counted from the Unix epoch.
    pub fn certify(
        &self,
        subject: &str,
        public_key: [u8; 32],
        valid: Range<Duration>,
    ) -> io::Result<Certificate> {
        let mut params = named(subject);
        let epoch = date_time_ymd(1970, 1, 1);
        params.not_before = epoch + valid.start;
        params.not_after = epoch + valid.end;
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        params.signed_by(&PublicKey(public_key), &self.issuer).map_err(io::Error::other)
    }

    /// Returns the TLS of a server, with a key that exists only in memory. A client may come without a certificate.
    pub fn acceptor(&self) -> io::Result<TlsAcceptor> {
        self.acceptor_replacing(&[])
    }

    /// Like [`Authority::acceptor`], also for nodes that trust a replaced authority or have a certificate of it.
    pub fn acceptor_replacing(&self, replaced: &[Self]) -> io::Result<TlsAcceptor> {
        Ok(Arc::new(self.server_config(replaced).map_err(io::Error::other)?).into())
    }

    /// Returns the certificate by which a node that trusts this authority accepts the servers of its successor.
    fn endorse(&self, successor: &Self) -> Result<Certificate, TlsError> {
        let mut params = named(NAME);
        params.not_before = date_time_ymd(1970, 1, 1);
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        Ok(params.signed_by(&PublicKey(successor.public_key), &self.issuer)?)
    }

    fn server_config(&self, replaced: &[Self]) -> Result<ServerConfig, TlsError> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let key = KeyPair::generate_for(&PKCS_ED25519)?;
        let mut params = CertificateParams::new([SERVER_NAME.to_owned()])?;
        params.distinguished_name.push(DnType::CommonName, "Charter server");
        // It is valid at any time, so a node with a wrong clock can connect.
        params.not_before = date_time_ymd(1970, 1, 1);
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let mut chain = vec![params.signed_by(&key, &self.issuer)?.der().clone()];
        let mut trusted = roots(&self.public_key);
        for earlier in replaced {
            chain.push(earlier.endorse(self)?.der().clone());
            trusted.roots.extend(roots(&earlier.public_key).roots);
        }
        let clients = WebPkiClientVerifier::builder_with_provider(trusted.into(), Arc::clone(&provider));
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(clients.allow_unauthenticated().build()?)
            .with_single_cert(chain, key.into())?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        config.send_tls13_tickets = 0;
        Ok(config)
    }
}

fn named(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params
}

struct PublicKey([u8; 32]);

impl PublicKeyData for PublicKey {
    fn der_bytes(&self) -> &[u8] {
        &self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ED25519
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::{
        client::{WebPkiServerVerifier, danger::ServerCertVerifier},
        pki_types::UnixTime,
    };

    /// Whether a node that trusts one authority, and has a certificate of another, completes a handshake.
    async fn connects(server: &TlsAcceptor, trusted: &Authority, issuer: &Authority) -> bool {
        let key = KeyPair::generate_for(&PKCS_ED25519).unwrap();
        let valid = Duration::ZERO..Duration::from_secs(u32::MAX.into());
        let certificate = issuer.certify("node", key.public_key_raw().try_into().unwrap(), valid).unwrap();
        let config = rustls::ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into())
            .with_protocol_versions(&[&TLS13])
            .unwrap()
            .with_root_certificates(roots(&trusted.public_key))
            .with_client_auth_cert(vec![certificate.der().clone()], key.into())
            .unwrap();
        let node = tokio_rustls::TlsConnector::from(Arc::new(config));
        let (near, far) = tokio::io::duplex(64 * 1024);
        let (near, far) =
            tokio::join!(node.connect(SERVER_NAME.try_into().unwrap(), near), server.accept(far));
        near.is_ok() && far.is_ok()
    }

    #[tokio::test]
    async fn replaced_authorities_count_only_while_they_overlap() {
        let authority = |seed| Authority::from_seed(&[seed; 32]).unwrap();
        let current = authority(3);
        let overlapping = current.acceptor_replacing(&[authority(2), authority(1)]).unwrap();
        let alone = current.acceptor().unwrap();

        for trusted in 0..=3 {
            for issuer in 0..=3 {
                let in_overlap = connects(&overlapping, &authority(trusted), &authority(issuer)).await;
                assert_eq!(in_overlap, trusted > 0 && issuer > 0, "{trusted} {issuer}");
                let afterwards = connects(&alone, &authority(trusted), &authority(issuer)).await;
                assert_eq!(afterwards, trusted == 3 && issuer == 3, "{trusted} {issuer}");
            }
        }
    }

    #[test]
    fn certificate_of_an_agent_does_not_pass_for_a_server() {
        let authority = Authority::from_seed(&[1; 32]).unwrap();
        let certificate =
            authority.certify(SERVER_NAME, [2; 32], Duration::ZERO..Duration::from_secs(9)).unwrap();
        let servers = WebPkiServerVerifier::builder_with_provider(
            roots(&authority.public_key).into(),
            aws_lc_rs::default_provider().into(),
        );
        let name = SERVER_NAME.try_into().unwrap();
        let now = UnixTime::since_unix_epoch(Duration::from_secs(1));
        let refusal = servers.build().unwrap().verify_server_cert(certificate.der(), &[], &name, &[], now);
        assert!(format!("{refusal:?}").contains("InvalidPurpose"), "{refusal:?}");
    }
}
