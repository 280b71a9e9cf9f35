//! Access reviews as the API shows them.

mod evidence;
mod items;
mod last_use;
mod standing;

pub(crate) use evidence::evidence;
pub(crate) use items::{ItemFilter, ItemView, items};
pub(crate) use standing::reviewer;

use charter_api_types as dto;
use charter_commands::access_reviews::next_start;
use charter_events::AccessReviewId;
use charter_http::views::unknown_spans::HistoryRange;
use charter_http_core::{
    budget::run_part,
    problem::Problem,
    request_context::AuthenticatedRequest,
    views::{UserNames, ceiling, object_ref, scope_ref},
};
use charter_policy::AccessReview;
use charter_store::AsOf;
use standing::Standings;

/// Converts reviews that the caller may see.
pub(crate) async fn reviews(
    request: &AuthenticatedRequest,
    ids: Vec<AccessReviewId>,
) -> Vec<dto::AccessReview> {
    let all = ids.iter().filter_map(|id| request.policy.access_review(*id));
    let users = all.flat_map(|it| [Some(it.started.by), it.closed.and_then(|closed| closed.by)]);
    let users: Vec<_> = users.flatten().collect();
    let names = UserNames::of(request, users).await;
    let mut shown = Vec::new();
    for id in ids {
        let count = |request: AuthenticatedRequest| async move {
            request.policy.access_review(id).map(|review| counts(&request, review))
        };
        // A review that is too large for the budget of work is shown as not counted.
        let counts = run_part(request, count).await.unwrap_or(None);
        shown.extend(request.policy.access_review(id).map(|review| convert(request, review, counts, &names)));
    }
    shown
}

/// Returns the times between a review's start and its close whose events may be lost.
pub(crate) async fn unknown_spans(
    request: &AuthenticatedRequest,
    review: &AccessReview,
) -> Result<Vec<dto::UnknownSpan>, Problem> {
    let from = review.offsets().min().map(AsOf::Offset);
    let to = review.closed.and_then(|_| review.offsets().max()).map(AsOf::Offset);
    let mut spans =
        HistoryRange { from, to }.unknown_spans(request, &request.app.control.lost_times().await?).await?;
    // The first event after a loss may be the review's start.
    spans.retain(|span| span.to > review.started_at);
    Ok(spans)
}

const CEILINGS_SHOWN_MAX: usize = 100;

/// A review has no counts if they take too much work.
fn convert(
    request: &AuthenticatedRequest,
    review: &AccessReview,
    counts: Option<dto::AccessReviewCounts>,
    names: &UserNames,
) -> dto::AccessReview {
    let started = &review.started;
    let caller = reviewer(request, review);
    let complete = caller.sees_all();
    let may_close = (request.policy.is_administrator(request.user, request.now)
        || caller.is_starting_owner())
        && request.require_unlimited_token().is_ok();
    let ceilings = if complete { review.ceilings() } else { &[] };
    dto::AccessReview {
        id: review.id().as_uuid(),
        name: started.name.clone(),
        // A caller who sees all items gets the names of their objects, so the scope is no secret either.
        scope: match started.scope.object().and_then(|id| request.policy.object(id)) {
            Some(object) if complete => dto::ScopeRef::Object { object: object_ref(request, &object) },
            _ => scope_ref(request, started.scope),
        },
        state: match review.closed {
            Some(_) => dto::AccessReviewState::Closed,
            None if review.is_due(request.now) => dto::AccessReviewState::Closing,
            None => dto::AccessReviewState::Open,
        },
        started_by: names.user(started.by),
        started_at: review.started_at,
        due_at: started.due_at,
        closed_at: review.closed.map(|closed| closed.at),
        closed_by: review.closed.and_then(|closed| closed.by).map(|user| names.user(user)),
        reminded_at: review.reminded_at,
        only_scope: started.only_scope,
        only_changed: started.only_changed,
        revoke_unanswered: started.revoke_unanswered,
        without_memberships: review.terms.as_ref().is_some_and(|terms| terms.without_memberships),
        first_due_at: Some(review.first_due_at).filter(|first| *first != started.due_at),
        next_start: next_start(&request.policy, review),
        warnings: Vec::new(),
        complete,
        left_out: complete.then_some(started.left_out),
        ceiling_count: (!ceilings.is_empty()).then_some(ceilings.len() as u64),
        ceilings: ceilings.iter().take(CEILINGS_SHOWN_MAX).map(|terms| ceiling(request, terms)).collect(),
        members_unchecked: review.are_members_unchecked(),
        unknown: Vec::new(),
        uncounted: counts.is_none(),
        counts: counts.unwrap_or_default(),
        can_close: may_close && review.is_open(request.now),
        sends_reminders: request.app.control.accounts().sends_mail(),
    }
}

fn counts(request: &AuthenticatedRequest, review: &AccessReview) -> dto::AccessReviewCounts {
    let mut standings = Standings::new(request, review);
    let mut counts = dto::AccessReviewCounts::default();
    for item in review.items() {
        let Some(standing) = standings.of(item) else { continue };
        let of_state = match standing.state {
            dto::ReviewItemState::Open => &mut counts.open,
            dto::ReviewItemState::Kept => &mut counts.kept,
            dto::ReviewItemState::Revoked => &mut counts.revoked,
            dto::ReviewItemState::Ended => &mut counts.ended,
            dto::ReviewItemState::Unanswered => &mut counts.unanswered,
            dto::ReviewItemState::RevokedUnanswered => &mut counts.revoked_unanswered,
        };
        *of_state += 1;
        counts.items += 1;
        counts.still_have += u32::from(review.remaining_access(item.number).is_some());
        counts.roles_grew += u32::from(review.role_grew(item.number));
        counts.waiting_for_you += u32::from(standing.waits_for(request.user));
        counts.answerable += u32::from(standing.is_answerable());
        counts.without_reviewer += u32::from(standing.is_without_reviewer());
    }
    counts
}
