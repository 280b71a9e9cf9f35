//! Agents: their credentials, their connections, and their jobs.

use super::module::ModuleHost;
use crate::{
    AgentId, DisplayName, Hash, JobId, Namespace, ObjectId, PermissionKey, Slug, Timestamp, UserId,
    registry::payload,
};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

payload! {
    /// A token that enrolls one node, once.
    BootstrapToken {
        /// SHA-256 of its 32 random bytes.
        hash: Hash,
        /// The token works only while this user may enroll agents.
        issued_by: UserId,
        /// The first instant at which it is refused.
        expires_at: Timestamp,
    }
}

payload! {
    /// A client certificate. Nothing in it is secret.
    AgentCertificate {
        /// SHA-256 of its DER form.
        fingerprint: Hash,
        /// Its Ed25519 key.
        public_key: Hash,
        /// The certificate, for an agent that missed the response with it.
        pem: String,
        /// The first instant at which it is refused.
        expires_at: Timestamp,
    }
}

payload! {
    /// One connection of an agent.
    AgentConnection {
        /// Its id.
        id: Uuid,
        /// The agent's process. Each start has a new id.
        process: Uuid,
        /// The server that holds it.
        host: ModuleHost,
    }
}

payload! {
    /// What a runtime can deploy. It declares no permissions.
    AgentRuntime {
        /// Its name. Only the module of this name reaches it.
        name: Namespace,
        /// Its version, as it states it.
        version: DisplayName,
        /// The kinds of servers.
        server_types: Vec<Slug>,
        /// What it manages for a server, such as worlds and mods.
        resource_kinds: Vec<Slug>,
    }
}

payload! {
    /// What a job is to do. The node learns only the module, the object and the action.
    JobOrder {
        /// The module, and so the runtime.
        module: Namespace,
        /// What the user needs, when the job is queued and again when it starts.
        permission: PermissionKey,
        /// What it acts on.
        object: ObjectId,
        /// What the runtime is to do, such as `restart`.
        action: Slug,
        /// From this instant on it is not started.
        expires_at: Timestamp,
    }
}

/// How a job ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum JobOutcome {
    /// It ran to its end.
    Succeeded,
    /// The runtime refused it, or failed.
    Failed,
    /// It did not run, because the node did not claim it in time.
    Expired,
    /// It did not run, for another reason.
    Cancelled,
    /// It may have run, in part or in full.
    Unknown,
}

impl JobOutcome {
    /// Returns the name that events and the API use.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
            Self::Expired => "expired",
            Self::Cancelled => "cancelled",
            Self::Unknown => "unknown",
        }
    }
}

payload! {
    /// A bootstrap token was issued. The first one creates the agent; a later one replaces the one before.
    AgentBootstrapIssued {
        /// The agent.
        agent: AgentId,
        /// The name of its node.
        name: Slug,
        /// The token.
        token: BootstrapToken,
    }
}

payload! {
    /// A node exchanged its bootstrap token for a certificate. The actor is the user who issued the token.
    AgentEnrolled {
        /// The agent.
        agent: AgentId,
        /// Its only certificate from now on.
        certificate: AgentCertificate,
    }
}

payload! {
    /// An agent is to replace its key. This also ends its suspension.
    AgentRotationRequested {
        /// The agent.
        agent: AgentId,
    }
}

payload! {
    /// An agent replaced its key.
    AgentCredentialRotated {
        /// The agent.
        agent: AgentId,
        /// The new certificate.
        certificate: AgentCertificate,
        /// The first instant at which the certificate before it is refused.
        overlap_until: Timestamp,
    }
}

payload! {
    /// An alarm: a certificate was used although it was replaced, so its key may have been copied.
    AgentSupersededCredentialUsed {
        /// The agent.
        agent: AgentId,
        /// The replaced certificate.
        fingerprint: Hash,
    }
}

payload! {
    /// An agent connected to a server. An earlier connection no longer counts.
    AgentConnected {
        /// The agent.
        agent: AgentId,
        /// The connection.
        connection: AgentConnection,
        /// The version of the agent, as it states it.
        version: DisplayName,
        /// What it can deploy.
        runtimes: Vec<AgentRuntime>,
    }
}

payload! {
    /// A module gave a node a job, which runs at most once.
    AgentJobQueued {
        /// The agent.
        agent: AgentId,
        /// The job.
        job: JobId,
        /// What is to be done.
        order: JobOrder,
        /// The user; null if the module acts on its own initiative.
        requested_by: Option<UserId>,
    }
}

payload! {
    /// An agent claimed a job. It is never handed out again.
    AgentJobStarted {
        /// The agent.
        agent: AgentId,
        /// The job.
        job: JobId,
    }
}

payload! {
    /// A job reached a step.
    AgentJobProgressed {
        /// The agent.
        agent: AgentId,
        /// The job.
        job: JobId,
        /// The step, for people.
        detail: String,
    }
}

payload! {
    /// A job has ended.
    AgentJobFinished {
        /// The agent.
        agent: AgentId,
        /// The job.
        job: JobId,
        /// How it ended.
        outcome: JobOutcome,
        /// Its result, or why it has none.
        detail: String,
    }
}

payload! {
    /// The connection of an agent has ended.
    AgentDisconnected {
        /// The agent.
        agent: AgentId,
        /// Why, for people.
        cause: String,
        /// Its last heartbeat; null if the writer of this event does not know it.
        last_seen: Option<Timestamp>,
    }
}

payload! {
    /// A backup was restored, and what happened after it is unknown. All bootstrap tokens end, all open jobs end as
    /// `unknown`, and each certificate is refused until its rotation is requested.
    AgentFleetSuspended {}
}

payload! {
    /// An unused bootstrap token was revoked.
    AgentBootstrapRevoked {
        /// The agent.
        agent: AgentId,
    }
}

payload! {
    /// All certificates of an agent were revoked.
    AgentCredentialRevoked {
        /// The agent.
        agent: AgentId,
    }
}

payload! {
    /// An agent is gone. An agent that gets its name later inherits nothing.
    AgentRemoved {
        /// The agent.
        agent: AgentId,
    }
}
