//! Chooses the node of a new server, and finds the servers whose placement a restore has lost.

use super::{
    catalog::{CHOOSE_NODE, MANAGE},
    servers::Servers,
};
use crate::{
    settings::LOCAL_NODE,
    tasks::{NEW_SERVERS, SERVER, invalid_state},
};
use charter_module_sdk::{Error, Node, Object, Request, Response, Result, log_error};
use serde_json::json;
use std::collections::{HashMap, HashSet};

pub(crate) async fn node_named(servers: &Servers, name: &str) -> Result<Node> {
    let node = servers.nodes().await?.into_iter().find(|node| node.name == name);
    node.ok_or_else(|| Error::invalid(format!("no node `{name}` has connected with the Minetest runtime")))
}

/// Games on `local` run as Charter's user, so it is the default only while there is no other node.
pub(crate) async fn default_node(servers: &Servers) -> Result<Node> {
    if let Some(name) = servers.local.host_settings()?.default_node {
        return node_named(servers, &name).await;
    }
    let nodes = servers.host.nodes().await?;
    if nodes.is_empty() {
        return node_named(servers, LOCAL_NODE).await;
    }
    let mut counts = HashMap::<String, usize>::new();
    for id in servers.known_ids().await? {
        *counts.entry(servers.node_of(&id).await?).or_default() += 1;
    }
    let candidates = nodes.into_iter().filter(takes_new_servers);
    candidates.min_by_key(|node| counts.get(&node.id).copied()).ok_or_else(|| {
        invalid_state(
            "no connected node is set up for games: name a `node`, or ask an operator to give one a `host.toml` or \
             to set `default_node`",
        )
    })
}

fn takes_new_servers(node: &Node) -> bool {
    let mut kinds = node.capabilities.iter().flat_map(|runtime| &runtime.resource_kinds);
    node.connected && kinds.any(|kind| kind == NEW_SERVERS)
}

struct Inventory {
    node: Node,
    /// `None` if the node does not answer.
    ids: Option<HashSet<String>>,
}

impl Inventory {
    fn has(&self, object: &Object) -> bool {
        self.ids.as_ref().is_some_and(|ids| ids.contains(&object.id))
    }
}

async fn inventories(servers: &Servers, request: &Request) -> Result<Vec<Inventory>> {
    let mut all = Vec::new();
    for node in servers.nodes().await? {
        let answer = servers.ids_on(&node.id, Some(request)).await;
        let ids = answer.map_err(|error| log_error(format_args!("node {}: {error}", node.name))).ok();
        all.push(Inventory { node, ids });
    }
    Ok(all)
}

/// A server without a placement must not begin an empty world on `local` while a node has its real one.
pub(crate) async fn require_not_lost(servers: &Servers, request: &Request, object: &Object) -> Result {
    if servers.placement(&object.id).await?.is_some() {
        return Ok(());
    }
    if inventories(servers, request).await?.iter().any(|it| it.node.id != LOCAL_NODE && it.has(object)) {
        return Err(invalid_state(
            "the module has lost the node of this server: an administrator finds it with `POST find-servers`",
        ));
    }
    Ok(())
}

/// Places each server that its node lacks on the one node that has it. A node may lie, so a user has to ask for this.
pub(crate) async fn find_servers(servers: &Servers, request: &Request) -> Result<Response> {
    request.host.require_global(MANAGE).await?;
    request.host.require_global(CHOOSE_NODE).await?;
    let inventories = inventories(servers, request).await?;
    let mut found = Vec::new();
    let mut unclear = Vec::new();
    for object in request.host.allowed_objects(MANAGE, SERVER).await? {
        let _no_move = servers.moves.hold_in_place(&object.id)?;
        let placed = servers.node_of(&object.id).await?;
        if inventories.iter().any(|it| it.node.id == placed && (it.ids.is_none() || it.has(&object))) {
            continue;
        }
        let holders: Vec<&Node> =
            inventories.iter().filter(|it| it.has(&object)).map(|it| &it.node).collect();
        if let [node] = holders[..] {
            let action = format!("found, on node {},", node.name);
            request.host.record(MANAGE, &object.reference(), &action).await?;
            servers.set_placement(&object.id, &node.id).await?;
            found.push(json!({"id": object.external_id, "node": node.name}));
        } else {
            let nodes: Vec<_> = holders.iter().map(|node| &node.name).collect();
            unclear.push(json!({"id": object.external_id, "nodes": nodes}));
        }
    }
    let silent: Vec<_> = inventories.iter().filter(|it| it.ids.is_none()).map(|it| &it.node.name).collect();
    Ok(Response::json(&json!({"found": found, "unclear": unclear, "silent_nodes": silent})))
}
