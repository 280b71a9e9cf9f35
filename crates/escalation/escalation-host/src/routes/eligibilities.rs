//! The routes that say who may escalate to what.

use charter_api_types as dto;
use charter_commands::{GiveEligibility, WithdrawEligibility, effective_rules};
use charter_events::{
    CorePermission, Eligibility, EligibilityId, EscalationRules, GroupId, RoleId, Scope, Subject, UserId,
};
use charter_http::views::{
    access::{eligibilities::eligibilities, eligible_access::can_see},
    lists::filters::{self, resolve_subject},
};
use charter_http_core::{
    body::{Body, NoBody},
    codes, describe, filtered_page,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};

const HOUR_SECONDS: u32 = 3_600;

pub(super) const USER: Parameter = Parameter::text("user", "Only those that this user can escalate by");

filtered_page!(EligibilityPage of dto::Eligibility as List_Eligibility);

/// Lists eligibilities.
///
/// These are the ones on scopes where the caller has `core.escalation.read` or `core.escalation.configure`.
///
/// With `user`, they are those that this user can escalate by. Those of their groups take `core.group.read`. Users see
/// all their own.
#[describe(operation_id = "list_eligibilities", tag = "escalations",
    responses((status = 200, description = "One page", body = EligibilityPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<EligibilityPage> {
    let reads_all = request.reads_everywhere(CorePermission::EscalationRead);
    let Some(name) = request.params.text(USER) else {
        let visible = |it: &Eligibility| can_see(&request, it).then(|| it.clone());
        return page(&request, request.policy.eligibilities().collect(), reads_all, visible).await;
    };
    let user = filters::user(&request, "user", name)?.unwrap_or(UserId::UNKNOWN);
    let reads_groups = request.has_core_permission(CorePermission::GroupRead, Scope::Global);
    let visible = |it: &Eligibility| {
        let is_readable = can_see(&request, it) && (reads_groups || it.subject == Subject::User(user));
        (user == request.user || is_readable).then(|| it.clone())
    };
    let complete = user == request.user || (reads_all && reads_groups);
    page(&request, request.policy.usable_eligibilities_of(user, request.now).collect(), complete, visible)
        .await
}

/// Lists what the caller may escalate to, with the rules that apply to them.
#[describe(operation_id = "own_eligibilities", tag = "escalations",
    responses((status = 200, description = "One page", body = EligibilityPage)))]
pub(crate) async fn own(request: AuthenticatedRequest) -> ApiResult<EligibilityPage> {
    let effective = |it: &Eligibility| {
        let (id, rules) =
            effective_rules(&request.policy, request.user, it, request.app.control.limits(), request.now);
        (id == it.id).then_some(Eligibility { rules, ..*it })
    };
    page(
        &request,
        request.policy.usable_eligibilities_of(request.user, request.now).collect(),
        true,
        effective,
    )
    .await
}

/// Gives an eligibility, or replaces its rules.
///
/// A subject has at most one for a role on a scope, and one for break-glass. The caller needs the role without an end.
/// The rules have `approvers` or `break_glass`, or choose self-service with `approvals: 0`.
#[describe(operation_id = "give_eligibility", tag = "escalations",
    request_body = dto::EligibilityCreate,
    responses((status = 200, description = "The eligibility", body = dto::Eligibility)))]
pub(crate) async fn give(
    request: AuthenticatedRequest,
    body: Body<dto::EligibilityCreate>,
) -> ApiResult<dto::Eligibility> {
    let Body { value: dto::EligibilityCreate { subject, role, scope, rules }, hash } = body;
    let says_who_approves = rules.approvers.is_some() || rules.approvals.is_some() || rules.break_glass;
    let command = GiveEligibility {
        scope: request.scope_ref(
            &scope,
            "scope",
            &RequiredPermission::Core(CorePermission::EscalationConfigure),
        )?,
        subject: resolve_subject(&request, &subject)?.unwrap_or(Subject::User(UserId::UNKNOWN)),
        role: request.resolve_role(&role).unwrap_or(RoleId::UNKNOWN),
        rules: EscalationRules {
            max_seconds: rules.max_seconds.unwrap_or(HOUR_SECONDS),
            reason_pattern: rules.reason_pattern,
            ticket_required: rules.ticket_required,
            approvers: rules.approvers.as_deref().map(|name| {
                request.resolve_group(name.trim_start_matches("group:")).unwrap_or(GroupId::UNKNOWN)
            }),
            approvals: rules.approvals.unwrap_or((rules.approvers.is_some() && !rules.break_glass).into()),
            denials: rules.denials.unwrap_or(1),
            pending_seconds: rules.pending_seconds.unwrap_or(HOUR_SECONDS),
            activation_seconds: rules.activation_seconds,
            cooldown_seconds: rules.cooldown_seconds,
            extensions: rules.extensions,
            break_glass: rules.break_glass,
            requires_proof: rules.requires_proof,
        },
    };
    if !says_who_approves {
        let detail = "say who approves: name `approvers`, or choose `break_glass`, or self-service with `approvals: 0`";
        return Err(Problem::invalid_member(codes::INVALID_VALUE, "rules", detail));
    }
    let receipt = request.submit(command, hash).await.map_err(|problem| {
        problem.naming_subject(&subject).naming("role", "role", &role).naming(
            "approvers",
            "group",
            &rules.approvers.unwrap_or_default(),
        )
    })?;
    let id = EligibilityId::new(receipt.created.ok_or_else(Problem::internal)?);
    let after = request.after_command(&receipt, |policy| policy.eligibility(id).is_some()).await?;
    let given = after.policy.eligibility(id).filter(|it| can_see(&after, it)).cloned();
    Ok(ApiResponse::ok(
        receipt.last,
        eligibilities(&after, given.as_slice()).await.pop().ok_or_else(Problem::not_found)?,
    ))
}

/// Withdraws an eligibility, and ends its escalations.
#[describe(operation_id = "withdraw_eligibility", tag = "escalations",
    params(("id" = String, Path, description = "Its id")),
    responses((status = 204, description = "It is withdrawn")))]
pub(crate) async fn withdraw(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let known = request.path_param("id").parse().ok().and_then(|id| request.policy.eligibility(id));
    let eligibility = known.filter(|it| can_see(&request, it)).ok_or_else(Problem::not_found)?.id;
    Ok(ApiResponse::no_content(request.submit(WithdrawEligibility { eligibility }, body.hash).await?.last))
}

async fn page(
    request: &AuthenticatedRequest,
    mut all: Vec<&Eligibility>,
    complete: bool,
    shown: impl Fn(&Eligibility) -> Option<Eligibility>,
) -> ApiResult<EligibilityPage> {
    let page = request.page_from_query()?;
    let after = page.start.key.parse().ok();
    all.sort_by_key(|it| it.id);
    let (rows, next) = page
        .take_page_by_key(all.into_iter().filter(|it| Some(it.id) > after).filter_map(shown), |it| {
            it.id.to_string()
        });
    Ok(ApiResponse::ok(
        request.policy.version(),
        EligibilityPage { items: eligibilities(request, &rows).await, next, complete },
    ))
}
