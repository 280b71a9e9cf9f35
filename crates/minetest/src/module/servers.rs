//! Where each server is, and what the module does with servers on its own initiative.

use super::catalog::{READ, RESTART, STOP};
use crate::{
    runtime::{
        files,
        games::{Games, Recovery, SUPERVISE_EVERY},
    },
    settings::{LOCAL_NODE, if_found},
    tasks::{Action, SERVER, Status},
};
use charter_module_sdk::{Error, Host, Node, Object, Result, Task, log_error, log_info};
use serde::de::DeserializeOwned;
use std::{collections::HashSet, fs, path::PathBuf, sync::Arc};
use tokio::{sync::RwLock, time::sleep};

pub(crate) struct Servers {
    host: Host,
    pub(crate) local: Games,
    /// A folder with the id of the node for each server that is not local.
    placements: RwLock<PathBuf>,
}

impl Servers {
    pub(crate) fn new(host: Host, data_folder: PathBuf) -> Self {
        Self { host, placements: data_folder.join("placements").into(), local: Games::new(data_folder) }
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
        Ok(if_found(fs::read_to_string(self.placements.read().await.join(server)))?
            .unwrap_or_else(|| LOCAL_NODE.into()))
    }

    /// Creates a server on a node. No request sees it before its placement.
    pub(crate) async fn place(
        &self,
        node: &Node,
        create: impl Future<Output = Result<Object>>,
    ) -> Result<Object> {
        let placements = self.placements.write().await;
        let object = create.await?;
        if node.id != LOCAL_NODE
            && let Err(error) = files::write_atomically(&placements.join(&object.id), node.id.as_bytes())
        {
            self.host.delete_object(&object.reference()).await?;
            return Err(error.into());
        }
        Ok(object)
    }

    /// Does a task now, wherever its server is.
    pub(crate) async fn run(&self, task: Task) -> Result<Vec<u8>> {
        match self.node_of(&task.object).await?.as_str() {
            LOCAL_NODE => self.local.run(task, &|_| ()).await,
            node => self.host.call_node(node, task).await,
        }
    }

    /// Does a task whose output is JSON.
    pub(crate) async fn ask<T: DeserializeOwned>(&self, task: Task) -> Result<T> {
        serde_json::from_slice(&self.run(task).await?)
            .map_err(|_| Error::refused(502, "node_failed", "the node's answer can't be read"))
    }

    pub(crate) async fn status(&self, server: &str) -> Result<Status> {
        self.ask(Action::Show.task(server)).await
    }

    pub(crate) async fn is_protected(&self, server: &str) -> Result<bool> {
        Ok(unless_removed(self.status(server).await)?.is_some_and(|status| status.settings.protected))
    }

    /// Stops or deletes a server whose object is gone.
    pub(crate) async fn retire(&self, server: &str, action: Action) -> Result {
        unless_removed(self.run(action.task(server)).await)?;
        if action == Action::Delete {
            if_found(fs::remove_file(self.placements.read().await.join(server)))?;
        }
        Ok(())
    }

    async fn known_ids(&self) -> Result<HashSet<String>> {
        Ok(files::ids_in(&self.placements.read().await)?
            .into_iter()
            .chain(self.local.stored_ids()?)
            .collect())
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
            self.recover(&object)
                .await
                .unwrap_or_else(|error| log_error(format_args!("server {}: {error}", object.id)));
        }
        for id in deleted {
            match self.retire(&id, Action::Stop).await {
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

    /// Other nodes recover their games themselves.
    async fn recover(&self, object: &Object) -> Result {
        let Some(recovery) = self.local.recover(&object.id).await? else { return Ok(()) };
        let permission = match recovery {
            Recovery::Restarted => RESTART,
            Recovery::GaveUp => STOP,
        };
        self.host.record(permission, &object.reference(), recovery.as_str()).await
    }

    /// Returns why the servers can't all be deleted now.
    pub(crate) async fn objection(&self) -> Result<Option<String>> {
        let mut servers: Vec<_> = self
            .host
            .allowed_objects(READ, SERVER)
            .await?
            .into_iter()
            .map(|object| (object.id, Some(object.name)))
            .collect();
        servers.extend(self.known_ids().await?.into_iter().map(|id| (id, None)));
        for (id, name) in servers {
            match (self.is_protected(&id).await, name) {
                (Ok(true), Some(name)) => return Ok(Some(format!("server {name} is protected"))),
                (Err(error), name) => return Ok(Some(format!("server {}: {error}", name.unwrap_or(id)))),
                _ => {}
            }
        }
        Ok(None)
    }

    pub(crate) async fn delete_all(&self) -> Result {
        for id in self.known_ids().await? {
            self.retire(&id, Action::Delete).await?;
        }
        Ok(())
    }
}

/// A node that was removed never answers again, so nothing waits for it.
fn unless_removed<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(Error::Refused(problem)) if problem.code == "node_removed" => Ok(None),
        result => result.map(Some),
    }
}
