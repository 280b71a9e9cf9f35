//! Records that a projection was rebuilt, or a backup created or restored. The permission was checked when the
//! operation was requested; this records its completion.
//!
//! Refusals: `system_only`.

use crate::{CommandEvents, Context, authorize::require_system, command::Decide, refusal::Refusal};
use charter_events::{AgentFleetSuspended, BackupRestored, BackupTaken, ProjectionRebuilt};
use charter_policy::Policy;

/// Records that a projection was rebuilt and is in use. Only the system sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordRebuild {
    /// The event to record.
    pub rebuilt: ProjectionRebuilt,
}

/// Records that a backup was created. Only the system sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordBackup {
    /// The event to record.
    pub taken: BackupTaken,
}

/// Records that a backup was restored. Only the system sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordRestore {
    /// The event to record.
    pub restored: BackupRestored,
    /// Whether agents keep their credentials. Otherwise all agents are suspended until an administrator admits them.
    pub keeps_agents: bool,
}

impl Decide for RecordRebuild {
    fn decide(&self, _: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        Ok(CommandEvents::single(self.rebuilt.clone()))
    }
}

impl Decide for RecordBackup {
    fn decide(&self, _: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        Ok(CommandEvents::single(self.taken.clone()))
    }
}

impl Decide for RecordRestore {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let mut events = vec![self.restored.clone().into()];
        if !self.keeps_agents && policy.agents().next().is_some() {
            events.push(AgentFleetSuspended {}.into());
        }
        Ok(CommandEvents::new(events))
    }
}
