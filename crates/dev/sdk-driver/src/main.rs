//! The Rust client's driver for the cases that all SDKs share. It reads one call a line, makes it through the public
//! interface, and prints one line of JSON. It has no logic of its own.

mod access_requests;
mod calls;
mod changes;
mod comparisons;
mod customers;
mod failure;
mod feed;
mod lists;
mod questions;

use anyhow::Context;
use calls::Call;
use charter_client::application::Charter;
use failure::Failure;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    io::{Write, stdin, stdout},
    time::Duration,
};

#[derive(Deserialize)]
struct Connect {
    url: String,
    token: String,
    timeout_ms: u64,
    retries: u32,
    max_wait_ms: u64,
    allow_stale: bool,
}

#[derive(Deserialize)]
struct Line {
    acting_for: Option<String>,
    customer_type: Option<String>,
    #[serde(flatten)]
    call: Call,
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut client = None;
    for line in stdin().lines() {
        let line: Value = serde_json::from_str(&line?)?;
        let outcome = if line.get("call") == Some(&json!("connect")) {
            client = connect(serde_json::from_value(line)?);
            client.as_ref().map(|_| Value::Null).ok_or(Failure::Inexpressible)
        } else {
            run(client.as_ref().context("the first call is `connect`")?, serde_json::from_value(line)?).await
        };
        let printed =
            outcome.map_or_else(|failure| json!({"error": failure.to_json()}), |ok| json!({"ok": ok}));
        writeln!(stdout(), "{printed}")?;
    }
    Ok(())
}

/// Returns `None` for settings that the client refuses.
fn connect(settings: Connect) -> Option<Charter> {
    let builder = Charter::builder(settings.url, settings.token)
        .timeout(Duration::from_millis(settings.timeout_ms))
        .retries(settings.retries)
        .max_wait(Duration::from_millis(settings.max_wait_ms));
    if settings.allow_stale { builder.allow_stale() } else { builder }.build().ok()
}

async fn run(client: &Charter, line: Line) -> Result<Value, Failure> {
    let mut client = client.clone();
    if let Some(user) = line.acting_for {
        client = client.acting_for(&user)?;
    }
    if let Some(container_type) = line.customer_type {
        client = client.with_customer_type(container_type);
    }
    line.call.make(&client).await
}
