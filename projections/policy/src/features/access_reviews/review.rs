//! One access review. It follows from its own events alone, so its evidence is read with the same code.

pub(super) mod old_check;

use super::RemainingAccess;
use crate::features::feature::as_entries;
use charter_events::{
    AccessReviewAnswered, AccessReviewChecked, AccessReviewEvent, AccessReviewId, AccessReviewSettled,
    AccessReviewStarted, AccessReviewTermsSet, CeilingSet, EventMeta, GroupId, Offset, Pattern, ReviewItem,
    ReviewedMembership, RoleId, Timestamp, UserId,
};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A review, with its items and what has become of them.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccessReview {
    /// What it covers, and its rules.
    #[serde(with = "as_json")]
    pub started: AccessReviewStarted,
    /// When it was started.
    pub started_at: Timestamp,
    /// When its reviewers were last reminded.
    pub reminded_at: Option<Timestamp>,
    /// Its end.
    pub closed: Option<ReviewClose>,
    /// Its latest terms, unless they are the usual ones. The date in `started` follows them.
    #[serde(with = "as_json")]
    pub terms: Option<AccessReviewTermsSet>,
    /// The date that it was started with.
    pub first_due_at: Timestamp,
    /// Whether its close has checked the access behind its ended and revoked items. Earlier releases did not.
    pub is_access_checked: bool,
    #[serde(with = "as_json")]
    ceilings: Arc<Vec<CeilingSet>>,
    #[serde(with = "as_entries")]
    pub(super) remaining: OrdMap<u32, RemainingAccess>,
    /// How many events have recorded that check in the format of old logs.
    pub(crate) old_check_events: usize,
    /// What the roles contained that were changed or deleted while it was open.
    #[serde(with = "as_entries")]
    pub(super) earlier_roles: OrdMap<RoleId, Vec<Pattern>>,
    /// The memberships that ended while it was open. They are no part of its evidence.
    #[serde(with = "as_entries")]
    pub(super) departures: OrdMap<ReviewedMembership, Offset>,
    #[serde(with = "as_json")]
    items: Arc<Vec<ReviewItem>>,
    #[serde(with = "as_entries")]
    outcomes: OrdMap<u32, ReviewOutcome>,
    #[serde(with = "as_entries")]
    steps: OrdMap<u32, Offset>,
}

/// The end of a review.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewClose {
    /// When it was recorded.
    pub at: Timestamp,
    /// The administrator who closed it early.
    pub by: Option<UserId>,
}

/// A reviewer's answer to one or more items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewAnswer {
    /// The reviewer.
    pub by: UserId,
    /// When they answered.
    pub at: Timestamp,
    /// What they wrote.
    pub note: String,
}

/// What has become of an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReviewOutcome {
    /// A reviewer kept it.
    Kept(Arc<ReviewAnswer>),
    /// A reviewer revoked it.
    Revoked(Arc<ReviewAnswer>),
    /// It ended in another way before it had an answer.
    Ended,
    /// It had no answer and stayed, with the cause if the review would have revoked it.
    Unanswered(Option<String>),
    /// It had no answer at the date, and was revoked.
    RevokedUnanswered,
}

impl ReviewOutcome {
    /// Returns the outcome as the API names it.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Kept(_) => "kept",
            Self::Revoked(_) => "revoked",
            Self::Ended => "ended",
            Self::Unanswered(_) => "unanswered",
            Self::RevokedUnanswered => "revoked_unanswered",
        }
    }

    /// Whether the grant, eligibility or membership itself has ended.
    pub const fn is_end(&self) -> bool {
        matches!(self, Self::Revoked(_) | Self::Ended | Self::RevokedUnanswered)
    }

    /// Returns the answer, if a reviewer gave one.
    pub fn answer(&self) -> Option<&ReviewAnswer> {
        match self {
            Self::Kept(answer) | Self::Revoked(answer) => Some(answer),
            Self::Ended | Self::Unanswered(_) | Self::RevokedUnanswered => None,
        }
    }

    /// Returns why the item was not revoked although it had no answer.
    pub fn stayed_because(&self) -> Option<&str> {
        match self {
            Self::Unanswered(cause) => cause.as_deref(),
            Self::Kept(_) | Self::Revoked(_) | Self::Ended | Self::RevokedUnanswered => None,
        }
    }
}

/// Why an event is not the next one of a review.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ReviewFault {
    /// It has another id.
    #[error("it belongs to another review")]
    OtherReview,
    /// The review has ended.
    #[error("it follows the close of the review")]
    Closed,
    /// An event is missing or repeated.
    #[error("it is step {found} of the review, where step {expected} has to be")]
    WrongStep {
        /// The number of the next step.
        expected: u32,
        /// The number that the event has.
        found: u32,
    },
    /// An item is out of order, or was not listed.
    #[error("the review has no item {0} there")]
    WrongItem(u32),
    /// It closes a review whose items are not all listed, or have no outcome.
    #[error("it closes the review before each item has an outcome")]
    Incomplete,
}

impl AccessReview {
    /// Returns the review after its first event.
    pub fn new(started: AccessReviewStarted, meta: &EventMeta) -> Self {
        Self {
            terms: None,
            first_due_at: started.due_at,
            is_access_checked: false,
            remaining: OrdMap::new(),
            old_check_events: 0,
            earlier_roles: OrdMap::new(),
            departures: OrdMap::new(),
            started,
            started_at: meta.recorded_at,
            reminded_at: None,
            closed: None,
            items: Arc::default(),
            ceilings: Arc::default(),
            outcomes: OrdMap::new(),
            steps: OrdMap::unit(0, meta.offset),
        }
    }

    /// Applies its next event.
    ///
    /// # Errors
    /// [`ReviewFault`], if the event is not that.
    pub fn apply(&mut self, event: AccessReviewEvent<'_>, meta: &EventMeta) -> Result<(), ReviewFault> {
        let wrong_step = ReviewFault::WrongStep { expected: self.next_step(), found: event.step() };
        if event.review() != self.id() {
            return Err(ReviewFault::OtherReview);
        }
        if self.closed.is_some() {
            return Err(ReviewFault::Closed);
        }
        if event.step() != self.next_step() {
            return Err(wrong_step);
        }
        let at = meta.recorded_at;
        match event {
            AccessReviewEvent::Started(_) => return Err(wrong_step),
            AccessReviewEvent::ItemsListed(e) => self.list(&e.items)?,
            AccessReviewEvent::Answered(e) => self.answer(e, at)?,
            AccessReviewEvent::Reminded(_) => self.reminded_at = Some(at),
            AccessReviewEvent::TermsSet(e) => {
                self.started.due_at = e.due_at;
                self.terms = Some(e.clone());
            }
            AccessReviewEvent::Settled(e) => match old_check::check_in(self, e) {
                Some(check) => {
                    self.old_check_events += 1;
                    self.record_check(&check)?;
                }
                None => self.settle(e)?,
            },
            AccessReviewEvent::Checked(e) => self.record_check(e)?,
            AccessReviewEvent::CeilingsListed(e) => {
                Arc::make_mut(&mut self.ceilings).extend_from_slice(&e.ceilings)
            }
            AccessReviewEvent::Closed(e) => self.close(ReviewClose { at, by: e.by })?,
        }
        self.steps.insert(event.step(), meta.offset);
        Ok(())
    }

    fn list(&mut self, listed: &[ReviewItem]) -> Result<(), ReviewFault> {
        let items = Arc::make_mut(&mut self.items);
        for item in listed {
            if item.number as usize != items.len() + 1 || item.number > self.started.items {
                return Err(ReviewFault::WrongItem(item.number));
            }
            items.push(item.clone());
        }
        Ok(())
    }

    fn answer(&mut self, e: &AccessReviewAnswered, at: Timestamp) -> Result<(), ReviewFault> {
        let answer = Arc::new(ReviewAnswer { by: e.by, at, note: e.note.clone() });
        self.record(&e.kept, &ReviewOutcome::Kept(Arc::clone(&answer)))?;
        self.record(&e.revoked, &ReviewOutcome::Revoked(answer))
    }

    fn settle(&mut self, e: &AccessReviewSettled) -> Result<(), ReviewFault> {
        self.record(&e.ended, &ReviewOutcome::Ended)?;
        self.record(&e.revoked, &ReviewOutcome::RevokedUnanswered)?;
        e.unanswered
            .iter()
            .try_for_each(|it| self.record(&[it.item], &ReviewOutcome::Unanswered(it.cause.clone())))
    }

    fn record_check(&mut self, e: &AccessReviewChecked) -> Result<(), ReviewFault> {
        self.is_access_checked = true;
        let remaining = e
            .still_has
            .iter()
            .map(|it| (it.item, RemainingAccess { sources: it.sources.clone(), members: it.members }));
        for (number, access) in
            remaining.chain(e.role_grew.iter().map(|it| (*it, RemainingAccess::default())))
        {
            self.item(number).ok_or(ReviewFault::WrongItem(number))?;
            self.remaining.insert(number, access);
        }
        Ok(())
    }

    fn record(&mut self, numbers: &[u32], outcome: &ReviewOutcome) -> Result<(), ReviewFault> {
        for number in numbers {
            self.item(*number).ok_or(ReviewFault::WrongItem(*number))?;
            self.outcomes.insert(*number, outcome.clone());
        }
        Ok(())
    }

    fn close(&mut self, close: ReviewClose) -> Result<(), ReviewFault> {
        if !self.has_all_outcomes() {
            return Err(ReviewFault::Incomplete);
        }
        self.closed = Some(close);
        Ok(())
    }

    /// Returns its id.
    pub const fn id(&self) -> AccessReviewId {
        self.started.review
    }

    /// Whether it takes answers.
    pub fn is_open(&self, now: Timestamp) -> bool {
        self.closed.is_none() && now < self.started.due_at
    }

    /// Returns the ceilings that were in force in its scope when it was closed.
    pub fn ceilings(&self) -> &[CeilingSet] {
        &self.ceilings
    }

    /// Whether its date has passed, and it still has to be closed.
    pub fn is_due(&self, now: Timestamp) -> bool {
        self.closed.is_none() && self.started.due_at <= now
    }

    /// Returns its items, in the order of their numbers.
    pub fn items(&self) -> &[ReviewItem] {
        &self.items
    }

    /// Returns the item with a number.
    pub fn item(&self, number: u32) -> Option<&ReviewItem> {
        self.items.get(number.checked_sub(1)? as usize)
    }

    /// Returns what its events say has become of an item.
    pub fn outcome(&self, number: u32) -> Option<&ReviewOutcome> {
        self.outcomes.get(&number)
    }

    /// Whether every item has an outcome.
    pub fn has_all_outcomes(&self) -> bool {
        self.outcomes.len() == self.started.items as usize
    }

    /// Returns what the subject of an ended or revoked item still had at the close.
    pub fn remaining_access(&self, number: u32) -> Option<&RemainingAccess> {
        self.remaining.get(&number).filter(|_| !self.is_kept(number))
    }

    /// Whether the close found that the role of a kept item had gained permissions since the start.
    pub fn role_grew(&self, number: u32) -> bool {
        self.is_kept(number) && self.remaining.contains_key(&number)
    }

    /// Whether a reviewer has kept an item.
    pub fn is_kept(&self, number: u32) -> bool {
        matches!(self.outcome(number), Some(ReviewOutcome::Kept(_)))
    }

    /// Whether an earlier release checked the remaining access, and ignored the members of groups and edits of roles.
    pub fn are_members_unchecked(&self) -> bool {
        self.old_check_events > 0 && !old_check::has_covered_members(self)
    }

    /// Returns what a role contained at the start, if it has changed since. A role that was created later has its first
    /// content.
    pub(crate) fn earlier_content(&self, role: RoleId) -> Option<&[Pattern]> {
        self.earlier_roles.get(&role).map(Vec::as_slice)
    }

    /// Returns the users who have left a group while the review was open.
    pub(crate) fn former_members(&self, group: GroupId) -> impl Iterator<Item = UserId> {
        let first = ReviewedMembership { group, user: UserId::from_u128(0) };
        let ended = self.departures.range(first..).map(|(membership, _)| membership);
        ended.take_while(move |it| it.group == group).map(|it| it.user)
    }

    /// Whether a membership has ended while the review was open.
    pub fn has_seen_end_of(&self, membership: ReviewedMembership) -> bool {
        self.departures.contains_key(&membership)
    }

    /// Returns the items without an outcome. Their access may have ended meanwhile.
    pub fn unanswered(&self) -> impl Iterator<Item = &ReviewItem> {
        self.items.iter().filter(|item| !self.outcomes.contains_key(&item.number))
    }

    /// Returns the `step` of its next event.
    pub fn next_step(&self) -> u32 {
        self.steps.get_max().map_or(0, |(step, _)| step.saturating_add(1))
    }

    /// Returns the offsets of its events, in order.
    pub fn offsets(&self) -> impl Iterator<Item = Offset> {
        self.steps.values().copied()
    }
}

/// Subjects and scopes are tagged enums, which the format of snapshots can't read.
mod as_json {
    use serde::{Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned};

    pub(super) fn serialize<T: Serialize, S: Serializer>(
        value: &T,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serde_json::to_string(value).map_err(serde::ser::Error::custom)?.serialize(serializer)
    }

    pub(super) fn deserialize<'de, T: DeserializeOwned, D: Deserializer<'de>>(
        from: D,
    ) -> Result<T, D::Error> {
        serde_json::from_str(&String::deserialize(from)?).map_err(serde::de::Error::custom)
    }
}
