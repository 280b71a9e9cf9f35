//! The files of servers whose objects are gone. They are never deleted unasked: after a restore of an earlier backup,
//! the newest servers look the same.

use super::{catalog::MANAGE, servers::Servers};
use crate::tasks::Action;
use charter_module_sdk::{Error, GLOBAL, Request, Response, Result};
use serde_json::{Value, json};

pub(crate) async fn list(servers: &Servers, request: &Request) -> Result<Vec<Value>> {
    request.host.require_global(MANAGE).await?;
    let nodes = servers.nodes().await?;
    let mut items = Vec::new();
    for id in servers.deleted_ids().await? {
        let node_id = servers.node_of(&id).await?;
        let node = nodes.iter().find(|node| node.id == node_id).map(|node| &node.name);
        items.push(json!({"id": id, "node": node}));
    }
    Ok(items)
}

pub(crate) async fn delete(servers: &Servers, request: &Request, id: &str) -> Result<Response> {
    request.host.require_global(MANAGE).await?;
    if !servers.deleted_ids().await?.contains(id) {
        return Err(Error::refused(404, "not_found", "no deleted server has this id"));
    }
    request
        .host
        .record(MANAGE, GLOBAL, &format!("began to delete the files of the deleted server {id}"))
        .await?;
    servers.retire(Some(request), id, Action::Delete).await?;
    Ok(Response::no_content())
}
