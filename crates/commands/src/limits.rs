//! The limits of a command, each with its unit in the name. A command that exceeds one is refused with
//! `limit_exceeded`.

use crate::ProofDemand;
use charter_events::Timestamp;
use std::collections::BTreeSet;

pub(crate) const MINUTE_MICROS: i64 = 60 * 1_000_000;
pub(crate) const DAY_MICROS: i64 = 24 * 60 * MINUTE_MICROS;

/// Limits on the content of a command and on the state that it creates. The defaults are the documented values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// The depth of nested folders, including the object at the bottom. An object at the top has depth 1.
    pub folder_depth_levels: usize,
    /// Keys and wildcards in one role.
    pub role_content_items: usize,
    /// Literal keys in one grant.
    pub inline_keys: usize,
    /// Members of one group.
    pub group_members: usize,
    /// Grants of one subject at one scope.
    pub subject_scope_grants: usize,
    /// Grants on one object or folder.
    pub object_grants: usize,
    /// Events of one command. A command with more is refused with `too_many_consequences`.
    pub command_events: usize,
    /// Bytes of one event's payload.
    pub payload_bytes: usize,
    /// Permissions in one namespace's document.
    pub namespace_permissions: usize,
    /// Object types in one namespace's document.
    pub namespace_object_types: usize,
    /// Object types of one permission.
    pub permission_object_types: usize,
    /// Action aliases of one object type.
    pub type_aliases: usize,
    /// API tokens of one user.
    pub user_tokens: usize,
    /// Patterns in the permissions of one token.
    pub token_permission_items: usize,
    /// The longest life of a new token. Without it a token needs no end.
    pub token_seconds: Option<u32>,
    /// The minimum period between scheduling a deletion and erasing the user, in microseconds. It does not apply to
    /// permanent administrators.
    pub deletion_grace_micros_min: i64,
    /// Expired grants that one command records.
    pub expired_grants: usize,
    /// Events after which one command of an uninstallation deletes no further object.
    pub uninstall_step_events: usize,
    /// The longest escalation, whatever its eligibility says.
    pub escalation_seconds: u32,
    /// The access requests of one user in 24 hours. With 0 there are none.
    pub access_requests_a_day: usize,
    /// Whether an access request is refused without a reason.
    pub access_requests_need_reason: bool,
    /// The steps for which the operator demands a fresh proof.
    pub proof_demands: BTreeSet<ProofDemand>,
}

impl Limits {
    /// Returns the latest end of a token that is issued now, if there is one.
    pub fn latest_token_end(&self, now: Timestamp) -> Option<Timestamp> {
        self.token_seconds.map(|seconds| now.plus_seconds(seconds))
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            folder_depth_levels: 256,
            role_content_items: 1_000,
            inline_keys: 100,
            group_members: 100_000,
            subject_scope_grants: 100,
            object_grants: 100_000,
            command_events: 1_000_000,
            payload_bytes: charter_events::registry::PAYLOAD_BYTES_MAX,
            namespace_permissions: 10_000,
            namespace_object_types: 1_000,
            permission_object_types: 100,
            type_aliases: 100,
            user_tokens: 100,
            token_permission_items: 100,
            token_seconds: None,
            deletion_grace_micros_min: 24 * 60 * 60 * 1_000_000,
            expired_grants: 10_000,
            uninstall_step_events: 2_000,
            escalation_seconds: 86_400,
            access_requests_a_day: 20,
            access_requests_need_reason: false,
            proof_demands: BTreeSet::new(),
        }
    }
}
