//! E-mails about access reviews: to reviewers at the start and as reminders, and to the starter at the close. They have
//! numbers, and name no item.

use crate::{
    accounts::Accounts,
    email_templates::{greeting, installation_name},
    mail_port::Email,
    mail_queue::{QueueSlot, log_dropped_notice},
};
use charter_commands::access_reviews::{Assignment, Reviewer};
use charter_engine::ClientKey;
use charter_events::{AccessReviewId, Event, Offset, UserId};
use charter_policy::{AccessReview, Caller, Policy, ReviewOutcome};
use std::{sync::Arc, time::Duration};
use tokio::time::Instant;

/// How long the e-mails of one occasion wait for room in the queue. A review may have more reviewers than it has slots.
const WAIT_FOR_QUEUE_MAX: Duration = Duration::from_secs(3_600);
const WAIT_FOR_QUEUE_STEP: Duration = Duration::from_secs(1);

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

    fn notices(self, policy: &Policy) -> Vec<Notice> {
        let Some(review) = policy.access_review(self.review()) else { return Vec::new() };
        match self {
            Self::Started(_) => to_reviewers(policy, review, "Access review"),
            Self::Reminded(_) => to_reviewers(policy, review, "Reminder of an access review"),
            Self::Closed(_) => to_starter(policy, review).into_iter().collect(),
        }
    }
}

struct Notice {
    recipient: UserId,
    headline: String,
    text: String,
    command: String,
}

fn to_reviewers(policy: &Policy, review: &AccessReview, headline: &str) -> Vec<Notice> {
    let started = &review.started;
    let consequence = match started.revoke_unanswered {
        true => "Allows that have no answer by then are revoked.",
        false => "What has no answer by then stays, and is reported as unanswered.",
    };
    let open = Assignment::new(policy, review, policy.recorded_at()).open_items();
    let notices = open.into_iter().filter_map(|(reviewer, count)| {
        Some(Notice {
            recipient: reviewer?,
            headline: format!("{headline}: {}", started.name),
            text: format!(
                "Please keep or revoke the access that waits for you.\n\nItems: {count}\nDue: {}\n\n{consequence}",
                started.due_at
            ),
            command: format!("charter review items {} --mine", review.id()),
        })
    });
    notices.collect()
}

fn to_starter(policy: &Policy, review: &AccessReview) -> Option<Notice> {
    let starter = review.started.by;
    let outcomes = review.items().iter().filter_map(|item| review.outcome(item.number));
    let stayed = outcomes.clone().filter(|it| matches!(it, ReviewOutcome::Unanswered(_))).count();
    let revoked = outcomes.filter(|it| **it == ReviewOutcome::RevokedUnanswered).count();
    Reviewer::new(policy, review, Caller::of(starter), policy.recorded_at()).sees_all().then(|| Notice {
        recipient: starter,
        headline: format!("Access review closed: {}", review.started.name),
        text: format!(
            "The review that you started is closed.\n\nItems: {}\nUnanswered, and stayed: {stayed}\n\
             Unanswered, and revoked: {revoked}",
            review.started.items
        ),
        command: format!("charter review evidence {} > evidence.json", review.id()),
    })
}

impl Accounts {
    pub(crate) async fn send_review_notices(self: Arc<Self>, occasion: ReviewOccasion, version: Offset) {
        let id = occasion.review();
        let Ok(policy) = self.engine.wait_for_version(version).await else {
            return tracing::warn!(review = %id, "e-mails about an access review were not sent");
        };
        let installation = installation_name(policy.installation()).to_string();
        let notices = match tokio::task::spawn_blocking(move || occasion.notices(&policy)).await {
            Ok(notices) => notices,
            Err(error) => {
                return tracing::warn!(review = %id, %error, "e-mails about an access review were not sent");
            }
        };
        let link = self.config.public_url.as_deref().map(|url| format!("    {url}/#/reviews/{id}\n"));
        let link = link.unwrap_or_default();
        let deadline = Instant::now() + WAIT_FOR_QUEUE_MAX;
        for Notice { recipient, headline, text, command } in notices {
            let names = self.profile(recipient).await;
            let Some(to) = names.as_ref().and_then(|names| names.email.clone()) else { continue };
            let subject = format!("{headline} at {installation}");
            let text = format!("{}\n\n{text}\n\n{link}    {command}\n", greeting(names.as_ref())).into();
            match self.wait_for_slot(deadline).await {
                Some(slot) => self.mail.enqueue(slot, recipient, None, Email { to, subject, text }),
                None => log_dropped_notice(recipient),
            }
        }
    }

    /// Uses the server's own share of the queue, so that no user's security notice is crowded out.
    async fn wait_for_slot(&self, deadline: Instant) -> Option<QueueSlot> {
        loop {
            let slot = self.mail.reserve_for_notice(ClientKey::Unidentified).ok();
            if slot.is_some() || Instant::now() >= deadline {
                return slot;
            }
            self.engine.stop_signal().run_until_cancelled(tokio::time::sleep(WAIT_FOR_QUEUE_STEP)).await?;
        }
    }
}
