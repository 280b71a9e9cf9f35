//! The metrics of a copy that follows. docs/reference/metrics.md explains each metric.

use crate::health::is_healthy;
use axum::{Router, http::StatusCode, routing::get};
use metrics_exporter_prometheus::PrometheusBuilder;
use std::{
    io,
    net::SocketAddr,
    time::{Duration, SystemTime},
};
use tokio::net::TcpListener;

const DELAY_BUCKETS: [f64; 10] = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 5.0, 30.0, 300.0];
const FAILURES: &str = "charter_sync_failures_total";
/// The recorder keeps each delay until its histogram is updated.
const UPKEEP_EVERY: Duration = Duration::from_secs(5);

/// Serves `/metrics` and `/healthz` until the program ends, and returns the address.
pub async fn serve_metrics(address: SocketAddr) -> io::Result<SocketAddr> {
    let builder = PrometheusBuilder::new().set_buckets(&DELAY_BUCKETS);
    let recorder = builder.and_then(PrometheusBuilder::install_recorder).map_err(io::Error::other)?;
    let listener = TcpListener::bind(address).await?;
    let address = listener.local_addr()?;
    // An alert on the increase of a counter has to see its first step.
    for side in ["charter", "database"] {
        metrics::counter!(FAILURES, "side" => side).absolute(0);
    }
    count_repairs(0);
    count_unmarked_repairs(0);
    set_tables_without_triggers(0);
    set_refusals(0);
    set_leader(false);
    let to_keep_up = recorder.clone();
    tokio::spawn(async move {
        loop {
            tokio::time::sleep(UPKEEP_EVERY).await;
            to_keep_up.run_upkeep();
        }
    });
    let render = async move || {
        metrics::gauge!("charter_sync_healthy").set(u8::from(is_healthy()));
        recorder.render()
    };
    let router = Router::new().route("/metrics", get(render)).route("/healthz", get(health));
    tokio::spawn(charter_http_server::serve(listener, router, std::future::pending()));
    Ok(address)
}

async fn health() -> (StatusCode, &'static str) {
    if is_healthy() {
        (StatusCode::OK, "ok\n")
    } else {
        (
            StatusCode::SERVICE_UNAVAILABLE,
            "changes of the tables may not reach Charter: the command's log says why\n",
        )
    }
}

pub(crate) fn set_leader(leads: bool) {
    metrics::gauge!("charter_sync_leader").set(u8::from(leads));
    set_oldest_mark(Duration::ZERO);
}

pub(crate) fn record_delay(delay: Duration) {
    metrics::histogram!("charter_sync_delay_seconds").record(delay);
}

pub(crate) fn set_oldest_mark(age: Duration) {
    metrics::gauge!("charter_sync_oldest_mark_seconds").set(age);
}

pub(crate) fn count_repairs(count: u64) {
    metrics::counter!("charter_sync_repairs_total").increment(count);
}

pub(crate) fn count_unmarked_repairs(count: u64) {
    metrics::counter!("charter_sync_unmarked_repairs_total").increment(count);
}

pub(crate) fn set_tables_without_triggers(count: usize) {
    metrics::gauge!("charter_sync_tables_without_triggers").set(count as f64);
}

pub(crate) fn set_refusals(count: usize) {
    metrics::gauge!("charter_sync_refusals").set(count as f64);
}

pub(crate) fn count_failure(side: &'static str) {
    metrics::counter!(FAILURES, "side" => side).increment(1);
}

pub(crate) fn note_pass() {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    metrics::gauge!("charter_sync_last_pass_timestamp_seconds").set(now);
}
