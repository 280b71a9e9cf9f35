//! Where a server listens, and how far it trusts the clients there: TLS, plain text from other machines, proxies, and
//! rate limits.

use crate::{
    error::{Result, ResultExt, ServerError, error_chain},
    input::{path_or_empty, refuse_other_readers},
};
use charter_http::{HeaderName, HttpConfig, IpNet, RateLimit, ServerOptions, Tls};
use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    num::NonZeroUsize,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};
use tokio::net::TcpListener;

/// The default port of a server.
pub(crate) const PORT: u16 = 7400;
/// How often the files of a certificate are checked for changes.
const FILES_CHECKED_EVERY: Duration = Duration::from_secs(30);
/// What a message calls the file with a certificate's key.
const PRIVATE_KEY: &str = "a private key";
/// The default limit of requests a second for a caller.
const CALLER_RATE: u32 = 2_000;
/// The default limit of requests a second for one session or token.
const CREDENTIAL_RATE: u32 = 1_000;
/// How many seconds' requests may come at once.
const BURST_SECONDS: u32 = 2;

#[derive(Debug, clap::Args)]
pub(crate) struct ListeningArgs {
    /// Address and port to listen on; port 0 is any free one. To serve other machines, set a TLS certificate
    #[arg(long, env = "CHARTER_LISTEN", value_name = "ADDRESS", default_value_t = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), PORT))]
    pub(crate) listen: SocketAddr,
    /// PEM file with the TLS certificate and its chain. It is read again when it changes, and on SIGHUP
    #[arg(long, env = "CHARTER_TLS_CERTIFICATE", value_name = "FILE", value_parser = path_or_empty())]
    tls_certificate: Option<PathBuf>,
    /// PEM file with the key of the certificate. Only its owner may read it
    #[arg(long, env = "CHARTER_TLS_KEY", value_name = "FILE", value_parser = path_or_empty())]
    tls_key: Option<PathBuf>,
    /// Serve other machines without TLS. Passwords and tokens can then be read in the network
    #[arg(long, env = "CHARTER_ALLOW_PLAINTEXT")]
    allow_plaintext: bool,
    /// Networks of trusted proxies, such as 10.0.0.0/8. The client address that they send (`X-Forwarded-For` or
    /// `Forwarded`) is used for the access log and for rate limits
    #[arg(long, env = "CHARTER_TRUSTED_PROXY", value_name = "NETWORK", value_delimiter = ',')]
    trusted_proxy: Vec<IpNet>,
    /// Header in which these proxies send the client address, such as X-Forwarded-For, Forwarded or X-Real-IP. Clients
    /// can forge the other headers. By default, the first two are used, unless a request has both
    #[arg(long, env = "CHARTER_PROXY_HEADER", value_name = "NAME")]
    proxy_header: Option<HeaderName>,
    /// Open connections that one address, or one /64 of IPv6, can have. More are closed at once. Trusted proxies are
    /// not counted. 0: no limit
    #[arg(long, env = "CHARTER_ADDRESS_CONNECTIONS", value_name = "COUNT", default_value_t = 256)]
    #[arg(value_parser = clap::value_parser!(u32).range(0..=1_000_000))]
    address_connections: u32,
    /// Requests a second that each signed-in user can send, with bursts of twice as many. 0: no limit. By default 2000,
    /// and no limit for access checks and applications
    #[arg(long, env = "CHARTER_CALLER_RATE", value_name = "COUNT")]
    #[arg(value_parser = clap::value_parser!(u32).range(0..=1_000_000))]
    caller_rate: Option<u32>,
    /// Requests a second with one session or API token, with bursts of twice as many. 0: only the user's limit applies.
    /// By default 1000, and no limit for access checks and applications
    #[arg(long, env = "CHARTER_CREDENTIAL_RATE", value_name = "COUNT")]
    #[arg(value_parser = clap::value_parser!(u32).range(0..=1_000_000))]
    credential_rate: Option<u32>,
    /// Requests a second from one address without a sign-in or with a refused one, with bursts of ten times as many. 0:
    /// no limit
    #[arg(long, env = "CHARTER_ADDRESS_RATE", value_name = "COUNT", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(u32).range(0..=1_000_000))]
    address_rate: u32,
}

impl ListeningArgs {
    /// Opens the listener of the API, and returns it with its address.
    pub(crate) async fn bind(&self) -> Result<(TcpListener, SocketAddr)> {
        let listener = TcpListener::bind(self.listen).await.map_err(|error| {
            ServerError::new(format!("can't listen on {}: {error}", self.listen))
                .hint("`--listen 127.0.0.1:0` uses any free port")
        })?;
        let address = listener.local_addr().context("read the address")?;
        Ok((listener, address))
    }

    /// Reads the certificate, if one is configured.
    pub(crate) fn tls(&self) -> Result<Option<Tls>> {
        let given = |path: &Option<PathBuf>| path.clone().filter(|path| !path.as_os_str().is_empty());
        match (given(&self.tls_certificate), given(&self.tls_key)) {
            (None, None) => Ok(None),
            (Some(certificate), Some(key)) => {
                refuse_other_readers(&key, PRIVATE_KEY)?;
                let read = Tls::from_files(&certificate, &key);
                read.map(Some).map_err(|error| ServerError::usage(format!("can't use TLS: {error}")))
            }
            (certificate, _) => {
                let missing = if certificate.is_some() { "--tls-key" } else { "--tls-certificate" };
                Err(ServerError::usage(format!(
                    "TLS needs a certificate and its key: `{missing}` is missing"
                )))
            }
        }
    }

    /// Refuses to respond to other machines in plain text, unless that is allowed explicitly.
    pub(crate) fn refuse_plaintext(&self) -> Result<()> {
        self.refuse_plaintext_at(self.listen)
    }

    /// Does the same for another listener.
    pub(crate) fn refuse_plaintext_at(&self, address: SocketAddr) -> Result<()> {
        let encrypted = self.tls_certificate.as_ref().is_some_and(|path| !path.as_os_str().is_empty());
        if encrypted || self.allow_plaintext || address.ip().to_canonical().is_loopback() {
            return Ok(());
        }
        Err(ServerError::usage(format!(
            "`{address}` can be reached from other machines, and TLS is not set up"
        ))
        .hint("add a certificate: `--tls-certificate FILE --tls-key FILE`")
        .hint("or listen on 127.0.0.1, behind a reverse proxy with TLS")
        .hint("or add `--allow-plaintext`: passwords can then be read in the network"))
    }

    /// Refuses to trust every address as a proxy.
    pub(crate) fn refuse_trust_in_all(&self) -> Result<()> {
        match self.trusted_proxy.iter().find(|network| network.prefix_len() == 0) {
            None => Ok(()),
            Some(all) => Err(ServerError::usage(format!(
                "`{all}` is every address: any client could forge its address"
            ))
            .hint("set `--trusted-proxy` to the addresses of your proxies")),
        }
    }

    /// Adds these settings to those of the API.
    pub(crate) fn http_config(&self, config: HttpConfig) -> HttpConfig {
        let limit = |rate: u32| RateLimit::new(rate, rate.saturating_mul(BURST_SECONDS));
        let signed_in = |rate: Option<u32>, default: u32| match rate {
            Some(rate) => limit(rate),
            None => limit(default).map(RateLimit::as_default),
        };
        HttpConfig {
            trusted_proxies: self.trusted_proxy.clone(),
            proxy_header: self.proxy_header.clone(),
            caller_rate: signed_in(self.caller_rate, CALLER_RATE),
            credential_rate: signed_in(self.credential_rate, CREDENTIAL_RATE),
            address_rate: RateLimit::new(self.address_rate, self.address_rate.saturating_mul(10)),
            ..config
        }
    }

    /// Returns the options of the listener.
    pub(crate) fn server_options(&self, tls: Option<Tls>) -> ServerOptions {
        ServerOptions {
            tls,
            connections_of_address_max: NonZeroUsize::new(self.address_connections as usize),
            trusted_proxies: self.trusted_proxy.clone(),
        }
    }

    /// Reloads the certificate when its files change and on SIGHUP, for as long as the server runs. If the new one
    /// can't be used, that is logged, and the previous one stays in use. Without a certificate the signal is received
    /// too, because it would end the server.
    pub(crate) fn reload_on_change(&self, tls: Option<Tls>) -> Result<()> {
        let files = [self.tls_certificate.clone(), self.tls_key.clone()].map(Option::unwrap_or_default);
        let mut signal = reload_signal()?;
        tokio::spawn(async move {
            let Some(tls) = tls else {
                loop {
                    signal.wait().await;
                    tracing::info!("SIGHUP is ignored: there is no certificate to reload");
                }
            };
            let [_, key_file] = &files;
            let mut seen = modified_at(&files);
            loop {
                let is_signalled = tokio::select! {
                    () = signal.wait() => true,
                    () = tokio::time::sleep(FILES_CHECKED_EVERY) => false,
                };
                let now = modified_at(&files);
                if !is_signalled && now == seen {
                    continue;
                }
                seen = now;
                match reload(&tls, key_file) {
                    Ok(()) => tracing::info!("the certificate was reloaded"),
                    Err(failure) => tracing::error!(
                        error = %failure.message,
                        "the new certificate can't be used: the previous one stays in use"
                    ),
                }
            }
        });
        Ok(())
    }
}

fn reload(tls: &Tls, key_file: &Path) -> Result<()> {
    refuse_other_readers(key_file, PRIVATE_KEY)?;
    tls.reload().map_err(|error| ServerError::new(error_chain(&error)))
}

fn modified_at(files: &[PathBuf; 2]) -> [Option<SystemTime>; 2] {
    files.each_ref().map(|path| path.metadata().and_then(|metadata| metadata.modified()).ok())
}

/// Receives the signal that files are to be read again.
#[cfg(unix)]
struct ReloadSignal(tokio::signal::unix::Signal);

#[cfg(unix)]
fn reload_signal() -> Result<ReloadSignal> {
    use tokio::signal::unix::{SignalKind, signal};
    signal(SignalKind::hangup()).map(ReloadSignal).context("listen for SIGHUP")
}

#[cfg(unix)]
impl ReloadSignal {
    async fn wait(&mut self) {
        if self.0.recv().await.is_none() {
            std::future::pending::<()>().await;
        }
    }
}

/// Other systems have no such signal. Only a changed file is read again.
#[cfg(not(unix))]
struct ReloadSignal;

#[cfg(not(unix))]
fn reload_signal() -> Result<ReloadSignal> {
    Ok(ReloadSignal)
}

#[cfg(not(unix))]
impl ReloadSignal {
    async fn wait(&mut self) {
        std::future::pending::<()>().await;
    }
}
