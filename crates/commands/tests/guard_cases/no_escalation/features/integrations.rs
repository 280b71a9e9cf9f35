//! The commands that create, change and remove an integration, in the search among users.

use crate::{integration_fixture::new_integration, random_commands::CommandGenerator};
use charter_commands::{
    ApplyCatalog, ApplyCatalogFile, ChangeIntegration, Command, ConfirmRows, RemoveIntegration, RoleInFile,
    StartSync, StateRevision,
};
use charter_events::IntegrationRow;
use charter_testkit::history::parsed;

/// Its catalog is empty, because the oracles have a column for each key that can exist.
const NAME: &str = "outside";

impl CommandGenerator {
    /// Often adds a revision and a role to a catalog. The role is new, or is the role that the integration has granted.
    pub(crate) fn file_with(&mut self, catalog: ApplyCatalog) -> ApplyCatalogFile {
        if self.rng.percent(40) {
            return ApplyCatalogFile { catalog, revision: None, roles: Vec::new(), prunes_roles: false };
        }
        let slug = if self.rng.percent(50) { "sharer" } else { "filed" };
        let role = RoleInFile { slug: parsed(slug), name: None, permissions: self.items() };
        ApplyCatalogFile {
            catalog,
            revision: Some(self.rng.below(5) as u32),
            roles: vec![role],
            prunes_roles: self.rng.percent(20),
        }
    }

    pub(super) fn integration_command(&mut self, name: &str) -> Option<Command> {
        Some(match name {
            "integration.create" => {
                let mut create = new_integration(NAME, NAME);
                create.catalog.permissions.clear();
                create.catalog.object_types.clear();
                create.into()
            }
            "integration.change" => ChangeIntegration {
                name: parsed(NAME),
                max_age_seconds: None,
                acts_for: Some(vec![self.any_group()]),
                quota: None,
            }
            .into(),
            "integration.remove" => {
                RemoveIntegration { name: parsed(NAME), previewed_at: self.world.policy.version() }.into()
            }
            "integration.state_revision" => StateRevision { revision: self.rng.below(3) as u32 }.into(),
            "integration.start_sync" => StartSync {}.into(),
            "integration.confirm_rows" => {
                let absent = self.world.policy.users().map(|user| IntegrationRow::User(user.id));
                ConfirmRows { rows: absent.collect() }.into()
            }
            _ => return None,
        })
    }
}
