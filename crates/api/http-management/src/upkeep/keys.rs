//! The routes for the keys of the installation. They never return a secret.

use charter_api_types as dto;
use charter_control::{InstallationKey, KeyState, Overlap, ProofDemand};
use charter_events::{KeyPurpose, Timestamp};
use charter_http_core::{
    body::Body,
    codes::{self, Code},
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};

/// What they have tagged and encrypted is in the log, which never changes.
const FIXED_KEYS: [&str; 2] = ["name_tags", "users"];

/// Lists the keys of the installation.
///
/// Only for permanent administrators. The list has every generation of each key, the newest first.
#[describe(operation_id = "list_keys", tag = "operations",
    responses((status = 200, description = "All keys", body = dto::List<dto::InstallationKey>)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::InstallationKey>> {
    require_permanent_administrator(&request)?;
    Ok(ApiResponse::ok(request.policy.version(), all_keys(&request).await?))
}

/// Replaces keys of the installation, on all servers.
///
/// Only for permanent administrators. With an overlap, nodes are asked to fetch a certificate of the new authority.
/// Without one, they are revoked.
#[describe(operation_id = "rotate_keys", tag = "operations",
    request_body(content = dto::RotateKeysRequest, example = json!({"keys": ["clients"]})),
    responses((status = 200, description = "All keys afterwards", body = dto::List<dto::InstallationKey>)))]
pub(crate) async fn rotate(
    request: AuthenticatedRequest,
    body: Body<dto::RotateKeysRequest>,
) -> ApiResult<dto::List<dto::InstallationKey>> {
    require_permanent_administrator(&request)?;
    let wanted = &body.value;
    if wanted.keys.is_empty() {
        return Err(Problem::invalid_member(codes::INVALID_VALUE, "keys", "must name a key"));
    }
    let overlap = match wanted.overlap_until {
        Some(_) if wanted.no_overlap => {
            return Err(Problem::invalid_member(
                codes::INVALID_VALUE,
                "overlap_until",
                "can't be used with `no_overlap`",
            ));
        }
        Some(end) => Overlap::Until(end),
        None if wanted.no_overlap => Overlap::None,
        None => Overlap::Usual,
    };
    let control = &request.app.control;
    if request.preview.is_none() {
        control.accounts().require_proof(&request.authenticated, ProofDemand::Keys)?;
    }
    let meta = request.begin_command(body.hash).await?;
    let receipt = control.keys().rotate(request.caller.clone(), &wanted.keys, overlap, meta).await?;
    Ok(ApiResponse::ok(receipt.last, all_keys(&request).await?))
}

fn require_permanent_administrator(request: &AuthenticatedRequest) -> Result<(), Problem> {
    request.require_unlimited_token()?;
    if request.policy.holds_everything(request.user, request.now) {
        return Ok(());
    }
    Err(Problem::new(Code::Forbidden, "Only a permanent administrator can do this."))
}

async fn all_keys(request: &AuthenticatedRequest) -> Result<dto::List<dto::InstallationKey>, Problem> {
    let control = &request.app.control;
    let ring = control.keys().current().await?;
    let now = control.now();
    let generations = KeyPurpose::ALL.into_iter().flat_map(|purpose| ring.of(purpose).all());
    let items = generations.map(|key| view(key, now)).chain(FIXED_KEYS.map(fixed)).collect();
    Ok(dto::List { items, next: None })
}

fn view(key: &InstallationKey, now: Timestamp) -> dto::InstallationKey {
    let state = key.state(now);
    let name = match state {
        KeyState::Current => "current",
        KeyState::Overlapping(_) => "overlapping",
        KeyState::Ended => "replaced",
    };
    dto::InstallationKey {
        key: key.purpose.as_str().to_owned(),
        generation: key.generation,
        state: name.to_owned(),
        created_at: key.created_at,
        overlap_until: if let KeyState::Overlapping(until) = state { Some(until) } else { None },
        wrapped: key.is_wrapped,
        verifier_key: key.verifier_key.clone(),
    }
}

fn fixed(key: &str) -> dto::InstallationKey {
    dto::InstallationKey {
        key: key.to_owned(),
        generation: 0,
        state: "fixed".to_owned(),
        created_at: None,
        overlap_until: None,
        wrapped: false,
        verifier_key: None,
    }
}
