//! The module's API. `action` names the permission of every route of a server, and it is required before any work.

use super::{
    adoption,
    catalog::*,
    deleted, jobs, moves, placement,
    servers::{NODE_WAIT, Servers},
    work::{Work, require_support, summary},
};
use crate::tasks::{Action, SERVER};
use charter_module_sdk::{Error, GLOBAL, Object, Request, Response, Result, log_error};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{collections::HashSet, sync::Arc};
use tokio::time::timeout;

/// The name of a server may have slashes. It ends before the first of these segments.
const ROUTE_WORDS: [&str; 9] =
    ["adopt", "backups", "console", "files", "jobs", "move", "restart", "start", "stop"];
/// The most scopes of one call to Charter.
const BATCH_MAX: usize = 1_000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewServer {
    name: String,
    folder: Option<String>,
    node: Option<String>,
}

fn action(method: &str, path: &[&str]) -> Result<(&'static str, Action)> {
    Ok(match (method, path) {
        ("GET", []) => (READ, Action::Show),
        ("PATCH", []) => (CONFIGURE, Action::Configure),
        ("DELETE", []) => (MANAGE, Action::Delete),
        ("POST", ["adopt"]) => (MANAGE, Action::Adopt),
        ("POST", ["start"]) => (START, Action::Start),
        ("POST", ["stop"]) => (STOP, Action::Stop),
        ("POST", ["restart"]) => (RESTART, Action::Restart),
        ("GET", ["console"]) => (CONSOLE, Action::ReadLog),
        ("POST", ["console"]) => (CONSOLE, Action::SendCommand),
        ("GET", ["backups"]) => (BACKUP, Action::ListBackups),
        ("POST", ["backups"]) => (BACKUP, Action::Backup),
        ("GET", ["backups", _]) => (BACKUP, Action::ReadBackup),
        ("PUT", ["backups", _]) => (BACKUP, Action::WriteBackup),
        ("POST", ["backups", _, "restore"]) => (BACKUP, Action::Restore),
        ("DELETE", ["backups", _]) => (BACKUP, Action::DeleteBackup),
        ("GET", ["files", ..]) => (READ_FILES, Action::ReadFile),
        ("PUT", ["files", _, ..]) => (WRITE_FILES, Action::WriteFile),
        ("DELETE", ["files", _, ..]) => (WRITE_FILES, Action::DeleteFile),
        _ => return Err(Error::no_route()),
    })
}

pub(crate) async fn handle(servers: &Arc<Servers>, request: &Request) -> Result<Response> {
    let items = match (request.method.as_str(), &request.segments()[..]) {
        ("GET", ["nodes"]) => list_nodes(servers, request).await?,
        ("GET", ["servers"]) => list_servers(servers, request).await?,
        ("POST", ["servers"]) => return create(servers, request).await,
        ("GET", ["deleted-servers"]) => deleted::list(servers, request).await?,
        ("DELETE", ["deleted-servers", id]) => return deleted::delete(servers, request, id).await,
        ("POST", ["find-servers"]) => return placement::find_servers(servers, request).await,
        (_, ["servers", path @ ..]) if !path.is_empty() => {
            return handle_for_server(servers, request, path).await;
        }
        _ => return Err(Error::no_route()),
    };
    Ok(Response::json(&json!({"items": items})))
}

async fn handle_for_server(servers: &Arc<Servers>, request: &Request, segments: &[&str]) -> Result<Response> {
    let name_length =
        1 + segments.iter().skip(1).take_while(|segment| !ROUTE_WORDS.contains(segment)).count();
    let (name, path) = segments.split_at(name_length);
    let name = name.join("/");
    // An unknown name goes on to the same refusal as a forbidden one.
    let known = request.host.resolve_name(SERVER, &name).await?;
    let reference = known.map_or_else(|| format!("{SERVER}:{name}"), |object| object.reference());
    match (request.method.as_str(), path) {
        // Charter returns only the jobs that the user may see.
        ("GET", ["jobs"]) => {
            let items: Vec<_> = request.host.jobs(&reference).await?.iter().rev().map(jobs::view).collect();
            Ok(Response::json(&json!({"items": items})))
        }
        ("POST", ["move"]) => {
            moves::begin(servers, request, request.host.require(MANAGE, &reference).await?).await
        }
        (method, path) => {
            let (permission, action) = action(method, path)?;
            let object = request.host.require(permission, &reference).await?;
            let _no_move =
                (action != Action::Show).then(|| servers.moves.hold_in_place(&object.id)).transpose()?;
            let node_id = servers.node_of(&object.id).await?;
            let node = servers.nodes().await?.into_iter().find(|node| node.id == node_id);
            let arguments = path.iter().skip(1).map(ToString::to_string).collect();
            Work { request, servers, permission, action, arguments, object, node_id, node }.run().await
        }
    }
}

async fn list_nodes(servers: &Servers, request: &Request) -> Result<Vec<Value>> {
    request.host.require_global(CHOOSE_NODE).await?;
    Ok(servers
        .nodes()
        .await?
        .into_iter()
        .map(|node| {
            let permissions = node.capabilities.as_ref().map(supported_by);
            json!({"name": node.name, "connected": node.connected, "permissions": permissions})
        })
        .collect())
}

async fn list_servers(servers: &Servers, request: &Request) -> Result<Vec<Value>> {
    let mut items = Vec::new();
    let mut silent_nodes = HashSet::new();
    let nodes = servers.nodes().await?;
    let objects = request.host.allowed_objects(READ, SERVER).await?;
    let mut permission_sets = Vec::new();
    for batch in objects.chunks(BATCH_MAX) {
        let scopes = batch.iter().map(Object::reference).collect();
        permission_sets.extend(request.host.effective_batch(scopes).await?);
    }
    for (object, permissions) in objects.into_iter().zip(permission_sets) {
        let node = servers.node_of(&object.id).await?;
        let node_name = nodes.iter().find(|known| known.id == node).map(|known| known.name.as_str());
        // The route of one server says why its state is unknown.
        let status = if silent_nodes.contains(&node) {
            None
        } else {
            timeout(NODE_WAIT, servers.status(Some(request), &object.id)).await.ok().and_then(Result::ok)
        };
        silent_nodes.extend(status.is_none().then_some(node));
        let running = status.map(|status| status.address.is_some());
        items.push(json!({
            "id": object.external_id, "name": object.name, "running": running, "node": node_name,
            "state": servers.state(&object.id, running), "permissions": permissions,
        }));
    }
    Ok(items)
}

async fn create(servers: &Servers, request: &Request) -> Result<Response> {
    let NewServer { name, folder, node } = request.json()?;
    let node = match node {
        Some(node) => {
            request.host.require_global(CHOOSE_NODE).await?;
            placement::node_named(servers, &node).await?
        }
        None => placement::default_node(servers).await?,
    };
    require_support(Some(&node), CREATE)?;
    adoption::require_may_use(request, &node.id).await?;
    let object = servers.place(&node, create_object(request, name, folder)).await?;
    // A node that does not hear of this counts the server for the first user who starts it or writes to it.
    if node.connected
        && let Ok(Err(error)) =
            timeout(NODE_WAIT, adoption::assign_to_caller(servers, request, &object, &node.id)).await
    {
        log_error(format_args!("server {}: {error}", object.id));
    }
    Ok(Response { status: 201, ..Response::json(&summary(&object, Some(false))) })
}

async fn create_object(request: &Request, name: String, folder: Option<String>) -> Result<Object> {
    let parent = folder.map_or_else(
        || GLOBAL.to_owned(),
        |folder| format!("folder:{}", folder.trim_start_matches("folder:")),
    );
    if let Some(folder) = parent.strip_prefix("folder:")
        && request.host.resolve_name(SERVER, &format!("{folder}/{name}")).await?.is_some()
    {
        return Err(Error::refused(409, "name_taken", "the folder has a server of this name"));
    }
    // The name is the id too, if it fits into a path and the user may choose ids.
    let fits = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    match request.host.create_object(SERVER, &name, fits.then_some(&name), &parent).await {
        Err(Error::Refused(problem)) if matches!(problem.code.as_str(), "not_held" | "outlives_holder") => {
            request.host.create_object(SERVER, &name, None, &parent).await
        }
        created => created,
    }
}
