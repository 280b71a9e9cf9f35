//! Escalations in a snapshot. They hold payloads of events, whose tagged enums only a format like JSON can read.

use super::escalation_record::{EscalationRecord, Terms};
use crate::state::escalations::{Escalations, Links};
use charter_events::{ClusterLinked, Eligibility, EligibilityId, Offset};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use std::{collections::BTreeMap, sync::Arc};
use uuid::Uuid;

#[derive(Serialize, Deserialize)]
struct Stored {
    /// A [`Record`] as JSON.
    record: String,
    escalations: Vec<EscalationRecord>,
}

#[derive(Serialize, Deserialize)]
struct Record {
    eligibilities: Vec<Arc<Eligibility>>,
    terms: Vec<Terms>,
    derived: Vec<(Uuid, Uuid)>,
    givers: Vec<(Uuid, Uuid)>,
    keepers_of_givers: Vec<(Uuid, Uuid)>,
    from_administrators: Vec<EligibilityId>,
    cluster_links: Vec<ClusterLinked>,
    unnotified: Option<(Offset, Offset)>,
}

impl Serialize for Escalations {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut terms = Vec::new();
        let mut positions = BTreeMap::new();
        let mut escalations = Vec::with_capacity(self.all.len());
        for escalation in self.all.values() {
            let own_terms = Terms::of(escalation);
            let text = serde_json::to_string(&own_terms).map_err(ser::Error::custom)?;
            let position = *positions.entry(text).or_insert(terms.len());
            if position == terms.len() {
                terms.push(own_terms);
            }
            escalations.push(EscalationRecord::of(escalation.as_ref().clone(), position));
        }
        let record = Record {
            eligibilities: self.eligibilities.values().cloned().collect(),
            terms,
            derived: self.derived.0.iter().copied().collect(),
            givers: self.givers.0.iter().copied().collect(),
            keepers_of_givers: self.keepers_of_givers.0.iter().copied().collect(),
            from_administrators: self.from_administrators.iter().copied().collect(),
            cluster_links: self.links().collect(),
            unnotified: self.unnotified,
        };
        let record = serde_json::to_string(&record).map_err(ser::Error::custom)?;
        Stored { record, escalations }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Escalations {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let stored = Stored::deserialize(deserializer)?;
        let record: Record = serde_json::from_str(&stored.record).map_err(de::Error::custom)?;
        let mut state =
            Self { derived: Links(record.derived.into()), unnotified: record.unnotified, ..Self::default() };
        record.eligibilities.into_iter().for_each(|eligibility| state.put_eligibility(eligibility));
        state.givers = Links(record.givers.into());
        state.keepers_of_givers = Links(record.keepers_of_givers.into());
        state.from_administrators = record.from_administrators.into();
        for escalation in stored.escalations {
            let Some(escalation) = escalation.into_escalation(&record.terms) else {
                return Err(de::Error::custom("the terms of an escalation are missing"));
            };
            state.put(Arc::new(escalation));
        }
        record.cluster_links.iter().for_each(|link| state.link(link));
        Ok(state)
    }
}
