//! Rows of the decision log, as the API shows them.

use charter_api_types as dto;
use charter_control::decision_log::{Asked, Row, Source};
use charter_events::{Scope, UserId};
use charter_http_core::{
    request_context::AuthenticatedRequest,
    views::{UserNames, decision_reason, scope_ref},
};

/// Converts rows, with the names that their users and objects have in the policy of the request.
pub(crate) async fn with_names(request: &AuthenticatedRequest, rows: &[Row]) -> Vec<dto::RecordedDecision> {
    let mut users = Vec::new();
    for row in rows {
        users.extend([row.question.user, row.question.asker.caller, row.question.asker.user()]);
    }
    let names = UserNames::of(request, users).await;
    let exists = |scope: &Scope| scope.object().is_none_or(|id| request.policy.object(id).is_some());
    let named = |row: &Row| {
        let scope = row.question.asked.scope().filter(exists).map(|scope| scope_ref(request, scope));
        Some(dto::RecordedDecision { scope, ..convert(row, &names)? })
    };
    rows.iter().filter_map(named).collect()
}

/// Converts a row for other systems, where an erasure could not remove a name. `None` if it is no decision.
pub fn with_ids_only(row: &Row) -> Option<dto::RecordedDecision> {
    convert(row, &UserNames::default())
}

fn convert(row: &Row, names: &UserNames) -> Option<dto::RecordedDecision> {
    let Row { question, answer, tally, .. } = row;
    let unregistered = question.asked.unregistered_object();
    let unless_erased = |user: UserId| (user != UserId::UNKNOWN).then(|| names.user(user));
    Some(dto::RecordedDecision {
        id: row.id,
        kind: match question.asked {
            Asked::Check { .. } | Asked::CheckInParent { .. } => dto::QuestionKind::Check,
            Asked::List { .. } => dto::QuestionKind::List,
            Asked::Effective { .. } => dto::QuestionKind::Effective,
            Asked::Visit | Asked::LogRead => return None,
        },
        via: match question.asker.source {
            Source::Api => dto::QuestionSource::Api,
            Source::Gateway => dto::QuestionSource::Gateway,
            Source::Module => dto::QuestionSource::Module,
        },
        caller: unless_erased(question.asker.caller),
        acting_for: question.asker.acting_for.and_then(unless_erased),
        user: names.user(question.user),
        permission: question.asked.permission().cloned(),
        object_id: question.asked.scope().and_then(Scope::object),
        scope: None,
        unregistered_object: unregistered
            .map(|object| format!("{}:{}", object.object_type, object.external_id)),
        allowed: answer.allowed(),
        reason_code: answer.reason().map(decision_reason),
        grants: answer.grants().to_vec(),
        policy_version: tally.version,
        policy_hash: row.hash,
        at: tally.at,
        last_at: tally.last_at,
        count: tally.count,
    })
}
