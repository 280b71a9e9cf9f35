//! Applies the events of integrations.

use super::{Integration, Integrations, sync::AbsenceChange};
use crate::{FoldError, features::feature::FoldContext};
use charter_events::{
    IntegrationCounts, IntegrationCreated, IntegrationEvent, IntegrationResource, IntegrationResourceAdded,
    IntegrationRow, UserId,
};
use imbl::OrdMap;

type FoldResult = Result<(), FoldError>;

impl Integrations {
    pub(super) fn fold(&mut self, event: IntegrationEvent<'_>, context: FoldContext<'_>) -> FoldResult {
        let offset = context.meta.offset;
        match event {
            IntegrationEvent::Created(e) => self.created(e, context)?,
            IntegrationEvent::Changed(e) => {
                let integration = self.existing(e.integration, context)?;
                integration.acts_for.clone_from(&e.acts_for);
                integration.quota = e.quota;
                integration.changed_at = offset;
            }
            IntegrationEvent::ResourceAdded(e) => self.resource_added(e, context)?,
            IntegrationEvent::Acted(e) => {
                self.existing(e.integration, context)?;
                self.last_act = Some((offset, e.integration));
            }
            IntegrationEvent::Checked(e) => {
                self.existing(e.integration, context)?;
            }
            IntegrationEvent::RemovalStarted(e) => {
                let integration = self.existing(e.integration, context)?;
                integration.is_being_removed = true;
                integration.changed_at = offset;
            }
            IntegrationEvent::Removed(e) => {
                let folder = self.existing(e.integration, context)?.folder;
                self.by_service.remove(&e.integration);
                self.folders.remove(&folder);
                // Keep the integration's users in `users` until they are erased, and add its service account.
                // `is_of_removed_integration` reads these entries to prevent the accounts from being restored.
                self.users.insert(e.integration, e.integration);
                forget(&mut self.groups, e.integration);
                forget(&mut self.roles, e.integration);
                self.syncs.remove(&e.integration);
            }
            IntegrationEvent::SyncStarted(e) => {
                self.existing(e.integration, context)?;
                self.syncs.entry(e.integration).or_default().start = Some((offset, context.meta.recorded_at));
            }
            IntegrationEvent::MaxAgeChanged(e) => {
                self.existing(e.integration, context)?.changed_at = offset;
                self.syncs.entry(e.integration).or_default().max_age_seconds = e.seconds;
            }
            IntegrationEvent::RowVanished(e) => {
                self.existing(e.integration, context)?;
                self.row_vanished(e.integration, e.row, context.meta);
            }
            IntegrationEvent::AccessWithheld(e) => {
                self.absence_changed(e.row, AbsenceChange::Withhold(&e.access), context)?;
            }
            IntegrationEvent::RowReturned(e) => {
                self.absence_changed(e.row, AbsenceChange::Return, context)?
            }
            IntegrationEvent::RowConfirmed(e) => {
                self.absence_changed(e.row, AbsenceChange::Settle(e.settled), context)?;
            }
        }
        Ok(())
    }

    fn absence_changed(
        &mut self,
        row: IntegrationRow,
        change: AbsenceChange<'_>,
        context: FoldContext<'_>,
    ) -> FoldResult {
        let changed = self.change_absence(row, context.meta, change);
        changed.ok_or_else(|| context.missing("vanished row", &format_args!("{row:?}")))
    }

    fn created(&mut self, e: &IntegrationCreated, context: FoldContext<'_>) -> FoldResult {
        let is_same = |other: &Integration| {
            other.name == e.name || other.service == e.integration || other.folder == e.folder
        };
        if self.by_service.values().any(is_same) {
            return Err(context.already_exists("integration", &e.name));
        }
        let integration = Integration {
            name: e.name.clone(),
            service: e.integration,
            folder: e.folder,
            acts_for: e.acts_for.clone(),
            quota: e.quota,
            usage: IntegrationCounts::default(),
            created_at: context.meta.recorded_at,
            changed_at: context.meta.offset,
            grew_at: context.meta.offset,
            is_being_removed: false,
        };
        self.by_service.insert(e.integration, integration);
        self.folders.insert(e.folder, e.integration);
        Ok(())
    }

    fn resource_added(&mut self, e: &IntegrationResourceAdded, context: FoldContext<'_>) -> FoldResult {
        let none = IntegrationCounts::default();
        let (owner_before, added) = match e.resource {
            IntegrationResource::User(id) => {
                (self.users.insert(id, e.integration), IntegrationCounts { users: 1, ..none })
            }
            IntegrationResource::Group(id) => {
                (self.groups.insert(id, e.integration), IntegrationCounts { groups: 1, ..none })
            }
            IntegrationResource::Role(id) => {
                (self.roles.insert(id, e.integration), IntegrationCounts { roles: 1, ..none })
            }
        };
        if let Some(owner) = owner_before {
            return Err(context.already_exists("resource of the integration", &owner));
        }
        self.existing(e.integration, context)?.gain(added, context.meta.offset);
        Ok(())
    }

    fn existing(&mut self, service: UserId, context: FoldContext<'_>) -> Result<&mut Integration, FoldError> {
        self.by_service.get_mut(&service).ok_or_else(|| context.missing("integration", &service))
    }
}

fn forget<Id: Ord + Copy>(all: &mut OrdMap<Id, UserId>, service: UserId) {
    *all = all.iter().filter(|(_, owner)| **owner != service).map(|(id, owner)| (*id, *owner)).collect();
}
