//! Records that access requests have lapsed, and moves reviews on when their dates come.

use charter_commands::{
    LapseAccessRequests, RemindReviewers, RepeatAccessReview, SettleAccessReview,
    access_reviews::{is_reminder_due, is_repetition_due},
};
use charter_control::ControlPlane;

pub(crate) async fn round(control: ControlPlane) {
    if control.policy().unfinished_access_requests().any(|it| it.asked.lapses_at <= control.now()) {
        // A failure is logged, and the next round tries again.
        drop(control.submit_as_system(LapseAccessRequests {}.into(), Vec::new()).await);
    }
    advance_reviews(&control).await;
    let policy = control.policy();
    let due = policy.access_reviews().filter(|it| is_repetition_due(&policy, it, control.now()));
    for review in due.map(|it| it.id()).collect::<Vec<_>>() {
        drop(control.submit_as_system(RepeatAccessReview { review }.into(), Vec::new()).await);
    }
}

/// Reminds reviewers, and closes the reviews whose date has passed, in commands of limited size.
async fn advance_reviews(control: &ControlPlane) {
    let policy = control.policy();
    let unclosed: Vec<_> = policy.access_reviews().filter(|it| it.closed.is_none()).collect();
    for known in unclosed {
        let review = known.id();
        if control.accounts().sends_mail() && is_reminder_due(&policy, known, control.now()) {
            // A failure is logged, and the next round tries again.
            drop(control.submit_as_system(RemindReviewers { review }.into(), Vec::new()).await);
        }
        while control.policy().access_review(review).is_some_and(|it| it.is_due(control.now())) {
            let before = control.head().offset;
            let result = control.submit_as_system(SettleAccessReview { review }.into(), Vec::new()).await;
            if result.is_err() || control.head().offset == before {
                break;
            }
        }
    }
}
