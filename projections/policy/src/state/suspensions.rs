//! Who has suspended or deleted an account, and whether its user has left.

use crate::containers::index::UserIx;
use charter_events::{Offset, Timestamp};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Suspension {
    /// The user who suspended the account, unless another caller has suspended it too.
    pub(crate) suspended_only_by: Option<UserIx>,
    /// The user who scheduled the deletion, unless another caller has suspended the account since.
    pub(crate) deleted_only_by: Option<UserIx>,
    /// When the deletion was last scheduled.
    pub(crate) deleted_at: Option<Timestamp>,
    /// The last event that suspended the account while it was already inactive. An offboarding counts too.
    pub(crate) repeated_at: Option<Offset>,
    /// The last event that completed an offboarding, unless the user has been active since.
    pub(crate) left_at: Option<Offset>,
    pub(crate) old_traces: AccountTraces,
}

/// The earlier events of a suspended or deleted account that decide what the end of its sessions means in
/// an old log.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct AccountTraces {
    /// The user who last ended the sessions.
    pub(crate) sessions_ended_by: Option<UserIx>,
    /// The last event that changed the password, the identity or the factors.
    pub(crate) way_in_changed: Option<Offset>,
}
