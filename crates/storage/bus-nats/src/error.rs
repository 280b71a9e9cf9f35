//! The errors of connecting and publishing. Each message is one line and names the setting to change. Must not hold a
//! secret.

use charter_events::{Hash, Offset, json::EVENT_JSON_BYTES_MAX};
use std::path::PathBuf;

/// The space for a message's subject and headers beside the event's JSON, in bytes.
pub const HEADERS_BYTES_MAX: usize = 4 * 1024;
/// The longest message that is published, in bytes; the server's `max_payload` must not be smaller.
pub const MESSAGE_BYTES_MAX: usize = EVENT_JSON_BYTES_MAX + HEADERS_BYTES_MAX;

/// An error of connecting to NATS or publishing there.
#[derive(Debug, thiserror::Error)]
pub enum BusError {
    /// No server answers. This may be temporary; all other errors are mistakes in the configuration.
    #[error("no NATS server answers at `{url}` ({why}): start it, or correct CHARTER_NATS_URL")]
    Away {
        /// The address without secrets.
        url: String,
        /// The cause.
        why: String,
    },
    /// User, password, token or credentials are wrong.
    #[error("the NATS server at `{url}` does not accept {what}: correct {variable}")]
    Unauthorized {
        /// The address without secrets.
        url: String,
        /// The rejected credentials.
        what: &'static str,
        /// The environment variable that holds them.
        variable: &'static str,
    },
    /// The credentials file can't be read.
    #[error("`{}`, which CHARTER_NATS_CREDENTIALS names, can't be read as a file of NATS credentials", path.display())]
    CredentialsFile {
        /// The file's path.
        path: PathBuf,
        /// The error from reading it.
        #[source]
        source: std::io::Error,
    },
    /// The TLS connection failed.
    #[error(
        "TLS with the NATS server at `{url}` fails ({why}); correct the server's certificate, the address in \
         CHARTER_NATS_URL, or name its authority's certificate in SSL_CERT_FILE"
    )]
    Tls {
        /// The address without secrets.
        url: String,
        /// The TLS error.
        why: String,
    },
    /// The server is too old.
    #[error("the NATS server at `{url}` has version {found}: use version 2.10 or later")]
    TooOld {
        /// The address without secrets.
        url: String,
        /// The server's version.
        found: String,
    },
    /// JetStream is not enabled.
    #[error(
        "JetStream is not enabled at `{url}`: start the NATS server with `--jetstream`, and enable it for the account"
    )]
    NoJetStream {
        /// The address without secrets.
        url: String,
    },
    /// The user lacks a permission.
    #[error("the NATS user may not {action} `{subject}`: allow it in the NATS server's permissions")]
    Forbidden {
        /// `publish to` or `subscribe to`.
        action: &'static str,
        /// The subject.
        subject: String,
    },
    /// The server's maximum message size is too small.
    #[error(
        "the NATS server at `{url}` takes messages of {found} bytes; set its max_payload to {MESSAGE_BYTES_MAX} or more"
    )]
    MaxPayload {
        /// The address without secrets.
        url: String,
        /// The server's limit, in bytes.
        found: usize,
    },
    /// The stream can't carry the log as it is configured.
    #[error("the stream `{stream}` can't be used: {why}")]
    Stream {
        /// The stream's name.
        stream: String,
        /// What is wrong with it and what to change.
        why: String,
    },
    /// JetStream rejected a request.
    #[error("JetStream refused {asked}: {why}")]
    Refused {
        /// The request.
        asked: String,
        /// JetStream's error.
        why: String,
    },
    /// The stream holds another history than the log.
    #[error(transparent)]
    Fork(#[from] Fork),
}

/// The stream and the log hold different events: two histories have the same name. Nothing is published until an
/// operator has removed or renamed the wrong one. Then the stream is published again.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the stream `{stream}` holds another event than the log at offset {offset}: two histories have the same name; \
     find out which server wrote it, then delete the stream, and it is published again"
)]
pub struct Fork {
    /// The stream's name.
    pub stream: String,
    /// The first offset known to differ.
    pub offset: Offset,
    /// The log's hash at this offset; `None` if the log is shorter.
    pub expected: Option<Hash>,
    /// The stream's hash at this offset; `None` if the message is not a Charter event.
    pub found: Option<Hash>,
}

impl BusError {
    /// Returns whether no server answered, which may be temporary. After any other error the configuration must be
    /// changed.
    pub const fn is_unreachable(&self) -> bool {
        matches!(self, Self::Away { .. })
    }

    /// Returns a stable code for logs and metrics.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Away { .. } => "bus_away",
            Self::Unauthorized { .. } => "bus_unauthorized",
            Self::CredentialsFile { .. } => "bus_credentials_file",
            Self::Tls { .. } => "bus_tls",
            Self::TooOld { .. } => "bus_too_old",
            Self::NoJetStream { .. } => "bus_no_jetstream",
            Self::Forbidden { .. } => "bus_forbidden",
            Self::MaxPayload { .. } => "bus_max_payload",
            Self::Stream { .. } => "bus_stream_unfit",
            Self::Refused { .. } => "bus_refused",
            Self::Fork(_) => "stream_forked",
        }
    }
}
