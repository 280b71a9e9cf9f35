//! The state itself. All of it results from events, and one evaluator makes every decision from it.

use crate::{
    ClockCorrection,
    entries::Entries,
    state::{
        agents::Agent,
        apps::AppDeploys,
        catalog::Catalog,
        credentials::Credentials,
        escalations::Escalations,
        grants::Grants,
        modules::InstalledModule,
        objects::Objects,
        roles::Roles,
        users::{Groups, Users},
    },
};
use charter_events::{AgentId, DisplayName, ExternalId, Namespace, Offset, Slug, Timestamp};
use std::{collections::BTreeSet, sync::Arc};

/// The state of an installation at one policy version.
///
/// A clone costs a few dozen reference counts and never sees later events.
#[derive(Debug, Clone, Default)]
pub struct Policy {
    pub(crate) version: Offset,
    pub(crate) recorded_at: Timestamp,
    pub(crate) installation: Option<DisplayName>,
    pub(crate) catalog: Catalog,
    pub(crate) roles: Roles,
    pub(crate) users: Users,
    pub(crate) groups: Groups,
    pub(crate) objects: Objects,
    pub(crate) grants: Grants,
    /// The entries of the global scope.
    pub(crate) global: Entries,
    /// The global entries that grant a role with a wildcard. There are few of them, and they are evaluated first.
    pub(crate) administrators: Entries,
    pub(crate) credentials: Credentials,
    pub(crate) modules: imbl::OrdMap<Namespace, InstalledModule>,
    pub(crate) escalations: Escalations,
    pub(crate) agents: imbl::OrdMap<AgentId, Arc<Agent>>,
    pub(crate) apps: imbl::OrdMap<ExternalId, Arc<AppDeploys>>,
    /// Events that an operator let a projection skip.
    pub(crate) skipped: Arc<BTreeSet<(Slug, Offset)>>,
    pub(crate) clock_corrections: Arc<Vec<ClockCorrection>>,
}

impl Policy {
    /// Returns the state of an empty log.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the offset of the last event applied.
    pub const fn version(&self) -> Offset {
        self.version
    }

    /// Returns when the last event was recorded; [`Timestamp::MIN`] for an empty log.
    pub fn recorded_at(&self) -> Timestamp {
        if self.version == Offset::ZERO { Timestamp::MIN } else { self.recorded_at }
    }

    /// Whether an operator let a projection skip an event that it could not process.
    pub fn is_skipped(&self, projection: &str, offset: Offset) -> bool {
        self.skipped.iter().any(|(name, skipped)| name.as_str() == projection && *skipped == offset)
    }

    /// Returns the installation's display name; `None` before its first event.
    pub const fn installation(&self) -> Option<&DisplayName> {
        self.installation.as_ref()
    }
}
