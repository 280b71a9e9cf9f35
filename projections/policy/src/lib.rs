//! The policy: the state of an installation that results from its events, and the queries on it.
//!
//! [`Policy`] is the only state: the writer decides commands against it, every reader answers from it, and a replay
//! folds it up to any offset. It is persistent (copy on write): a clone is cheap and never sees later events. Inside,
//! every user, group, role, object, key, object type and grant has a dense index, which is never reused. A query looks
//! up each id once.
//!
//! Pure and synchronous. Must not know where events come from, how commands are decided, or how results are sent.

#![warn(missing_docs)]

mod caller;
pub mod changes;
mod containers;
mod diff;
mod digest;
mod error;
pub mod features;
mod fold;
mod list_filter;
mod lookups;
pub mod old_logs;
pub mod periods;
mod query_types;
mod questions;
mod recent_changes;
mod snapshot;
mod state;
mod summary;
mod views;
pub mod work;

pub use caller::Caller;
pub use diff::{Diff, DiffBounds, DiffRow, DiffScope};
pub use error::{FoldError, SnapshotError};
pub use features::{
    CUSTOMER_CEILING, CUSTOMER_MEMBERS,
    access_requests::{AccessRequest, AccessRequestAnswer, AccessRequestEnd, AccessRequestState},
    access_reviews::{AccessReview, RemainingAccess, ReviewAnswer, ReviewClose, ReviewFault, ReviewOutcome},
    agents::{Agent, AgentCredential, CertificateFault, Job, JobState, SupersededCertificate},
    apps::{AppDeploys, LastSwitch, StartedDeploy},
    factors::Factor,
    integrations::{Absence, DEFAULT_MAX_AGE_SECONDS, FOLDER_PERMISSIONS, Integration, SyncSettings},
    modules::{InstalledModule, ModuleConnection, UninstallStage},
};
pub use list_filter::{ContainerFilter, FILTER_IDS_MAX, FilterError, FilterQuery, FilterReader, ListFilter};
pub use lookups::{
    approvals::{Approval, RequestKind},
    built_in_groups::BuiltInGroup,
    escalations::{escalation_grant, potential_grants},
    integration_types::long_type_name,
    listed_objects::ListedObject,
    name_holders::{NameHolder, NoNameHolder, PastName},
    privileges::{PRIVILEGED_KEYS, Privilege, privileged_keys_in},
};
pub use query_types::{
    AllowedObjects, AllowedUser, Decision, DecisionReason, EffectiveEntry, EffectiveState, MISSING_ITEMS_MAX,
    MissingPermissions, Page, Position, RequiredDuration, SubjectKind, Verdict, WhoCan,
};
pub use questions::{
    access_control::{AccessControl, AccessError, At},
    access_map::{AccessMap, CellPart, MapRow},
    allowed_objects::AllowedPositions,
    prepared_check::PreparedCheck,
    staleness::{StaleData, Staleness, SyncProgress},
    unregistered::{DecisionInParent, ObjectInParent},
};
pub use recent_changes::{ChangesSince, RECENT_CHANGES_MAX, RecentChange};
pub use state::{
    ceilings::CeilingOrigin,
    clock_corrections::ClockCorrection,
    escalations::{DirectUse, Escalation, EscalationNote, EscalationState},
    log::Purpose,
    name_index::INDEXED_TEXT_BYTES_MIN,
    users::UserStatus,
};
pub use summary::{
    ApprovalChange, Cause, CauseKind, Completeness, DiffBound, DiffChange, DiffFilter, ExceptionView, Extent,
    GroupOfLine, LineKind, LineView, PlaceView, Summary, SummaryOptions, Totals,
};
pub use views::{
    ContentView, GrantView, GroupView, ObjectTypeView, ObjectView, PermissionView, RoleView, TokenView,
    UserView,
};

use charter_events::{DisplayName, Offset, Slug, Timestamp};
use features::Features;
use recent_changes::RecentChanges;
use state::{
    backups::Backups,
    catalog::Catalog,
    ceilings::Ceilings,
    credentials::Credentials,
    entries::Entries,
    escalations::Escalations,
    grants::Grants,
    objects::Objects,
    roles::Roles,
    users::{Groups, Users},
};
use std::{collections::BTreeSet, sync::Arc};

/// The state of an installation at one policy version.
///
/// A clone costs a few dozen reference counts and never sees later events.
#[derive(Debug, Clone, Default)]
pub struct Policy {
    version: Offset,
    recorded_at: Timestamp,
    installation: Option<DisplayName>,
    catalog: Catalog,
    roles: Roles,
    users: Users,
    groups: Groups,
    objects: Objects,
    grants: Grants,
    /// The entries of the global scope.
    global: Entries,
    /// The global entries that grant a role with a wildcard. There are few of them, and they are evaluated first.
    administrators: Entries,
    ceilings: Ceilings,
    credentials: Credentials,
    escalations: Escalations,
    features: Features,
    /// Events that an operator let a projection skip.
    skipped: Arc<BTreeSet<(Slug, Offset)>>,
    clock_corrections: Arc<Vec<ClockCorrection>>,
    backups: Arc<Backups>,
    log: Arc<state::log::Log>,
    recent_changes: RecentChanges,
    origins: state::origins::Origins,
    name_history: state::name_history::NameHistory,
}

impl Policy {
    /// Returns the state of an empty log.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the offset of the last event applied.
    pub const fn version(&self) -> Offset {
        self.version
    }

    /// Returns when the last event was recorded; [`Timestamp::MIN`] for an empty log.
    pub fn recorded_at(&self) -> Timestamp {
        if self.version == Offset::ZERO { Timestamp::MIN } else { self.recorded_at }
    }

    /// Whether an operator let a projection skip an event that it could not process.
    pub fn is_skipped(&self, projection: &str, offset: Offset) -> bool {
        self.skipped.iter().any(|(name, skipped)| name.as_str() == projection && *skipped == offset)
    }

    /// Returns the installation's display name; `None` before its first event.
    pub const fn installation(&self) -> Option<&DisplayName> {
        self.installation.as_ref()
    }
}

/// The version of the code that folds events: the package version, and a hash of its sources. Another build may fold
/// differently, so its snapshots are not read.
pub const CODE_VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "+", env!("CHARTER_FOLD"));
