//! The decision log: what is recorded, how it is explained, and what previews and findings make of it.

mod findings;
mod last_use;
mod previews;
mod random_worlds;
mod recording;
mod site;

use crate::support::Api;
use serde_json::{Value, json};

/// Returns the id of a decision that it has had recorded.
pub(crate) async fn record_one(api: &Api) -> String {
    api.admin("POST", "/check", json!({"permission": "core.user.read"})).await.ok(200);
    api.admin("GET", "/decisions?limit=1", Value::Null).await.ok(200).ids("items").remove(0)
}
