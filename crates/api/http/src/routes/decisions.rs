//! Permission checks and searches. All of them use the same evaluation of the policy.

use super::check_bodies::Question;
use crate::views::{
    self, Checked, Folders, Questions, UserNames,
    access::{
        decision_json::decision_json,
        eligible_access,
        explanation::{Evaluated, STAND_IN, explanation, without_stand_in},
        question_details, unserved, who_can_details,
    },
};
use charter_api_types as dto;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    body::{Body, JsonBytes, parse},
    describe,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult, JsonText},
};
use charter_policy::DecisionReason;

/// Checks whether a user has a permission on a scope.
///
/// All users can check their own permissions. The decision then also depends on the token of the request.
#[describe(operation_id = "check", tag = "questions",
    request_body = dto::CheckRequest,
    responses((status = 200, description = "The decision", body = dto::Decision)))]
pub(crate) async fn check(request: AuthenticatedRequest, body: JsonBytes) -> ApiResult<JsonText> {
    let unusual;
    let find_key = |key: &str| request.policy.permission(key).map(|known| known.key);
    let Question { user, permission, object, row } = match Question::read_usual(&body.0, find_key) {
        Some(question) => question,
        None => {
            unusual = parse(&body.0)?;
            Question::of(&unusual)
        }
    };
    if let Some((user, object)) = user.zip(object) {
        request.policy.preload_references_of_check(user, object);
    }
    let questions = Questions::about(&request, user);
    let result = questions.check(permission, object, row);
    questions.remember(permission, object, &result);
    let decision = questions.response_to(&result?, permission);
    Ok(ApiResponse::ok(request.policy.version(), decision_json(&decision)?))
}

/// Checks a permission and explains the decision.
///
/// The response has the names and the grants behind the decision, the grants that lost, and the scopes in the order of
/// their evaluation. With `details=true` it also has the grants that are not yet or no longer active.
#[describe(operation_id = "explain", tag = "questions",
    request_body = dto::CheckRequest,
    responses((status = 200, description = "The decision with its explanation", body = dto::Explanation)))]
pub(crate) async fn explain(
    request: AuthenticatedRequest,
    body: Body<dto::CheckRequest>,
) -> ApiResult<dto::Explanation> {
    let Question { user, permission, object, row } = Question::of(&body.value);
    let questions = Questions::about(&request, user).unrecorded();
    let checked = questions.check(permission, object, row)?;
    let shown = questions.response_to(&checked, permission);
    let Checked { subject, scope, decision, in_parent, .. } = checked;
    let scope = if in_parent.is_some() { STAND_IN } else { scope };
    let request = match &in_parent {
        Some(object) => request.with_stand_in(object)?,
        None => request.clone(),
    };
    let without_token = views::decision_without_token(&request, &decision, permission, scope);
    let evaluated = Evaluated { subject, permission, scope, decision: &decision, without_token };
    let mut explanation = explanation(&request, evaluated, shown).await;
    let asks_with_limited_token = request.caller.token_permissions().is_some() && subject.is_caller;
    explanation.token_allows = asks_with_limited_token.then(|| request.caller.token_allows(permission));
    if question_details::are_wanted(&request)? {
        let details = question_details::of_explanation(&request, subject, permission, scope, &decision);
        explanation.details = Some(details.await);
    }
    if let Some(user) =
        subject.user.filter(|_| decision.allowed() && decision.because == DecisionReason::Grant)
    {
        explanation.warnings.extend(unserved::for_allowed_user(&request, user, permission).await);
    }
    if let Some(object) = &in_parent {
        explanation = without_stand_in(explanation, object);
    }
    Ok(ApiResponse::ok(request.policy.version(), explanation))
}

/// Returns the state of every permission for a user on a scope.
///
/// Each permission of the catalog is allowed, denied, or not set. On an object, the platform-wide permissions are left
/// out. With `details=true` each has its description, and callers learn which permissions they can ask for.
#[describe(operation_id = "effective", tag = "questions",
    request_body = dto::EffectiveRequest,
    responses((status = 200, description = "All permissions of the catalog with their state",
               body = dto::EffectiveResponse)))]
pub(crate) async fn effective(
    request: AuthenticatedRequest,
    body: Body<dto::EffectiveRequest>,
) -> ApiResult<dto::EffectiveResponse> {
    let question = body.value;
    let scope = match &question.object {
        None => Scope::Global,
        Some(text) => Scope::Object(views::question_object(&request, text, "object")?),
    };
    let object = question.object.as_deref().unwrap_or_default();
    let (subject, entries) = views::effective(&request, question.user.as_deref(), scope)
        .map_err(|problem| problem.naming("object", "object", object))?;
    let mut answer = dto::EffectiveResponse {
        user: subject.user.filter(|_| subject.may_see_accounts),
        permissions: entries
            .iter()
            .map(|entry| views::effective_permission(&request, entry, scope))
            .collect(),
        policy_version: request.policy.version(),
        at: request.now,
    };
    if question_details::are_wanted(&request)? {
        question_details::add_to_permissions(&request, subject, scope, &mut answer.permissions);
    } else {
        request.require_current(subject.user, scope)?;
        request.record_effective(subject.user, scope, &entries);
    }
    Ok(ApiResponse::ok(request.policy.version(), answer))
}

/// Searches for the users who have a permission on a scope.
///
/// The result does not depend on the permissions of the caller's token. With `details=true` it also says when access
/// ends, who is denied, and who has the permission only inside a folder.
#[describe(operation_id = "who_can", tag = "questions",
    request_body = dto::WhoCanRequest,
    responses((status = 200, description = "One page of users", body = dto::WhoCanResponse)))]
pub(crate) async fn who_can(
    request: AuthenticatedRequest,
    body: Body<dto::WhoCanRequest>,
) -> ApiResult<dto::WhoCanResponse> {
    let question = body.value;
    match question.object {
        None => views::require_in_catalog(&request, &question.permission, "permission")?,
        Some(_) => views::require_for_objects(&request, &question.permission, "permission")?,
    }
    let scope = match &question.object {
        None => Scope::Global,
        Some(text) => request.object_ref(text, "object", &RequiredPermission::None).map(Scope::Object)?,
    };
    request.require(CorePermission::DecisionRead, scope)?;
    let filter = [&format!("{scope:?}"), question.permission.as_str()];
    let page = request.page_from_body(&filter, question.limit, question.cursor.as_deref())?;
    let found = who_can_details::allowed_users(&request, &question.permission, scope, page.page());
    let names = UserNames::of(&request, found.users.iter().map(|user| user.user)).await;
    let eligibilities = match question.cursor {
        None => eligible_access::on_scope(&request, scope, Some(&question.permission), None).await,
        Some(_) => None,
    };
    let wants_details = question_details::are_wanted(&request)?;
    let details = if wants_details && question.cursor.is_none() {
        Some(who_can_details::details(&request, &question.permission, scope).await)
    } else {
        None
    };
    let mut folders = Folders::of(&request);
    let to_response = |user| {
        if wants_details {
            who_can_details::timed_user(&request, &question.permission, scope, user, &names)
        } else {
            views::allowed_user(&mut folders, &question.permission, user, &names)
        }
    };
    let answer = dto::WhoCanResponse {
        without_staff: request.is_for_customer(),
        details,
        eligibilities,
        does_not_apply: !request.policy.permission_applies(&question.permission, scope),
        users: found.users.iter().map(to_response).collect(),
        next: found.next.map(|last| page.next_cursor(last)),
        policy_version: request.policy.version(),
    };
    Ok(ApiResponse::ok(request.policy.version(), answer))
}
