//! An application for documents as an integration, on a server with its default limits.

use super::{
    client::{Client, request},
    server::Server,
};
use crate::world::World;
use anyhow::ensure;
use serde_json::{Value, json};

pub(super) const ITEMS_PER_REQUEST: usize = 1_000;
pub(super) const READ: &str = "application.doc.read";
pub(super) const MANAGE: &str = "application.doc.manage";
/// The folder that the integration is confined to.
pub(super) const FOLDER: &str = "folder:application";

/// Starts a server whose `service_token` is the integration's.
pub(super) fn start_server(world: &World<'_>) -> anyhow::Result<Server> {
    Server::with_integration(world, &catalog())
}

pub(super) fn catalog() -> Value {
    let create = "application.doc.create";
    json!({
        "namespace": "application",
        "permissions": [
            {"key": READ, "object_types": ["doc"]},
            {"key": create, "object_types": ["folder"]},
            {"key": MANAGE, "object_types": ["doc"]},
        ],
        "object_types": [{"name": "doc", "read": READ, "create": create, "manage": MANAGE}],
    })
}

/// Sends items by `POST /changes`, one request after the other. Fails unless each has this outcome.
/// Returns the ids of those that have one.
pub(super) fn send_items(server: &Server, items: &[Value], outcome: &str) -> anyhow::Result<Vec<String>> {
    send_items_to(server.port(), &server.service_token, items, outcome)
}

/// Does the same as [`send_items`] for any server.
pub(super) fn send_items_to(
    port: u16,
    token: &str,
    items: &[Value],
    outcome: &str,
) -> anyhow::Result<Vec<String>> {
    let mut ids = Vec::new();
    let mut client = Client::connect(port)?;
    for part in items.chunks(ITEMS_PER_REQUEST) {
        let body = json!({"changes": part});
        let response = client.ask(&request("/api/v1/changes", token, Some(&body)))?;
        let results = response["results"].as_array().map_or(&[][..], Vec::as_slice);
        let is_expected = |result: &Value| result["outcome"] == outcome;
        ensure!(
            results.len() == part.len() && results.iter().all(is_expected),
            "not all {outcome}: {response}"
        );
        ids.extend(results.iter().filter_map(|result| result["id"].as_str().map(str::to_owned)));
    }
    Ok(ids)
}
