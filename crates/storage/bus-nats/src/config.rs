//! The addresses of the NATS servers and the credentials for them. Owns parsing the URL, and keeps its secrets out of
//! every text. Must not know what is sent.

use crate::error::BusError;
use async_nats::{ConnectOptions, ServerAddr};
use percent_encoding::percent_decode_str;
use std::{path::PathBuf, str::FromStr};

/// The most servers that one URL may name.
pub const SERVERS_MAX: usize = 16;

/// The NATS servers to connect to, and the credentials for them.
#[derive(Debug, Clone)]
pub struct NatsConfig {
    /// The servers, with a user and password or a token.
    pub url: NatsUrl,
    /// A file with a user's JWT and key, as `nsc` writes it. It takes precedence over the credentials in `url`.
    pub credentials_file: Option<PathBuf>,
    /// How many servers of a cluster keep each message; 1 to 5.
    pub replicas: usize,
    /// The name that the servers show for this connection.
    pub name: String,
}

impl NatsConfig {
    /// Creates a configuration with one replica and no credentials file.
    pub fn new(url: NatsUrl, name: impl Into<String>) -> Self {
        Self { url, credentials_file: None, replicas: 1, name: name.into() }
    }

    /// Returns the client's options, without the servers.
    pub(crate) async fn options(&self) -> Result<ConnectOptions, BusError> {
        let options = match (&self.credentials_file, &self.url.secret) {
            (Some(path), _) => crate::credentials_file::options(path)
                .await
                .map_err(|source| BusError::CredentialsFile { path: path.clone(), source })?,
            (None, Secret::None) => ConnectOptions::new(),
            (None, Secret::Password { user, password }) => {
                ConnectOptions::with_user_and_password(user.to_owned(), password.to_owned())
            }
            (None, Secret::Token(token)) => ConnectOptions::with_token(token.to_owned()),
        };
        // TLS is also required for servers that the client learns of from another server.
        Ok(options.name(&self.name).require_tls(self.url.requires_tls))
    }
}

/// One or more addresses, comma-separated: `nats://[user:password@ | token@]host[:port]`, or `tls://…`. `Display` and
/// `Debug` hide the secrets.
#[derive(Clone, PartialEq, Eq)]
pub struct NatsUrl {
    /// The addresses without credentials, because the client logs them.
    servers: Vec<ServerAddr>,
    /// Whether TLS is required, whatever a server announces.
    requires_tls: bool,
    redacted: String,
    secret: Secret,
}

#[derive(Clone, PartialEq, Eq)]
enum Secret {
    None,
    Password { user: String, password: String },
    Token(String),
}

/// The text is not a list of NATS addresses. The message does not repeat the text, which may hold a secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not the address of a NATS server, such as `nats://user:password@localhost:4222`: {0}")]
pub struct InvalidNatsUrl(&'static str);

impl NatsUrl {
    pub(crate) fn servers(&self) -> Vec<ServerAddr> {
        self.servers.clone()
    }
}

impl FromStr for NatsUrl {
    type Err = InvalidNatsUrl;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut servers = Vec::<ServerAddr>::new();
        let mut secret = Secret::None;
        let mut redacted = Vec::new();
        for address in text.split(',').map(str::trim) {
            let (scheme, rest) = address.split_once("://").unwrap_or(("nats", address));
            if !matches!(scheme, "nats" | "tls") {
                return Err(InvalidNatsUrl("it must start with `nats://` or `tls://`"));
            }
            let (userinfo, host) =
                rest.rsplit_once('@').map_or((None, rest), |(user, host)| (Some(user), host));
            let server: ServerAddr = format!("{scheme}://{host}")
                .parse()
                .map_err(|_| InvalidNatsUrl("the host or the port can't be read"))?;
            if servers.iter().any(|other| other.scheme() != scheme) {
                return Err(InvalidNatsUrl("some of its addresses are `tls://` and some are not"));
            }
            if server.host().is_empty() {
                return Err(InvalidNatsUrl("it has no host"));
            }
            let found = userinfo.map(read_secret).transpose()?.unwrap_or(Secret::None);
            if found != Secret::None && secret != Secret::None && found != secret {
                return Err(InvalidNatsUrl("its addresses have different users"));
            }
            let hidden = if found == Secret::None { "" } else { "***@" };
            redacted.push(format!("{scheme}://{hidden}{}", host.trim_end_matches('/')));
            secret = if found == Secret::None { secret } else { found };
            servers.push(server);
        }
        if servers.len() > SERVERS_MAX {
            return Err(InvalidNatsUrl("it has more than 16 servers"));
        }
        let requires_tls = servers.iter().any(ServerAddr::tls_required);
        Ok(Self { servers, requires_tls, redacted: redacted.join(","), secret })
    }
}

fn read_secret(userinfo: &str) -> Result<Secret, InvalidNatsUrl> {
    let decoded = |text: &str| {
        let text = percent_decode_str(text).decode_utf8();
        text.map(std::borrow::Cow::into_owned).map_err(|_| InvalidNatsUrl("the user can't be read"))
    };
    Ok(match userinfo.split_once(':') {
        Some((user, password)) => Secret::Password { user: decoded(user)?, password: decoded(password)? },
        None if userinfo.is_empty() => Secret::None,
        None => Secret::Token(decoded(userinfo)?),
    })
}

impl std::fmt::Display for NatsUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.redacted)
    }
}

impl std::fmt::Debug for NatsUrl {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "NatsUrl({})", self.redacted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nats_url_is_parsed_and_displayed_without_secrets() {
        for (text, redacted, secret) in [
            ("nats://localhost:4222", "nats://localhost:4222", Secret::None),
            ("localhost", "nats://localhost", Secret::None),
            ("tls://[::1]:4222/", "tls://[::1]:4222", Secret::None),
            (
                "nats://ann:pa%40ss@h:1, nats://ann:pa%40ss@g:2",
                "nats://***@h:1,nats://***@g:2",
                Secret::Password { user: "ann".into(), password: "pa@ss".into() },
            ),
            ("nats://s3cr3t@h", "nats://***@h", Secret::Token("s3cr3t".into())),
            (
                "nats://a:b@h1,nats://h2",
                "nats://***@h1,nats://h2",
                Secret::Password { user: "a".into(), password: "b".into() },
            ),
        ] {
            let url: NatsUrl = text.parse().unwrap();
            assert_eq!(url.to_string(), redacted, "{text}");
            assert!(url.secret == secret, "{text}");
            let debug = format!("{:?}", NatsConfig::new(url.clone(), "test"));
            assert!(!debug.contains("pa@ss") && !debug.contains("s3cr3t"), "{debug}");
            assert_eq!(url.requires_tls, text.starts_with("tls://"));
            assert!(url.servers().iter().all(|s| s.username().is_none() && s.password().is_none()));
        }
    }

    #[test]
    fn invalid_nats_url_is_rejected_without_repeating_it() {
        for (text, why) in [
            ("", "has no host"),
            ("nats://", "has no host"),
            ("https://a:hidden@h", "must start with"),
            ("nats://a:hidden@h:port", "the port"),
            ("nats://a:hidden@h,nats://b:hidden@h", "different users"),
            ("tls://a:hidden@h,nats://a:hidden@h", "some of its addresses are `tls://`"),
            (&["h"; 17].join(","), "more than 16"),
        ] {
            let error = text.parse::<NatsUrl>().unwrap_err().to_string();
            assert!(error.contains(why) && !error.contains("hidden"), "{text}: {error}");
        }
    }
}
