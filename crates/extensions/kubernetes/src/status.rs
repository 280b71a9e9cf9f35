//! What the connector reports in a ConfigMap that the users of the cluster can read. The plug-in learns from it
//! whether access has begun or ended, because its user may not read bindings.

use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

const KEY: &str = "status.json";
/// Each ended escalation has a key of its own, so that an administrator and the connector never overwrite each other.
const ENDED_PREFIX: &str = "ended.";
/// A connector that runs reports every five seconds.
const FRESH_SECONDS_MAX: i64 = 20;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Status {
    /// It differs with every report, which shows without any clock that the connector runs.
    pub(crate) report: Uuid,
    /// Why Charter could not be asked.
    pub(crate) charter_error: Option<String>,
    /// Whether bindings of kube-escalate are left, which most users may not list.
    pub(crate) has_taken_over: bool,
    pub(crate) escalations: BTreeMap<Uuid, State>,
    /// When the connector read the cluster, by the cluster's clock. It is absent before the first reading.
    pub(crate) read_at: Option<Time>,
    /// The bindings of Charter's escalations, by [`binding_key`].
    pub(crate) bindings: BTreeMap<String, SeenBinding>,
    /// The group of each namespace that is offered by its labels.
    pub(crate) selected: BTreeMap<String, String>,
    /// What the connector can't do, apart from single escalations.
    pub(crate) problems: Vec<String>,
    /// The escalations that were ended in the cluster, while Charter may still call them active.
    #[serde(skip)]
    pub(crate) ended: BTreeSet<Uuid>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct SeenBinding {
    pub(crate) escalations: Vec<Uuid>,
    /// When it ends without a renewal, by the cluster's clock.
    pub(crate) until: Time,
    /// Without a Job, it outlasts that time while no connector runs.
    pub(crate) has_job: bool,
}

/// Returns the hash in the name of a binding, without the name of its user.
pub(crate) fn binding_key(name: &str) -> &str {
    name.rsplit('-').next().unwrap_or(name)
}

/// `None` removes the marks.
pub(crate) fn ended_marks(escalations: &[Uuid], value: Option<&str>) -> Value {
    escalations.iter().map(|id| (format!("{ENDED_PREFIX}{id}"), json!(value))).collect()
}

/// How far an escalation is mirrored. If it has several bindings, the greatest state counts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum State {
    Bound,
    Changing,
    Refused(String),
}

impl Status {
    pub(crate) fn note(&mut self, escalation: Uuid, state: State) {
        let known = self.escalations.entry(escalation).or_insert(State::Bound);
        *known = state.max(known.clone());
    }

    pub(crate) fn is_outdated(&self, now: Timestamp) -> bool {
        self.read_at.as_ref().is_some_and(|time| now.duration_since(time.0).as_secs() > FRESH_SECONDS_MAX)
    }

    pub(crate) fn from_data(data: &BTreeMap<String, String>) -> serde_json::Result<Self> {
        let status = data.get(KEY).map(|text| serde_json::from_str(text)).transpose()?.unwrap_or_default();
        let ended = data.keys().filter_map(|key| key.strip_prefix(ENDED_PREFIX)?.parse().ok()).collect();
        Ok(Self { ended, ..status })
    }

    pub(crate) fn to_data(&self) -> serde_json::Result<Value> {
        Ok(json!({KEY: serde_json::to_string(self)?}))
    }
}
