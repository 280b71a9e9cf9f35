//! E-mails about access reviews: to reviewers at the start and as reminders, and to the starter at the close. They have
//! numbers, and name no item.

use charter_commands::access_reviews::{Assignment, Reviewer};
use charter_control::{ControlPlane, Notice, QueueShare};
use charter_events::{AccessReviewId, Event, Offset, UserId, suggested_command};
use charter_policy::{AccessReview, Caller, Policy, ReviewOutcome};
use std::time::Duration;
use tokio::time::Instant;

/// How long the e-mails of one occasion wait for room in the queue. A review may have more reviewers than it has slots.
const WAIT_FOR_QUEUE_MAX: Duration = Duration::from_secs(3_600);

/// A step of a review that e-mails are sent for.
#[derive(Debug, Clone, Copy)]
pub(crate) enum ReviewOccasion {
    Started(AccessReviewId),
    Reminded(AccessReviewId),
    Closed(AccessReviewId),
}

impl ReviewOccasion {
    pub(crate) const fn of(event: &Event) -> Option<Self> {
        match event {
            Event::AccessReviewStarted(e) => Some(Self::Started(e.review)),
            Event::AccessReviewReminded(e) => Some(Self::Reminded(e.review)),
            Event::AccessReviewClosed(e) => Some(Self::Closed(e.review)),
            _ => None,
        }
    }

    const fn review(self) -> AccessReviewId {
        match self {
            Self::Started(id) | Self::Reminded(id) | Self::Closed(id) => id,
        }
    }

    fn messages(self, policy: &Policy) -> Vec<Message> {
        let Some(review) = policy.access_review(self.review()) else { return Vec::new() };
        match self {
            Self::Started(_) => to_reviewers(policy, review, "Access review"),
            Self::Reminded(_) => to_reviewers(policy, review, "Reminder of an access review"),
            Self::Closed(_) => to_starter(policy, review).into_iter().collect(),
        }
    }
}

struct Message {
    recipient: UserId,
    headline: String,
    text: String,
    command: String,
}

fn to_reviewers(policy: &Policy, review: &AccessReview, headline: &str) -> Vec<Message> {
    let started = &review.started;
    let consequence = match started.revoke_unanswered {
        true => "Allows that have no answer by then are revoked.",
        false => "What has no answer by then stays, and is reported as unanswered.",
    };
    let open = Assignment::new(policy, review, policy.recorded_at()).open_items();
    let messages = open.into_iter().filter_map(|(reviewer, count)| {
        Some(Message {
            recipient: reviewer?,
            headline: format!("{headline}: {}", started.name),
            text: format!(
                "Please keep or revoke the access that waits for you.\n\nItems: {count}\nDue: {}\n\n{consequence}",
                started.due_at
            ),
            command: suggested_command!("charter review items {} --mine", review.id()),
        })
    });
    messages.collect()
}

fn to_starter(policy: &Policy, review: &AccessReview) -> Option<Message> {
    let starter = review.started.by;
    let outcomes = review.items().iter().filter_map(|item| review.outcome(item.number));
    let stayed = outcomes.clone().filter(|it| matches!(it, ReviewOutcome::Unanswered(_))).count();
    let revoked = outcomes.filter(|it| **it == ReviewOutcome::RevokedUnanswered).count();
    Reviewer::new(policy, review, Caller::of(starter), policy.recorded_at()).sees_all().then(|| Message {
        recipient: starter,
        headline: format!("Access review closed: {}", review.started.name),
        text: format!(
            "The review that you started is closed.\n\nItems: {}\nUnanswered, and stayed: {stayed}\n\
             Unanswered, and revoked: {revoked}",
            review.started.items
        ),
        command: suggested_command!("charter review evidence {} > evidence.json", review.id()),
    })
}

pub(crate) async fn send(control: ControlPlane, occasion: ReviewOccasion, version: Offset) {
    let id = occasion.review();
    let Ok(policy) = control.wait_for_version(version).await else {
        return tracing::warn!(review = %id, "e-mails about an access review were not sent");
    };
    let messages = match tokio::task::spawn_blocking(move || occasion.messages(&policy)).await {
        Ok(messages) => messages,
        Err(error) => {
            return tracing::warn!(review = %id, %error, "e-mails about an access review were not sent");
        }
    };
    let link = control.accounts().public_url().map(|url| format!("    {url}/#/reviews/{id}\n"));
    let link = link.unwrap_or_default();
    let share = QueueShare::Server { wait_until: Instant::now() + WAIT_FOR_QUEUE_MAX };
    for Message { recipient, headline, text, command } in messages {
        let text = format!("{text}\n\n{link}    {command}\n");
        control
            .accounts()
            .notify(Notice { recipients: vec![recipient], subject: headline, text }, share)
            .await;
    }
}
