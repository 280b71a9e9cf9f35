//! Second factors: that a user has them, never a secret or a key.

use crate::{FactorId, UserId, registry::payload};
use serde::{Deserialize, Serialize};

/// What a second factor is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum FactorKind {
    /// An authenticator app, which shows one-time codes.
    Code,
    /// A passkey or a security key.
    Passkey,
    /// A set of recovery codes. It exists only beside another factor.
    RecoveryCodes,
}

impl FactorKind {
    /// Returns the text that events have.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Code => "code",
            Self::Passkey => "passkey",
            Self::RecoveryCodes => "recovery_codes",
        }
    }
}

payload! {
    /// A user added a second factor to their account.
    FactorAdded {
        /// The factor.
        factor: FactorId,
        /// The user.
        user: UserId,
        /// What it is.
        kind: FactorKind,
        /// The other users who could sign in as the user at the time, and so may have added it.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        creators: Vec<UserId>,
    }
}

payload! {
    /// A second factor was removed.
    FactorRemoved {
        /// The factor.
        factor: FactorId,
        /// Its user.
        user: UserId,
    }
}
