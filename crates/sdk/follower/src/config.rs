//! A follower's configuration: the server, the token, and limits. Every limit has its unit in its name or type. Must
//! not know how the values are used.

use charter_bus_nats::NatsConfig;
use std::{path::PathBuf, time::Duration};
use zeroize::Zeroizing;

/// The settings of a follower. [`FollowerConfig::new`] has defaults for all but the server and the token.
#[derive(Debug, Clone)]
pub struct FollowerConfig {
    /// The server's address without `/api/v1`, such as `https://charter.example` or `http://127.0.0.1:7400`.
    pub server: String,
    /// An API token whose user holds `core.audit.read` globally.
    pub token: Token,
    /// The NATS servers that the log is published on. With `None`, and while NATS is unreachable, the log is followed
    /// over HTTP.
    pub nats: Option<NatsConfig>,
    /// A directory for snapshots, used by this follower only. With `None`, each start reads the whole log.
    pub snapshot_dir: Option<PathBuf>,
    /// A snapshot is written after this many events, and on shutdown.
    pub snapshot_every_events: u64,
    /// The timeout of a request.
    pub request_timeout: Duration,
    /// A stream counts as lost if nothing arrives for this long, not even a heartbeat.
    pub silence_max: Duration,
    /// How often the server's head is checked, which confirms the state and finds events that the stream lost. It is
    /// checked at least three times within `stale_max`.
    pub check_every: Duration,
    /// How old the state may be for a decision. If the server has not confirmed it for longer, checks fail with
    /// [`StaleError`](crate::StaleError), as they do on a server that is cut off from its store. `None` allows any age,
    /// so later revocations may have no effect: use it only where a wrong refusal does more harm than a wrong
    /// permission.
    pub stale_max: Option<Duration>,
    /// The first pause before a retry. It doubles with every failure.
    pub retry_first: Duration,
    /// The longest pause before a retry.
    pub retry_max: Duration,
}

impl FollowerConfig {
    /// Creates a configuration with the defaults.
    pub fn new(server: impl Into<String>, token: Token) -> Self {
        Self {
            server: server.into(),
            token,
            nats: None,
            snapshot_dir: None,
            snapshot_every_events: 50_000,
            request_timeout: Duration::from_secs(30),
            silence_max: Duration::from_secs(45),
            check_every: Duration::from_secs(3),
            stale_max: Some(Duration::from_secs(10)),
            retry_first: Duration::from_millis(250),
            retry_max: Duration::from_secs(30),
        }
    }
}

/// An API token in plain text. It has no `Display`, `Debug` does not show it, and it is wiped when it is dropped.
#[derive(Clone)]
pub struct Token(Zeroizing<String>);

impl Token {
    /// Creates a token from its text, without surrounding whitespace such as a file's line break.
    pub fn new(text: impl Into<String>) -> Self {
        let text = Zeroizing::new(text.into());
        Self(Zeroizing::new(text.trim().to_owned()))
    }

    pub(crate) fn expose(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Debug for Token {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Token(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_is_not_shown_in_debug_output() {
        let config = FollowerConfig::new("http://127.0.0.1:7400", Token::new(" cht_secret\n"));
        assert_eq!(config.token.expose(), "cht_secret");
        assert!(!format!("{config:?}").contains("secret"));
    }
}
