//! The part of a preview that says which recorded checks would be refused.

use charter_api_types as dto;
use charter_control::decision_log::{RefusedQuestion, Report, Trial};
use charter_events::{CorePermission, Scope};
use charter_http::views::{BeforeAndAfter, decision_coverage::coverage};
use charter_http_core::{
    request_context::AuthenticatedRequest,
    views::{UserNames, scope_ref},
};
use charter_store::causes;
use std::{sync::Arc, time::Duration};

const QUESTIONS_LISTED_MAX: usize = 100;
/// A decision log that is slow must not keep anyone from revoking.
const TRIAL_WAIT: Duration = Duration::from_secs(8);

/// Returns `None` if this server records no decisions.
pub(crate) async fn refused_requests(sides: &BeforeAndAfter, only_own: bool) -> Option<dto::RefusedRequests> {
    let request = &sides.before;
    let log = request.app.control.decision_log();
    if !log.is_recording() {
        return None;
    }
    let trial = Trial {
        before: Arc::clone(&request.policy),
        after: Arc::clone(&sides.after.policy),
        now: request.now,
        user: only_own.then_some(request.user),
    };
    let tried = tokio::time::timeout(TRIAL_WAIT, log.try_change(request.share, trial)).await;
    let cause = match tried {
        Ok(Ok(Report { found, coverage: covered })) => {
            return Some(dto::RefusedRequests {
                coverage: Some(coverage(request, &covered)),
                complete: found.is_complete,
                only_own,
                requests: found.requests(),
                users: found.users() as u64,
                questions: found.questions.len() as u64,
                items: listed(request, &found.questions).await,
            });
        }
        Ok(Err(error)) => causes(&error),
        Err(elapsed) => elapsed.to_string(),
    };
    tracing::warn!(error = cause, "a change can't be tried on recorded decisions");
    Some(dto::RefusedRequests {
        coverage: None,
        complete: false,
        only_own,
        requests: 0,
        users: 0,
        questions: 0,
        items: None,
    })
}

async fn listed(
    request: &AuthenticatedRequest,
    questions: &[RefusedQuestion],
) -> Option<Vec<dto::RefusedRequest>> {
    if !request.has_core_permission(CorePermission::AuditRead, Scope::Global) {
        return None;
    }
    let first = questions.get(..QUESTIONS_LISTED_MAX).unwrap_or(questions);
    let users: Vec<_> = first.iter().map(|question| question.user).collect();
    let names = UserNames::of(request, users).await;
    let convert = |question: &RefusedQuestion| dto::RefusedRequest {
        decision: question.row,
        user: names.user(question.user),
        permission: question.permission.clone(),
        scope: scope_ref(request, question.scope),
        count: question.count,
        last_at: question.last_at,
    };
    Some(first.iter().map(convert).collect())
}
