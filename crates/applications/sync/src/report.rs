//! What comparisons have found and done.

use crate::error::Error;
use charter_client::types::ItemOutcome;
use serde::Serialize;
use serde_json::value::RawValue;
use std::fmt;

/// What a repair does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    Created,
    Changed,
    Removed,
}

impl Outcome {
    pub(crate) const fn of(reported: ItemOutcome) -> Result<Self, Error> {
        match reported {
            ItemOutcome::Created => Ok(Self::Created),
            ItemOutcome::Changed => Ok(Self::Changed),
            ItemOutcome::Removed => Ok(Self::Removed),
            ItemOutcome::Unchanged | ItemOutcome::Repeated => Err(Error::Response("outcome")),
        }
    }
}

/// Something that Charter has otherwise than the tables.
#[derive(Debug, Clone, Serialize)]
pub struct Difference {
    pub outcome: Outcome,
    /// The thing in words, such as `object doc:7`.
    pub description: String,
    /// The members of the item that differ.
    pub changed: Vec<String>,
    /// The item of `POST /changes` that repairs the difference.
    pub change: Box<RawValue>,
}

/// An invalid row, or a difference that could not be repaired.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Fault {
    /// The query that has the row. It is absent for something that only Charter has.
    pub query: Option<String>,
    /// The thing in words. It has ids, and no display name.
    pub description: String,
    /// The code of the server's refusal, `invalid_row`, `not_compared` or `name_replaced`.
    pub code: String,
    pub detail: String,
}

/// The code of a fault that has only cost a user or an object its name.
pub(crate) const NAME_REPLACED: &str = "name_replaced";

impl Fault {
    /// Whether Charter may answer otherwise than the tables say.
    pub fn concerns_access(&self) -> bool {
        self.code != NAME_REPLACED
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(query) = &self.query {
            write!(f, "in the query `{query}`, ")?;
        }
        write!(f, "{}: {} ({})", self.description, self.detail, self.code)
    }
}

/// The result of comparisons.
#[derive(Debug, Default, Serialize)]
pub struct Report {
    pub created: u64,
    pub changed: u64,
    pub removed: u64,
    /// Only a preview lists the differences.
    #[serde(skip)]
    pub differences: Vec<Difference>,
    pub faults: Vec<Fault>,
    /// How many returned users and customers await a confirmation.
    pub unconfirmed: u64,
    /// Whether a preview has read a database that a run would refuse.
    #[serde(skip)]
    pub is_other_database: bool,
}

/// Tells an operator that returned users and customers lack some of their access.
pub fn unconfirmed_notice(count: u64) -> String {
    format!(
        "some access of returned ids is withheld until `charter application confirm` confirms them: {count} wait"
    )
}

impl Report {
    pub(crate) const fn count(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::Created => self.created += 1,
            Outcome::Changed => self.changed += 1,
            Outcome::Removed => self.removed += 1,
        }
    }

    pub(crate) const fn repairs(&self) -> u64 {
        self.created + self.changed + self.removed
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.created += other.created;
        self.changed += other.changed;
        self.removed += other.removed;
        self.differences.extend(other.differences);
        self.faults.extend(other.faults);
    }
}
