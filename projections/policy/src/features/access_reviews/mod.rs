//! Access reviews. No decision depends on them: what one revokes ends by the ordinary events.

mod audit;
mod remaining;
mod review;

pub use remaining::RemainingAccess;
pub use review::{AccessReview, ReviewAnswer, ReviewClose, ReviewFault, ReviewOutcome};

use super::{
    AuditDetails, Operation, UndoAdvice,
    feature::{Feature, FoldContext, as_entries},
};
use crate::{
    FoldError, Policy,
    digest::{
        fields::{Fields, record},
        writer::DigestWriter,
    },
};
use charter_events::{AccessReviewEvent, AccessReviewId, Event, Offset, ReviewedMembership, RoleId};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// All reviews, also the closed ones.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct AccessReviews {
    #[serde(with = "as_entries")]
    all: OrdMap<AccessReviewId, Arc<AccessReview>>,
}

impl Policy {
    /// Returns an access review.
    pub fn access_review(&self, id: AccessReviewId) -> Option<&AccessReview> {
        self.features.access_reviews.all.get(&id).map(Arc::as_ref)
    }

    /// Notes in each open review what an event is about to remove. The access of a group stays a former member's own
    /// until the close, and the close judges by what roles contained at the start.
    pub(crate) fn note_for_open_reviews(&mut self, event: &Event, offset: Offset) {
        match event {
            Event::GroupMemberRemoved(e) => self.change_open_reviews(|review| {
                review.departures.insert(ReviewedMembership { group: e.group, user: e.user }, offset);
            }),
            Event::RolePermissionsChanged(e) => self.note_role_for_reviews(e.role),
            Event::RoleDeleted(e) => self.note_role_for_reviews(e.role),
            _ => {}
        }
    }

    fn note_role_for_reviews(&mut self, role: RoleId) {
        let Some(content) = self.role(role).map(|it| it.permissions.to_vec()) else { return };
        self.change_open_reviews(|review| {
            review.earlier_roles.entry(role).or_insert_with(|| content.clone());
        });
    }

    fn change_open_reviews(&mut self, change: impl Fn(&mut AccessReview)) {
        let open: Vec<_> =
            self.access_reviews().filter(|it| it.closed.is_none()).map(AccessReview::id).collect();
        for id in open {
            if let Some(review) = self.features.access_reviews.all.get_mut(&id) {
                change(Arc::make_mut(review));
            }
        }
    }

    /// Returns all access reviews, the oldest first.
    pub fn access_reviews(&self) -> impl DoubleEndedIterator<Item = &AccessReview> {
        self.features.access_reviews.all.values().map(Arc::as_ref)
    }
}

impl Feature for AccessReviews {
    type Event<'a> = AccessReviewEvent<'a>;

    fn apply(&mut self, event: AccessReviewEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
        let id = event.review();
        if let AccessReviewEvent::Started(started) = event {
            if self.all.contains_key(&id) {
                return Err(context.already_exists("access review", &id));
            }
            self.all.insert(id, Arc::new(AccessReview::new(started.clone(), context.meta)));
            return Ok(());
        }
        let review = self.all.get_mut(&id).ok_or_else(|| context.missing("access review", &id))?;
        Arc::make_mut(review)
            .apply(event, context.meta)
            .map_err(|fault| context.missing("step of an access review", &format!("{id} ({fault})")))
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for review in self.all.values() {
            digest.tagged("access review", review.id().as_uuid());
            digest.fields(&review.started);
            review.terms.iter().for_each(|terms| digest.fields(terms));
            review.ceilings().iter().for_each(|ceiling| digest.fields(ceiling));
            digest.number(review.next_step().into());
            digest.optional(review.closed, |digest, closed| digest.fields(&closed.by));
            for item in review.items() {
                digest.fields(item);
                review.remaining.get(&item.number).iter().for_each(|remaining| {
                    digest.text(record("RemainingAccess", &[("sources", remaining.sources.text())]))
                });
                digest.optional(review.outcome(item.number), |digest, outcome| {
                    digest.text(outcome.as_str());
                    digest.fields(&outcome.answer().map(|answer| answer.by));
                });
            }
        }
    }

    fn audit_details(before: &Policy, event: AccessReviewEvent<'_>) -> AuditDetails {
        audit::details(before, event)
    }

    fn operation(before: &Policy, event: AccessReviewEvent<'_>) -> Operation {
        audit::operation(before, event)
    }

    fn undo_advice(_: AccessReviewEvent<'_>) -> Option<UndoAdvice> {
        Some(UndoAdvice {
            code: "access_review",
            text: "the steps of an access review stay as they are: close it, and start another",
        })
    }
}
