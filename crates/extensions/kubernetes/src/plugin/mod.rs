//! `kubectl escalate`, with the commands and the output of kube-escalate. Through Charter, it needs no right in the
//! cluster that other users lack.

mod account;
mod direct;
mod escalate;
mod held;
mod lists;
mod revoke;
mod session;
mod shell;

use crate::{cluster::ClusterArgs, names::NAMESPACE, program};
use clap::Parser;
use session::{Session, Whose};
use std::{ffi::OsString, process::ExitCode};

/// Takes a role in this cluster for a time. Sign in with `charter login` first.
#[derive(Debug, Parser)]
#[command(name = "kubectl-escalate", bin_name = "kubectl escalate", version, subcommand_negates_reqs = true)]
#[command(after_help = "Example:\n  kubectl escalate --to edit -n payments --duration 30m --reason 'INC-42'")]
struct Args {
    #[command(flatten)]
    request: Option<escalate::Request>,
    /// The namespace; without it, a role is cluster-wide
    #[arg(long, short, global = true)]
    namespace: Option<String>,
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(subcommand)]
    verb: Option<Verb>,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// List your escalations
    Status {
        /// List the escalations of all users, as far as you may see them
        #[arg(long)]
        all: bool,
    },
    /// End your escalations
    Revoke {
        /// End the escalations of all users, as far as you may see them
        #[arg(long)]
        all: bool,
        /// End the escalations of this user, by their name in the cluster
        #[arg(long, value_name = "NAME", conflicts_with = "all")]
        requester: Option<String>,
        /// Why; it is recorded in Charter
        #[arg(long, default_value = "kubectl escalate revoke")]
        reason: String,
    },
    /// Start a shell, or run a command, with your cluster-wide role
    Shell {
        /// Which role, if you have several
        #[arg(long)]
        role: Option<String>,
        /// The command and its arguments [default: your shell]
        #[arg(last = true)]
        command: Vec<OsString>,
    },
    /// List the roles that you may escalate to
    #[command(visible_alias = "list")]
    Targets {
        /// Accepted for scripts of kube-escalate
        #[arg(long, hide = true, value_parser = [NAMESPACE])]
        operator_namespace: Option<String>,
    },
}

pub fn main() -> ExitCode {
    program::run(run(Args::parse()))
}

async fn run(args: Args) -> anyhow::Result<()> {
    let session = Session::open(&args.cluster, args.namespace).await?;
    let whose = |all: bool, requester: Option<String>| {
        if all { Whose::All } else { Whose::User(requester.unwrap_or_else(|| session.user.name.clone())) }
    };
    match (args.request, args.verb) {
        (Some(request), None) => escalate::run(&session, request).await,
        (None, Some(Verb::Status { all })) => lists::status(&session, &whose(all, None)).await,
        (None, Some(Verb::Targets { .. })) => lists::targets(&session).await,
        (None, Some(Verb::Revoke { all, requester, reason })) => {
            revoke::run(&session, &whose(all, requester), &reason).await
        }
        (None, Some(Verb::Shell { role, command })) => {
            shell::run(&session, args.cluster.kubeconfig()?, role.as_deref(), &command).await
        }
        _ => anyhow::bail!("use either `--to`, `--duration` and `--reason`, or a command"),
    }
}
