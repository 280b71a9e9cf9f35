//! What the audit history and exports say about the events of access reviews.
//!
//! The entries name no object: those who read only the history of the scope may not see all that a review covers.

use super::review::old_check;
use crate::{
    AccessReview, Policy,
    features::description::{Activity, AuditDetails, Operation, Target},
};
use charter_events::{AccessReviewChecked, AccessReviewEvent, AccessReviewSettled, AccessReviewStarted};

fn start_of<'a>(before: &'a Policy, event: AccessReviewEvent<'a>) -> Option<&'a AccessReviewStarted> {
    match event {
        AccessReviewEvent::Started(started) => Some(started),
        _ => before.access_review(event.review()).map(|review| &review.started),
    }
}

pub(super) fn details(before: &Policy, event: AccessReviewEvent<'_>) -> AuditDetails {
    let Some(started) = start_of(before, event) else { return AuditDetails::default() };
    let review = format!("the access review \"{}\"", started.name);
    let details = match event {
        AccessReviewEvent::Started(e) => AuditDetails::of(format!("started {review}"))
            .new_value("covers", before.scope_name(e.scope))
            .new_value("due_at", e.due_at.to_string())
            .new_value("revoke_unanswered", e.revoke_unanswered),
        AccessReviewEvent::ItemsListed(e) if e.items.len() < started.items as usize => {
            AuditDetails::of(format!("listed {} of the {} items of {review}", e.items.len(), started.items))
        }
        AccessReviewEvent::ItemsListed(e) => {
            AuditDetails::of(format!("listed {} for {review}", items(e.items.len())))
        }
        AccessReviewEvent::Answered(e) => {
            let kept = items(e.kept.len());
            AuditDetails::of(format!("kept {kept} and revoked {} in {review}", e.revoked.len()))
                .new_value("kept", e.kept.len())
                .new_value("revoked", e.revoked.len())
                .new_value("note", e.note.as_str())
        }
        AccessReviewEvent::Reminded(_) => AuditDetails::of(format!("reminded the reviewers of {review}")),
        AccessReviewEvent::CeilingsListed(_) => {
            AuditDetails::of(format!("listed the ceilings in force for {review}"))
        }
        AccessReviewEvent::TermsSet(e) => AuditDetails::of(format!("set the terms of {review}"))
            .optional_old_value("due_at", (e.due_at != started.due_at).then(|| started.due_at.to_string()))
            .new_value("due_at", e.due_at.to_string())
            .new_value("without_memberships", e.without_memberships)
            .new_value("repeats", e.repeats),
        AccessReviewEvent::Settled(e) => before
            .access_review(e.review)
            .and_then(|known| of_old_check(known, e, &review))
            .unwrap_or_else(|| {
                let left = items(e.unanswered.len());
                let summary =
                    format!("left {left} without an answer and revoked {} in {review}", e.revoked.len());
                let asked_by = (!e.revoked.is_empty()).then_some(started.by);
                AuditDetails { asked_by, ..AuditDetails::of(summary) }.new_value("ended", e.ended.len())
            }),
        AccessReviewEvent::Checked(e) => of_check(e, &review),
        AccessReviewEvent::Closed(_) => AuditDetails::of(format!("closed {review}")),
    };
    let id = started.review.to_string();
    details.search_term(&id).new_value("review", id)
}

fn of_check(check: &AccessReviewChecked, review: &str) -> AuditDetails {
    let remaining = items(check.still_has.len());
    AuditDetails::of(format!("checked what ended in {review}: access may remain for {remaining}"))
}

fn of_old_check(before: &AccessReview, settled: &AccessReviewSettled, review: &str) -> Option<AuditDetails> {
    if old_check::is_end_of_check(before, settled) {
        return Some(AuditDetails::of(format!(
            "checked the members of groups and the changed roles in {review}"
        )));
    }
    old_check::check_in(before, settled).map(|check| of_check(&check, review))
}

fn items(count: usize) -> String {
    if count == 1 { "1 item".to_owned() } else { format!("{count} items") }
}

pub(super) fn operation(before: &Policy, event: AccessReviewEvent<'_>) -> Operation {
    let activity = match event {
        AccessReviewEvent::Started(_) => Activity::Create,
        AccessReviewEvent::ItemsListed(_)
        | AccessReviewEvent::TermsSet(_)
        | AccessReviewEvent::CeilingsListed(_) => Activity::Update,
        AccessReviewEvent::Answered(_) => Activity::Other("Answer"),
        AccessReviewEvent::Reminded(_) => Activity::Other("Remind"),
        AccessReviewEvent::Settled(_) => Activity::Other("Settle"),
        AccessReviewEvent::Checked(_) => Activity::Other("Check"),
        AccessReviewEvent::Closed(_) => Activity::Other("Close"),
    };
    let name = start_of(before, event).map(|started| started.name.clone());
    Operation {
        activity,
        target: Target::Entity { kind: "access review", id: event.review().to_string(), name },
    }
}
