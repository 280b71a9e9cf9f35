//! The routes for the connectors of Kubernetes clusters, and for the plug-in.

use super::escalations::{as_of_version, path_escalation};
use charter_api_types as dto;
use charter_commands::{ConfirmEscalationEnd, LinkCluster, ReportDirectEscalation};
use charter_events::{CorePermission, ObjectId, Scope, UserId};
use charter_http_core::{
    body::Body,
    describe,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use charter_policy::{Escalation, Policy};

/// Records that a user took a role in a cluster without Charter.
///
/// It grants nothing, and gets the alarm and the review of a break-glass. Repeat it while it lasts, to learn whether it
/// has to end, and once with `ended_at`.
#[describe(operation_id = "report_direct_escalation", tag = "escalations",
    request_body(content = dto::DirectEscalationReport, example = json!({
        "id": "6f1c2a9e-3b7d-4c58-9a10-5d2e8f4b7c31", "scope": "namespace:prod/payments", "cluster_user": "nina",
        "role": "edit", "reason": "INC-42", "began_at": "2026-03-01T03:00:00Z", "expires_at": "2026-03-01T04:00:00Z"})),
    responses((status = 200, description = "It is recorded", body = dto::DirectEscalationReceipt)))]
pub(crate) async fn report_direct(
    request: AuthenticatedRequest,
    body: Body<dto::DirectEscalationReport>,
) -> ApiResult<dto::DirectEscalationReceipt> {
    let report = body.value;
    let command = ReportDirectEscalation {
        record: report.id,
        place: report.scope,
        user: report.user.map(UserId::new),
        cluster_user: report.cluster_user,
        role: report.role,
        reason: report.reason,
        began_at: report.began_at,
        expires_at: report.expires_at,
        ended_at: report.ended_at,
    };
    let receipt = request.submit(command, body.hash).await?;
    let id = receipt.created.ok_or_else(Problem::internal)?;
    let after = request.after_version(receipt.last).await?;
    let escalation = after.policy.escalation(id.into()).ok_or_else(Problem::internal)?;
    let must_end = cause_to_end(&after.policy, escalation);
    Ok(ApiResponse::ok(receipt.last, dto::DirectEscalationReceipt { id, must_end }))
}

fn cause_to_end(policy: &Policy, escalation: &Escalation) -> Option<String> {
    match &escalation.early_end {
        Some(note) if note.reason.is_empty() => Some("it was revoked in Charter".to_owned()),
        Some(note) => Some(format!("it was revoked in Charter: {}", note.reason)),
        None => {
            let user = policy.user(escalation.request.user)?;
            (!user.is_active()).then(|| "its user is suspended, deleted or not yet active".to_owned())
        }
    }
}

/// Confirms that a cluster has no binding of an escalation.
///
/// If the escalation is still active, this revokes it with the reason.
#[describe(operation_id = "confirm_escalation_end", tag = "escalations",
    params(("id" = String, Path, description = "Its id")),
    request_body(content = dto::EscalationReason, example = json!({"reason": "its binding was deleted"})),
    responses((status = 200, description = "The escalation", body = dto::Escalation)))]
pub(crate) async fn confirm_end(
    request: AuthenticatedRequest,
    body: Body<dto::EscalationReason>,
) -> ApiResult<dto::Escalation> {
    let escalation = path_escalation(&request)?;
    let command = ConfirmEscalationEnd { escalation, reason: body.value.reason };
    let version = request.submit(command, body.hash).await?.last;
    as_of_version(&request, version, escalation).await
}

/// Links the caller to the name by which a cluster knows them.
///
/// It replaces their earlier name there. `linked` is false if they have no eligibility in the cluster, or if it does
/// not exist.
#[describe(operation_id = "link_cluster", tag = "escalations",
    request_body(content = dto::ClusterLinkCreate, example = json!({"cluster": "cluster:prod", "name": "nina"})),
    responses((status = 200, description = "The link", body = dto::ClusterLinkState)))]
pub(crate) async fn link(
    request: AuthenticatedRequest,
    body: Body<dto::ClusterLinkCreate>,
) -> ApiResult<dto::ClusterLinkState> {
    let control = &request.app.control;
    let cluster = request.policy.resolve_object(&body.value.cluster).unwrap_or(ObjectId::UNKNOWN);
    let tag = control.accounts().cluster_name_tag(cluster, request.user, &body.value.name);
    let version = request.submit(LinkCluster { cluster, tag }, body.hash).await?.last;
    let after = request.after_version(version).await?;
    let linked = after.policy.cluster_link(cluster, request.user) == Some(tag);
    Ok(ApiResponse::ok(version, dto::ClusterLinkState { linked }))
}

/// Returns whether a user has linked a name in a cluster.
#[describe(operation_id = "check_cluster_link", tag = "escalations",
    request_body(content = dto::ClusterLinkCheck, example = json!({
        "cluster": "cluster:prod", "user": "019b0000-0000-7000-8000-0000000000e3", "name": "nina"})),
    responses((status = 200, description = "The link", body = dto::ClusterLinkState)))]
pub(crate) async fn check_link(
    request: AuthenticatedRequest,
    body: Body<dto::ClusterLinkCheck>,
) -> ApiResult<dto::ClusterLinkState> {
    let cluster = request.object_ref(
        &body.value.cluster,
        "cluster",
        &RequiredPermission::Core(CorePermission::EscalationRead),
    )?;
    request.require(CorePermission::EscalationRead, Scope::Object(cluster))?;
    let user = UserId::new(body.value.user);
    let tag = request.app.control.accounts().cluster_name_tag(cluster, user, &body.value.name);
    let linked = request.policy.cluster_link(cluster, user) == Some(tag);
    Ok(ApiResponse::ok(request.policy.version(), dto::ClusterLinkState { linked }))
}
