//! Access requests: a user asks for a grant on an object, and a user who may issue that grant answers.

use crate::{AccessRequestId, Content, GrantId, ObjectId, Timestamp, UserId, registry::payload};
use serde::{Deserialize, Serialize};

payload! {
    /// A user asked for access to an object. It gives them nothing.
    AccessRequestOpened {
        /// The id.
        request: AccessRequestId,
        /// The requester.
        user: UserId,
        /// The object as the requester named it: `TYPE:NAME`.
        reference: String,
        /// The object that had this name; null if there was none.
        object: Option<ObjectId>,
        /// Whether the requester could not see the object, or there was none. They are not told which.
        is_hidden: bool,
        /// The role or the permissions.
        content: Content,
        /// How long the grant is to last; null for no end.
        seconds: Option<u32>,
        /// Why the requester needs it.
        reason: String,
        /// From this time on it can't be granted.
        lapses_at: Timestamp,
        /// The service of the integration that sent it for the user; null if the user sent it.
        integration: Option<UserId>,
    }
}

payload! {
    /// A request was answered with a grant. The same command issues it, unless it existed.
    AccessRequestGranted {
        /// The request.
        request: AccessRequestId,
        /// The grant.
        grant: GrantId,
        /// The user who answered.
        by: UserId,
        /// What they wrote to the requester; it may be empty.
        reason: String,
    }
}

payload! {
    /// A request was declined. If its object is hidden, the requester is not told, and it lapses later.
    AccessRequestDeclined {
        /// The request.
        request: AccessRequestId,
        /// The user who answered.
        by: UserId,
        /// Why.
        reason: String,
    }
}

payload! {
    /// The requester withdrew a request.
    AccessRequestWithdrawn {
        /// The request.
        request: AccessRequestId,
    }
}

/// Why a request lapsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum LapseCause {
    /// It was not granted in time.
    Time,
    /// Its role got more permissions than were asked for.
    RoleGrew,
    /// Its role was deleted.
    RoleDeleted,
    /// Its object was deleted.
    ObjectDeleted,
    /// Its requester was suspended or deleted.
    RequesterInactive,
    /// It was opened at a time that a correction of the clock took back.
    ClockCorrected,
}

impl LapseCause {
    /// Returns the text that JSON has for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Time => "time",
            Self::RoleGrew => "role_grew",
            Self::RoleDeleted => "role_deleted",
            Self::ObjectDeleted => "object_deleted",
            Self::RequesterInactive => "requester_inactive",
            Self::ClockCorrected => "clock_corrected",
        }
    }

    /// Returns the cause as a part of a sentence.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Time => "it was not granted in time",
            Self::RoleGrew => "the role got more permissions than were asked for",
            Self::RoleDeleted => "the role was deleted",
            Self::ObjectDeleted => "the object was deleted",
            Self::RequesterInactive => "the requester was suspended or deleted",
            Self::ClockCorrected => "the clock was corrected",
        }
    }
}

payload! {
    /// A request can no longer be granted.
    AccessRequestLapsed {
        /// The request.
        request: AccessRequestId,
        /// Why.
        cause: LapseCause,
    }
}

impl super::AccessRequestEvent<'_> {
    /// Returns the request that the event is about.
    pub const fn request(self) -> AccessRequestId {
        match self {
            Self::Opened(e) => e.request,
            Self::Granted(e) => e.request,
            Self::Declined(e) => e.request,
            Self::Withdrawn(e) => e.request,
            Self::Lapsed(e) => e.request,
        }
    }
}
