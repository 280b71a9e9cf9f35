//! The options of a node. They are the flags of `charter-actors serve`, and the keys of a table in `apps.toml`.

use anyhow::{Context, Result, ensure};
use charter_deploy_bucket::{AccessRule, AppName, Bucket, ClassName, Values};
use std::{collections::BTreeMap, net::SocketAddr, path::PathBuf, str::FromStr, time::Duration};

/// Where the actors of `--actor` are stored, unless `--bucket` says otherwise.
const LOCAL_BUCKET: &str = "actor-state";
const LOCAL_APP: &str = "local/actors";
const DURATION_MAX: Duration = Duration::from_secs(3_600);

/// The options of a node.
#[derive(Debug, Clone, clap::Parser)]
#[command(name = "serve")]
pub struct Options {
    /// Follow the deploys of this app
    #[arg(long, value_name = "TENANT/APP", requires = "bucket", required_unless_present = "actor")]
    pub(crate) app: Option<AppName>,
    /// A folder, or s3://NAME[/PREFIX][?endpoint=URL&region=REGION] [default with --actor: actor-state]
    #[arg(long, value_name = "ADDRESS")]
    bucket: Option<String>,
    /// A file with AWS_ACCESS_KEY_ID=… and the like, instead of the environment
    #[arg(long, value_name = "FILE")]
    bucket_credentials: Option<PathBuf>,
    /// Run a component from a file, without any deploy
    #[arg(long, value_name = "CLASS=PATH", value_parser = of_class::<PathBuf>, conflicts_with = "app")]
    pub(crate) actor: Vec<(ClassName, PathBuf)>,
    /// The access rule of a class. With --app, only until the app has deployed rules
    #[arg(long, value_name = "CLASS=MODE", value_parser = of_class::<AccessRule>)]
    pub(crate) access: Vec<(ClassName, AccessRule)>,
    /// A file of NAME=value lines with the secrets of a class. They win over deployed values
    #[arg(long, value_name = "CLASS=FILE", value_parser = of_class::<PathBuf>)]
    pub(crate) env: Vec<(ClassName, PathBuf)>,
    /// Where clients connect
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7500")]
    pub(crate) listen: SocketAddr,
    /// The certificate for clients, in PEM
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub(crate) tls_certificate: Option<PathBuf>,
    /// Its key, in PEM
    #[arg(long, value_name = "FILE", requires = "tls_certificate")]
    pub(crate) tls_key: Option<PathBuf>,
    /// Where other nodes of the app connect
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:0")]
    pub(crate) peer_listen: SocketAddr,
    /// How other nodes reach --peer-listen [default: that address]
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) peer_address: Option<String>,
    /// Where Prometheus gets /metrics, without TLS or a credential
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) metrics_listen: Option<SocketAddr>,
    /// Where compiled components are kept between starts, or `off` [default: charter-actors in the user's cache]
    #[arg(long, value_name = "FOLDER")]
    pub(crate) cache: Option<PathBuf>,
    /// The cache without `--cache`. The program that starts the node chooses it.
    #[arg(skip)]
    pub default_cache: Option<PathBuf>,
    /// The node's name in lists [default: the host's name and the port]
    #[arg(long)]
    pub(crate) name: Option<String>,
    /// The URL of Charter, for classes whose rule names a permission
    #[arg(long, value_name = "URL")]
    pub(crate) server: Option<reqwest::Url>,
    /// The authority of Charter's certificate, in PEM, if the system does not trust it
    #[arg(long, value_name = "FILE", requires = "server")]
    pub(crate) server_ca: Option<PathBuf>,
    /// How often the node looks for a deploy and renews its lease
    #[arg(long, value_name = "TIME", default_value = "3s", value_parser = duration)]
    pub(crate) heartbeat: Duration,
    /// How long the actors of a dead node wait for another one. At least three heartbeats
    #[arg(long, value_name = "TIME", default_value = "15s", value_parser = duration)]
    pub(crate) lease: Duration,
    /// How long an actor may take for one event
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = duration)]
    pub(crate) event_timeout: Duration,
    /// How many actors stay in memory. Beyond that, the one that has been idle longest sleeps
    #[arg(long, value_name = "NUMBER", default_value_t = 1_000)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=4_000))]
    pub(crate) resident_actors: u16,
}

impl Options {
    /// Checks what one flag alone can't show.
    pub(crate) fn check(&self) -> Result<()> {
        ensure!(self.lease >= self.heartbeat * 3, "--lease has to be at least three times --heartbeat");
        ensure!(
            self.peer_address.is_some() || !self.peer_listen.ip().is_unspecified(),
            "other nodes can't connect to {}: give --peer-address HOST:PORT",
            self.peer_listen
        );
        let is_name = |name: &String| (1..=100).contains(&name.len()) && !name.chars().any(char::is_control);
        ensure!(
            self.name.as_ref().is_none_or(is_name),
            "--name has 1 to 100 bytes and no control characters"
        );
        Ok(())
    }

    pub(crate) fn open_app(&self) -> Result<charter_deploy_bucket::App> {
        let credentials = self.bucket_credentials.as_deref().map(Values::read).transpose()?;
        let bucket = Bucket::open(self.bucket.as_deref().unwrap_or(LOCAL_BUCKET), credentials.as_ref())?;
        Ok(charter_deploy_bucket::App::new(bucket, self.app.clone().map_or_else(|| LOCAL_APP.parse(), Ok)?))
    }
}

/// Collects the uses of one flag. If a class were named twice, one of its rules would be lost.
pub(crate) fn by_class<T: Clone>(flag: &str, pairs: &[(ClassName, T)]) -> Result<BTreeMap<ClassName, T>> {
    let mut all = BTreeMap::new();
    for (class, value) in pairs {
        ensure!(all.insert(class.clone(), value.clone()).is_none(), "{flag} names class `{class}` twice");
    }
    Ok(all)
}

fn of_class<T: FromStr<Err: std::error::Error + Send + Sync + 'static>>(
    text: &str,
) -> Result<(ClassName, T)> {
    let (class, value) = text.split_once('=').context("write the class, `=`, and then the value")?;
    Ok((class.trim().parse()?, value.parse()?))
}

pub(crate) fn duration(text: &str) -> Result<Duration> {
    charter_input::parse_duration(text)
        .filter(|time| (Duration::from_millis(10)..=DURATION_MAX).contains(time))
        .context("write a time from 10ms to 60m, such as 3s")
}
