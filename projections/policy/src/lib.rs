//! The policy: the state of an installation that results from its events, and the queries on it.
//!
//! [`Policy`] is the only state: the writer decides commands against it, every reader answers from it, and a replay
//! folds it up to any offset. It is persistent (copy on write): a clone is cheap and never sees later events. Inside,
//! every user, group, role, object, key, object type and grant has a dense index, which is never reused. A query looks
//! up each id once.
//!
//! Pure and synchronous. Must not know where events come from, how commands are decided, or how results are sent.

#![warn(missing_docs)]

mod access_control;
mod administrators;
mod allowed_objects;
mod ancestry;
mod applicability;
mod caller;
mod check;
mod clock_corrections;
mod credential_makers;
mod diff;
mod digest;
mod entries;
mod error;
mod evaluator;
mod fold;
mod held_permissions;
mod index;
mod intern;
mod persistent_set;
mod persistent_vec;
mod policy;
mod queries;
mod query_types;
mod snapshot;
mod state;
mod subject_filter;
mod summary;
mod views;
mod who_can;

pub use access_control::{AccessControl, AccessError, At};
pub use caller::Caller;
pub use clock_corrections::ClockCorrection;
pub use credential_makers::{AccountCredential, CredentialMadeByOther, CredentialMaker, MakerLimit};
pub use diff::{Diff, DiffBound, DiffBounds, DiffChange, DiffFilter, DiffRow, DiffScope};
pub use error::{FoldError, SnapshotError};
pub use policy::Policy;
pub use queries::escalations::{escalation_grant, potential_grants};
pub use query_types::{
    AllowedObjects, AllowedUser, Decision, DecisionReason, EffectiveEntry, EffectiveState, MISSING_ITEMS_MAX,
    MissingPermissions, Page, Position, RequiredDuration, SubjectKind, Verdict, WhoCan,
};
pub use state::agents::{Agent, AgentCredential, CertificateFault, Job, JobState, SupersededCertificate};
pub use state::apps::{AppDeploys, LastSwitch, StartedDeploy};
pub use state::escalations::{Escalation, EscalationNote, EscalationState};
pub use state::modules::{InstalledModule, ModuleConnection, UninstallStage};
pub use summary::{
    Cause, CauseKind, Completeness, ExceptionView, Extent, GroupOfLine, LineKind, LineView, PlaceView,
    Summary, SummaryOptions, Totals,
};
pub use views::{
    ContentView, GrantView, GroupView, ObjectTypeView, ObjectView, PermissionView, RoleView, TokenView,
    UserStatus, UserView,
};

/// The former name of [`DecisionReason`].
#[deprecated(note = "renamed to `DecisionReason`")]
pub type Because = DecisionReason;

/// The former name of [`AllowedUser`].
#[deprecated(note = "renamed to `AllowedUser`")]
pub type Holder = AllowedUser;

/// The version of the code that folds events: the package version, and a hash of its sources. Another build may fold
/// differently, so its snapshots are not read.
pub const CODE_VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "+", env!("CHARTER_FOLD"));
