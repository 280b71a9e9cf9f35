//! What the log knows of apps. No decision depends on it.

use charter_events::{Offset, Timestamp, UserId};
use serde::{Deserialize, Serialize};

/// The deploys of one app. They outlast its object, because its bucket and its nodes do.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppDeploys {
    /// The last recorded switch.
    pub last: Option<LastSwitch>,
    /// The offsets of the newest switches, the oldest first.
    pub switches: Vec<Offset>,
    /// The deploys that began and that no switch has overtaken, the oldest first. They may have failed.
    pub started: Vec<StartedDeploy>,
}

/// The last recorded switch of an app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastSwitch {
    /// The version that it made current.
    pub version: String,
    /// Its number.
    pub sequence: u64,
    /// When it was recorded.
    pub recorded_at: Timestamp,
}

/// A deploy or a rollback that was permitted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartedDeploy {
    /// The offset of its event.
    pub offset: Offset,
    /// The version to switch to.
    pub version: String,
    /// The version to switch from.
    pub previous: Option<String>,
    /// The number that the switch is to have.
    pub sequence: u64,
    /// Whether it is a rollback.
    pub rollback: bool,
    /// The user who began it.
    pub requested_by: UserId,
}

impl AppDeploys {
    /// Returns the sequence of the last recorded switch, or 0.
    pub fn sequence(&self) -> u64 {
        self.last.as_ref().map_or(0, |last| last.sequence)
    }

    /// Returns the deploys that would explain a switch, the newest first.
    pub fn started_for(&self, version: &str, sequence: u64) -> impl Iterator<Item = &StartedDeploy> {
        self.started.iter().rev().filter(move |it| it.version == version && it.sequence == sequence)
    }
}
