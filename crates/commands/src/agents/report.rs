//! What servers record of agents. The certificate is checked here, so nothing of an agent follows its revocation.
//!
//! Refusals: `system_only`; `not_found`; `invalid_credential`; `invalid_state`; `limit_exceeded`.

use super::{MINUTE_MICROS, existing, jobs::job_obstacle, require_new_key, require_state};
use crate::{
    Code, CommandEvents, Context, Refusal, authorize::require_system, command::Decide, modules::one_line,
};
use charter_events::{
    AgentCertificate, AgentConnected, AgentConnection, AgentCredentialRotated, AgentDisconnected, AgentId,
    AgentJobFinished, AgentJobProgressed, AgentJobStarted, AgentRuntime, AgentSupersededCredentialUsed,
    DisplayName, Hash, JobId, JobOutcome, Timestamp,
};
use charter_policy::{JobState, Policy};
use uuid::Uuid;

const OVERLAP_MICROS: i64 = 10 * MINUTE_MICROS;
/// The most runtimes of an agent, and the most capabilities of a runtime.
const REPORTED_MAX: usize = 16;
/// Further steps of a job are not recorded.
const STEPS_MAX: u32 = 20;

/// Records what an agent reports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportAgent {
    /// The agent.
    pub agent: AgentId,
    /// The certificate that it presented.
    pub fingerprint: Hash,
    /// What it reports.
    pub report: AgentReport,
}

/// What an agent reports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AgentReport {
    /// It has connected, with this version and these runtimes.
    Connected(AgentConnection, DisplayName, Vec<AgentRuntime>),
    /// It has a new key, with this certificate.
    Rotated(AgentCertificate),
    /// It wants to run a job. This is accepted once.
    Claimed(JobId),
    /// A job has reached a step.
    Progressed(JobId, String),
    /// A job has ended.
    Finished(JobId, JobOutcome, String),
}

/// Records the end of a connection, unless another one has replaced it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DisconnectAgent {
    /// The connection.
    pub connection: Uuid,
    /// How and when the connection ended.
    pub disconnected: AgentDisconnected,
}

/// Raises the alarm if a certificate is the replaced one of an agent, once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordSupersededUse {
    /// The agent.
    pub agent: AgentId,
    /// The certificate that was presented.
    pub fingerprint: Hash,
}

impl Decide for ReportAgent {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let known = existing(policy, self.agent)?;
        let agent = self.agent;
        let held = known
            .authenticate(self.fingerprint, ctx.now)
            .map_err(|fault| Refusal::new(Code::InvalidCredential, fault.to_string()))?;
        let open = |id| known.open_jobs().find(|job| job.id == id).ok_or_else(|| Refusal::not_found("job"));
        Ok(match self.report.clone() {
            AgentReport::Connected(connection, version, runtimes) => {
                let is_alone =
                    known.connection.as_ref().is_none_or(|other| other.process == connection.process);
                require_state(is_alone, "another process is connected as this node")?;
                let capabilities =
                    runtimes.iter().map(|one| one.server_types.len() + one.resource_kinds.len());
                if capabilities.fold(runtimes.len(), usize::max) > REPORTED_MAX {
                    return Err(Refusal::limit(
                        "runtimes",
                        "runtimes, and capabilities of each",
                        REPORTED_MAX,
                    ));
                }
                CommandEvents::single(AgentConnected { agent, connection, version, runtimes })
            }
            AgentReport::Rotated(certificate) => {
                // Refuse a rotation that is not due. Only the most recently replaced certificate raises an alarm when
                // it is used, so an attacker with a copied key could avoid the alarm by rotating twice.
                require_state(held.is_rotation_due(ctx.now), "no rotation is due")?;
                require_state(
                    held.certificate.fingerprint == self.fingerprint,
                    "the certificate has a successor",
                )?;
                require_new_key(policy, &certificate)?;
                let overlap_until = Timestamp::min(
                    ctx.now.saturating_add_micros(OVERLAP_MICROS),
                    held.certificate.expires_at,
                );
                CommandEvents::single(AgentCredentialRotated { agent, certificate, overlap_until })
            }
            AgentReport::Claimed(job) => {
                require_state(open(job)?.state == JobState::Queued, "the job was claimed before")?;
                // Give the node the same message for every obstacle. The real reason could reveal that a user has lost
                // a permission.
                require_state(job_obstacle(policy, open(job)?, ctx.now).is_none(), "the job was withdrawn")?;
                CommandEvents::single(AgentJobStarted { agent, job })
            }
            AgentReport::Progressed(job, detail) => match open(job)?.state {
                JobState::Running(..STEPS_MAX) => {
                    CommandEvents::single(AgentJobProgressed { agent, job, detail: one_line(&detail) })
                }
                _ => CommandEvents::unchanged(),
            },
            // Accept the result even if the job is still queued. A database restore may have lost the job's start, so
            // that only the agent knows that the job ran.
            AgentReport::Finished(job, outcome, detail) => CommandEvents::single(AgentJobFinished {
                agent,
                job: open(job)?.id,
                outcome,
                detail: one_line(&detail),
            }),
        })
    }
}

impl Decide for DisconnectAgent {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        Ok(match policy.agent(self.disconnected.agent).and_then(|agent| agent.connection.as_ref()) {
            Some(current) if current.id == self.connection => {
                CommandEvents::single(self.disconnected.clone())
            }
            _ => CommandEvents::unchanged(),
        })
    }
}

impl Decide for RecordSupersededUse {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let Self { agent, fingerprint } = *self;
        Ok(match existing(policy, agent)?.credential.as_ref().and_then(|held| held.superseded) {
            Some(old) if old.fingerprint == fingerprint && !old.misused => {
                CommandEvents::single(AgentSupersededCredentialUsed { agent, fingerprint })
            }
            _ => CommandEvents::unchanged(),
        })
    }
}
