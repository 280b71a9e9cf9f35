//! The routes that list recorded decisions, and explain one as it was decided.

use super::views::with_names;
use charter_api_types as dto;
use charter_control::{
    AsOfError, HistoricalPolicy,
    decision_log::{Answer, Asked, Report, Row, RowFilter},
};
use charter_events::{CorePermission, ObjectId, PermissionKey, Scope};
use charter_http::views::{
    access::explanation::{Evaluated, STAND_IN, explanation, without_stand_in},
    decision_coverage::coverage,
    past_names::{PastNameError, PastNames},
};
use charter_http_core::{
    codes::error_codes,
    describe,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::{self, QuestionSubject},
};
use charter_policy::{Decision, DecisionReason, GrantView, Policy, Verdict};
use charter_store::AsOf;

error_codes! {
    pub(crate) CODES under "Earlier versions";

    /// A [recorded decision](../audit/decisions.md#what-is-recorded) was made at a version that this log does not have.
    OTHER_HISTORY 409 "other_history";
}

const GRANTS_LISTED_MAX: usize = 100;

pub(crate) const USER: Parameter =
    Parameter::text("user", "Only those about this user: id, username or external id");
pub(crate) const CALLER: Parameter =
    Parameter::text("caller", "Only those that this user asked for: id, username or external id");
pub(crate) const OBJECT: Parameter =
    Parameter::text("object", "Only those on this object, as `<type>:<id or external id>`");
pub(crate) const PERMISSION: Parameter = Parameter::text("permission", "Only this permission");
pub(crate) const GRANT: Parameter =
    Parameter::text("grant", "Only those that the grant with this id decided");
pub(crate) const VERDICT: Parameter =
    Parameter::one_of("verdict", &["allow", "deny"], "Only checks with this verdict");
pub(crate) const FROM: Parameter =
    Parameter::text("from", "Only those that were asked at this RFC 3339 time or later");
pub(crate) const TO: Parameter =
    Parameter::text("to", "Only those that were asked at this RFC 3339 time or earlier");

/// Lists recorded decisions, the newest period first.
///
/// `core.audit.read` is needed platform-wide. Those of other servers appear after about 30 seconds.
#[describe(operation_id = "list_decisions", tag = "history",
    responses((status = 200, description = "One page of decisions", body = dto::RecordedDecisionList)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::RecordedDecisionList> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let page = request.page_from_query()?;
    let before = match page.start.key.as_str() {
        "" => None,
        id => Some(id.parse().map_err(|_| Problem::invalid_cursor())?),
    };
    let control = &request.app.control;
    let from = request.params.get(FROM)?.map(AsOf::Time);
    let mut past = PastNames::between(&request, from, request.params.get(TO)?.map(AsOf::Time)).await?;
    let filter = row_filter(&request, &mut past).await?;
    let is_object_unknown = filter.object == Some(ObjectId::UNKNOWN);
    let search = control.decision_log().search(request.share, filter, before, page.limit);
    let Report { found, coverage: covered } = search.await?;
    // An unregistered object is found, and so is a permission that has left the catalog. But an unknown name that
    // finds nothing is probably misspelt.
    if before.is_none() && found.rows.is_empty() && found.continues_before.is_none() {
        if let Some(text) = request.params.text(OBJECT).filter(|_| is_object_unknown) {
            views::question_object(&request, text, OBJECT.name)?;
        }
        if let Some(key) = request.params.get(PERMISSION)? {
            views::require_in_catalog(&request, &key, "permission")?;
        }
    }
    // Nothing is hidden from a caller who may read the whole log.
    let reader = request.with_historical_policy(control.current());
    let list = dto::RecordedDecisionList {
        coverage: coverage(&request, &covered),
        items: with_names(&reader, &found.rows).await,
        next: found.continues_before.map(|id| page.next_cursor_by_key(&id.to_string())),
        log_id: control.log_id(),
        reused_names: past.reused,
    };
    Ok(ApiResponse::ok(reader.policy.version(), list))
}

async fn named_user(
    request: &AuthenticatedRequest,
    past: &mut PastNames<'_>,
    parameter: Parameter,
) -> Result<Option<charter_events::UserId>, Problem> {
    let Some(name) = request.params.text(parameter) else { return Ok(None) };
    past.user_in_request(request, parameter, name).await.map(Some)
}

async fn row_filter(request: &AuthenticatedRequest, past: &mut PastNames<'_>) -> Result<RowFilter, Problem> {
    let params = &request.params;
    Ok(RowFilter {
        user: named_user(request, past, USER).await?,
        caller: named_user(request, past, CALLER).await?,
        object: match params.text(OBJECT).map(|text| past.object(text)) {
            Some(Err(PastNameError::Unknown { .. })) => Some(ObjectId::UNKNOWN),
            found => found.transpose().map_err(|error| error.of_parameter(OBJECT))?,
        },
        object_name: params.text(OBJECT).map(str::to_owned),
        permission: params.get(PERMISSION)?,
        grant: params.get(GRANT)?,
        allowed: params.one_of(VERDICT)?.map(|verdict| verdict == "allow"),
        from: params.get(FROM)?,
        to: params.get(TO)?,
    })
}

/// Explains a recorded decision, at the version and the time at which it was decided.
///
/// `core.audit.read` is needed platform-wide. If the log no longer has that version, the request is refused with 409
/// `other_history`.
#[describe(operation_id = "explain_decision", tag = "history",
    params(("id" = String, Path, description = "The id of the recorded decision")),
    responses((status = 200, description = "The decision with its explanation", body = dto::RecordedExplanation)))]
pub(crate) async fn explain(request: AuthenticatedRequest) -> ApiResult<dto::RecordedExplanation> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let text = request.path_param("id");
    let missing = || Problem::no_such("decision", text);
    let id = text.parse().map_err(|_| missing())?;
    let row = request.app.control.decision_log().row(id).await?.ok_or_else(missing)?;
    let then = as_decided(&request, &row).await?;
    let explanation = match &row.question.asked {
        Asked::Check { permission, scope } => Some(explain_check(&then, &row, permission, *scope).await?),
        Asked::CheckInParent { permission, object } => {
            let with_object = then.with_stand_in(object)?;
            let mut explained = explain_check(&with_object, &row, permission, STAND_IN).await?;
            let in_parent = then.policy.check_with_parent(row.question.user, permission, object, then.now);
            explained.decision.unregistered = in_parent.unregistered;
            explained.decision.parent_differs = in_parent.parent_differs;
            Some(without_stand_in(explained, object))
        }
        _ => None,
    };
    let grants = grants_without_verdict(&then.policy, &row);
    let answer = dto::RecordedExplanation {
        recorded: with_names(&then, std::slice::from_ref(&row)).await.pop().ok_or_else(missing)?,
        explanation,
        grants: views::grants(&then, grants.get(..GRANTS_LISTED_MAX).unwrap_or(&grants)).await,
        grant_count: grants.len() as u64,
    };
    Ok(ApiResponse::ok(request.policy.version(), answer))
}

fn other_history(detail: String) -> Problem {
    Problem::new(OTHER_HISTORY, detail)
}

/// Returns the request with the policy and the time of a row. Loading may take long, so the caller is checked again.
async fn as_decided(request: &AuthenticatedRequest, row: &Row) -> Result<AuthenticatedRequest, Problem> {
    let control = &request.app.control;
    let version = row.tally.version;
    let historical = match control.as_of_for(request.share, AsOf::Offset(version)).await {
        Ok(historical) if historical.head.hash == row.hash => historical,
        Ok(_) | Err(AsOfError::BeyondHead { .. }) => {
            return Err(other_history(format!(
                "it was decided at a version {version} that this log does not have"
            )));
        }
        Err(error) => return Err(error.into()),
    };
    request.with_policy(control.policy(), control.now()).require(CorePermission::AuditRead, Scope::Global)?;
    if !control.accounts().is_still_valid(&request.authenticated).await {
        return Err(Problem::invalid_token());
    }
    Ok(request.with_historical_policy(HistoricalPolicy { now: row.tally.at, ..historical }))
}

async fn explain_check(
    then: &AuthenticatedRequest,
    row: &Row,
    permission: &PermissionKey,
    scope: Scope,
) -> Result<dto::Explanation, Problem> {
    let evaluated = row.question.evaluate(&then.policy, permission, scope, then.now);
    let is_limited_by_token = row.answer.reason() == Some(DecisionReason::TokenTooNarrow);
    let hid_account = matches!(row.answer.reason(), Some(DecisionReason::NotSet | DecisionReason::Ceiling))
        && evaluated.because == DecisionReason::InactiveSubject;
    let decision = match row.answer.reason().filter(|_| is_limited_by_token || hid_account) {
        Some(reason) => denied(&evaluated, reason),
        None => evaluated.clone(),
    };
    if row.answer.allowed() != Some(decision.allowed()) || row.answer.grants() != decision.grants.as_slice() {
        return Err(other_history(format!(
            "version {} does not give the recorded answer",
            row.tally.version
        )));
    }
    let does_not_apply = !then.policy.permission_applies(permission, scope);
    let subject = QuestionSubject { user: Some(row.question.user), is_caller: false, may_see_accounts: true };
    let ceilings = subject.capping_ceilings(then, &decision, permission, scope);
    let shown = dto::Decision { does_not_apply, ceilings, ..views::decision(then, &decision) };
    let without_token = is_limited_by_token.then_some(evaluated);
    let check = Evaluated { subject, permission, scope, decision: &decision, without_token };
    let mut explained = explanation(then, check, shown).await;
    explained.token_allows = is_limited_by_token.then_some(false);
    if hid_account {
        explained.summary = "not set: the user was not active, which the caller was not told".to_owned();
    }
    Ok(explained)
}

fn denied(decision: &Decision, because: DecisionReason) -> Decision {
    Decision {
        verdict: Verdict::Deny,
        because,
        scope: None,
        subject: None,
        grants: Vec::new().into(),
        ..*decision
    }
}

/// Returns the grants behind a list, or behind all permissions on a scope.
fn grants_without_verdict<'a>(policy: &'a Policy, row: &Row) -> Vec<GrantView<'a>> {
    match &row.question.asked {
        Asked::List { permission } if matches!(row.answer, Answer::AsMemberOf(_)) => {
            let has_permission = |grant: &GrantView<'_>| {
                policy.grant_content(grant.id).iter().any(|item| item.matches(permission))
            };
            let held = policy.subjects_of(row.question.user).flat_map(|subject| policy.grants_of(subject));
            held.filter(|grant| grant.is_active(row.tally.at) && has_permission(grant)).collect()
        }
        Asked::List { .. } | Asked::Effective { .. } => {
            row.answer.grants().iter().filter_map(|id| policy.grant(*id)).collect()
        }
        Asked::Check { .. } | Asked::CheckInParent { .. } | Asked::Visit | Asked::LogRead => Vec::new(),
    }
}
