//! What a runtime implements, served as the gRPC service of `runtime.proto`.

use crate::{
    error::Result,
    serve::{Reply, failed, serve_routes},
};
use charter_module_protocol::{
    Capabilities, Empty, RUNTIME_PROTOCOL, StartRequest, Task, TaskResult, TaskUpdate, runtime_server,
};
use std::{path::PathBuf, process::ExitCode, sync::Arc};
use tokio::sync::{OnceCell, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, service::Routes};

const UNSENT_STEPS_MAX: usize = 20;

/// Reports the step that a task has reached.
pub type Progress<'a> = &'a (dyn Fn(&str) + Sync);

/// Deploys one kind of server on a node. Implement the methods as `async fn`; `runtime.proto` has their time limits.
pub trait Runtime: Sized + Send + Sync + 'static {
    /// Begins the work.
    fn start(data_folder: PathBuf) -> impl Future<Output = Result<Self>> + Send;

    /// Returns what it can deploy.
    fn capabilities(&self) -> Result<Capabilities>;

    /// Does a task that its module has authorized. It runs to its end even if the node loses its connection.
    fn run(&self, task: Task, progress: Progress<'_>) -> impl Future<Output = Result<Vec<u8>>> + Send;

    /// Ends the work, before the process and its process group are ended.
    fn stop(&self) -> impl Future<Output = Result> + Send;
}

/// Runs a runtime until its agent stops it. Return the result from `main`.
pub fn serve_runtime<R: Runtime>() -> ExitCode {
    let routes = Routes::new(runtime_server::RuntimeServer::new(Service::<R>(OnceCell::new())));
    serve_routes(RUNTIME_PROTOCOL, routes, "this program is a runtime, which `charter-agent run` starts")
}

struct Service<R>(OnceCell<Arc<R>>);

impl<R> Service<R> {
    fn started(&self) -> Result<Arc<R>, Status> {
        self.0.get().cloned().ok_or_else(|| Status::failed_precondition("the runtime has not started"))
    }
}

#[tonic::async_trait]
impl<R: Runtime> runtime_server::Runtime for Service<R> {
    type RunStream = ReceiverStream<Result<TaskUpdate, Status>>;

    async fn start(&self, request: Request<StartRequest>) -> Reply<Capabilities> {
        let start = async { R::start(request.into_inner().data_folder.into()).await.map(Arc::new) };
        self.0
            .get_or_try_init(|| start)
            .await
            .and_then(|runtime| runtime.capabilities())
            .map(Response::new)
            .map_err(failed)
    }

    async fn run(&self, request: Request<Task>) -> Reply<Self::RunStream> {
        let runtime = self.started()?;
        let (updates, stream) = mpsc::channel(UNSENT_STEPS_MAX);
        // The agent may have stopped listening, which changes nothing for the task.
        tokio::spawn(async move {
            let progress =
                |step: &str| drop(updates.try_send(Ok(TaskUpdate { step: step.to_owned(), result: None })));
            let result = match runtime.run(request.into_inner(), &progress).await {
                Ok(output) => TaskResult { problem: None, output },
                Err(error) => error.into_problem("runtime").into(),
            };
            drop(updates.send(Ok(TaskUpdate { step: String::new(), result: Some(result) })).await);
        });
        Ok(Response::new(stream.into()))
    }

    async fn stop(&self, _: Request<Empty>) -> Reply<Empty> {
        self.started()?.stop().await.map_err(failed)?;
        Ok(Response::new(Empty {}))
    }
}
