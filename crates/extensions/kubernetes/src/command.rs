//! The command line of `charter-kubernetes`.

use crate::{
    charter::Charter,
    cluster::ClusterArgs,
    connector, install,
    program::{self, print},
    settings::{SETTINGS_BYTES_MAX, Settings},
    webhook,
};
use anyhow::Context;
use charter_daemon::{LogGuard, LogQueue, stop_signal};
use charter_http_server::Tls;
use clap::Parser;
use std::{
    fs::File,
    io::Read,
    net::SocketAddr,
    path::{Path, PathBuf},
    process::ExitCode,
};

/// Mirrors the escalations of Charter into a Kubernetes cluster, where they end on time by themselves.
///
/// It finds Charter as `charter` does: by CHARTER_SERVER with CHARTER_TOKEN or CHARTER_TOKEN_FILE, or by the sign-in of
/// `charter login`.
#[derive(Debug, Parser)]
#[command(name = "charter-kubernetes", version)]
struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// Print what the cluster needs, for `kubectl apply`
    Manifests {
        /// YAML file with the name of the cluster, and the roles that it offers
        settings: PathBuf,
    },
    /// Create the cluster's objects, its roles and the connector's user in Charter
    Register,
    /// Print a kubeconfig for a connector that runs outside the cluster
    Kubeconfig,
    /// Check that users can escalate
    Check,
    /// End every escalation in the cluster, before the connector is removed. It needs the connector's kubeconfig
    EndAll,
    /// Run the connector
    Run {
        /// Address and port of /metrics and /healthz
        #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:8080")]
        metrics_listen: SocketAddr,
    },
    /// Run an authorization webhook for the API server
    Webhook {
        /// Address and port to listen on
        #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7404")]
        listen: SocketAddr,
        /// PEM file with the TLS certificate and its chain
        #[arg(long, value_name = "FILE")]
        tls_certificate: PathBuf,
        /// PEM file with the key of the certificate
        #[arg(long, value_name = "FILE")]
        tls_key: PathBuf,
    },
}

pub fn main() -> ExitCode {
    program::run(run(Args::parse()))
}

async fn run(Args { cluster, verb }: Args) -> anyhow::Result<()> {
    match verb {
        Verb::Manifests { settings } => {
            let read =
                read_settings(&settings).with_context(|| format!("can't use `{}`", settings.display()))?;
            print(install::manifests(&read)?.trim_end())
        }
        Verb::Register => {
            install::register(&Charter::from_environment()?, &cluster.connect().await?.settings().await?)
                .await
        }
        Verb::Kubeconfig => print(install::kubeconfig(cluster.config().await?).await?.trim_end()),
        Verb::Check => install::check(cluster.config().await?).await,
        Verb::EndAll => install::end_all(&cluster.connect().await?).await,
        Verb::Run { metrics_listen } => {
            let _logs = start_logs();
            let stop = stop_signal()?;
            connector::run(cluster.connect().await?, metrics_listen, stop).await
        }
        Verb::Webhook { listen, tls_certificate, tls_key } => {
            let _logs = start_logs();
            let stop = stop_signal()?;
            let tls = Tls::from_files(&tls_certificate, &tls_key)?;
            webhook::serve(cluster.connect().await?, Charter::from_environment()?, listen, tls, stop).await
        }
    }
}

fn read_settings(path: &Path) -> anyhow::Result<Settings> {
    let mut bytes = Vec::new();
    File::open(path)?.take(SETTINGS_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    Settings::parse(&bytes)
}

/// The client library would log every failed request, which the connector reports once.
fn start_logs() -> LogGuard {
    let (queue, guard) = LogQueue::start();
    let logs = tracing_subscriber::fmt().json().flatten_event(true).with_writer(move || queue.clone());
    logs.with_env_filter("info,kube_client=off").init();
    guard
}
