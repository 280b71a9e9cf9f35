//! Events: ids, value types, and the registry of event types with their versions and upcasting.
//!
//! Owns every serialised format that has to stay readable for ever. Must not know how events are made, where
//! they are stored, or what they change: no async, no I/O, no clock, no randomness.

#![warn(missing_docs)]

pub mod access;
pub mod areas;
pub mod envelope;
pub mod identity;
pub mod ids;
pub mod json;
pub mod key;
pub mod names;
pub mod registry;
mod text;
pub mod time;
pub mod unicode;
pub mod users;

pub use access::{Affects, ChildTypes, Content, Effect, Reach, RoleScope, Scope, Subject};
pub use areas::{
    agent::*, app::*, catalog::*, credential::*, escalation::*, grant::*, group::*, history::*,
    installation::*, module::*, object::*, operations::*, role::*, user::*,
};
pub use envelope::{CommandMeta, EventMeta, Hash, Head, Offset, StoredEvent};
pub use identity::{Identity, InvalidIssuer, InvalidSubject, IssuedSubject, Issuer};
pub use ids::*;
pub use json::EventJson;
pub use key::{Pattern, PatternKind, PermissionKey};
pub use names::{ActionAlias, DisplayName, ExternalId, InvalidName, Namespace, ObjectType, Slug};
pub use registry::{
    AgentEvent, AppEvent, Area, CatalogEvent, CredentialEvent, DecodeError, EVENT_TYPES, EscalationEvent,
    Event, EventType, GrantEvent, GroupEvent, HistoryEvent, InstallationEvent, ModuleEvent, ObjectEvent,
    OperationsEvent, RoleEvent, UserEvent,
};
pub use time::{Timestamp, duration_text};
pub use users::{Actor, NameTag, Profile, ProfileField, Sealed, SealedProfile, UserKind, Via};
