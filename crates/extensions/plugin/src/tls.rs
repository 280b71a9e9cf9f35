//! Mutual TLS in which each side trusts one public key. No authority, name or date is consulted: go-plugin's
//! certificates are self-signed authorities, which a usual verifier refuses.

use rcgen::{CertificateParams, KeyPair};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName, Error, ServerConfig,
    SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::{WebPkiSupportedAlgorithms, aws_lc_rs, verify_tls12_signature, verify_tls13_signature},
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime},
    server::{
        ParsedCertificate,
        danger::{ClientCertVerified, ClientCertVerifier},
    },
};
use std::{io, sync::Arc};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The name in every certificate.
pub const SERVER_NAME: &str = "localhost";
/// What precedes the seed in the PKCS #8 form of an Ed25519 key (RFC 8410).
const ED25519_PREFIX: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// A private key with a self-signed certificate. It exists only in memory.
pub struct Identity {
    key: KeyPair,
    certificate: rcgen::Certificate,
}

/// An identity together with the one key that it trusts.
#[derive(Clone)]
pub struct MutualTls {
    pub(crate) connector: TlsConnector,
    pub(crate) acceptor: TlsAcceptor,
}

impl Identity {
    /// Creates a random identity.
    pub fn generate() -> io::Result<Self> {
        KeyPair::generate().and_then(Self::of).map_err(io::Error::other)
    }

    /// Derives an identity from a secret, so that all processes with the secret have the same key.
    pub fn from_seed(seed: &[u8; 32]) -> io::Result<Self> {
        key_from_seed(seed).and_then(Self::of).map_err(io::Error::other)
    }

    fn of(key: KeyPair) -> Result<Self, rcgen::Error> {
        let certificate = CertificateParams::new([SERVER_NAME.to_owned()])?.self_signed(&key)?;
        Ok(Self { key, certificate })
    }

    pub fn certificate(&self) -> &CertificateDer<'static> {
        self.certificate.der()
    }

    pub(crate) fn certificate_pem(&self) -> String {
        self.certificate.pem()
    }

    /// Returns the settings for connections with the holder of a certificate's key, and with no other.
    pub fn trusting(&self, other: &CertificateDer<'_>) -> io::Result<MutualTls> {
        self.configure(other).map_err(io::Error::other)
    }

    fn configure(&self, other: &CertificateDer<'_>) -> Result<MutualTls, Error> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let pinned = Arc::new(PinnedKey {
            key: public_key(other)?,
            algorithms: provider.signature_verification_algorithms,
        });
        let chain = vec![self.certificate().clone()];
        let key = PrivateKeyDer::Pkcs8(self.key.serialize_der().into());
        let mut client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(pinned.clone())
            .with_client_auth_cert(chain.clone(), key.clone_key())?;
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(pinned)
            .with_single_cert(chain, key)?;
        client.alpn_protocols = vec![b"h2".to_vec()];
        server.alpn_protocols = vec![b"h2".to_vec()];
        Ok(MutualTls { connector: Arc::new(client).into(), acceptor: Arc::new(server).into() })
    }
}

/// Returns the Ed25519 key of a secret.
pub fn key_from_seed(seed: &[u8; 32]) -> Result<KeyPair, rcgen::Error> {
    KeyPair::try_from([ED25519_PREFIX, seed].concat())
}

fn public_key(certificate: &CertificateDer<'_>) -> Result<SubjectPublicKeyInfoDer<'static>, Error> {
    Ok(ParsedCertificate::try_from(certificate)?.subject_public_key_info())
}

#[derive(Debug)]
struct PinnedKey {
    key: SubjectPublicKeyInfoDer<'static>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl PinnedKey {
    fn verify(&self, certificate: &CertificateDer<'_>) -> Result<(), Error> {
        if public_key(certificate)? == self.key {
            Ok(())
        } else {
            Err(CertificateError::UnknownIssuer.into())
        }
    }
}

/// The methods that both verifiers have: they prove that the other side holds the private key.
macro_rules! verify_signatures {
    ($($method:ident),+) => {
        $(fn $method(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            $method(message, certificate, signature, &self.algorithms)
        })+

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.algorithms.supported_schemes()
        }
    };
}

impl ServerCertVerifier for PinnedKey {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.verify(certificate).map(|()| ServerCertVerified::assertion())
    }

    verify_signatures!(verify_tls12_signature, verify_tls13_signature);
}

impl ClientCertVerifier for PinnedKey {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.verify(certificate).map(|()| ClientCertVerified::assertion())
    }

    verify_signatures!(verify_tls12_signature, verify_tls13_signature);
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::{
        client::ResolvesClientCert,
        sign::{CertifiedKey, SingleCertAndKey},
    };

    async fn connects(client: &TlsConnector, server: &TlsAcceptor) -> bool {
        let (near, far) = tokio::io::duplex(64 * 1024);
        let (near, far) =
            tokio::join!(client.connect(SERVER_NAME.try_into().unwrap(), near), server.accept(far));
        near.is_ok() && far.is_ok()
    }

    #[derive(Debug)]
    struct NoCertificate;

    impl ResolvesClientCert for NoCertificate {
        fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
            None
        }

        fn has_certs(&self) -> bool {
            false
        }
    }

    #[tokio::test]
    async fn only_the_holder_of_the_trusted_key_connects() {
        let [host, plugin, other] = [(); 3].map(|()| Identity::generate().unwrap());
        let client = host.trusting(plugin.certificate()).unwrap().connector;
        let server = plugin.trusting(host.certificate()).unwrap().acceptor;
        assert!(connects(&client, &server).await);

        let client_with = |resolver: Arc<dyn ResolvesClientCert>| {
            let mut config = (**client.config()).clone();
            config.client_auth_cert_resolver = resolver;
            config.resumption = rustls::client::Resumption::disabled();
            TlsConnector::from(Arc::new(config))
        };
        assert!(!connects(&client_with(Arc::new(NoCertificate)), &server).await);
        // Each has the key of one identity and shows the certificates of a list.
        let cases = [
            (&host, vec![&host], true, false),
            (&plugin, vec![&plugin], false, true),
            (&other, vec![&other], false, false),
            (&other, vec![&host], false, false),
            (&other, vec![&plugin], false, false),
            (&other, vec![&other, &host, &plugin], false, false),
        ];
        for (number, (holder, shown, is_client, is_server)) in cases.into_iter().enumerate() {
            let key = PrivateKeyDer::Pkcs8(holder.key.serialize_der().into());
            let chain = shown.iter().map(|identity| identity.certificate().clone()).collect();
            let key = CertifiedKey::new(chain, aws_lc_rs::sign::any_supported_type(&key).unwrap());
            let resolver = Arc::new(SingleCertAndKey::from(key));
            assert_eq!(connects(&client_with(resolver.clone()), &server).await, is_client, "{number}");
            let mut config = (**server.config()).clone();
            config.cert_resolver = resolver;
            assert_eq!(connects(&client, &Arc::new(config).into()).await, is_server, "{number}");
        }
    }
}
