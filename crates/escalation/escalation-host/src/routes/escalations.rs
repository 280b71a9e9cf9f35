//! The routes that request escalations, and act on them.

use super::{denies, requested_access, views::escalations};
use charter_api_types as dto;
use charter_commands::{
    ActOnEscalation, Context, EscalationAction, EscalationTarget, RequestEscalation, may_report_on,
};
use charter_control::CommandError;
use charter_events::{CorePermission, EscalationId, ObjectId, Offset, RoleId, Scope};
use charter_http::{
    views::access::overruled,
    views::{access::eligibilities::rules, lists::filters},
};
use charter_http_core::{
    body::Body,
    codes, describe, filtered_page,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::{Escalation, EscalationState};
use uuid::Uuid;

pub(super) const STATE: Parameter = Parameter::text(
    "state",
    "Only those in this state, `unreviewed` or `unconfirmed` ones, or `open` ones: those two, and all not ended",
);
pub(super) const USER: Parameter = Parameter::text("user", "Only those that this user requested");

filtered_page!(EscalationPage of dto::Escalation as List_Escalation);

/// Lists escalations, newest first.
///
/// A caller sees their own, those that they can approve, and those on scopes where they have `core.escalation.read`.
#[describe(operation_id = "list_escalations", tag = "escalations",
    responses((status = 200, description = "One page", body = EscalationPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<EscalationPage> {
    let page = request.page_from_query()?;
    let state = request.params.text(STATE);
    let states =
        [&["open", "unreviewed", "unconfirmed"][..], &EscalationState::ALL.map(EscalationState::as_str)]
            .concat();
    if state.is_some_and(|state| !states.contains(&state)) {
        return Err(Problem::invalid_parameter(STATE.name, format!("must be one of {}", states.join(", "))));
    }
    // An unknown name is an error only for a caller who may know which names exist.
    let user = match request.params.text(USER) {
        Some(name) if request.has_core_permission_now(CorePermission::UserRead) => {
            Some(filters::user(&request, "user", name)?)
        }
        name => name.map(|name| request.find_user(name)),
    };
    let is_in_state = |it: &Escalation| match state {
        None => true,
        Some("open") => {
            it.state(request.now).is_open() || it.needs_review() || it.is_unconfirmed(request.now)
        }
        Some("unconfirmed") => it.is_unconfirmed(request.now),
        Some("unreviewed") => it.needs_review(),
        Some(state) => it.state(request.now).as_str() == state,
    };
    let before: EscalationId = page.start.key.parse().unwrap_or(Uuid::max().into());
    let found = request.policy.escalations().rev().filter(|it| {
        it.id < before
            && is_in_state(it)
            && user.is_none_or(|user| user == Some(it.request.user))
            && can_see(&request, it)
    });
    let complete =
        user == Some(Some(request.user)) || request.reads_everywhere(CorePermission::EscalationRead);
    let (rows, next) = page.take_page_by_key(found, |it| it.id.to_string());
    Ok(ApiResponse::ok(
        request.policy.version(),
        EscalationPage { items: escalations(&request, &rows).await, next, complete },
    ))
}

/// Returns an escalation.
#[describe(operation_id = "get_escalation", tag = "escalations",
    params(("id" = String, Path, description = "Its id")),
    responses((status = 200, description = "The escalation", body = dto::Escalation)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Escalation> {
    let id = path_escalation(&request)?;
    let escalation = request.policy.escalation(id).ok_or_else(Problem::not_found)?;
    let requested_access = requested_access::of(&request, escalation).await?;
    let shown = dto::Escalation { requested_access, ..view(&request, id).await? };
    Ok(ApiResponse::ok(request.policy.version(), shown))
}

/// Requests an escalation, or an extension, for the caller.
///
/// If it needs no approval, it is active at once. `seconds` and `ends_at` of the response are those that count.
#[describe(operation_id = "request_escalation", tag = "escalations",
    request_body = dto::EscalationCreate,
    responses((status = 201, description = "The escalation", body = dto::Escalation)))]
pub(crate) async fn create(
    request: AuthenticatedRequest,
    body: Body<dto::EscalationCreate>,
) -> ApiResult<dto::Escalation> {
    let receipt = request.submit(command(&request, body.value)?, body.hash).await?;
    let id = receipt.created.ok_or_else(Problem::internal)?.into();
    Ok(ApiResponse::created(
        receipt.last,
        format!("/api/v1/escalations/{id}"),
        view(&request.after_version(receipt.last).await?, id).await?,
    ))
}

/// Returns what a request would result in, and all that it lacks.
#[describe(operation_id = "dry_run_escalation", tag = "escalations",
    request_body = dto::EscalationCreate,
    responses((status = 200, description = "The result", body = dto::EscalationDryRun)))]
pub(crate) async fn dry_run(
    request: AuthenticatedRequest,
    body: Body<dto::EscalationCreate>,
) -> ApiResult<dto::EscalationDryRun> {
    let policy = &request.policy;
    let limits = request.app.control.limits();
    let plan = command(&request, body.value)?
        .plan(policy, &Context::new(&request.caller, request.now, &mut Uuid::nil, limits))
        .map_err(CommandError::Refused)?;
    let result = dto::EscalationDryRun {
        role: policy.role_name(plan.request.role),
        scope: policy.scope_name(plan.request.scope),
        seconds: plan.request.seconds,
        expires_at: plan.expires_at,
        rules: rules(policy, &plan.request.rules),
        unmet: plan.unmet.into_iter().map(|refusal| refusal.detail).collect(),
        denies: denies::of_request(&request, &plan.request).await,
    };
    Ok(ApiResponse::ok(policy.version(), result))
}

/// Approves a pending request.
///
/// The caller is in its approver group. The last approval activates it, unless it has an activation window.
#[describe(operation_id = "approve_escalation", tag = "escalations",
    params(("id" = String, Path, description = "Its id")),
    request_body = dto::EscalationApproval,
    responses((status = 200, description = "The escalation", body = dto::Escalation)))]
pub(crate) async fn approve(
    request: AuthenticatedRequest,
    body: Body<dto::EscalationApproval>,
) -> ApiResult<dto::Escalation> {
    let escalation = path_escalation(&request)?;
    let dto::EscalationApproval { reason, seconds } = body.value;
    let approval = ActOnEscalation { escalation, action: EscalationAction::Approve, reason, seconds };
    let version = request.submit(approval, body.hash).await?.last;
    as_of_version(&request, version, escalation).await
}

/// Denies a pending request.
///
/// The caller is in its approver group.
#[describe(operation_id = "deny_escalation", tag = "escalations",
    params(("id" = String, Path, description = "Its id")),
    request_body = dto::EscalationReason,
    responses((status = 200, description = "The escalation", body = dto::Escalation)))]
pub(crate) async fn deny(request: AuthenticatedRequest, body: ReasonBody) -> ApiResult<dto::Escalation> {
    act(request, EscalationAction::Deny, body).await
}

/// Begins an approved escalation.
///
/// The caller is its requester.
#[describe(operation_id = "activate_escalation", tag = "escalations",
    params(("id" = String, Path, description = "Its id")),
    request_body = dto::EscalationReason,
    responses((status = 200, description = "The escalation", body = dto::Escalation)))]
pub(crate) async fn activate(request: AuthenticatedRequest, body: ReasonBody) -> ApiResult<dto::Escalation> {
    act(request, EscalationAction::Activate, body).await
}

/// Ends an escalation early, or cancels a request.
///
/// The caller is its requester or an approver, or has `core.escalation.revoke` and the role.
#[describe(operation_id = "revoke_escalation", tag = "escalations",
    params(("id" = String, Path, description = "Its id")),
    request_body = dto::EscalationReason,
    responses((status = 200, description = "The escalation", body = dto::Escalation)))]
pub(crate) async fn revoke(request: AuthenticatedRequest, body: ReasonBody) -> ApiResult<dto::Escalation> {
    act(request, EscalationAction::Revoke, body).await
}

/// Reviews a break-glass escalation that has ended.
///
/// The caller is an approver, or has `core.escalation.approve` without an end.
#[describe(operation_id = "review_escalation", tag = "escalations",
    params(("id" = String, Path, description = "Its id")),
    request_body = dto::EscalationReason,
    responses((status = 200, description = "The escalation", body = dto::Escalation)))]
pub(crate) async fn review(request: AuthenticatedRequest, body: ReasonBody) -> ApiResult<dto::Escalation> {
    act(request, EscalationAction::Review, body).await
}

type ReasonBody = Body<dto::EscalationReason>;

async fn act(
    request: AuthenticatedRequest,
    action: EscalationAction,
    body: ReasonBody,
) -> ApiResult<dto::Escalation> {
    let escalation = path_escalation(&request)?;
    let command = ActOnEscalation { escalation, action, reason: body.value.reason, seconds: None };
    let version = request.submit(command, body.hash).await?.last;
    as_of_version(&request, version, escalation).await
}

pub(super) async fn as_of_version(
    request: &AuthenticatedRequest,
    version: Offset,
    escalation: EscalationId,
) -> ApiResult<dto::Escalation> {
    Ok(ApiResponse::ok(version, view(&request.after_version(version).await?, escalation).await?))
}

/// A requester may not see the role or the object yet, so only the command says whether they are eligible.
fn command(request: &AuthenticatedRequest, new: dto::EscalationCreate) -> Result<RequestEscalation, Problem> {
    let policy = &request.policy;
    let scope = new.scope.map(|text| {
        if text == "global" {
            Scope::Global
        } else {
            Scope::Object(policy.resolve_object(&text).unwrap_or(ObjectId::UNKNOWN))
        }
    });
    let target = match (new.role, new.extends) {
        (Some(role), None) => EscalationTarget::Role {
            role: policy.resolve_role(&role).unwrap_or(RoleId::UNKNOWN),
            scope,
            break_glass: new.break_glass,
        },
        (None, Some(earlier)) if scope.is_none() && !new.break_glass => {
            EscalationTarget::Extension(earlier.into())
        }
        (None, None) => {
            return Err(Problem::invalid_member(
                codes::MISSING_MEMBER,
                "role",
                "name a `role`, or what it `extends`",
            ));
        }
        _ => {
            return Err(Problem::invalid_member(
                codes::INVALID_VALUE,
                "extends",
                "an extension keeps its role, scope and kind",
            ));
        }
    };
    Ok(RequestEscalation { target, seconds: new.seconds, reason: new.reason, ticket: new.ticket })
}

fn can_see(request: &AuthenticatedRequest, it: &Escalation) -> bool {
    request.reads_everywhere(CorePermission::EscalationRead)
        || request.policy.can_see_escalation(&request.caller, &it.request, request.now)
        || may_report_on(&request.policy, &request.caller, it, request.now)
}

pub(super) fn path_escalation(request: &AuthenticatedRequest) -> Result<EscalationId, Problem> {
    let text = request.path_param("id");
    let known = text.parse().ok().and_then(|id| request.policy.escalation(id));
    Ok(known.filter(|it| can_see(request, it)).ok_or_else(|| Problem::no_such("escalation", text))?.id)
}

async fn view(request: &AuthenticatedRequest, id: EscalationId) -> Result<dto::Escalation, Problem> {
    let escalation = request.policy.escalation(id).ok_or_else(Problem::not_found)?;
    let shown = escalations(request, &[escalation]).await.pop().ok_or_else(Problem::not_found)?;
    let issued = escalation.grant().filter(|_| request.route.writes);
    let warnings = Vec::from_iter(overruled::warning(request, issued.as_slice()).await);
    Ok(dto::Escalation { denies: denies::of_escalation(request, escalation).await, warnings, ..shown })
}
