//! One access request, and its state for those who answer it and for its requester.

use charter_events::{AccessRequestId, AccessRequestOpened, GrantId, LapseCause, Timestamp, UserId};
use serde::{Deserialize, Serialize};

/// A user's request for a grant on an object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessRequest {
    /// What was asked for.
    pub asked: AccessRequestOpened,
    /// When it was asked for.
    pub opened_at: Timestamp,
    /// The yes or the no.
    pub answer: Option<AccessRequestAnswer>,
    /// Its withdrawal or lapse. One with a hidden object has this after a no too.
    pub end: Option<AccessRequestEnd>,
}

/// The answer to an access request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessRequestAnswer {
    /// The user who answered.
    pub by: UserId,
    /// When they answered.
    pub at: Timestamp,
    /// What they wrote.
    pub reason: String,
    /// The grant of a yes.
    pub grant: Option<GrantId>,
}

/// The end of an access request without an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessRequestEnd {
    /// When it was recorded.
    pub at: Timestamp,
    /// Why it lapsed; `None` if it was withdrawn.
    pub lapse: Option<LapseCause>,
}

/// What has become of an access request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccessRequestState {
    /// It waits for an answer.
    Pending,
    /// The answer was a grant.
    Granted,
    /// The answer was no.
    Declined,
    /// Its requester withdrew it.
    Withdrawn,
    /// It can no longer be granted.
    Lapsed(LapseCause),
}

impl AccessRequestState {
    /// Returns the state as the API names it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Granted => "granted",
            Self::Declined => "declined",
            Self::Withdrawn => "withdrawn",
            Self::Lapsed(_) => "lapsed",
        }
    }
}

impl AccessRequest {
    /// Returns its id.
    pub const fn id(&self) -> AccessRequestId {
        self.asked.request
    }

    /// Returns the grant that answered it.
    pub fn grant(&self) -> Option<GrantId> {
        self.answer.as_ref()?.grant
    }

    /// Returns its state for all but its requester.
    pub fn state(&self, now: Timestamp) -> AccessRequestState {
        self.state_with(self.answer.as_ref(), now)
    }

    /// Returns its state as its requester knows it.
    pub fn state_for_requester(&self, now: Timestamp) -> AccessRequestState {
        self.state_with(self.answer_for_requester(), now)
    }

    /// Returns the answer, unless it is a no about a hidden object. Only an object that exists can get one.
    pub fn answer_for_requester(&self) -> Option<&AccessRequestAnswer> {
        self.answer.as_ref().filter(|answer| answer.grant.is_some() || !self.asked.is_hidden)
    }

    /// Whether no event has ended it for its requester. Its time may have passed.
    pub fn is_unfinished(&self) -> bool {
        self.end.is_none() && self.answer_for_requester().is_none()
    }

    fn state_with(&self, answer: Option<&AccessRequestAnswer>, now: Timestamp) -> AccessRequestState {
        match (answer, self.end) {
            (Some(answer), _) if answer.grant.is_some() => AccessRequestState::Granted,
            (Some(_), _) => AccessRequestState::Declined,
            (None, Some(end)) => end.lapse.map_or(AccessRequestState::Withdrawn, AccessRequestState::Lapsed),
            (None, None) if self.asked.lapses_at <= now => AccessRequestState::Lapsed(LapseCause::Time),
            (None, None) => AccessRequestState::Pending,
        }
    }
}
