//! What the subject of an ended or revoked item still has.

use charter_events::AccessSource;
use serde::{Deserialize, Serialize};

/// Access that is not known to be gone.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemainingAccess {
    /// The first sources of the access. Without any, it is not known whether the access remains.
    pub sources: Vec<AccessSource>,
    /// For the item of a group: how many of its members keep some of the access. `None` if they were not all checked.
    pub members: Option<u32>,
}
