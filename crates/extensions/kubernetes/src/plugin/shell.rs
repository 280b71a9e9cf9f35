//! Runs a shell or a command in which kubectl, Helm and their kin use a cluster-wide role without `--as`.

use super::{
    held::Held,
    session::{Session, Whose},
};
use crate::program::warn;
use anyhow::{Context, bail, ensure};
use kube::config::Kubeconfig;
use std::{ffi::OsString, process::Command};

pub(super) async fn run(
    session: &Session,
    kubeconfig: Kubeconfig,
    role: Option<&str>,
    command: &[OsString],
) -> anyhow::Result<()> {
    let account = account_to_use(session, role).await?;
    // It may hold credentials. Only its owner can read it, and it is deleted afterwards.
    let file = tempfile::Builder::new().prefix("kubectl-escalate-").tempfile()?;
    serde_json::to_writer(&file, &impersonating(kubeconfig, &account)?)?;
    let shell = std::env::var_os("SHELL").unwrap_or_else(|| "sh".into());
    let (program, arguments) = command.split_first().unwrap_or((&shell, &[]));
    if command.is_empty() {
        warn(&format!("In this shell, kubectl acts as {account}. `exit` leaves it."));
    }
    // Ctrl-C is meant for the child, and must not leave the file behind.
    let _signals = charter_daemon::stop_signal()?;
    let status = Command::new(program).args(arguments).env("KUBECONFIG", file.path()).status();
    let status = status.with_context(|| format!("can't run `{}`", program.display()))?;
    ensure!(status.success() || command.is_empty(), "`{}` failed ({status})", program.display());
    Ok(())
}

async fn account_to_use(session: &Session, role: Option<&str>) -> anyhow::Result<String> {
    let mut targets = session.settings.targets();
    targets.retain(|target| target.is_impersonated && role.is_none_or(|role| role == target.role));
    let held = Held::read(session, &Whose::User(session.user.name.clone())).await?;
    let through_charter: Vec<_> = held.roles.iter().filter(|held| !held.escalations.is_empty()).collect();
    targets.retain(|target| {
        through_charter.iter().any(|held| held.role == target.role && held.scope == target.scope())
    });
    match targets.as_slice() {
        [only] => only.impersonated().context("the role has no service account"),
        [] => bail!("you have no such cluster-wide escalation, and all others work without this shell"),
        _ => bail!("you have several cluster-wide roles: choose one with `--role`"),
    }
}

/// Keeps only the current context, so no other cluster's credentials are copied.
fn impersonating(mut kubeconfig: Kubeconfig, account: &str) -> anyhow::Result<Kubeconfig> {
    kubeconfig.contexts.retain(|named| Some(&named.name) == kubeconfig.current_context.as_ref());
    let context = kubeconfig.contexts.first().and_then(|named| named.context.clone());
    let context = context.context("the kubeconfig has no current context")?;
    kubeconfig.clusters.retain(|named| named.name == context.cluster);
    kubeconfig.auth_infos.retain(|named| Some(&named.name) == context.user.as_ref());
    let user = kubeconfig.auth_infos.first_mut().context("the context has no user")?;
    user.auth_info.get_or_insert_default().impersonate = Some(account.to_owned());
    Ok(kubeconfig)
}
