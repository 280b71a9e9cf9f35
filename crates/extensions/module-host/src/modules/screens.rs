//! Reads the screens of a module, and keeps them for the dashboard. They follow from the program, so a server needs to
//! learn them only once for each digest.

use crate::modules::{
    error::ModuleError,
    instance::{Instance, START_TIMEOUT, call},
    shared::{HostState, KnownScreens},
};
use charter_events::{ModuleHost, Namespace};
use charter_module_protocol::{
    Description, Empty, ForwardedRelease, ScreensDocument, module_client::ModuleClient,
    peer_client::PeerClient,
};
use charter_module_screens::{InvalidScreens, Screens};
use charter_policy::InstalledModule;
use std::time::Duration;
use tokio::time::timeout;
use tonic::{Code, Response, Status, transport::Channel};

/// The other server answers from its memory, and pages wait for this.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);

type Result<T = Option<Screens>> = std::result::Result<T, ModuleError>;

/// A module that does not know the method has no screens.
pub(crate) async fn ask(client: &mut ModuleClient<Channel>) -> Result<ScreensDocument> {
    let answer = async {
        match client.describe_screens(Empty {}).await {
            Err(status) if status.code() == Code::Unimplemented => {
                Ok(Response::new(ScreensDocument::default()))
            }
            answer => answer,
        }
    };
    call("DescribeScreens", START_TIMEOUT, answer).await
}

pub(crate) fn check(document: &ScreensDocument, module: &Description) -> Result<()> {
    read(document)?.map_or(Ok(()), |screens| screens.check(module).map_err(invalid))
}

fn read(document: &ScreensDocument) -> Result {
    (!document.json.is_empty()).then(|| Screens::from_json(&document.json)).transpose().map_err(invalid)
}

fn invalid(fault: InvalidScreens) -> ModuleError {
    ModuleError::invalid_module(format!("the module's screens are invalid at {fault}"))
}

/// Asks a module that this server is starting. It runs also with invalid screens: a server of another build may have
/// installed it, and its API does not depend on them.
pub(crate) async fn learn(
    shared: &HostState,
    name: &Namespace,
    module: &InstalledModule,
    instance: &Instance,
    described: &Description,
) {
    let answer = ask(&mut instance.client()).await;
    let document = answer.and_then(|document| check(&document, described).map(|()| document));
    if let Err(error) = &document {
        tracing::warn!(module = %name, error = error.detail, "a module runs without its screens");
    }
    shared
        .screens
        .lock()
        .await
        .insert(name.clone(), KnownScreens { digest: module.release.digest, document });
}

async fn known(shared: &HostState, name: &str, digest: &str) -> Option<Result<ScreensDocument>> {
    let all = shared.screens.lock().await;
    all.get(name).filter(|known| known.digest.to_string() == digest).map(|known| known.document.clone())
}

fn not_started() -> ModuleError {
    ModuleError::unavailable("the module has not started")
}

pub(crate) async fn of(shared: &HostState, name: &Namespace, module: &InstalledModule) -> Result {
    let digest = module.release.digest;
    if let Some(document) = known(shared, name.as_str(), &digest.to_string()).await {
        return read(&document?);
    }
    match &module.host {
        Some(host) if !shared.is_host_of(module) && shared.has_running_host(module).await => {
            let release = ForwardedRelease { module: name.to_string(), digest: digest.to_string() };
            let document = ask_peer(shared, host, release).await?;
            let screens = read(&document);
            shared.screens.lock().await.insert(name.clone(), KnownScreens { digest, document: Ok(document) });
            screens
        }
        _ => Err(not_started()),
    }
}

async fn ask_peer(
    shared: &HostState,
    host: &ModuleHost,
    release: ForwardedRelease,
) -> Result<ScreensDocument> {
    let answer = async {
        let channel =
            shared.peers.channel(host).await.map_err(|error| Status::unavailable(error.to_string()))?;
        PeerClient::new(channel).describe_screens(release).await
    };
    let cause = match timeout(PEER_TIMEOUT, answer).await {
        Ok(Ok(document)) => return Ok(document.into_inner()),
        Ok(Err(status)) if status.code() == Code::FailedPrecondition => {
            return Err(ModuleError::unavailable(status.message()));
        }
        Ok(Err(status)) => status.to_string(),
        Err(elapsed) => elapsed.to_string(),
    };
    tracing::warn!(address = host.address, cause, "the server of a module did not send its screens");
    shared.peers.forget(host).await;
    Err(ModuleError::unavailable("the server that runs the module can't be reached"))
}

/// Answers another server, which gets only what has been checked.
pub(crate) async fn for_peer(shared: &HostState, release: &ForwardedRelease) -> Result<ScreensDocument> {
    known(shared, &release.module, &release.digest).await.ok_or_else(not_started)?
}
