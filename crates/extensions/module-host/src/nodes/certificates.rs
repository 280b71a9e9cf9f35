//! Recognises client certificates, and issues them for a bootstrap token or an earlier certificate.

use crate::nodes::shared::{Identity, NodesState, count_refusal, failed, refused, sha256};
use charter_agent_protocol::{Certificate, CertificateRequest};
use charter_commands::{AgentReport, EnrollAgent, RecordSupersededUse};
use charter_control::{Request, RequestMeta};
use charter_events::{AgentCertificate, AgentId, Hash, Timestamp, Via};
use charter_policy::{Caller, CertificateFault, Policy};
use std::time::Duration;
use tonic::{Code, Status};

const DAY_MICROS: i64 = 86_400 * 1_000_000;
const LIFETIME_MICROS: i64 = 90 * DAY_MICROS;

/// Finds the agent that got exactly this certificate. No name in it is read.
pub(crate) async fn identify(shared: &NodesState, fingerprint: Option<Hash>) -> Result<Identity, Status> {
    let fingerprint =
        fingerprint.ok_or_else(|| Status::unauthenticated("this needs a client certificate"))?;
    let policy = shared.newest_policy().await?;
    let now = shared.control.now();
    let agent =
        policy.agents().find(|agent| agent.authenticate(fingerprint, now) != Err(CertificateFault::Unknown));
    Ok(Identity { agent: agent.ok_or_else(|| refused(CertificateFault::Unknown))?.id, fingerprint })
}

/// Raises the alarm if a refused certificate is one that was replaced.
pub(crate) async fn note_refusal(
    shared: &NodesState,
    Identity { agent, fingerprint }: Identity,
) -> Result<(), Status> {
    shared.submit(RecordSupersededUse { agent, fingerprint }).await
}

pub(crate) async fn enroll(shared: &NodesState, request: CertificateRequest) -> Result<Certificate, Status> {
    let invalid = || {
        count_refusal("token");
        Status::unauthenticated("the bootstrap token is used, expired or revoked: ask for a new one")
    };
    let key = public_key(&request)?;
    let token_hash = sha256(&request.secret);
    let policy = shared.newest_policy().await?;
    let mut tokens = policy.agents().filter_map(|agent| Some((agent.id, agent.token.as_ref()?)));
    if let Some((agent, token)) = tokens.find(|(_, token)| token.hash == token_hash) {
        let command = EnrollAgent { agent, token_hash, certificate: sign(shared, agent, key).await? };
        let request = Request::new(Caller::of(token.issued_by), command.into(), RequestMeta::new(Via::Api));
        match shared.submit_request(request).await {
            Err(status) if status.code() == Code::Unavailable => return Err(status),
            // The reason may be a permission of the token's issuer, which a node must not learn.
            Err(status) => tracing::info!(%agent, reason = status.message(), "a bootstrap token was refused"),
            Ok(()) => {}
        }
    }
    issued(shared, &shared.control.policy(), key).await?.ok_or_else(invalid)
}

pub(crate) async fn rotate(
    shared: &NodesState,
    identity: Identity,
    request: CertificateRequest,
) -> Result<Certificate, Status> {
    let key = public_key(&request)?;
    let rotated =
        shared.report(identity, AgentReport::Rotated(sign(shared, identity.agent, key).await?)).await;
    let policy = shared.newest_policy().await?;
    let is_own = policy.agent_with_key(key).is_some_and(|agent| agent.id == identity.agent);
    if let Some(certificate) = issued(shared, &policy, key).await?.filter(|_| is_own) {
        return Ok(certificate);
    }
    note_refusal(shared, identity).await?;
    rotated.and(Err(refused(CertificateFault::Unknown)))
}

fn public_key(request: &CertificateRequest) -> Result<Hash, Status> {
    request
        .public_key
        .as_slice()
        .try_into()
        .map(Hash::new)
        .map_err(|_| Status::invalid_argument("the key must be Ed25519"))
}

async fn issued(shared: &NodesState, policy: &Policy, key: Hash) -> Result<Option<Certificate>, Status> {
    let authority = shared.authorities().await.map_err(failed)?.current.public_key();
    Ok(policy.agent_with_key(key).and_then(|agent| {
        Some(Certificate {
            pem: agent.credential.as_ref()?.certificate.pem.clone(),
            node: agent.name.to_string(),
            authority: authority.to_vec(),
        })
    }))
}

/// The result is worth nothing until it is in the log.
async fn sign(shared: &NodesState, agent: AgentId, public_key: Hash) -> Result<AgentCertificate, Status> {
    // TLS uses the clock of each server's host, which may be behind.
    let [from, expires_at] =
        [-DAY_MICROS, LIFETIME_MICROS].map(|micros| shared.control.now().saturating_add_micros(micros));
    let since_epoch = |time: Timestamp| Duration::from_micros(time.as_micros().try_into().unwrap_or(0));
    let authorities = shared.authorities().await.map_err(failed)?;
    let signed = authorities
        .current
        .certify(&agent.to_string(), *public_key.as_bytes(), since_epoch(from)..since_epoch(expires_at))
        .map_err(failed)?;
    Ok(AgentCertificate { fingerprint: sha256(signed.der()), public_key, pem: signed.pem(), expires_at })
}
