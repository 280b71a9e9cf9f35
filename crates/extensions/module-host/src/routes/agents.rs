//! The inventory of agents. Agents themselves use another port and protocol.

use super::modules_of;
use charter_api_types::{self as dto, AgentStatus};
use charter_commands::{CancelJob, IssueBootstrapToken, RequestRotation, RevokeAgent};
use charter_control::Request;
use charter_events::{CorePermission, Hash, JobId, Scope, Timestamp};
use charter_http_core::{
    body::{Body, NoBody},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use charter_policy::Agent;

/// Lists the agents.
#[describe(operation_id = "list_agents", tag = "agents",
    responses((status = 200, description = "All agents by name, at most 1,000", body = dto::List<dto::Agent>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Agent>> {
    request.require(CorePermission::AgentRead, Scope::Global)?;
    let mut items: Vec<_> = request.policy.agents().map(|agent| view(agent, request.now)).collect();
    items.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Returns an agent.
#[describe(operation_id = "get_agent", tag = "agents",
    params(("id" = String, Path, description = "The agent's id or name")),
    responses((status = 200, description = "The agent", body = dto::Agent)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::Agent> {
    Ok(ApiResponse::ok(
        request.policy.version(),
        view(path_agent(&request, CorePermission::AgentRead)?, request.now),
    ))
}

/// Issues a bootstrap token, with which one node can enroll once.
///
/// The name is new, or that of an agent without a certificate, which then keeps its id.
#[describe(operation_id = "enroll_agent", tag = "agents",
    request_body = dto::AgentEnrollment,
    responses((status = 201, description = "The token", body = dto::BootstrapTokenIssued)))]
pub(crate) async fn enroll(
    request: AuthenticatedRequest,
    body: Body<dto::AgentEnrollment>,
) -> ApiResult<dto::BootstrapTokenIssued> {
    let nodes = modules_of(&request)?.nodes();
    let dto::AgentEnrollment { name, expires_at } = body.value;
    let (secret, token_hash) = nodes.new_token().await.map_err(|error| {
        tracing::warn!(%error, "a bootstrap token can't be created");
        Problem::unavailable()
    })?;
    let command = IssueBootstrapToken { name: name.clone(), token_hash, expires_at };
    let command =
        Request::new(request.caller.clone(), command.into(), request.begin_command(body.hash).await?);
    let version = request.app.control.submit(Request { returns_secret: true, ..command }).await?.last;
    let after = request.after_version(version).await?;
    let agent = view(after.policy.find_agent(name.as_str()).ok_or_else(Problem::not_found)?, after.now);
    let secret = dto::Secret::new(secret.expose());
    let address = nodes.address().map(|address| address.to_string());
    Ok(ApiResponse::created(
        version,
        format!("/api/v1/agents/{}", agent.id),
        dto::BootstrapTokenIssued { secret, agent, address },
    ))
}

/// Asks an agent to replace its key.
///
/// It does so as soon as it is connected. This also admits an agent that a restore has suspended.
#[describe(operation_id = "rotate_agent", tag = "agents",
    params(("id" = String, Path, description = "The agent's id or name")),
    responses((status = 204, description = "The request is recorded")))]
pub(crate) async fn rotate(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let agent = path_agent(&request, CorePermission::AgentEnroll)?.id;
    Ok(ApiResponse::no_content(request.submit(RequestRotation { agent }, body.hash).await?.last))
}

/// Revokes the token and the certificates of an agent, cuts its connection, and ends its open jobs.
#[describe(operation_id = "revoke_agent", tag = "agents",
    params(("id" = String, Path, description = "The agent's id or name")),
    responses((status = 204, description = "The agent is revoked")))]
pub(crate) async fn revoke(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let agent = path_agent(&request, CorePermission::AgentRevoke)?.id;
    Ok(ApiResponse::no_content(request.submit(RevokeAgent { agent, remove: false }, body.hash).await?.last))
}

/// Revokes an agent, and removes it for good.
#[describe(operation_id = "remove_agent", tag = "agents",
    params(("id" = String, Path, description = "The agent's id or name")),
    responses((status = 204, description = "The agent is removed")))]
pub(crate) async fn remove(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let agent = path_agent(&request, CorePermission::AgentRevoke)?.id;
    Ok(ApiResponse::no_content(request.submit(RevokeAgent { agent, remove: true }, body.hash).await?.last))
}

/// Cancels a job that still waits for its node.
///
/// The user who queued it may, and so may those who manage its object or have `core.agent.revoke`. A job that has
/// begun can't be cancelled.
#[describe(operation_id = "cancel_job", tag = "agents",
    params(("id" = String, Path, description = "The job's id")),
    responses((status = 204, description = "The job is cancelled, and will never run")))]
pub(crate) async fn cancel_job(request: AuthenticatedRequest, body: NoBody) -> ApiResult<()> {
    let job = request.path_param("id").parse().unwrap_or(JobId::UNKNOWN);
    Ok(ApiResponse::no_content(request.submit(CancelJob { job }, body.hash).await?.last))
}

/// Requires a permission platform-wide, and returns the agent of the path.
fn path_agent(request: &AuthenticatedRequest, permission: CorePermission) -> Result<&Agent, Problem> {
    request.require(permission, Scope::Global)?;
    let text = request.path_param("id");
    request.policy.find_agent(text).ok_or_else(|| Problem::no_such("agent", text))
}

fn status(agent: &Agent, now: Timestamp) -> AgentStatus {
    match (&agent.token, &agent.credential) {
        (Some(token), _) if now < token.expires_at => AgentStatus::Pending,
        (Some(_), _) => AgentStatus::Expired,
        (None, None) => AgentStatus::Revoked,
        (None, Some(held)) if now >= held.certificate.expires_at => AgentStatus::Expired,
        (None, Some(held)) if held.suspended => AgentStatus::Suspended,
        _ if agent.connection.is_some() => AgentStatus::Connected,
        _ => AgentStatus::Offline,
    }
}

fn view(agent: &Agent, now: Timestamp) -> dto::Agent {
    let held = agent.credential.as_ref();
    let valid = |fingerprint: Hash, expires_at| {
        (now < expires_at).then(|| dto::AgentCertificate { fingerprint: fingerprint.to_string(), expires_at })
    };
    let newest = held.and_then(|held| valid(held.certificate.fingerprint, held.certificate.expires_at));
    let superseded =
        held.and_then(|held| held.superseded).and_then(|old| valid(old.fingerprint, old.overlap_until));
    let runtimes = agent.runtimes.iter().map(|runtime| dto::AgentRuntime {
        name: runtime.name.to_string(),
        version: runtime.version.to_string(),
        server_types: runtime.server_types.clone(),
        resource_kinds: runtime.resource_kinds.clone(),
    });
    dto::Agent {
        id: agent.id.as_uuid(),
        name: agent.name.clone(),
        status: status(agent, now),
        last_seen: agent.last_seen.filter(|_| agent.connection.is_none()),
        connected_at: agent.last_seen.filter(|_| agent.connection.is_some()),
        server: agent.connection.as_ref().map(|connection| connection.host.server),
        version: agent.version.as_ref().map(ToString::to_string),
        runtimes: runtimes.collect(),
        token_expires_at: agent.token.as_ref().map(|token| token.expires_at),
        certificates: newest.into_iter().chain(superseded).collect(),
        rotation_due: held.is_some_and(|held| held.is_rotation_due(now)),
        alarm: agent.has_alarm(),
        open_jobs: agent.open_jobs().count(),
    }
}
