//! Several checks for one user at one policy version, with their reasons or without.

use super::check_bodies::{Batch, Check};
use crate::views::{self, Checked, Questions, access::decision_json::batch_json};
use charter_api_types as dto;
use charter_http_core::{
    body::{JsonBytes, parse},
    codes::Code,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult, JsonText},
};

/// The most checks in a batch.
const BATCH_CHECKS_MAX: usize = 1_000;

/// Checks several permissions of a user at the same policy version.
///
/// If one of the checks is invalid, the whole request is refused. So it is for an unknown object, unless
/// `deny_unknown_objects` is set. An unknown type is refused then too. A check of a platform-wide permission on an
/// object is denied with `does_not_apply`, and the other checks are answered.
#[describe(operation_id = "check_batch", tag = "questions",
    request_body = dto::CheckBatchRequest,
    responses((status = 200, description = "The decisions, in the order of the checks",
               body = dto::CheckBatchResponse)))]
pub(crate) async fn decisions(request: AuthenticatedRequest, body: JsonBytes) -> ApiResult<JsonText> {
    answer(&request, &body, |batch, questions| {
        let results = batch.checks.iter().enumerate().map(|(index, item)| {
            Ok(match evaluate(&request, questions, batch, index, item)? {
                Row::Checked(checked) => questions.response_to(&checked, item.permission),
                Row::UnknownObject => denial(&request, dto::DecisionReason::UnknownObject),
                Row::DoesNotApply => dto::Decision {
                    does_not_apply: true,
                    ..denial(&request, dto::DecisionReason::UnknownPermission)
                },
            })
        });
        batch_json(results, request.policy.version())
    })
}

/// Checks several permissions of a user, and returns only whether each is allowed.
///
/// The request and its refusals are those of `POST /api/v1/check/batch`.
#[describe(operation_id = "check_batch_short", tag = "questions",
    request_body = dto::CheckBatchRequest,
    responses((status = 200, description = "One boolean for each check", body = dto::ShortCheckBatchResponse)))]
pub(crate) async fn short(
    request: AuthenticatedRequest,
    body: JsonBytes,
) -> ApiResult<dto::ShortCheckBatchResponse> {
    answer(&request, &body, |batch, questions| {
        let mut allowed = Vec::with_capacity(batch.checks.len());
        let mut unknown_objects = Vec::new();
        let mut unregistered_objects = Vec::new();
        let mut differing_parents = Vec::new();
        let mut does_not_apply = Vec::new();
        for (index, item) in batch.checks.iter().enumerate() {
            let evaluated = evaluate(&request, questions, batch, index, item)?;
            match &evaluated {
                Row::UnknownObject => unknown_objects.push(index as u64),
                Row::DoesNotApply => does_not_apply.push(index as u64),
                Row::Checked(checked) if checked.is_unregistered => unregistered_objects.push(index as u64),
                Row::Checked(checked) if checked.parent_differs => differing_parents.push(index as u64),
                Row::Checked(_) => {}
            }
            allowed.push(matches!(evaluated, Row::Checked(checked) if checked.decision.allowed()));
        }
        Ok(dto::ShortCheckBatchResponse {
            allowed,
            unknown_objects,
            unregistered_objects,
            differing_parents,
            does_not_apply,
            policy_version: request.policy.version(),
        })
    })
}

/// Reads a batch and prepares its questions, from which `decide` makes the body of the response.
fn answer<T>(
    request: &AuthenticatedRequest,
    JsonBytes(body): &JsonBytes,
    decide: impl FnOnce(&Batch<'_>, &Questions<'_>) -> Result<T, Problem>,
) -> ApiResult<T> {
    let unusual;
    let batch = match Batch::read_usual(body, |key| request.policy.permission(key).map(|known| known.key)) {
        Some(batch) => batch,
        None => {
            unusual = parse(body)?;
            Batch::of(&unusual)
        }
    };
    if batch.checks.len() > BATCH_CHECKS_MAX {
        let detail = format!("must have at most {BATCH_CHECKS_MAX} checks");
        return Err(Problem::invalid_member(Code::LimitExceeded, "checks", detail));
    }
    let questions = Questions::about(request, batch.user);
    let objects = batch.checks.iter().filter_map(|item| item.object);
    request.policy.preload_references(objects);
    Ok(ApiResponse::ok(request.policy.version(), decide(&batch, &questions)?))
}

/// What became of one check.
enum Row {
    Checked(Checked),
    /// The object does not exist or the caller may not know it, and the batch accepts that.
    UnknownObject,
    /// The permission is platform-wide, and was asked on an object.
    DoesNotApply,
}

fn evaluate(
    request: &AuthenticatedRequest,
    questions: &Questions<'_>,
    batch: &Batch<'_>,
    index: usize,
    item: &Check<'_>,
) -> Result<Row, Problem> {
    let is_unknown_object = |problem: &Problem| {
        problem.code() == "not_found" && matches!(problem.field(), Some("object" | "parent"))
    };
    let result = questions.check(item.permission, item.object, item.row);
    let refuses_batch = |problem: &Problem| !(batch.deny_unknown_objects && is_unknown_object(problem));
    // Remember only the first check and the error, because one batch would displace all other checks.
    if index == 0 || result.as_ref().is_err_and(refuses_batch) {
        questions.remember(item.permission, item.object, &result);
    }
    match result {
        Ok(checked) => Ok(Row::Checked(checked)),
        Err(problem) if problem.error_code() == Code::TypeMismatch.error_code() => Ok(Row::DoesNotApply),
        Err(problem) if !refuses_batch(&problem) => {
            if index == 0 {
                request.remember_refusal(request.authenticated.user, &problem);
            }
            // No object of a mistyped type will ever be mirrored, so that must not read as a denial.
            let object_type = item.object.iter().flat_map(|text| text.split(':')).next().unwrap_or_default();
            let known = views::question_type(request, object_type);
            known.map(|_| Row::UnknownObject).map_err(|problem| in_batch(problem.with_field("object"), index))
        }
        Err(problem) => Err(in_batch(problem, index)),
    }
}

fn denial(request: &AuthenticatedRequest, reason_code: dto::DecisionReason) -> dto::Decision {
    dto::Decision {
        allowed: false,
        verdict: dto::Verdict::Deny,
        reason_code,
        scope: None,
        subject: None,
        grants: Vec::new(),
        policy_version: request.policy.version(),
        at: request.now,
        does_not_apply: false,
        ceilings: Vec::new(),
        unregistered: false,
        parent_differs: false,
    }
}

/// Adds the place in a batch to a problem with a member of one check.
fn in_batch(problem: Problem, index: usize) -> Problem {
    match problem.field() {
        Some(member @ ("permission" | "object" | "parent" | "private")) => {
            let field = format!("checks[{index}].{member}");
            problem.with_field(&field)
        }
        _ => problem,
    }
}
