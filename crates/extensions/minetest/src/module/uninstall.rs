//! What stands in the way of an uninstallation, what it has to leave, and the deletion of the rest.

use super::{
    catalog::{MANAGE, READ},
    servers::{NODE_WAIT, Servers, read_output, unless_removed, within},
};
use crate::tasks::{Action, SERVER, Status};
use charter_module_sdk::{Error, GLOBAL, Node, Result, UninstallOutlook};
use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

/// Longer than Charter waits for a node.
const PATIENT_WAIT: Duration = Duration::from_secs(30);

pub(crate) async fn preview(servers: &Servers) -> Result<UninstallOutlook> {
    outlook(servers, NODE_WAIT).await
}

/// Returns why the servers can't all be deleted now.
pub(crate) async fn objection(servers: &Servers) -> Result<Option<String>> {
    Ok(outlook(servers, PATIENT_WAIT).await?.objections.into_iter().next())
}

async fn outlook(servers: &Servers, wait: Duration) -> Result<UninstallOutlook> {
    let objects = servers.host.allowed_objects(READ, SERVER).await?;
    let deleted = servers.deleted_ids().await?;
    let mut names: BTreeMap<_, _> = objects.into_iter().map(|object| (object.id, object.name)).collect();
    names.extend(deleted.iter().map(|id| (id.clone(), id.clone())));
    let nodes = servers.host.nodes().await?;
    let mut outlook = UninstallOutlook::default();
    // A node that hangs is asked only once.
    let mut faults = HashMap::new();
    for (id, name) in names {
        if servers.moves.is_moving(&id) {
            outlook.objections.push(format!("server {name} is being moved"));
        }
        for node in servers.nodes_with(&id).await? {
            if !faults.contains_key(&node) {
                match within(wait, status_on(servers, &node, &id)).await {
                    Ok(Some(status)) if status.settings.protected && !deleted.contains(&id) => {
                        outlook.objections.push(format!("server {name} is protected"));
                    }
                    Ok(Some(_)) => {}
                    Ok(None) => outlook.left_behind.push(format!(
                        "server {name} on the removed node {node}: its game may still run, and its world is in \
                         `runtimes/minetest/servers/{id}` there"
                    )),
                    Err(Error::Refused(problem))
                        if matches!(problem.code.as_str(), "node_unavailable" | "node_failed") =>
                    {
                        faults.insert(node.clone(), format!("{}. {}", problem.detail, way_out(&nodes, &node)));
                    }
                    Err(error) => outlook.objections.push(format!("server {name} can't be read: {error}")),
                }
            }
            outlook.objections.extend(faults.get(&node).map(|fault| format!("server {name}: {fault}")));
        }
    }
    Ok(outlook)
}

/// Returns `None` if the node was removed.
async fn status_on(servers: &Servers, node: &str, server: &str) -> Result<Option<Status>> {
    let output = unless_removed(servers.run_on(node, None, Action::Show.task(server)).await)?;
    output.as_deref().map(read_output).transpose()
}

fn way_out(nodes: &[Node], id: &str) -> String {
    let name = nodes.iter().find(|node| node.id == id).map_or(id, |node| &node.name);
    format!(
        "Start the agent of {name}, and enroll it again if it was revoked; or give the node up with \
         `charter system agent rm {name}`, which leaves its games and worlds there"
    )
}

pub(crate) async fn delete_all(servers: &Servers) -> Result {
    for id in servers.known_ids().await? {
        for node in servers.nodes_with(&id).await? {
            if status_on(servers, &node, &id).await?.is_none() {
                let action = format!("left the server {id} on the removed node {node}");
                servers.host.record(MANAGE, GLOBAL, &action).await?;
            }
        }
        servers.retire(None, &id, Action::Delete).await?;
    }
    Ok(())
}
