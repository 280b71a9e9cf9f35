//! Asks a module that keeps files whether one of its objects may be deleted. Without its answer, the object stays.

use crate::modules::{
    error::ModuleError,
    host_calls::describe_object,
    instance::{CALL_TIMEOUT, call},
    shared::HostState,
};
use charter_commands::module_with_files_of;
use charter_events::{ModuleHost, ObjectId};
use charter_module_protocol::{ForwardedDeletion, PreDeleteObjectResponse, peer_client::PeerClient};
use std::time::Duration;
use tonic::{Code, Response};

const OBJECTION_CHARS_MAX: usize = 500;

pub(crate) async fn require_no_objection(shared: &HostState, object: ObjectId) -> Result<(), ModuleError> {
    let policy = shared.control.policy();
    let Some((name, module)) = module_with_files_of(&policy, object) else { return Ok(()) };
    let deletion = ForwardedDeletion { module: name.to_string(), object: describe_object(&policy, object) };
    let answer = match &module.host {
        Some(host) if !shared.is_host_of(module) && shared.has_running_host(module).await => {
            forward(shared, host, deletion).await
        }
        _ => ask(shared, deletion).await,
    };
    let PreDeleteObjectResponse { objection } = answer.map_err(|error| {
        tracing::warn!(module = %name, %error, "a module did not say whether an object may be deleted");
        ModuleError::unavailable(format!(
            "the module `{name}` did not say whether the object may be deleted, so it stays: try again later"
        ))
    })?;
    if objection.is_empty() {
        return Ok(());
    }
    let reason: String = objection.chars().filter(|it| !it.is_control()).take(OBJECTION_CHARS_MAX).collect();
    Err(ModuleError::new(
        charter_commands::Code::InvalidState,
        format!("the module `{name}` objects: {reason}"),
    ))
}

async fn forward(
    shared: &HostState,
    host: &ModuleHost,
    deletion: ForwardedDeletion,
) -> Result<PreDeleteObjectResponse, ModuleError> {
    let mut client = PeerClient::new(shared.peers.channel(host).await.map_err(ModuleError::unavailable)?);
    let limit = CALL_TIMEOUT + Duration::from_secs(2);
    let answer = call("PreDeleteObject", limit, client.pre_delete_object(deletion)).await;
    if answer.is_err() {
        shared.peers.forget(host).await;
    }
    answer
}

/// Asks a module that this server runs.
pub(crate) async fn ask(
    shared: &HostState,
    deletion: ForwardedDeletion,
) -> Result<PreDeleteObjectResponse, ModuleError> {
    let instance = shared.instances.lock().await.get(deletion.module.as_str()).cloned();
    let instance = instance.ok_or_else(|| ModuleError::unavailable("the module is not running"))?;
    let _request = instance
        .requests
        .try_read()
        .map_err(|_| ModuleError::unavailable("the module is being uninstalled"))?;
    let answer = async {
        match instance.client().pre_delete_object(deletion.object.unwrap_or_default()).await {
            Err(status) if status.code() == Code::Unimplemented => {
                Ok(Response::new(PreDeleteObjectResponse::default()))
            }
            answer => answer,
        }
    };
    call("PreDeleteObject", CALL_TIMEOUT, answer).await
}
