//! Serves a [`Module`] as the gRPC service of `module.proto`.

use crate::{
    error::{Error, log_error},
    host::{CallQueue, Host},
    module::{Module, Request},
};
use charter_module_protocol::{
    Description, Empty, HostCall, HostReply, HttpRequest, HttpResponse, MESSAGE_BYTES_MAX, Object, PROTOCOL,
    PreDeleteObjectResponse, PreUninstallResponse, ScreensDocument, StartRequest, UninstallOutlook,
    module_server,
};
use std::{process::ExitCode, sync::Arc};
use tokio::sync::{Mutex, OnceCell, mpsc};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::{Response, Status, Streaming, service::Routes};

/// Runs a module until Charter stops it. Return the result from `main`.
pub fn serve<M: Module>() -> ExitCode {
    let (host, queue) = Host::new();
    let service = Service::<M> { host, queue: Mutex::new(Some(queue)), module: OnceCell::new() };
    let service = module_server::ModuleServer::new(service).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let usage = "this program is a module, which Charter starts: install it with `charter application module install PATH`";
    serve_routes(PROTOCOL, Routes::new(service), usage)
}

/// Prints `usage` if a person has started the program.
pub(crate) fn serve_routes(protocol: charter_plugin::Protocol, routes: Routes, usage: &str) -> ExitCode {
    if std::env::var_os(protocol.cookie_key).is_none() {
        log_error(usage);
        return ExitCode::FAILURE;
    }
    let served = charter_plugin::serve_plugin(protocol, routes);
    match tokio::runtime::Runtime::new().and_then(|runtime| runtime.block_on(served)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            log_error(error);
            ExitCode::FAILURE
        }
    }
}

struct Service<M> {
    host: Host,
    queue: Mutex<Option<CallQueue>>,
    module: OnceCell<Arc<M>>,
}

pub(crate) type Reply<T> = Result<Response<T>, Status>;

impl<M> Service<M> {
    fn started(&self) -> Result<Arc<M>, Status> {
        self.module.get().cloned().ok_or_else(|| Status::failed_precondition("the module has not started"))
    }
}

pub(crate) fn failed(error: Error) -> Status {
    Status::internal(error.to_string())
}

/// In the protocol, an empty text agrees.
fn objection(reason: Option<String>) -> String {
    match reason {
        Some(reason) if reason.is_empty() => "the module gave no reason".to_owned(),
        reason => reason.unwrap_or_default(),
    }
}

#[tonic::async_trait]
impl<M: Module> module_server::Module for Service<M> {
    type HostCallsStream = UnboundedReceiverStream<Result<HostCall, Status>>;

    async fn describe(&self, _: tonic::Request<Empty>) -> Reply<Description> {
        Ok(Response::new(M::describe()))
    }

    async fn describe_screens(&self, _: tonic::Request<Empty>) -> Reply<ScreensDocument> {
        let json = M::screens().as_ref().map(serde_json::to_string).transpose();
        let json = json.map_err(|error| Status::internal(error.to_string()))?;
        Ok(Response::new(ScreensDocument { json: json.unwrap_or_default() }))
    }

    async fn host_calls(
        &self,
        replies: tonic::Request<Streaming<HostReply>>,
    ) -> Reply<Self::HostCallsStream> {
        let queue =
            self.queue.lock().await.take().ok_or_else(|| Status::already_exists("the stream is open"))?;
        // The queue limits the calls in this channel.
        let (calls, stream) = mpsc::unbounded_channel();
        tokio::spawn(queue.run(calls, replies.into_inner()));
        Ok(Response::new(stream.into()))
    }

    async fn start(&self, request: tonic::Request<StartRequest>) -> Reply<Empty> {
        let start = async {
            M::start(self.host.clone(), request.into_inner().data_folder.into()).await.map(Arc::new)
        };
        self.module.get_or_try_init(|| start).await.map_err(failed)?;
        Ok(Response::new(Empty {}))
    }

    async fn handle(&self, request: tonic::Request<HttpRequest>) -> Reply<HttpResponse> {
        let HttpRequest { method, path, query, headers, body, caller } = request.into_inner();
        let caller = caller.ok_or_else(|| Status::invalid_argument("the request has no caller"))?;
        let module = self.started()?;
        let host = self.host.for_user(caller.delegation.clone());
        let request = Request { method, path, query, headers, body, caller, host };
        // In a task of its own, a timeout can't cut the work in half, and a panic ends only this request.
        let handled = tokio::spawn(async move { module.handle(request).await }).await;
        let handled = handled.unwrap_or_else(|panic| Err(Error::Failed(panic.into())));
        Ok(Response::new(handled.unwrap_or_else(|error| error.into_problem("module").into())))
    }

    async fn stop(&self, _: tonic::Request<Empty>) -> Reply<Empty> {
        if let Some(module) = self.module.get() {
            module.stop().await.map_err(failed)?;
        }
        Ok(Response::new(Empty {}))
    }

    async fn pre_delete_object(&self, object: tonic::Request<Object>) -> Reply<PreDeleteObjectResponse> {
        let reason = self.started()?.pre_delete_object(object.into_inner()).await.map_err(failed)?;
        Ok(Response::new(PreDeleteObjectResponse { objection: objection(reason) }))
    }

    async fn preview_uninstall(&self, _: tonic::Request<Empty>) -> Reply<UninstallOutlook> {
        self.started()?.preview_uninstall().await.map(Response::new).map_err(failed)
    }

    async fn pre_uninstall(&self, _: tonic::Request<Empty>) -> Reply<PreUninstallResponse> {
        let reason = self.started()?.pre_uninstall().await.map_err(failed)?;
        Ok(Response::new(PreUninstallResponse { objection: objection(reason) }))
    }

    async fn delete_data(&self, _: tonic::Request<Empty>) -> Reply<Empty> {
        self.started()?.delete_data().await.map_err(failed)?;
        Ok(Response::new(Empty {}))
    }
}
