//! The times of a scenario: RFC 3339, or with an offset such as `+0100`, which `date` and many libraries write.

use charter_events::Timestamp;
use serde::{
    Deserialize, Deserializer,
    de::{Error, Visitor},
};

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Timestamp>, D::Error> {
    Ok(Option::<WrittenTime>::deserialize(deserializer)?.map(|time| time.0))
}

struct WrittenTime(Timestamp);

impl<'de> Deserialize<'de> for WrittenTime {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Only the error of a visitor gets the line of the value.
        deserializer.deserialize_str(TimeVisitor).map(Self)
    }
}

struct TimeVisitor;

impl Visitor<'_> for TimeVisitor {
    type Value = Timestamp;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("a time such as 2027-03-15T12:00:00Z")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Timestamp, E> {
        let with_colon = || {
            let (before, minutes) = text.split_at_checked(text.len().checked_sub(2)?)?;
            format!("{before}:{minutes}").parse().ok()
        };
        text.parse().or_else(|error| with_colon().ok_or_else(|| E::custom(error)))
    }
}
