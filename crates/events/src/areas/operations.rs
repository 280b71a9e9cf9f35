//! Records of what operators do. None of them changes any permission.

use crate::{
    ids::UserId,
    names::Slug,
    position::{Hash, Offset},
    registry::payload,
    time::Timestamp,
};
use serde::{Deserialize, Serialize};

payload! {
    /// A projection was rebuilt from the first event, compared with the active generation, and activated.
    ProjectionRebuilt {
        /// The projection.
        projection: Slug,
        /// The version of its tables.
        version: u32,
        /// The generation that was activated.
        generation: u32,
        /// The last event that it contained when it was compared.
        up_to: Offset,
        /// The digest of its rows at that event, independent of their order.
        digest: Hash,
        /// Whether its rows differed from the active generation's, and the request accepted that.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        differed: bool,
        /// The user who requested it. Absent: the version of the tables had changed.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        asked_by: Option<UserId>,
    }
}

payload! {
    /// A projection skips an event that it can't process. The command's reason says why.
    ProjectionSkipped {
        /// The projection.
        projection: Slug,
        /// The skipped event.
        skipped: Offset,
    }
}

payload! {
    /// A backup was taken.
    BackupTaken {
        /// The last event in the backup.
        head: Offset,
        /// That event's hash.
        hash: Hash,
        /// SHA-256 of the file.
        digest: Hash,
        /// The user who requested it. Absent: it was requested on the host.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        asked_by: Option<UserId>,
    }
}

payload! {
    /// A backup was restored into an empty store, with the later events that a hash has proved.
    BackupRestored {
        /// The last event that was restored.
        head: Offset,
        /// That event's hash.
        hash: Hash,
        /// SHA-256 of the backup file.
        digest: Hash,
        /// Whether the restore took over the whole log of the old store. Otherwise later events may be lost.
        complete: bool,
    }
}

payload! {
    /// The time of decisions was ahead because a clock had been wrong, and an operator set it back. This is the only
    /// event that may be recorded at an earlier time than the one before it.
    ClockCorrected {
        /// The time of decisions until now. What had ended by then stays ended.
        from: Timestamp,
        /// The time of decisions from now on, at which this event is recorded.
        to: Timestamp,
    }
}

impl ClockCorrected {
    /// The event's type, for readers that don't decode events.
    pub const TYPE: &str = "operations.clock_corrected";
}

/// What a key of the installation is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum KeyPurpose {
    /// It signs the certificates by which nodes and servers recognise each other.
    AgentAuthority,
    /// It signs checkpoints of the log.
    LogSigning,
    /// Servers recognise each other by it.
    Servers,
    /// It signs or encrypts what clients carry: cursors, hints to ask for access, and the state of a sign-in.
    Clients,
}

impl KeyPurpose {
    /// All purposes.
    pub const ALL: [Self; 4] = [Self::AgentAuthority, Self::LogSigning, Self::Servers, Self::Clients];

    /// Returns the name that events and the API use.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::AgentAuthority => "agent_authority",
            Self::LogSigning => "log_signing",
            Self::Servers => "servers",
            Self::Clients => "clients",
        }
    }
}

payload! {
    /// A key of the installation was replaced by a new one.
    KeyRotated {
        /// Which key.
        key: KeyPurpose,
        /// How often it has been replaced, with this time.
        generation: u32,
        /// Earlier generations are accepted at most until just before this time. Absent: they end with this event.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        overlap_until: Option<Timestamp>,
        /// The public key that verifies checkpoints from this event on; only for `log_signing`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        verifier_key: Option<String>,
        /// The public key that it replaces. That one vouches only for the events before this one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        replaced_verifier_key: Option<String>,
    }
}

impl KeyRotated {
    /// The event's type, for readers that don't decode every event.
    pub const TYPE: &str = "operations.key_rotated";
}
