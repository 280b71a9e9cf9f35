//! The metrics for `/metrics`: their descriptions, and the buckets of their histograms.

use crate::error::{Result, ResultExt};
use Kind::{Commands, Counter, Gauge, Seconds};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};
use tokio_util::task::AbortOnDropHandle;

/// How often old measurements are merged.
const UPKEEP_EVERY: Duration = Duration::from_secs(5);
/// The buckets for requests and transactions, in seconds.
const SECONDS_BUCKETS: [f64; 14] =
    [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0];
/// The buckets for batches, in commands.
const COMMANDS_BUCKETS: [f64; 8] = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 256.0];

/// The type of a metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Counter,
    Gauge,
    /// A histogram of seconds.
    Seconds,
    /// A histogram of commands.
    Commands,
}

/// Every metric of a server.
const METRICS: &[(&str, Kind, &str)] = &[
    ("charter_access_feed_consumers", Gauge, "Open requests for the changes of access"),
    ("charter_access_feed_refusals_total", Counter, "Requests refused because too many consumers were open"),
    ("charter_access_feed_rows_total", Counter, "Rows computed for consumers of the changes of access"),
    ("charter_agent_jobs_open", Gauge, "Jobs that are queued or running"),
    ("charter_agent_jobs_total", Counter, "Jobs whose end an agent reported to this server, by outcome"),
    (
        "charter_agent_refusals_total",
        Counter,
        "Refused agents by reason: token, certificate, rate or connections",
    ),
    ("charter_agents_alarmed", Gauge, "Agents whose replaced certificate was used"),
    ("charter_agents_connected", Gauge, "Agents that are connected to any server"),
    ("charter_agents_enrolled", Gauge, "Agents that have a certificate"),
    ("charter_append_seconds", Seconds, "Duration of a transaction, from the lock to the commit"),
    ("charter_application_age_seconds", Gauge, "Age of Charter's copy of an application's tables"),
    (
        "charter_application_stale",
        Gauge,
        "Whether some of an application's data is older than its maximum age",
    ),
    ("charter_backup_failures_total", Counter, "Failures in the place of the backups"),
    ("charter_backup_lag_seconds", Gauge, "Age of the oldest event that no backup has"),
    ("charter_backups_total", Counter, "Backups that succeeded or failed"),
    ("charter_clock_behind_log_seconds", Gauge, "Seconds that this machine's clock is behind the log"),
    ("charter_clock_fault", Gauge, "Whether the time of decisions does not follow the clock"),
    (
        "charter_clock_skew_seconds",
        Gauge,
        "Difference between this machine's clock and the database's, in seconds",
    ),
    ("charter_commands_total", Counter, "Commands by outcome: accepted, repeated, refused or unavailable"),
    ("charter_decision_log_bytes", Gauge, "Size of the decision log, on the server that does housekeeping"),
    (
        "charter_decision_log_cuts_total",
        Counter,
        "Periods of decisions that were deleted early for lack of room",
    ),
    ("charter_decision_log_failures_total", Counter, "Times that the decision log could not be written"),
    ("charter_decisions_dropped_total", Counter, "Requests for which the decision log had no room"),
    ("charter_decisions_recorded_total", Counter, "Decisions that were recorded"),
    ("charter_decisions_unpublished_total", Counter, "Rows of the decision log that NATS did not take"),
    ("charter_erasures_overdue", Gauge, "Accounts that are due for deletion and could not be deleted"),
    ("charter_erasures_waiting", Gauge, "Whether erasures wait until an operator confirms the clock"),
    ("charter_follow_lag_events", Gauge, "Events of the log that this server has not applied yet"),
    ("charter_gateway_requests_total", Counter, "Answers to gateways, by result"),
    ("charter_housekeeping_leads", Gauge, "1 if this server records expired grants and deletes accounts"),
    (
        "charter_http_connections_refused_total",
        Counter,
        "Connections refused because their address had too many",
    ),
    ("charter_http_event_streams", Gauge, "Open event streams"),
    ("charter_http_request_seconds", Seconds, "Duration of requests"),
    ("charter_http_requests_total", Counter, "Requests"),
    ("charter_key_age_seconds", Gauge, "Age of each current key of the installation"),
    ("charter_last_backup_timestamp_seconds", Gauge, "Latest time that the backups can restore, or 0"),
    ("charter_lease_age_seconds", Gauge, "Seconds since this server last renewed its lease"),
    ("charter_letters_total", Counter, "E-mails by outcome: sent, tried or given_up"),
    ("charter_lock_timeouts_total", Counter, "Transactions that waited too long for the lock on the log"),
    ("charter_log_head", Gauge, "Last known head of the log"),
    (
        "charter_log_lines_dropped_total",
        Counter,
        "Lines that were not logged, because stderr was read too slowly",
    ),
    (
        "charter_log_verified_timestamp_seconds",
        Gauge,
        "Time when this server last finished verifying the whole log, or 0",
    ),
    ("charter_module_requests_total", Counter, "Requests to a module by outcome: answered or failed"),
    ("charter_module_running", Gauge, "1 if the module runs on this server"),
    ("charter_module_starts_total", Counter, "Attempts to start a module"),
    ("charter_past_policies", Gauge, "Cached historical states"),
    ("charter_past_replays_total", Counter, "Historical states that were rebuilt from the log"),
    ("charter_policy_version", Gauge, "Policy version of this server"),
    ("charter_projection_differences_total", Counter, "Rebuilds whose rows differed from those in use"),
    (
        "charter_projection_events_total",
        Counter,
        "Events that this server applied to tables, rebuilds included",
    ),
    ("charter_projection_lag_events", Gauge, "Events that the tables in use lack"),
    ("charter_projection_offset", Gauge, "Last event in the tables in use"),
    ("charter_projection_stopped", Gauge, "1 if the projection stopped at an event that it can't apply"),
    ("charter_publish_lag_events", Gauge, "Events that are not on the stream yet"),
    ("charter_publish_lag_seconds", Gauge, "Age of the oldest event that is not on the stream yet"),
    ("charter_published_events_total", Counter, "Events that this server published"),
    ("charter_publisher_leads", Gauge, "1 if this server publishes events"),
    ("charter_scim_refusals_total", Counter, "Refused changes of directories"),
    ("charter_server_info", Gauge, "This server and its build; always 1"),
    ("charter_server_version", Gauge, "Last reported policy version of each server"),
    ("charter_servers", Gauge, "Running servers"),
    ("charter_sign_ins_dropped_total", Counter, "Sign-ins and failures that were too many to be recorded"),
    ("charter_sign_ins_total", Counter, "Sign-ins by method and outcome"),
    ("charter_store_bytes", Gauge, "Size of the log and the tables on their disk"),
    ("charter_store_unavailable_seconds", Gauge, "Seconds since the database became unreachable"),
    ("charter_stream_forked", Gauge, "1 if the stream has another history than the log"),
    ("charter_stream_missing_events", Gauge, "Events before the last one on the stream that it has lost"),
    ("charter_tables_leads", Gauge, "1 if this server updates the projections"),
    ("charter_tokens_ending", Gauge, "Long-lived tokens that end within 14 days"),
    ("charter_tokens_of_inactive_issuers", Gauge, "Tokens that will end because their issuer is inactive"),
    ("charter_trace_spans_total", Counter, "Spans of traces by outcome: sent, failed or dropped"),
    ("charter_writer_batch_commands", Commands, "Commands in one transaction"),
    ("charter_writer_queue_depth", Gauge, "Commands that are waiting"),
    (
        "charter_webhook_events_total",
        Counter,
        "Events for the webhook by outcome: sent, set_aside or dropped",
    ),
    ("charter_webhook_failing", Gauge, "1 while an event waits whose last request to the webhook failed"),
];

/// The gauges that are measured only after a while, or only on one server. They are NaN until then.
const UNKNOWN_AT_START: [&str; 13] = [
    "charter_clock_fault",
    "charter_decision_log_bytes",
    "charter_erasures_overdue",
    "charter_erasures_waiting",
    "charter_follow_lag_events",
    "charter_lease_age_seconds",
    "charter_log_head",
    "charter_store_bytes",
    "charter_store_unavailable_seconds",
    "charter_tokens_ending",
    "charter_tokens_of_inactive_issuers",
    "charter_clock_skew_seconds",
    "charter_clock_behind_log_seconds",
];
const ZERO_AT_START: [&str; 5] = [
    "charter_housekeeping_leads",
    "charter_log_verified_timestamp_seconds",
    "charter_past_policies",
    "charter_tables_leads",
    "charter_writer_queue_depth",
];

/// Returns the name and the Prometheus type of every metric.
pub fn described_metrics() -> impl Iterator<Item = (&'static str, &'static str)> {
    METRICS.iter().map(|(name, kind, _)| match kind {
        Counter => (*name, "counter"),
        Gauge => (*name, "gauge"),
        Seconds | Commands => (*name, "histogram"),
    })
}

/// Returns what a metric means.
pub fn metric_help(name: &str) -> Option<&'static str> {
    METRICS.iter().find(|(described, _, _)| *described == name).map(|(_, _, about)| *about)
}

/// The recorder of this process. While this exists, old measurements are merged regularly, which bounds its memory.
pub(crate) struct Metrics {
    handle: PrometheusHandle,
    _upkeep: AbortOnDropHandle<()>,
}

impl Metrics {
    /// Installs the recorder, unless another server of this process has done that.
    pub(crate) fn start() -> Result<Self> {
        static INSTALLED: Mutex<Option<PrometheusHandle>> = Mutex::new(None);
        let mut installed = INSTALLED.lock().unwrap_or_else(PoisonError::into_inner);
        let handle = match installed.clone() {
            Some(handle) => handle,
            None => installed.insert(install_recorder()?).clone(),
        };
        let upkeep = AbortOnDropHandle::new(tokio::spawn(merge_regularly(handle.clone())));
        Ok(Self { handle, _upkeep: upkeep })
    }

    pub(crate) fn handle(&self) -> PrometheusHandle {
        self.handle.clone()
    }
}

fn install_recorder() -> Result<PrometheusHandle> {
    let mut builder = PrometheusBuilder::new();
    for (name, kind, _) in METRICS {
        let bounds: &[f64] = match kind {
            Counter | Gauge => continue,
            Seconds => &SECONDS_BUCKETS,
            Commands => &COMMANDS_BUCKETS,
        };
        let matcher = Matcher::Full((*name).to_owned());
        builder = builder.set_buckets_for_metric(matcher, bounds).context("record metrics")?;
    }
    let handle = builder.install_recorder().context("record metrics")?;
    for (name, kind, about) in METRICS {
        match kind {
            Counter => metrics::describe_counter!(*name, *about),
            Gauge => metrics::describe_gauge!(*name, *about),
            Seconds | Commands => metrics::describe_histogram!(*name, *about),
        }
    }
    set_initial_values();
    Ok(handle)
}

/// A rule can't see the first rise of a series that begins with that rise.
fn set_initial_values() {
    for name in UNKNOWN_AT_START {
        metrics::gauge!(name).set(f64::NAN);
    }
    for name in ZERO_AT_START {
        metrics::gauge!(name).set(0.0);
    }
    for outcome in ["done", "failed"] {
        metrics::counter!("charter_backups_total", "outcome" => outcome).increment(0);
    }
    for step in ["listing", "segment", "merge", "check", "deletion"] {
        metrics::counter!("charter_backup_failures_total", "step" => step).increment(0);
    }
    metrics::counter!("charter_decision_log_cuts_total").increment(0);
    metrics::counter!("charter_decision_log_failures_total").increment(0);
    metrics::counter!("charter_decisions_unpublished_total").increment(0);
    metrics::counter!("charter_log_lines_dropped_total").increment(0);
}

async fn merge_regularly(recorder: PrometheusHandle) {
    let mut every = tokio::time::interval(UPKEEP_EVERY);
    loop {
        every.tick().await;
        // A busy server has taken so many measurements that requests must not wait for their merging.
        let recorder = recorder.clone();
        drop(tokio::task::spawn_blocking(move || recorder.run_upkeep()).await);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{collections::BTreeMap, path::Path};

    /// Finds every metric that is recorded anywhere in the sources, and by which macro.
    fn find_recorded(folder: &Path, found: &mut BTreeMap<String, &'static str>) {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                find_recorded(&path, found);
            } else if path.extension().is_some_and(|end| end == "rs") {
                let text = std::fs::read_to_string(&path).unwrap();
                for kind in ["counter", "gauge", "histogram"] {
                    for rest in text.split(&format!("metrics::{kind}!(")).skip(1) {
                        if let Some(name) =
                            rest.trim_start().strip_prefix('"').and_then(|rest| rest.split('"').next())
                        {
                            found.insert(name.to_owned(), kind);
                        }
                    }
                }
            }
        }
    }

    #[test]
    fn described_metrics_are_those_recorded() {
        let mut found = BTreeMap::new();
        find_recorded(&Path::new(env!("CARGO_MANIFEST_DIR")).join(".."), &mut found);
        // A follower, the Kubernetes connector and `charter application sync` are other processes, with separate
        // recorders.
        let of_others = |name: &str| {
            ["charter_follower_", "charter_kubernetes_", "charter_sync_"]
                .iter()
                .any(|prefix| name.starts_with(prefix))
        };
        found.retain(|name, _| name.starts_with("charter_") && !of_others(name));
        let described: BTreeMap<_, _> =
            described_metrics().map(|(name, kind)| (name.to_owned(), kind)).collect();
        assert_eq!(described, found);
    }
}
