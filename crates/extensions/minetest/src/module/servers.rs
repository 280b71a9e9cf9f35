//! Where each server is, and what the module does with servers on its own initiative.

use super::{
    catalog::{READ, RESTART, STOP},
    move_state::Moves,
    screens::{MOVING, RUNNING, STOPPED, UNREACHABLE},
};
use crate::{
    runtime::{
        files,
        games::{Games, Intervention, SUPERVISE_EVERY},
    },
    settings::{LOCAL_NODE, if_found},
    tasks::{Action, SERVER, Status},
};
use charter_module_sdk::{Error, Host, Node, Object, Request, Result, Task, log_error, log_info};
use serde::de::DeserializeOwned;
use std::{
    collections::{BTreeSet, HashSet},
    fs, io,
    path::PathBuf,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::RwLock,
    time::{sleep, timeout},
};

/// How long a request waits for a node that it can do without.
pub(crate) const NODE_WAIT: Duration = Duration::from_secs(3);

pub(crate) struct Servers {
    /// Acts on the module's own initiative.
    pub(crate) host: Host,
    pub(crate) local: Arc<Games>,
    pub(crate) moves: Moves,
    /// A folder with the id of the node for each server that a user was allowed to put there. Others count as local.
    placements: RwLock<PathBuf>,
}

impl Servers {
    pub(crate) fn open(host: Host, data_folder: PathBuf) -> io::Result<Self> {
        Ok(Self {
            host,
            placements: data_folder.join("placements").into(),
            moves: Moves::new(data_folder.join("moves")),
            local: Arc::new(Games::open(data_folder)?),
        })
    }

    /// Returns all nodes, `local` first.
    pub(crate) async fn nodes(&self) -> Result<Vec<Node>> {
        let local = Node {
            id: LOCAL_NODE.into(),
            name: LOCAL_NODE.into(),
            connected: true,
            capabilities: Some(self.local.capabilities()?),
        };
        Ok([vec![local], self.host.nodes().await?].concat())
    }

    /// Returns the id of a server's node.
    pub(crate) async fn node_of(&self, server: &str) -> Result<String> {
        Ok(self.placement(server).await?.unwrap_or_else(|| LOCAL_NODE.into()))
    }

    pub(crate) async fn placement(&self, server: &str) -> Result<Option<String>> {
        Ok(if_found(fs::read_to_string(self.placements.read().await.join(server)))?)
    }

    /// Records where an existing server is. That is on the disk before a copy elsewhere can be deleted.
    pub(crate) async fn set_placement(&self, server: &str, node: &str) -> Result {
        let placements = self.placements.write().await;
        files::write_atomically(&placements.join(server), node.as_bytes())?;
        Ok(fs::File::open(&*placements)?.sync_all()?)
    }

    /// Creates a server on a node. No request sees it before its placement.
    pub(crate) async fn place(
        &self,
        node: &Node,
        create: impl Future<Output = Result<Object>>,
    ) -> Result<Object> {
        let placements = self.placements.write().await;
        let object = create.await?;
        if let Err(error) = files::write_atomically(&placements.join(&object.id), node.id.as_bytes()) {
            self.host.delete_object(&object.reference()).await?;
            return Err(error.into());
        }
        Ok(object)
    }

    /// Does a task now, wherever its server is. That of a request uses its caller's share of the node.
    pub(crate) async fn run(&self, request: Option<&Request>, task: Task) -> Result<Vec<u8>> {
        let node = self.node_of(&task.object).await?;
        self.run_on(&node, request, task).await
    }

    pub(crate) async fn run_on(&self, node: &str, request: Option<&Request>, task: Task) -> Result<Vec<u8>> {
        match node {
            LOCAL_NODE => {
                let pseudonym = request.map(|request| request.caller.id.clone()).unwrap_or_default();
                self.local.run(Task { pseudonym, ..task }, &|_| ()).await
            }
            node => request.map_or(&self.host, |request| &request.host).call_node(node, task).await,
        }
    }

    /// Does a task whose output is JSON.
    pub(crate) async fn ask<T: DeserializeOwned>(&self, request: Option<&Request>, task: Task) -> Result<T> {
        read_output(&self.run(request, task).await?)
    }

    /// Returns the servers that a node says it has.
    pub(crate) async fn ids_on(&self, node: &str, request: Option<&Request>) -> Result<HashSet<String>> {
        let answer = self.run_on(node, request, Action::ListServers.task(""));
        read_output(&within(NODE_WAIT, answer).await?)
    }

    /// Returns a server's node, and the other one of a move that may have left a copy there.
    pub(crate) async fn nodes_with(&self, server: &str) -> Result<BTreeSet<String>> {
        let mut nodes = BTreeSet::from([self.node_of(server).await?]);
        nodes.extend(self.moves.record(server)?.into_iter().flat_map(|record| [record.from, record.to]));
        Ok(nodes)
    }

    pub(crate) async fn status(&self, request: Option<&Request>, server: &str) -> Result<Status> {
        self.ask(request, Action::Show.task(server)).await
    }

    /// Returns the state that screens show. `running` is `None` if the node does not answer.
    pub(crate) fn state(&self, server: &str, running: Option<bool>) -> &'static str {
        match running {
            _ if self.moves.is_moving(server) => MOVING,
            Some(true) => RUNNING,
            Some(false) => STOPPED,
            None => UNREACHABLE,
        }
    }

    pub(crate) async fn is_protected(&self, request: Option<&Request>, server: &str) -> Result<bool> {
        Ok(unless_removed(self.status(request, server).await)?
            .is_some_and(|status| status.settings.protected))
    }

    /// Stops or deletes a server whose object is gone.
    pub(crate) async fn retire(&self, request: Option<&Request>, server: &str, action: Action) -> Result {
        for node in self.nodes_with(server).await? {
            unless_removed(self.run_on(&node, request, action.task(server)).await)?;
        }
        if action == Action::Delete {
            self.moves.forget(server)?;
            if_found(fs::remove_file(self.placements.read().await.join(server)))?;
        }
        Ok(())
    }

    pub(crate) async fn known_ids(&self) -> Result<HashSet<String>> {
        Ok(files::ids_in(&self.placements.read().await)?
            .into_iter()
            .chain(self.local.stored_ids()?)
            .collect())
    }

    /// Returns the servers that have files or a placement, and no object.
    pub(crate) async fn deleted_ids(&self) -> Result<BTreeSet<String>> {
        // Taken before the objects are listed, so that a server created in between does not look deleted.
        let mut deleted: BTreeSet<String> = self.known_ids().await?.into_iter().collect();
        for object in self.host.allowed_objects(READ, SERVER).await? {
            deleted.remove(&object.id);
        }
        Ok(deleted)
    }

    pub(crate) async fn supervise(self: Arc<Self>) {
        let mut stopped = HashSet::new();
        loop {
            self.supervise_once(&mut stopped).await.unwrap_or_else(log_error);
            sleep(SUPERVISE_EVERY).await;
        }
    }

    async fn supervise_once(&self, stopped: &mut HashSet<String>) -> Result {
        // Taken before the objects are listed, so that a server created in between does not look deleted.
        let mut deleted = &self.known_ids().await? - &*stopped;
        for object in self.host.allowed_objects(READ, SERVER).await? {
            deleted.remove(&object.id);
            self.supervise_game(&object)
                .await
                .unwrap_or_else(|error| log_error(format_args!("server {}: {error}", object.id)));
        }
        for id in deleted {
            match self.retire(None, &id, Action::Stop).await {
                Ok(()) => {
                    log_info(format_args!("server {id} was deleted; its game is off"));
                    stopped.insert(id);
                }
                // It is tried again until the node is back.
                Err(Error::Refused(problem)) if problem.code == "node_unavailable" => {}
                Err(error) => log_error(format_args!("server {id}: {error}")),
            }
        }
        Ok(())
    }

    /// Other nodes supervise their games themselves.
    async fn supervise_game(&self, object: &Object) -> Result {
        let Some(done) = self.local.supervise(&object.id).await? else { return Ok(()) };
        let permission = match done {
            Intervention::Restarted => RESTART,
            Intervention::GaveUp | Intervention::Stopped(_) => STOP,
        };
        self.host.record(permission, &object.reference(), done.as_str()).await
    }

    /// Returns why a server can't be deleted now. If its node does not answer, it may be protected.
    pub(crate) async fn objection_to(&self, id: &str, name: &str) -> Option<String> {
        if self.moves.is_moving(id) {
            return Some(format!("server {name} is being moved"));
        }
        match self.is_protected(None, id).await {
            Ok(is_protected) => is_protected.then(|| format!("server {name} is protected")),
            Err(Error::Refused(problem)) => Some(format!("server {name}: {}", problem.detail)),
            Err(Error::Failed(error)) => {
                log_error(format_args!("server {id}: {error}"));
                Some(format!("server {name} can't be read; the log of its host has the details"))
            }
        }
    }
}

pub(crate) fn read_output<T: DeserializeOwned>(output: &[u8]) -> Result<T> {
    serde_json::from_slice(output)
        .map_err(|_| Error::refused(502, "node_failed", "the node's answer can't be read"))
}

/// Waits a limited time for a node to answer a question.
pub(crate) async fn within<T>(limit: Duration, answer: impl Future<Output = Result<T>>) -> Result<T> {
    timeout(limit, answer)
        .await
        .map_err(|_| Error::refused(502, "node_failed", "the node does not answer"))?
}

/// A node that was removed never answers again, so nothing waits for it.
pub(crate) fn unless_removed<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(Error::Refused(problem)) if problem.code == "node_removed" => Ok(None),
        result => result.map(Some),
    }
}
