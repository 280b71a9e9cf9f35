//! What a starting server prints: where its data is, which other servers run, how to set it up, and last the address it
//! listens on.

use crate::{listening::PORT, store::StoreLocation};
use charter_control::SecretText;
use charter_store::Lease;
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
};
use uuid::Uuid;

/// What an operator needs to know of a server that has started. It has no `Debug`, because of the setup code.
pub struct Banner {
    pub(crate) location: StoreLocation,
    pub(crate) stream: Option<StreamEntry>,
    /// The id of this server, if there may be others.
    pub(crate) server: Option<Uuid>,
    /// The other servers that are active.
    pub(crate) others: Vec<Lease>,
    /// The code that creates the first administrator.
    pub setup_code: Option<SecretText>,
    /// Where the API listens.
    pub address: SocketAddr,
    /// Whether it serves TLS.
    pub(crate) encrypted: bool,
    /// Where agents connect.
    pub agents: Option<SocketAddr>,
    /// Where gateways ask.
    pub gateways: Option<SocketAddr>,
}

/// Where the log is published.
#[derive(Clone)]
pub(crate) struct StreamEntry {
    /// Without secrets.
    pub(crate) url: String,
    /// What prevents publishing now.
    pub(crate) error: Option<String>,
}

impl Banner {
    pub fn text(&self) -> String {
        let mut text = format!("Charter {}\n", env!("CARGO_PKG_VERSION"));
        let mut line = |name: &str, value: String| text.push_str(&format!("  {name:13} {value}\n"));
        match &self.location {
            StoreLocation::Folder(path) => line("data folder:", path.display().to_string()),
            StoreLocation::Database { data, .. } => {
                line("database:", self.location.to_string());
                line("snapshots:", data.join("snapshots").display().to_string());
            }
        }
        if let Some(StreamEntry { url, error }) = &self.stream {
            let state = error.as_ref().map(|why| format!(" ({why})")).unwrap_or_default();
            line("stream:", format!("{url}{state}"));
        }
        if let Some(server) = self.server {
            line("server:", format!("{server}{}", describe_others(&self.others)));
        }
        if let Some(address) = self.agents {
            line("agents:", address.to_string());
        }
        if let Some(address) = self.gateways {
            line("gateways:", address.to_string());
        }
        if let Some(code) = &self.setup_code {
            text.push_str(&self.setup(code.expose()));
        }
        text.push_str(&format!("  listening on  {}\n", self.url()));
        text
    }

    /// Returns the URL of the dashboard and the API, without a trailing slash.
    pub fn url(&self) -> String {
        format!("{}://{}", if self.encrypted { "https" } else { "http" }, self.address)
    }

    fn setup(&self, code: &str) -> String {
        let program = program();
        let url = self.url();
        let server = if self.address.port() == PORT && !self.encrypted {
            String::new()
        } else {
            format!(" --server {url}")
        };
        format!(
            "  setup code:   {code}\n\nThere is no administrator yet. This command creates the first one:\n\n  \
             {program} setup --code {code}{server}\n\nOr open this address, which also leads to your first \
             application:\n\n  {url}/#/?setup={code}\n\n"
        )
    }
}

/// Describes the other active servers, by build.
fn describe_others(others: &[Lease]) -> String {
    let mut builds: Vec<&str> = others.iter().map(|lease| lease.build.as_str()).collect();
    builds.sort_unstable();
    builds.dedup();
    match others.len() {
        0 => String::new(),
        1 => format!(", beside another (build {})", builds.join(", ")),
        count => format!(", beside {count} others (build {})", builds.join(", ")),
    }
}

/// Returns how to call this program: by its name if the shell finds it, otherwise by its path.
fn program() -> String {
    const NAME: &str = "charter";
    let Ok(this) = std::env::current_exe() else { return NAME.to_owned() };
    let found = std::env::var_os("PATH")
        .is_some_and(|path| std::env::split_paths(&path).any(|dir| dir.join(NAME) == this));
    let here = std::env::current_dir().ok();
    let shown: PathBuf = here
        .and_then(|here| this.strip_prefix(here).ok().map(Path::to_path_buf))
        .unwrap_or_else(|| this.clone());
    if found { NAME.to_owned() } else { shown.display().to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::{Offset, Timestamp};

    fn lease(build: &str) -> Lease {
        Lease {
            server: Uuid::from_u128(9),
            build: build.to_owned(),
            started_at: Timestamp::MIN,
            version: Offset::ZERO,
            event_types: Vec::new(),
            expires_at: Timestamp::MAX,
        }
    }

    #[test]
    fn database_banner_shows_no_password() {
        let url = Box::new("postgres://charter:hunter2@db.example/charter".parse().unwrap());
        let banner = Banner {
            agents: None,
            gateways: None,
            location: StoreLocation::Database { url, data: "/var/lib/charter".into() },
            stream: Some(StreamEntry {
                url: "nats://***@localhost:4222".to_owned(),
                error: Some("away: connection refused".to_owned()),
            }),
            server: Some(Uuid::from_u128(7)),
            others: vec![lease("0.2.0"), lease("0.1.0"), lease("0.2.0")],
            setup_code: None,
            address: "127.0.0.1:7400".parse().unwrap(),
            encrypted: false,
        };
        let expected = "
  database:     db.example:5432/charter
  snapshots:    /var/lib/charter/snapshots
  stream:       nats://***@localhost:4222 (away: connection refused)
  server:       00000000-0000-0000-0000-000000000007, beside 3 others (build 0.1.0, 0.2.0)
  listening on  http://127.0.0.1:7400
";
        assert_eq!(banner.text().split_once('\n').map(|(_, rest)| format!("\n{rest}")).unwrap(), expected);
    }

    #[test]
    fn banner_shows_setup_code_and_command_before_address() {
        let banner = Banner {
            agents: None,
            gateways: None,
            location: StoreLocation::Folder("d".into()),
            stream: None,
            server: None,
            others: vec![],
            setup_code: Some(SecretText::new("AAAA-B".to_owned())),
            address: "127.0.0.1:7401".parse().unwrap(),
            encrypted: false,
        };
        let text = banner.text();
        assert!(text.contains("  data folder:  d\n  setup code:   AAAA-B\n"), "{text}");
        assert!(text.contains(" setup --code AAAA-B --server http://127.0.0.1:7401\n"), "{text}");
        assert!(text.ends_with("  listening on  http://127.0.0.1:7401\n"), "{text}");
    }
}
