//! TLS on a connection. The certificate and its key can be replaced while connections are open. Owns what is
//! negotiated; must not know what is sent.

use rustls::{
    ServerConfig,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
};
use std::{
    fmt,
    path::Path,
    sync::{Arc, PoisonError, RwLock},
};
use tokio_rustls::TlsAcceptor;

/// The protocols that a client may choose, in order of preference.
const PROTOCOLS: [&[u8]; 2] = [b"h2", b"http/1.1"];

/// A certificate and its key.
#[derive(Clone)]
pub struct Tls {
    /// The files of both, if they were read from files.
    files: Option<(Arc<Path>, Arc<Path>)>,
    current: Arc<RwLock<Arc<ServerConfig>>>,
}

/// Why a certificate and its key can't be used. The message names the files and reveals nothing of their content.
#[derive(Debug)]
pub struct TlsError(String);

impl fmt::Display for TlsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for TlsError {}

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tls").field("files", &self.files).finish()
    }
}

impl Tls {
    /// Reads a certificate chain, which begins with the server's own certificate, and its key. Both files are PEM.
    ///
    /// # Errors
    /// When a file can't be read, or the key is not that of the certificate.
    pub fn from_files(certificate: &Path, key: &Path) -> Result<Self, TlsError> {
        let current = Arc::new(RwLock::new(load(certificate, key)?));
        Ok(Self { files: Some((certificate.into(), key.into())), current })
    }

    /// Takes a certificate and its key that are only in memory.
    ///
    /// # Errors
    /// When the key is not that of the certificate.
    pub fn from_der(
        certificate: CertificateDer<'static>,
        key: PrivateKeyDer<'static>,
    ) -> Result<Self, TlsError> {
        let config = configure(vec![certificate], key).map_err(|error| TlsError(error.to_string()))?;
        Ok(Self { files: None, current: Arc::new(RwLock::new(config)) })
    }

    /// Reads both files again, for new connections.
    ///
    /// # Errors
    /// As [`Tls::from_files`]. The previous certificate stays in use then.
    pub fn reload(&self) -> Result<(), TlsError> {
        let Some((certificate, key)) = &self.files else { return Ok(()) };
        let config = load(certificate, key)?;
        *self.current.write().unwrap_or_else(PoisonError::into_inner) = config;
        Ok(())
    }

    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        TlsAcceptor::from(Arc::clone(&self.current.read().unwrap_or_else(PoisonError::into_inner)))
    }
}

fn load(certificate: &Path, key: &Path) -> Result<Arc<ServerConfig>, TlsError> {
    let error_in = |path: &Path, why: &dyn fmt::Display| TlsError(format!("`{}`: {why}", path.display()));
    let chain = CertificateDer::pem_file_iter(certificate)
        .and_then(Iterator::collect::<Result<Vec<_>, _>>)
        .map_err(|error| error_in(certificate, &error))?;
    if chain.is_empty() {
        return Err(error_in(certificate, &"the file contains no PEM certificate"));
    }
    let private = PrivateKeyDer::from_pem_file(key).map_err(|error| error_in(key, &error))?;
    configure(chain, private).map_err(|error| {
        TlsError(format!(
            "`{}` and `{}` are not a certificate and its key: {error}",
            certificate.display(),
            key.display()
        ))
    })
}

fn configure(
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<Arc<ServerConfig>, rustls::Error> {
    let mut config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(chain, key)?;
    config.alpn_protocols = PROTOCOLS.map(<[u8]>::to_vec).into();
    Ok(Arc::new(config))
}
