//! The runtime. A call to a node has 20 seconds, and a large tree takes longer. So each request is an operation that
//! runs to its end, and its caller asks again until it has the result.

use crate::targets::Targets;
use charter_acl::remote::{Reply, Request};
use charter_module_sdk::{Capabilities, Error, Progress, Result, Runtime, Task};
use std::{collections::VecDeque, path::PathBuf, time::Duration};
use tokio::{
    runtime::Handle,
    sync::{Mutex, watch},
};
use tokio_util::task::TaskTracker;
use uuid::Uuid;

/// How long one call waits for a result.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// The most operations that run, or keep their result. A new one replaces the oldest result.
const OPERATIONS_MAX: usize = 16;

struct Operation {
    id: String,
    target: String,
    reply: watch::Receiver<Option<Reply>>,
}

/// The runtime behind an agent.
pub struct AclRuntime {
    targets: Targets,
    operations: Mutex<VecDeque<Operation>>,
    tasks: TaskTracker,
}

impl AclRuntime {
    /// Begins an operation, and returns its id.
    async fn begin(&self, target: &str, request: Request) -> Result<String> {
        let mut operations = self.operations.lock().await;
        if operations.len() >= OPERATIONS_MAX {
            // The sender is dropped when its operation ends.
            let ended = operations.iter().position(|operation| operation.reply.has_changed().is_err());
            let detail = format!("this node is running {OPERATIONS_MAX} requests: try again later");
            operations.remove(ended.ok_or_else(|| Error::refused(503, "node_busy", detail))?);
        }
        let (id, (sender, reply)) = (Uuid::new_v4().to_string(), watch::channel(None));
        operations.push_back(Operation { id: id.clone(), target: target.to_owned(), reply });
        let (targets, target, handle) = (self.targets.clone(), target.to_owned(), Handle::current());
        // Planning computes for long, and the journal is written with blocking calls.
        self.tasks.spawn_blocking(move || {
            let result = handle.block_on(targets.perform(&target, request));
            sender.send_replace(Some(result.map_or_else(Reply::Failed, Reply::Done)));
        });
        Ok(id)
    }

    async fn wait(&self, target: &str, id: String, patience: Duration) -> Result<Reply> {
        let lost = || Error::refused(404, "not_found", "the node no longer has the result of this request");
        let operations = self.operations.lock().await;
        let found = operations.iter().find(|operation| operation.id == id && operation.target == target);
        let mut reply = found.ok_or_else(lost)?.reply.clone();
        drop(operations);
        match tokio::time::timeout(patience, reply.wait_for(Option::is_some)).await {
            Ok(ended) => ended.ok().and_then(|reply| reply.clone()).ok_or_else(lost),
            Err(_) => Ok(Reply::Running(id)),
        }
    }
}

impl Runtime for AclRuntime {
    async fn start(data_folder: PathBuf) -> Result<Self> {
        Ok(Self {
            targets: Targets::new(data_folder),
            operations: Mutex::default(),
            tasks: TaskTracker::new(),
        })
    }

    fn capabilities(&self) -> Result<Capabilities> {
        Ok(Capabilities { version: env!("CARGO_PKG_VERSION").into(), ..Capabilities::default() })
    }

    async fn run(&self, task: Task, _: Progress<'_>) -> Result<Vec<u8>> {
        let (Ok(request), [target]) = (serde_json::from_slice(&task.input), task.arguments.as_slice()) else {
            return Err(Error::invalid(
                "the node can't read this request: is its runtime older than the module?",
            ));
        };
        let id = match request {
            Request::Wait { operation } => operation,
            request => self.begin(target, request).await?,
        };
        Ok(serde_json::to_vec(&self.wait(target, id, WAIT_MAX).await?).map_err(std::io::Error::from)?)
    }

    /// An apply that takes longer than the agent waits is in the journal, and can be continued.
    async fn stop(&self) -> Result {
        self.tasks.close();
        self.tasks.wait().await;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a runtime with operations that only end through the returned senders.
    async fn with_running(count: usize) -> (AclRuntime, Vec<watch::Sender<Option<Reply>>>) {
        let runtime = AclRuntime::start(PathBuf::from("missing")).await.unwrap();
        let mut senders = Vec::new();
        for number in 0..count {
            let (sender, reply) = watch::channel(None);
            let operation = Operation { id: number.to_string(), target: "files".to_owned(), reply };
            runtime.operations.lock().await.push_back(operation);
            senders.push(sender);
        }
        (runtime, senders)
    }

    #[tokio::test]
    async fn long_operation_is_asked_for_again_and_only_at_its_target() {
        let (runtime, senders) = with_running(1).await;
        assert_eq!(
            runtime.wait("files", "0".into(), Duration::ZERO).await.unwrap(),
            Reply::Running("0".into())
        );
        senders[0].send_replace(Some(Reply::Done(7.into())));
        assert!(runtime.wait("other", "0".into(), Duration::ZERO).await.is_err());
        assert_eq!(runtime.wait("files", "0".into(), Duration::ZERO).await.unwrap(), Reply::Done(7.into()));
    }

    #[tokio::test]
    async fn only_an_ended_operation_is_replaced() {
        let (runtime, mut senders) = with_running(OPERATIONS_MAX).await;
        let request = || Request::History { set: "default".into() };
        assert!(runtime.begin("files", request()).await.unwrap_err().to_string().contains("try again later"));
        senders.remove(3);
        runtime.begin("files", request()).await.unwrap();
        let operations = runtime.operations.lock().await;
        assert!(operations.len() == OPERATIONS_MAX && operations.iter().all(|operation| operation.id != "3"));
    }
}
