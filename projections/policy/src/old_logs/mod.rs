//! Reads the logs of releases up to 0.6.0, which recorded some facts only as a *sign* in another event. This module
//! turns each sign into the event that is written for it today. `docs/reference/events.md` lists the signs.
//!
//! Signs count only before the event `installation.format_changed`, so nothing that a user types later can pose as one.
//! Every function takes the policy just before the event. The sign in old reviews is read beside the review, in
//! `features/access_reviews/review/old_check.rs`.

mod accounts;
mod reasons;

pub(crate) use accounts::note_traces;
pub use accounts::{UsedLink, fact_about_account, facts_about_profiles, link_of_own_password};
pub use reasons::authors_words;
pub(crate) use reasons::purpose_in_reason;

use crate::Policy;
use charter_events::{Area, Event, ObjectId, UserId};

impl Policy {
    /// Whether the next event is read in the format of old logs.
    #[doc(hidden)]
    pub fn has_old_format(&self) -> bool {
        self.log.format_changed_at.is_none()
    }
}

/// Returns the home that an event may make a customer, or may end as a customer, without an event that says so.
pub(crate) fn home_of_unrecorded_customer(before: &Policy, event: &Event) -> Option<ObjectId> {
    before.has_old_format().then(|| before.home_whose_parts_change(event))?
}

/// Whether a command has to wait until the format has changed. That is so if one of its events exists only in the new
/// format, or if the old format would read a sign into the command.
pub fn needs_new_format(
    before: &Policy,
    actor: Option<UserId>,
    reason: Option<&str>,
    events: &[Event],
) -> bool {
    if !before.has_old_format() || events.is_empty() {
        return false;
    }
    reason.and_then(reasons::parse).is_some()
        || events
            .iter()
            .any(|event| is_of_new_format(event) || accounts::may_be_misread(before, actor, event))
}

/// Release 0.6.0 can decode some events of the area `history`, but goes only by the reason.
const fn is_of_new_format(event: &Event) -> bool {
    matches!(event.area(), Area::History(_))
        || matches!(
            event,
            Event::UserSuspendedAgain(_)
                | Event::UserOffboarded(_)
                | Event::UserHandedOver(_)
                | Event::KeeperDistrusted(_)
                | Event::CredentialLinkMade(_)
                | Event::CredentialLinkUsed(_)
                | Event::AccessReviewChecked(_)
                | Event::GroupCreated(_)
                | Event::GroupBuiltInCreated(_)
        )
}
