//! The runtime. A call to a node has 20 seconds, and a large tree takes longer. So each request is an operation that
//! runs to its end, and its caller asks again until it has the result.

use crate::targets::Targets;
use charter_acl::remote::{Reply, Request};
use charter_module_sdk::{Capabilities, Error, Progress, Result, Runtime, Task};
use std::{cmp::Reverse, collections::VecDeque, path::PathBuf, time::Duration};
use tokio::{
    runtime::Handle,
    sync::{Mutex, watch},
};
use tokio_util::task::TaskTracker;
use uuid::Uuid;

/// How long one call waits for a result.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// The most operations that run, or keep their result. A new one replaces a result.
const OPERATIONS_MAX: usize = 16;

struct Operation {
    id: String,
    target: String,
    /// Stands for the user who began it.
    pseudonym: String,
    reply: watch::Receiver<Option<Reply>>,
}

impl Operation {
    /// The sender is dropped when the operation ends.
    fn has_ended(&self) -> bool {
        self.reply.has_changed().is_err()
    }
}

/// Makes room for an operation of a user, by the rule of the server's shares: once more than half of the places run, a
/// user gets one only while they run fewer than are free.
fn make_room(operations: &mut VecDeque<Operation>, pseudonym: &str) -> Result {
    let running: Vec<&Operation> = operations.iter().filter(|operation| !operation.has_ended()).collect();
    let own = running.iter().filter(|operation| operation.pseudonym == pseudonym).count();
    if running.len() > OPERATIONS_MAX / 2 && own >= OPERATIONS_MAX.saturating_sub(running.len()) {
        let detail =
            format!("this node is running {} requests, {own} of them yours: try again later", running.len());
        return Err(Error::refused(503, "node_busy", detail));
    }
    if operations.len() >= OPERATIONS_MAX {
        // The user with the most places loses their oldest result, so no user pushes out the results of others.
        let places = |user: &str| operations.iter().filter(|operation| operation.pseudonym == user).count();
        let ended = operations.iter().enumerate().filter(|(_, operation)| operation.has_ended());
        if let Some((index, _)) = ended.min_by_key(|(_, operation)| Reverse(places(&operation.pseudonym))) {
            operations.remove(index);
        }
    }
    Ok(())
}

/// The runtime behind an agent.
pub struct AclRuntime {
    targets: Targets,
    operations: Mutex<VecDeque<Operation>>,
    tasks: TaskTracker,
}

impl AclRuntime {
    /// Begins an operation, and returns its id.
    async fn begin(&self, target: &str, pseudonym: &str, request: Request) -> Result<String> {
        let mut operations = self.operations.lock().await;
        make_room(&mut operations, pseudonym)?;
        let id = Uuid::new_v4().to_string();
        let (sender, reply) = watch::channel(None);
        operations.push_back(Operation {
            id: id.clone(),
            target: target.to_owned(),
            pseudonym: pseudonym.to_owned(),
            reply,
        });
        let targets = self.targets.clone();
        let target = target.to_owned();
        let handle = Handle::current();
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
            request => self.begin(target, &task.pseudonym, request).await?,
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

    /// Returns a runtime with operations of the user `mal` that only end through the returned senders.
    async fn with_running(count: usize) -> (AclRuntime, Vec<watch::Sender<Option<Reply>>>) {
        let runtime = AclRuntime::start(PathBuf::from("missing")).await.unwrap();
        let mut senders = Vec::new();
        for number in 0..count {
            let (sender, reply) = watch::channel(None);
            let operation = Operation {
                id: number.to_string(),
                target: "files".to_owned(),
                pseudonym: "mal".to_owned(),
                reply,
            };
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
        assert!(
            runtime
                .begin("files", "ada", request())
                .await
                .unwrap_err()
                .to_string()
                .contains("try again later")
        );
        senders.remove(3);
        runtime.begin("files", "ada", request()).await.unwrap();
        let operations = runtime.operations.lock().await;
        assert!(operations.len() == OPERATIONS_MAX && operations.iter().all(|operation| operation.id != "3"));
    }

    #[tokio::test]
    async fn one_user_leaves_places_and_results_to_the_others() {
        let (runtime, senders) = with_running(OPERATIONS_MAX / 2 + 1).await;
        let task = |pseudonym: &str| Task {
            arguments: vec!["files".to_owned()],
            input: serde_json::to_vec(&Request::History { set: "default".into() }).unwrap(),
            pseudonym: pseudonym.to_owned(),
            ..Task::default()
        };
        assert!(runtime.run(task("mal"), &|_| ()).await.unwrap_err().to_string().contains("9 of them yours"));
        runtime.run(task("ada"), &|_| ()).await.unwrap();
        drop(senders);
        for _ in 0..2 * OPERATIONS_MAX {
            runtime.run(task("mal"), &|_| ()).await.unwrap();
        }
        let operations = runtime.operations.lock().await;
        assert!(operations.iter().any(|operation| operation.pseudonym == "ada"));
    }
}
