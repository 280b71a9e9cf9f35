//! Passes a request to the server that runs its module.

use crate::modules::{
    deletion,
    error::ModuleError,
    instance::{CALL_TIMEOUT, call},
    outlook,
    requests::{admit, deliver},
    screens,
    shared::HostState,
};
use charter_events::{ModuleHost, Offset};
use charter_module_protocol::{
    ForwardedDeletion, ForwardedPreview, ForwardedRelease, ForwardedRequest, ForwardedResponse, HttpResponse,
    MESSAGE_BYTES_MAX, PreDeleteObjectResponse, Problem, ScreensDocument, UninstallOutlook,
    peer_client::PeerClient, peer_server::Peer,
};
use std::time::Duration;
use tonic::{Request, Response, Status};

/// Sends a request once, because a second time could act twice. Returns the other server's policy version too.
pub(crate) async fn forward(
    shared: &HostState,
    host: &ModuleHost,
    request: ForwardedRequest,
) -> Result<(HttpResponse, Offset), ModuleError> {
    let module = request.module.clone();
    let channel = shared.peers.channel(host).await.map_err(|error| {
        tracing::warn!(module, address = host.address, %error, "the server of a module can't be reached");
        ModuleError::unavailable("the server that runs the module can't be reached: try again later")
    })?;
    let mut client = PeerClient::new(channel).max_decoding_message_size(2 * MESSAGE_BYTES_MAX);
    // Without a limit of its own, a connection that died silently would never be replaced.
    match call("Forward", CALL_TIMEOUT + Duration::from_secs(2), client.forward(request)).await {
        Ok(ForwardedResponse { response, policy_version }) => {
            response.zip(Offset::new(policy_version)).ok_or_else(ModuleError::no_answer)
        }
        Err(error) => {
            tracing::warn!(module, %error, "the server of a module did not answer");
            shared.peers.forget(host).await;
            Err(ModuleError::no_answer())
        }
    }
}

#[tonic::async_trait]
impl Peer for HostState {
    async fn forward(
        &self,
        request: Request<ForwardedRequest>,
    ) -> Result<Response<ForwardedResponse>, Status> {
        let request = request.into_inner();
        let answered = async {
            self.control.wait_for_version(Offset::new(request.policy_version).unwrap_or(Offset::MAX)).await?;
            let user = self.control.accounts().authenticate(&request.secret).await?;
            admit(self, &user, &request.module)?;
            deliver(self, user, request).await
        };
        let response = Some(answered.await.unwrap_or_else(|error| Problem::from(error).into()));
        Ok(Response::new(ForwardedResponse { response, policy_version: self.control.version().get() }))
    }

    async fn preview_uninstall(
        &self,
        request: Request<ForwardedPreview>,
    ) -> Result<Response<UninstallOutlook>, Status> {
        let answer = outlook::ask(self, &request.into_inner().module).await;
        answer.map(Response::new).map_err(|error| Status::unavailable(error.detail))
    }

    async fn describe_screens(
        &self,
        request: Request<ForwardedRelease>,
    ) -> Result<Response<ScreensDocument>, Status> {
        let answer = screens::for_peer(self, &request.into_inner()).await;
        answer.map(Response::new).map_err(|error| Status::failed_precondition(error.detail))
    }

    async fn pre_delete_object(
        &self,
        request: Request<ForwardedDeletion>,
    ) -> Result<Response<PreDeleteObjectResponse>, Status> {
        let answer = deletion::ask(self, request.into_inner()).await;
        answer.map(Response::new).map_err(|error| Status::unavailable(error.detail))
    }
}
