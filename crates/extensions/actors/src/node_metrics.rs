//! The metrics of one node. Each node has its own recorder, because an agent runs several in one process.
//!
//! No label has the name of an actor, or anything else that a client chooses.

use charter_deploy_bucket::{ClassName, Error};
use metrics::{
    counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram, with_local_recorder,
};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusRecorder};
use std::time::Duration;

const BUCKET_SECONDS: [f64; 11] = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 2.5, 10.0, 30.0];
const REQUESTS: &str = "charter_actors_requests_total";
const REQUEST_SECONDS: &str = "charter_actors_request_seconds";
const EVENTS: &str = "charter_actors_events_total";
const EVENT_SECONDS: &str = "charter_actors_event_seconds";
const WRITES: &str = "charter_actors_writes_total";
const WRITE_SECONDS: &str = "charter_actors_write_seconds";
const WRITTEN_BYTES: &str = "charter_actors_written_bytes_total";
const COMPONENTS: &str = "charter_actors_components_total";

pub(crate) struct Metrics(PrometheusRecorder);

impl Metrics {
    pub(crate) fn new() -> anyhow::Result<Self> {
        let recorder = PrometheusBuilder::new().set_buckets(&BUCKET_SECONDS)?.build_recorder();
        with_local_recorder(&recorder, || {
            describe_counter!(REQUESTS, "Responses to the clients of this node, by status.");
            describe_histogram!(REQUEST_SECONDS, "Time from a request to its response.");
            describe_counter!(EVENTS, "Handlers that ran on this node.");
            describe_histogram!(EVENT_SECONDS, "Time in a handler, with its calls.");
            describe_counter!(WRITES, "Writes of groups of events to the bucket.");
            describe_histogram!(WRITE_SECONDS, "Time of a write.");
            describe_counter!(WRITTEN_BYTES, "Bytes of the writes that were stored.");
            describe_counter!(COMPONENTS, "Components that were loaded, by their source.");
            // Prometheus sees no increase in a series that begins with its first failure.
            for outcome in ["stored", "throttled", "conflict", "unknown"] {
                counter!(WRITES, "outcome" => outcome).increment(0);
            }
        });
        Ok(Self(recorder))
    }

    pub(crate) fn count_request(&self, status: u16, time: Duration) {
        with_local_recorder(&self.0, || {
            counter!(REQUESTS, "status" => status.to_string()).increment(1);
            histogram!(REQUEST_SECONDS).record(time);
        });
    }

    pub(crate) fn count_event(&self, class: &ClassName, has_succeeded: bool, time: Duration) {
        let outcome = if has_succeeded { "done" } else { "failed" };
        with_local_recorder(&self.0, || {
            counter!(EVENTS, "class" => class.to_string(), "outcome" => outcome).increment(1);
            histogram!(EVENT_SECONDS, "class" => class.to_string()).record(time);
        });
    }

    pub(crate) fn count_write(&self, written_bytes: &Result<usize, Error>, time: Duration) {
        let outcome = match written_bytes {
            Ok(_) => "stored",
            Err(Error::Throttled) => "throttled",
            Err(Error::Conflict) => "conflict",
            Err(_) => "unknown",
        };
        with_local_recorder(&self.0, || {
            counter!(WRITES, "outcome" => outcome).increment(1);
            counter!(WRITTEN_BYTES).increment(written_bytes.as_ref().map_or(0, |bytes| *bytes as u64));
            histogram!(WRITE_SECONDS).record(time);
        });
    }

    pub(crate) fn set_components(&self, source: &'static str, count: usize) {
        with_local_recorder(&self.0, || counter!(COMPONENTS, "source" => source).absolute(count as u64));
    }

    pub(crate) fn set_gauge(&self, name: &'static str, help: &'static str, value: f64) {
        with_local_recorder(&self.0, || {
            describe_gauge!(name, help);
            gauge!(name).set(value);
        });
    }

    /// Sorts the samples into their buckets. They would pile up on a node that is never scraped.
    pub(crate) fn compact(&self) {
        self.0.handle().run_upkeep();
    }

    pub(crate) fn render(&self) -> String {
        self.0.handle().render()
    }
}
