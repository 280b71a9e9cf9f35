//! Asks a module what the preview of its uninstallation should say.

use crate::modules::{error::ModuleError, instance::call, shared::HostState};
use charter_api_types as dto;
use charter_events::{ModuleHost, Namespace};
use charter_module_protocol::{Empty, ForwardedPreview, UninstallOutlook, peer_client::PeerClient};
use std::time::Duration;
use tonic::{Code, Response};

const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
const LINES_MAX: usize = 1_000;
const LINE_CHARS_MAX: usize = 500;

/// Returns `None` without an answer: a module that no longer starts needs a preview too.
pub(crate) async fn of(shared: &HostState, name: &Namespace) -> Option<dto::UninstallOutlook> {
    let module = shared.module(name)?;
    let answer = match &module.host {
        Some(host) if !shared.is_host_of(&module) && shared.has_running_host(&module).await => {
            forward(shared, host, name).await
        }
        _ => ask(shared, name.as_str()).await,
    };
    match answer {
        Ok(UninstallOutlook { objections, left_behind }) => {
            Some(dto::UninstallOutlook { objections, left_behind })
        }
        Err(error) => {
            tracing::info!(module = %name, %error, "a module did not preview its uninstallation");
            None
        }
    }
}

async fn forward(
    shared: &HostState,
    host: &ModuleHost,
    name: &Namespace,
) -> Result<UninstallOutlook, ModuleError> {
    let mut client = PeerClient::new(shared.peers.channel(host).await.map_err(ModuleError::unavailable)?);
    let limit = ANSWER_TIMEOUT + Duration::from_secs(2);
    let preview = ForwardedPreview { module: name.to_string() };
    let answer = call("PreviewUninstall", limit, client.preview_uninstall(preview)).await;
    if answer.is_err() {
        shared.peers.forget(host).await;
    }
    answer
}

/// Asks a module that this server runs.
pub(crate) async fn ask(shared: &HostState, name: &str) -> Result<UninstallOutlook, ModuleError> {
    let instance = shared.instances.lock().await.get(name).cloned();
    let instance = instance.ok_or_else(|| ModuleError::unavailable("the module is not running"))?;
    let _request = instance
        .requests
        .try_read()
        .map_err(|_| ModuleError::unavailable("the module is being uninstalled"))?;
    let answer = async {
        match instance.client().preview_uninstall(Empty {}).await {
            Err(status) if status.code() == Code::Unimplemented => {
                Ok(Response::new(UninstallOutlook::default()))
            }
            answer => answer,
        }
    };
    let outlook = call("PreviewUninstall", ANSWER_TIMEOUT, answer).await?;
    Ok(UninstallOutlook {
        objections: limited(&outlook.objections),
        left_behind: limited(&outlook.left_behind),
    })
}

fn limited(lines: &[String]) -> Vec<String> {
    let printable = |line: &String| line.chars().filter(|it| !it.is_control()).take(LINE_CHARS_MAX).collect();
    let rest = (lines.len() > LINES_MAX).then(|| format!("… and {} more", lines.len() - LINES_MAX));
    lines.iter().take(LINES_MAX).map(printable).chain(rest).collect()
}
