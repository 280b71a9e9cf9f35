//! What the connector reports in a ConfigMap that every user of the cluster can read. The plug-in learns from it
//! whether access has begun or ended, because its user may not read bindings.

use crate::{cluster::Cluster, names::STATUS_MAP};
use anyhow::Context;
use kube::api::{Patch, PatchParams};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use uuid::Uuid;

const KEY: &str = "status.json";

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Status {
    /// It differs with every report, which shows without any clock that the connector runs.
    pub(crate) report: Uuid,
    /// Why Charter could not be asked.
    pub(crate) charter_error: Option<String>,
    /// Whether bindings of kube-escalate are left, which most users may not list.
    pub(crate) has_taken_over: bool,
    pub(crate) escalations: BTreeMap<Uuid, State>,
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

    pub(crate) async fn read(cluster: &Cluster) -> anyhow::Result<Self> {
        let map = cluster.config_maps().get(STATUS_MAP).await.context("can't read the connector's status")?;
        let text = map.data.unwrap_or_default().remove(KEY);
        text.map_or_else(|| Ok(Self::default()), |text| Ok(serde_json::from_str(&text)?))
    }

    pub(crate) async fn write(self, cluster: &Cluster) -> anyhow::Result<()> {
        let text = serde_json::to_string(&Self { report: Uuid::new_v4(), ..self })?;
        let patch = Patch::Merge(serde_json::json!({"data": {KEY: text}}));
        cluster.config_maps().patch(STATUS_MAP, &PatchParams::default(), &patch).await?;
        Ok(())
    }
}
