//! Queues a job for a request, and waits a while for its outcome.

use charter_module_sdk::{Error, Job, QueueJob, Request, Result};
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Less than a request may take.
const WAIT_MAX: Duration = Duration::from_secs(20);
const POLL_EVERY: Duration = Duration::from_millis(100);
const EXPIRES_IN_SECONDS: u32 = 60;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct JobOptions {
    expires_in: Option<u32>,
    wait: Option<bool>,
}

/// Returns a job that has succeeded or is still open. Any other outcome is an error.
pub(crate) async fn run(request: &Request, order: QueueJob, is_connected: bool) -> Result<Job> {
    let JobOptions { expires_in, wait } = request.json()?;
    let object = order.object.clone();
    let began = Instant::now();
    let idempotency_key = request.headers.get("idempotency-key").cloned().unwrap_or_default();
    let order =
        QueueJob { expires_in_seconds: expires_in.unwrap_or(EXPIRES_IN_SECONDS), idempotency_key, ..order };
    let mut job = request.host.queue_job(order).await?;
    while job.is_open() && wait.unwrap_or(is_connected) && began.elapsed() < WAIT_MAX {
        sleep(POLL_EVERY).await;
        // An error here would hide from the user that the job is queued.
        match request.host.jobs(&object).await.into_iter().flatten().find(|newer| newer.id == job.id) {
            Some(newer) => job = newer,
            None => break,
        }
    }
    let what = match job.state.as_str() {
        "queued" | "running" | "succeeded" => return Ok(job),
        "failed" => "failed",
        "expired" | "cancelled" => "did not run",
        _ => "may have run",
    };
    Err(Error::refused(
        502,
        &format!("job_{}", job.state),
        format!("the {} {what}: {}", job.action, job.detail),
    ))
}

pub(crate) fn view(job: &Job) -> Value {
    let Job { id, action, state, detail, queued_at, expires_at } = job;
    json!({
        "id": id, "action": action, "state": state, "detail": detail, "queued_at": queued_at, "expires_at": expires_at,
    })
}
