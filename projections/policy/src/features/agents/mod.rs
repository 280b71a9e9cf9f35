//! The agents and their jobs. No decision depends on them.

mod audit;
mod fold;

use super::{
    AuditDetails, Operation, UndoAdvice,
    feature::{Feature, FoldContext, as_entries},
};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::{
    AgentCertificate, AgentConnection, AgentEvent, AgentId, AgentRuntime, BootstrapToken, DisplayName, Hash,
    JobId, JobOrder, JobOutcome, Slug, Timestamp, UserId,
};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A certificate is rotated this long before it expires: 60 days.
const ROTATE_BEFORE_MICROS: i64 = 60 * 86_400 * 1_000_000;

/// An agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Agent {
    /// The id, which stays when the node enrolls again.
    pub id: AgentId,
    /// The name of its node.
    pub name: Slug,
    /// Its unused bootstrap token, which may have expired.
    pub token: Option<BootstrapToken>,
    /// Its certificates, unless it has not enrolled or was revoked.
    pub credential: Option<AgentCredential>,
    /// Its connection. That server may have stopped since.
    pub connection: Option<AgentConnection>,
    /// Its last recorded sign of life.
    pub last_seen: Option<Timestamp>,
    /// The version that it last reported.
    pub version: Option<DisplayName>,
    /// The runtimes that it last reported.
    pub runtimes: Vec<AgentRuntime>,
    /// Its open jobs and the last finished ones, oldest first.
    pub jobs: Vec<Arc<Job>>,
}

/// The certificates of an agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentCredential {
    /// The newest one.
    pub certificate: AgentCertificate,
    /// The one before it.
    pub superseded: Option<SupersededCertificate>,
    /// Whether a user has asked for a rotation.
    pub rotation_requested: bool,
    /// Whether both are refused, because a backup was restored.
    pub suspended: bool,
}

/// A certificate that a rotation has replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SupersededCertificate {
    /// The fingerprint by which the replaced certificate is recognised.
    pub fingerprint: Hash,
    /// The first instant at which it is refused.
    pub overlap_until: Timestamp,
    /// Whether it, or one before it, has raised the alarm.
    pub misused: bool,
}

/// Why a certificate is refused. The texts are for the operator of the node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CertificateFault {
    /// It was revoked, or never issued.
    #[error("the certificate is revoked or unknown: enroll the node again")]
    Unknown,
    /// The certificate has expired.
    #[error("the certificate has expired: enroll the node again")]
    Expired,
    /// A rotation replaced it.
    #[error(
        "the certificate was replaced, so its key may have been copied: revoke the node and enroll it again"
    )]
    Superseded,
    /// A backup was restored.
    #[error("the node is suspended since a restore: `charter system agent rotate` admits it again")]
    Suspended,
}

/// A job of an agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    /// The id, which the agent names in its reports.
    pub id: JobId,
    /// What is to be done.
    pub order: JobOrder,
    /// The user, unless the module acts on its own initiative.
    pub requested_by: Option<UserId>,
    /// When it was queued.
    pub queued_at: Timestamp,
    /// How far it has come.
    pub state: JobState,
    /// Its last step, its result, or why it has none.
    pub detail: String,
}

/// How far a job has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobState {
    /// It waits for its agent.
    Queued,
    /// The agent has claimed it, and has reported this many steps.
    Running(u32),
    /// It has ended, at this time.
    Finished(JobOutcome, Timestamp),
}

impl JobState {
    /// Returns the name that the API uses.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::Running(_) => "running",
            Self::Finished(outcome, _) => outcome.as_str(),
        }
    }

    /// Returns when the job ended.
    pub const fn finished_at(self) -> Option<Timestamp> {
        if let Self::Finished(_, time) = self { Some(time) } else { None }
    }
}

impl Agent {
    /// Accepts a certificate as this agent's.
    ///
    /// # Errors
    /// Why it is refused.
    pub fn authenticate(
        &self,
        fingerprint: Hash,
        now: Timestamp,
    ) -> Result<&AgentCredential, CertificateFault> {
        let credential = self.credential.as_ref().ok_or(CertificateFault::Unknown)?;
        match credential.superseded.filter(|old| old.fingerprint == fingerprint) {
            None if credential.certificate.fingerprint != fingerprint => Err(CertificateFault::Unknown),
            Some(old) if now >= old.overlap_until => Err(CertificateFault::Superseded),
            _ if now >= credential.certificate.expires_at => Err(CertificateFault::Expired),
            _ if credential.suspended => Err(CertificateFault::Suspended),
            _ => Ok(credential),
        }
    }

    /// Whether its replaced certificate was used.
    pub fn has_alarm(&self) -> bool {
        self.credential.as_ref().and_then(|held| held.superseded).is_some_and(|old| old.misused)
    }

    /// Returns the jobs that have not ended, oldest first.
    pub fn open_jobs(&self) -> impl Iterator<Item = &Job> {
        self.jobs.iter().map(Arc::as_ref).filter(|job| job.state.finished_at().is_none())
    }

    /// Returns the runtime of a name.
    pub fn runtime(&self, name: &str) -> Option<&AgentRuntime> {
        self.runtimes.iter().find(|runtime| runtime.name.as_str() == name)
    }
}

impl AgentCredential {
    /// Whether the agent is to replace its key now.
    pub fn is_rotation_due(&self, now: Timestamp) -> bool {
        self.rotation_requested
            || now.saturating_add_micros(ROTATE_BEFORE_MICROS) >= self.certificate.expires_at
    }
}

/// All agents, by id.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Agents(#[serde(with = "as_entries")] OrdMap<AgentId, Arc<Agent>>);

impl Feature for Agents {
    type Event<'a> = AgentEvent<'a>;

    fn apply(&mut self, event: AgentEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
        fold::Fold { agents: &mut self.0, context }.apply(event)
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for agent in self.0.values() {
            digest.text("agent");
            digest.id(agent.id.as_uuid());
            digest.text(agent.name.as_str());
            digest.optional(agent.token.as_ref(), |digest, token| digest.bytes(token.hash.as_bytes()));
            digest.optional(agent.connection.as_ref(), |digest, connection| digest.id(connection.id));
            digest.optional(agent.credential.as_ref(), |digest, held| {
                digest.bytes(held.certificate.fingerprint.as_bytes());
                digest.optional(held.superseded, |digest, old| digest.bytes(old.fingerprint.as_bytes()));
                digest.fields(&(held.suspended, held.rotation_requested));
            });
            for job in &agent.jobs {
                digest.text(job.state.as_str());
                digest.id(job.id.as_uuid());
            }
        }
    }

    fn audit_details(before: &Policy, event: AgentEvent<'_>) -> AuditDetails {
        audit::details(before, event)
    }

    fn operation(before: &Policy, event: AgentEvent<'_>) -> Operation {
        audit::operation(before, event)
    }

    fn undo_advice(_: AgentEvent<'_>) -> Option<UndoAdvice> {
        Some(UndoAdvice {
            code: "agent",
            text: "a change of an agent can't be undone: enroll or revoke the node instead",
        })
    }
}

impl Policy {
    /// Returns an agent.
    pub fn agent(&self, id: AgentId) -> Option<&Agent> {
        self.features.agents.0.get(&id).map(Arc::as_ref)
    }

    /// Returns all agents, ordered by id.
    pub fn agents(&self) -> impl Iterator<Item = &Agent> {
        self.features.agents.0.values().map(Arc::as_ref)
    }

    /// Returns the agent with an id or a name. No name has the form of an id.
    pub fn find_agent(&self, text: &str) -> Option<&Agent> {
        match text.parse() {
            Ok(id) => self.agent(id),
            Err(_) => self.agents().find(|agent| agent.name.as_str() == text),
        }
    }

    /// Returns the agent whose newest certificate has a public key.
    pub fn agent_with_key(&self, public_key: Hash) -> Option<&Agent> {
        self.agents().find(|agent| {
            agent.credential.as_ref().is_some_and(|held| held.certificate.public_key == public_key)
        })
    }
}
