//! The reasons why a command can't be undone, for each of its events.

use charter_events::Offset;
use charter_policy::features::UndoAdvice;

/// The largest number of reasons that are listed.
pub const REASONS_LISTED_MAX: usize = 20;

/// The reason why one event can't be undone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, thiserror::Error)]
pub enum NotUndoableReason {
    /// The event created the installation, its built-in roles or the core catalog.
    #[error("it is part of the first setup")]
    Beginning,
    /// The document of a namespace determines its catalog.
    #[error("a catalog can't be undone: apply the earlier catalog file again")]
    Catalog,
    /// The event belongs to a feature, such as modules, agents or deploys.
    #[error("{}", .0.text)]
    Feature(UndoAdvice),
    /// The event concerns an escalation or an eligibility.
    #[error("escalations and eligibilities are not undone: request, revoke, give or withdraw them")]
    Escalation,
    /// The event deleted a group or role that an integration had created.
    #[error("an application's own group or role can't be restored: the application has to create it again")]
    Integration,
    /// The event deleted an object.
    #[error("a deleted object can't be restored: create a new one")]
    Deleted,
    /// The event erased a user.
    #[error("a deleted account can't be restored")]
    Erased,
    /// The event set or removed a password, or revoked a token.
    #[error("an old password or token can't be restored: set or issue a new one")]
    Secret,
    /// The event handed an account over.
    #[error("a handover can't be undone: set the address or the identity again")]
    Handover,
    /// The event ended sessions.
    #[error("an ended session can't be restored: sign in again")]
    Session,
    /// The event created or activated an account.
    #[error("creating an account can't be undone: suspend or delete the user instead")]
    Account,
    /// The event records an expiry or an operator's action.
    #[error("it only records what happened, and changed no access")]
    Record,
    /// The expiry of the grant or the time of the deletion has passed.
    #[error("its end has passed in the meantime")]
    Passed,
    /// The object was imported without an owner.
    #[error("the object had no owner before, and an owner can't be removed")]
    NoOwner,
    /// A later command changed the same value.
    #[error("it has been changed again since")]
    Superseded,
    /// A later offboarding would have ended the allow or the membership too.
    #[error("its user has been offboarded since")]
    Offboarded,
    /// The created resource is in use.
    #[error("what it created is in use by now: delete that directly")]
    InUse,
    /// The target no longer exists.
    #[error("what it changed no longer exists")]
    Gone,
    /// Another resource uses the slug.
    #[error("its slug is in use again")]
    SlugTaken,
    /// The earlier value is already restored.
    #[error("it has already been undone")]
    Already,
}

impl NotUndoableReason {
    /// Returns the stable code for clients.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Beginning => "beginning",
            Self::Catalog => "catalog",
            Self::Feature(advice) => advice.code,
            Self::Escalation => "escalation",
            Self::Integration => "integration",
            Self::Deleted => "deleted",
            Self::Erased => "erased",
            Self::Secret | Self::Handover => "secret",
            Self::Session => "session",
            Self::Account => "account",
            Self::Record => "record",
            Self::Passed => "passed",
            Self::NoOwner => "no_owner",
            Self::Superseded | Self::Offboarded => "superseded",
            Self::InUse => "in_use",
            Self::Gone => "gone",
            Self::SlugTaken => "slug_taken",
            Self::Already => "already",
        }
    }
}

/// An event that can't be undone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UndoBlocker {
    /// The offset of the event.
    pub offset: Offset,
    /// The type of the event.
    pub type_name: &'static str,
    /// The reason why it can't be undone.
    pub reason: NotUndoableReason,
}

/// A command can't be undone, because one of its events can't be undone or nothing is left to undo.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.text())]
pub struct NotUndoable {
    /// The blocking events in order, at most [`REASONS_LISTED_MAX`]. Never empty.
    pub reasons: Vec<UndoBlocker>,
    /// How many further events are not listed.
    pub more: usize,
}

impl NotUndoable {
    /// Combines all reasons. Returns `None` if there are none.
    pub(super) fn of(mut reasons: Vec<UndoBlocker>) -> Option<Self> {
        reasons.sort_by_key(|reason| reason.offset);
        let more = reasons.len().saturating_sub(REASONS_LISTED_MAX);
        reasons.truncate(REASONS_LISTED_MAX);
        (!reasons.is_empty()).then_some(Self { reasons, more })
    }

    /// Describes the first reason and the number of others.
    fn text(&self) -> String {
        let Some(first) = self.reasons.first() else { return "there is nothing to undo".to_owned() };
        let text = format!("`{}` at offset {}: {}", first.type_name, first.offset, first.reason);
        match self.reasons.len().saturating_add(self.more).saturating_sub(1) {
            0 => text,
            others => format!("{text}; and {others} more"),
        }
    }
}
