//! A module's calls to Charter.

use crate::error::{Error, Result};
use charter_module_protocol::{
    AllowedObjects, CallNode, CheckBatch, CreateObject, DeleteObject, Effective, EffectiveBatch, Empty,
    Filter, GLOBAL, HostCall, HostReply, Job, ListFilter, ListJobs, MoveObject, Node, Object, QueueJob,
    RecordAction, Require, ResolveName, Task, TransferObject,
    host_call::{Actor, Call},
};
use std::collections::HashMap;
use tokio::sync::{mpsc, oneshot};
use tonic::{Status, Streaming};

const WAITING_CALLS_MAX: usize = 64;

/// Charter, as a module sees it. An object is written `TYPE:ID` or `TYPE:EXTERNAL_ID`; a scope is an object or
/// [`GLOBAL`].
#[derive(Clone)]
pub struct Host {
    actor: Actor,
    calls: mpsc::Sender<(HostCall, oneshot::Sender<HostReply>)>,
}

/// The calls of all clones of a [`Host`].
pub(crate) struct CallQueue(mpsc::Receiver<(HostCall, oneshot::Sender<HostReply>)>);

impl CallQueue {
    /// Sends each call, and hands each reply to its caller, until the stream ends.
    pub(crate) async fn run(
        mut self,
        calls: mpsc::UnboundedSender<Result<HostCall, Status>>,
        mut replies: Streaming<HostReply>,
    ) {
        let mut waiting = HashMap::new();
        for id in 1.. {
            tokio::select! {
                Some((call, caller)) = self.0.recv(), if waiting.len() < WAITING_CALLS_MAX => {
                    waiting.insert(id, caller);
                    if calls.send(Ok(HostCall { id, ..call })).is_err() {
                        return;
                    }
                }
                reply = replies.message() => {
                    let Ok(Some(reply)) = reply else { return };
                    if let Some(caller) = waiting.remove(&reply.id) {
                        // The caller may have stopped waiting.
                        drop(caller.send(reply));
                    }
                }
            }
        }
    }
}

impl Host {
    pub(crate) fn new() -> (Self, CallQueue) {
        let (calls, queue) = mpsc::channel(WAITING_CALLS_MAX);
        (Self { actor: Actor::OwnInitiative(Empty {}), calls }, CallQueue(queue))
    }

    pub(crate) fn for_user(&self, delegation: String) -> Self {
        Self { actor: Actor::Delegation(delegation), calls: self.calls.clone() }
    }

    async fn call(&self, call: Call) -> Result<HostReply> {
        let lost =
            || Error::refused(503, "module_unavailable", "the module has lost its connection to the server");
        let (caller, reply) = oneshot::channel();
        let call = HostCall { id: 0, actor: Some(self.actor.clone()), call: Some(call) };
        self.calls.send((call, caller)).await.map_err(|_| lost())?;
        let mut reply = reply.await.map_err(|_| lost())?;
        reply.problem.take().map_or(Ok(reply), |problem| Err(Error::Refused(problem)))
    }

    async fn object(&self, call: Call) -> Result<Object> {
        self.call(call).await?.objects.pop().ok_or_else(|| Error::invalid("the platform is not an object"))
    }

    /// Requires a permission on an object, and returns the object.
    pub async fn require(&self, permission: &str, object: &str) -> Result<Object> {
        self.object(Call::Require(Require { permission: permission.into(), scope: object.into() })).await
    }

    /// Requires a permission platform-wide.
    pub async fn require_global(&self, permission: &str) -> Result {
        self.call(Call::Require(Require { permission: permission.into(), scope: GLOBAL.into() }))
            .await
            .map(drop)
    }

    /// Returns for each of at most 1,000 scopes whether a permission is allowed there.
    pub async fn check_batch(&self, permission: &str, scopes: Vec<String>) -> Result<Vec<bool>> {
        Ok(self.call(Call::CheckBatch(CheckBatch { permission: permission.into(), scopes })).await?.allowed)
    }

    /// Returns the module's permissions that apply to a scope, and are allowed there.
    pub async fn effective(&self, scope: &str) -> Result<Vec<String>> {
        Ok(self.call(Call::Effective(Effective { scope: scope.into() })).await?.permissions)
    }

    /// Returns the same for each of at most 1,000 scopes, such as the rows of a list.
    pub async fn effective_batch(&self, scopes: Vec<String>) -> Result<Vec<Vec<String>>> {
        let reply = self.call(Call::EffectiveBatch(EffectiveBatch { scopes })).await?;
        Ok(reply.permission_sets.into_iter().map(|set| set.permissions).collect())
    }

    /// Finds an object that the user knows by what they have typed: an id, an external id, `FOLDER/DISPLAY_NAME`, or
    /// the display name of one that they own. Call [`Host::require`] on the result.
    pub async fn resolve_name(&self, object_type: &str, name: &str) -> Result<Option<Object>> {
        let call = ResolveName { object_type: object_type.into(), name: name.into() };
        Ok(self.call(Call::ResolveName(call)).await?.objects.pop())
    }

    /// Returns all objects of a type on which a permission is allowed.
    pub async fn allowed_objects(&self, permission: &str, object_type: &str) -> Result<Vec<Object>> {
        let mut objects = Vec::new();
        let mut after = String::new();
        loop {
            let call =
                AllowedObjects { permission: permission.into(), object_type: object_type.into(), after };
            let page = self.call(Call::AllowedObjects(call)).await?;
            objects.extend(page.objects);
            if page.next.is_empty() {
                return Ok(objects);
            }
            after = page.next;
        }
    }

    /// Returns the same objects as a condition on their `id` and `parent`, for the module's own database. Users can
    /// move objects without the module, so confirm the selected rows with [`Host::check_batch`].
    pub async fn filter(&self, permission: &str, object_type: &str) -> Result<ListFilter> {
        let call = Filter { permission: permission.into(), object_type: object_type.into() };
        self.call(Call::Filter(call))
            .await?
            .filter
            .ok_or_else(|| Error::invalid("the server returned no filter"))
    }

    /// Creates an object in a folder, or at the top with [`GLOBAL`]. The user becomes its owner. To choose an external
    /// id they need the type's create key platform-wide.
    pub async fn create_object(
        &self,
        object_type: &str,
        name: &str,
        external_id: Option<&str>,
        parent: &str,
    ) -> Result<Object> {
        let external_id = external_id.unwrap_or_default().into();
        let call = CreateObject {
            object_type: object_type.into(),
            name: name.into(),
            external_id,
            parent: parent.into(),
        };
        self.object(Call::CreateObject(call)).await
    }

    /// Moves an object into a folder, or to the top with [`GLOBAL`]. Only for a user.
    pub async fn move_object(&self, object: &str, parent: &str) -> Result {
        self.call(Call::MoveObject(MoveObject { object: object.into(), parent: parent.into() }))
            .await
            .map(drop)
    }

    /// Gives an object to another owner. Only for a user.
    pub async fn transfer_object(&self, object: &str, owner: &str) -> Result {
        self.call(Call::TransferObject(TransferObject { object: object.into(), owner: owner.into() }))
            .await
            .map(drop)
    }

    /// Deletes an object with its grants.
    pub async fn delete_object(&self, object: &str) -> Result {
        self.call(Call::DeleteObject(DeleteObject { object: object.into() })).await.map(drop)
    }

    /// Requires a permission at the head of the log, and records an action such as `restarted` in the history. Call it
    /// right before the action, so that nothing happens without a record.
    pub async fn record(&self, permission: &str, scope: &str, action: &str) -> Result {
        let call = RecordAction { permission: permission.into(), scope: scope.into(), action: action.into() };
        self.call(Call::RecordAction(call)).await.map(drop)
    }

    /// Returns all nodes that have the module's runtime.
    pub async fn nodes(&self) -> Result<Vec<Node>> {
        Ok(self.call(Call::ListNodes(Empty {})).await?.nodes)
    }

    /// Has the runtime on a node do a task now. Nothing is checked or recorded.
    pub async fn call_node(&self, node: &str, task: Task) -> Result<Vec<u8>> {
        Ok(self.call(Call::CallNode(CallNode { node: node.into(), task: Some(task) })).await?.output)
    }

    /// Requires a permission, and queues a job for the runtime on a node.
    pub async fn queue_job(&self, job: QueueJob) -> Result<Job> {
        self.call(Call::QueueJob(job))
            .await?
            .jobs
            .pop()
            .ok_or_else(|| Error::invalid("the server returned no job"))
    }

    /// Returns the open and recent jobs of an object that the actor may see, oldest first.
    pub async fn jobs(&self, object: &str) -> Result<Vec<Job>> {
        Ok(self.call(Call::ListJobs(ListJobs { object: object.into() })).await?.jobs)
    }
}
