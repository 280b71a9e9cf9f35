//! Events: ids, value types, and the registry of event types with their versions and upcasting.
//!
//! Owns every serialised format that has to stay readable for ever. Must not know how events are made, where
//! they are stored, or what they change: no async, no I/O, no clock, no randomness.

#![warn(missing_docs)]

pub mod access;
pub mod areas;
mod core_permission;
pub mod envelope;
mod home_slugs;
pub mod identity;
pub mod ids;
pub mod json;
pub mod key;
pub mod names;
mod position;
pub mod reference;
pub mod registry;
#[doc(hidden)]
pub mod shell;
mod text;
pub mod time;
pub mod unicode;
pub mod users;
pub mod written_time;

pub use access::{Affects, ChildTypes, Content, Effect, Reach, RoleScope, Scope, Subject};
// The registry names what it exports, so a new area changes no other file.
pub use areas::*;
pub use core_permission::{CorePermission, GrantableOn};
pub use envelope::{CommandMeta, EventMeta, Head, StoredEvent};
pub use home_slugs::{QualifiedSlug, SlugInHome};
pub use identity::{Identity, InvalidIssuer, InvalidSubject, IssuedSubject, Issuer};
pub use ids::{
    AccessRequestId, AccessReviewId, AgentId, CeilingId, CommandId, EligibilityId, EscalationId, EventId,
    FactorId, GrantId, GroupId, JobId, LogId, ObjectId, RoleId, SessionId, TokenId, UserId,
};
pub use json::EventJson;
pub use key::{Pattern, PatternKind, PermissionKey};
pub use names::{ActionAlias, DisplayName, ExternalId, InvalidName, Namespace, ObjectType, Slug};
pub use position::{Hash, Offset};
pub use reference::{ObjectReference, SubjectReference};
pub use registry::{DecodeError, EventType};
pub use time::{Timestamp, duration_text};
pub use users::{Actor, NameTag, Profile, ProfileField, Sealed, SealedProfile, UserKind, Via};
