//! A period: the time in which one server counts equal decisions together, and what it knows to be missing.

use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use uuid::Uuid;

/// The low bits of an id number the rows of a period.
const ROW_MASK: u128 = 0xff_ffff;

/// The id of a period's first row. It begins with the time, so periods, blocks and rows sort by it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct PeriodId(Uuid);

impl PeriodId {
    pub(crate) fn new(from: Timestamp) -> Self {
        let millis = u64::try_from(from.as_micros() / 1_000).unwrap_or(0);
        let [_, _, _, _, _, _, random @ ..] = Uuid::new_v4().into_bytes();
        Self::of_row(uuid::Builder::from_unix_timestamp_millis(millis, &random).into_uuid())
    }

    pub(crate) const fn of_row(id: Uuid) -> Self {
        Self(Uuid::from_u128(id.as_u128() & !ROW_MASK))
    }

    pub(crate) const fn first_row(self) -> Uuid {
        self.0
    }

    pub(crate) const fn row(self, number: usize) -> Uuid {
        Uuid::from_u128(self.0.as_u128() | (number as u128 & ROW_MASK))
    }

    /// Returns an id that is above those of all its rows.
    pub(crate) const fn end(self) -> Uuid {
        self.row(usize::MAX)
    }
}

pub(crate) const fn row_number(id: Uuid) -> usize {
    (id.as_u128() & ROW_MASK) as usize
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Period {
    pub(crate) id: PeriodId,
    pub(crate) server: Uuid,
    pub(crate) state: PeriodState,
    pub(crate) from: Timestamp,
    /// All that the server decided until then is in the blocks, or counted as dropped.
    pub(crate) until: Timestamp,
    pub(crate) kept_days: u16,
    /// The size of its blocks.
    pub(crate) bytes: u64,
    pub(crate) dropped: Option<Dropped>,
    /// How many users were erased when its blocks were written.
    pub(crate) erasures: usize,
    /// The other servers that ran meanwhile. One that records nothing, or is killed, can't say so itself.
    pub(crate) peers: BTreeMap<Uuid, Sighting>,
}

impl Period {
    pub(crate) fn begin(server: Uuid, from: Timestamp, kept_days: u16) -> Self {
        Self {
            id: PeriodId::new(from),
            server,
            state: PeriodState::Open,
            from,
            until: from,
            kept_days,
            bytes: 0,
            dropped: None,
            erasures: 0,
            peers: BTreeMap::new(),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PeriodState {
    Open,
    /// The server's next period begins at its end.
    Continued,
    /// The server decided nothing afterwards.
    Stopped,
    /// A server started that records nothing.
    NotRecording,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Dropped {
    pub(crate) from: Timestamp,
    pub(crate) until: Timestamp,
    pub(crate) count: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Sighting {
    pub(crate) started_at: Timestamp,
    pub(crate) seen_at: Timestamp,
}
