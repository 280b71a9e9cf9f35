//! Escalations in a snapshot. They hold payloads of events, whose tagged enums only a format like JSON can read.

use crate::{
    Escalation,
    state::escalations::{Escalations, Links},
};
use charter_events::{Eligibility, Offset};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Serialize, Deserialize)]
struct Record {
    eligibilities: Vec<Arc<Eligibility>>,
    all: Vec<Arc<Escalation>>,
    derived: Vec<(Uuid, Uuid)>,
    link_makers: Vec<(Uuid, Uuid)>,
    password_makers: Vec<(Uuid, Uuid)>,
    unnotified: Option<(Offset, Offset)>,
}

impl Serialize for Escalations {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let record = Record {
            eligibilities: self.eligibilities.values().cloned().collect(),
            all: self.all.values().cloned().collect(),
            derived: self.derived.0.iter().copied().collect(),
            link_makers: self.link_makers.0.iter().copied().collect(),
            password_makers: self.password_makers.0.iter().copied().collect(),
            unnotified: self.unnotified,
        };
        serializer.serialize_str(&serde_json::to_string(&record).map_err(ser::Error::custom)?)
    }
}

impl<'de> Deserialize<'de> for Escalations {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let record: Record =
            serde_json::from_str(&String::deserialize(deserializer)?).map_err(de::Error::custom)?;
        let mut state = Self {
            derived: Links(record.derived.into()),
            link_makers: Links(record.link_makers.into()),
            password_makers: Links(record.password_makers.into()),
            unnotified: record.unnotified,
            ..Self::default()
        };
        record.eligibilities.into_iter().for_each(|eligibility| state.put_eligibility(eligibility));
        record.all.into_iter().for_each(|escalation| state.put(escalation));
        Ok(state)
    }
}
