//! The metrics of kube-escalate, with its names and labels, and those of the connector.

use crate::objects::Record;
use anyhow::Context;
use axum::{Router, routing::get};
use metrics_exporter_prometheus::PrometheusBuilder;
use std::{collections::BTreeMap, net::SocketAddr};
use tokio::net::TcpListener;

const DURATION_BUCKETS: [f64; 9] =
    [60.0, 300.0, 900.0, 1_800.0, 3_600.0, 7_200.0, 14_400.0, 28_800.0, 86_400.0];

const REFUSED_JOBS: &str = "charter_kubernetes_refused_jobs_total";

type Labels = [(&'static str, String); 3];

fn labels(record: &Record) -> Labels {
    [("user", record.requester.clone()), ("role", record.role.clone()), ("namespace", record.scope.clone())]
}

/// Serves `/metrics` and `/healthz` until the program ends. A restart mends no outage, so health ignores them.
pub(super) async fn serve(address: SocketAddr) -> anyhow::Result<SocketAddr> {
    let recorder = PrometheusBuilder::new().set_buckets(&DURATION_BUCKETS)?.install_recorder()?;
    let listener = TcpListener::bind(address).await.with_context(|| format!("can't listen on {address}"))?;
    let address = listener.local_addr()?;
    tracing::info!("metrics are at http://{address}/metrics");
    let router =
        Router::new().route("/metrics", get(async move || recorder.render())).route("/healthz", get("ok\n"));
    // An alert on its increase has to see the first refusal.
    metrics::counter!(REFUSED_JOBS).absolute(0);
    tokio::spawn(charter_http_server::serve(listener, router, std::future::pending()));
    Ok(address)
}

pub(super) fn count_start(record: &Record) {
    metrics::counter!("kube_escalate_escalations_total", &labels(record)).increment(1);
}

pub(super) fn count_end(record: &Record, has_expired: bool, seconds: f64) {
    let name = if has_expired { "kube_escalate_expired_total" } else { "kube_escalate_revoked_total" };
    metrics::counter!(name, &labels(record)).increment(1);
    metrics::histogram!("kube_escalate_duration_seconds", &labels(record)).record(seconds.max(0.0));
}

pub(super) fn set_reachable(peer: &'static str, is_reachable: bool) {
    metrics::gauge!("charter_kubernetes_reachable", "peer" => peer).set(u8::from(is_reachable));
}

pub(super) fn count_refused_job() {
    metrics::counter!(REFUSED_JOBS).increment(1);
}

pub(super) fn set_leader(leads: bool) {
    metrics::gauge!("charter_kubernetes_leader").set(u8::from(leads));
}

pub(super) fn set_without_job(count: usize) {
    metrics::gauge!("charter_kubernetes_bindings_without_job").set(count as f64);
}

pub(super) fn set_unreported(count: usize) {
    metrics::gauge!("charter_kubernetes_unreported_escalations").set(count as f64);
}

/// The gauge of the bindings that are in the cluster. It remembers its labels, to set them to 0.
#[derive(Default)]
pub(super) struct ActiveGauge(BTreeMap<Labels, u32>);

impl ActiveGauge {
    pub(super) fn set<'a>(&mut self, records: impl Iterator<Item = &'a Record>) {
        self.0.values_mut().for_each(|count| *count = 0);
        records.for_each(|record| *self.0.entry(labels(record)).or_default() += 1);
        for (labels, count) in &self.0 {
            metrics::gauge!("kube_escalate_active_escalations", labels).set(*count);
        }
        self.0.retain(|_, count| *count > 0);
    }
}
