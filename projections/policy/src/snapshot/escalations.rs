//! Escalations in a snapshot. They hold payloads of events, whose tagged enums only a format like JSON can read.

use crate::{
    Escalation,
    state::escalations::{Escalations, Links},
};
use charter_events::{ClusterLinked, Eligibility, Offset};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Serialize, Deserialize)]
struct Record {
    eligibilities: Vec<Arc<Eligibility>>,
    all: Vec<Arc<Escalation>>,
    derived: Vec<(Uuid, Uuid)>,
    givers: Vec<(Uuid, Uuid)>,
    keepers_of_givers: Vec<(Uuid, Uuid)>,
    cluster_links: Vec<ClusterLinked>,
    unnotified: Option<(Offset, Offset)>,
}

impl Serialize for Escalations {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let record = Record {
            eligibilities: self.eligibilities.values().cloned().collect(),
            all: self.all.values().cloned().collect(),
            derived: self.derived.0.iter().copied().collect(),
            givers: self.givers.0.iter().copied().collect(),
            keepers_of_givers: self.keepers_of_givers.0.iter().copied().collect(),
            cluster_links: self.links().collect(),
            unnotified: self.unnotified,
        };
        serializer.serialize_str(&serde_json::to_string(&record).map_err(ser::Error::custom)?)
    }
}

impl<'de> Deserialize<'de> for Escalations {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let record: Record =
            serde_json::from_str(&String::deserialize(deserializer)?).map_err(de::Error::custom)?;
        let mut state =
            Self { derived: Links(record.derived.into()), unnotified: record.unnotified, ..Self::default() };
        record.eligibilities.into_iter().for_each(|eligibility| state.put_eligibility(eligibility));
        state.givers = Links(record.givers.into());
        state.keepers_of_givers = Links(record.keepers_of_givers.into());
        record.all.into_iter().for_each(|escalation| state.put(escalation));
        record.cluster_links.iter().for_each(|link| state.link(link));
        Ok(state)
    }
}
