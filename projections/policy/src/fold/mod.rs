//! The fold: it applies each event to the state. It covers the whole registry: a new event type stops this file from
//! compiling until it is handled.
//!
//! An event that does not fit the state is an error, never skipped: a skipped revocation grants access.

mod built_in_group;
mod catalog;
mod ceiling;
mod cluster;
mod credential;
mod escalation;
mod grant;
mod group;
mod keepers;
mod name_history;
mod object;
pub(crate) mod reverse_index;
mod role;
mod stand_in;
mod suspensions;
mod user;

use crate::{
    ClockCorrection, FoldError, Policy, Purpose,
    containers::index::{GroupIx, KeyIx, ObjectIx, RoleIx, UserIx},
    features::FoldContext,
    old_logs,
};
use charter_events::{
    Area, CatalogEvent, CeilingEvent, ClockCorrected, CredentialEvent, Event, EventMeta, FeatureEvent,
    GrantEvent, GroupEvent, GroupId, HistoryEvent, HistoryGrantRestored, InstallationCreated,
    InstallationEvent, IntegrationEvent, ObjectEvent, ObjectId, OperationsEvent, PermissionKey,
    ProjectionSkipped, RoleEvent, RoleId, UserEvent, UserId,
};
use std::sync::Arc;

type FoldResult = Result<(), FoldError>;

/// One event being applied.
pub(crate) struct Fold<'a> {
    policy: &'a mut Policy,
    meta: &'a EventMeta,
    event: &'static str,
}

impl Policy {
    /// Applies the next event.
    ///
    /// # Errors
    /// [`FoldError`] when the event does not continue the log or does not fit the state. The state is then unspecified:
    /// drop this clone.
    pub fn apply(&mut self, meta: &EventMeta, event: &Event) -> Result<(), FoldError> {
        if self.version.plus(1) != Some(meta.offset) {
            return Err(FoldError::Gap { after: self.version, got: meta.offset });
        }
        let mut fold = Fold { policy: self, meta, event: event.type_name() };
        if fold.policy.has_old_format() {
            fold.fold_with_signs(event)?;
        } else {
            fold.fold(event)?;
        }
        self.version = meta.offset;
        self.recorded_at = meta.recorded_at;
        Ok(())
    }
}

impl Fold<'_> {
    /// Applies an event of an old log, and the facts for which the event is a sign. Each fact takes the place that its
    /// own event has in a command today.
    fn fold_with_signs(&mut self, event: &Event) -> FoldResult {
        let fact = old_logs::fact_about_account(self.policy, self.meta, event);
        let home = old_logs::home_of_unrecorded_customer(self.policy, event);
        old_logs::note_traces(self.policy, self.meta, event);
        let is_first = matches!(fact, Some(Event::UserHandedOver(_) | Event::CredentialLinkUsed(_)));
        let in_order = if is_first { [fact.as_ref(), Some(event)] } else { [Some(event), fact.as_ref()] };
        in_order.into_iter().flatten().try_for_each(|event| self.fold(event))?;
        match home.and_then(|home| self.policy.change_of_customer(home)) {
            Some(change) => self.fold(&change),
            None => Ok(()),
        }
    }

    /// Updates what is kept about events of several areas. It runs first, because it reads the state before the event.
    fn note_across_areas(&mut self, event: &Event) {
        self.note_derived_from_escalations(event);
        self.policy.note_for_open_reviews(event, self.meta.offset);
        self.policy.count_for_integrations(event, self.meta.offset);
        self.policy.note_recent_change(event, self.meta.offset);
        self.note_names(event);
        match event {
            Event::EligibilityGiven(e) => {
                self.policy.origins.set_eligibility(e.eligibility.id, Some(self.meta.offset))
            }
            Event::EligibilityWithdrawn(e) => self.policy.origins.set_eligibility(e.eligibility, None),
            _ => {}
        }
    }

    fn fold(&mut self, event: &Event) -> FoldResult {
        self.note_across_areas(event);
        match event.area() {
            Area::Installation(InstallationEvent::Created(e)) => self.installation_created(e),
            Area::Installation(InstallationEvent::FormatChanged(_)) => self.format_changed(),
            Area::Catalog(CatalogEvent::PermissionsRegistered(e)) => self.permissions_registered(e),
            Area::Catalog(CatalogEvent::PermissionsDeprecated(e)) => self.permissions_deprecated(e),
            Area::Catalog(CatalogEvent::PermissionsRemoved(e)) => self.permissions_removed(e),
            Area::Catalog(CatalogEvent::ObjectTypesRegistered(e)) => self.object_types_registered(e),
            Area::Catalog(CatalogEvent::ContainerTypesRegistered(e)) => self.container_types_registered(e),
            Area::Catalog(CatalogEvent::ObjectTypesRemoved(e)) => self.object_types_removed(e),
            Area::Role(RoleEvent::Created(e)) => self.role_created(e),
            Area::Role(RoleEvent::Renamed(e)) => self.role_renamed(e),
            Area::Role(RoleEvent::PermissionsChanged(e)) => self.role_permissions_changed(e),
            Area::Role(RoleEvent::Deleted(e)) => self.role_deleted(e),
            Area::Group(GroupEvent::Created(e)) => self.group_created(e),
            Area::Group(GroupEvent::SlugChanged(e)) => self.group_slug_changed(e),
            Area::Group(GroupEvent::Renamed(e)) => self.group_renamed(e),
            Area::Group(GroupEvent::ExternalIdChanged(e)) => self.group_external_id_changed(e),
            Area::Group(GroupEvent::MemberAdded(e)) => self.group_member_added(e),
            Area::Group(GroupEvent::MemberRemoved(e)) => self.group_member_removed(e),
            Area::Group(GroupEvent::Deleted(e)) => self.group_deleted(e),
            Area::Group(GroupEvent::BuiltInCreated(e)) => self.built_in_group_created(e),
            Area::Grant(GrantEvent::Issued(e)) => self.grant_issued(e),
            Area::Grant(GrantEvent::Revoked(e)) => self.grant_removed(e.grant),
            Area::Grant(GrantEvent::Ended(e)) => self.grant_removed(e.grant),
            Area::Grant(GrantEvent::Expired(e)) => self.grant_expired(e.grant),
            Area::Grant(GrantEvent::KeysRemoved(e)) => self.grant_keys_removed(e),
            Area::Object(ObjectEvent::Created(e)) => self.object_created(e),
            Area::Object(ObjectEvent::Renamed(e)) => self.object_renamed(e),
            Area::Object(ObjectEvent::Moved(e)) => self.object_moved(e),
            Area::Object(ObjectEvent::Transferred(e)) => self.object_transferred(e),
            Area::Object(ObjectEvent::InheritanceChanged(e)) => self.object_inheritance_changed(e),
            Area::Object(ObjectEvent::Deleted(e)) => self.object_deleted(e),
            Area::User(UserEvent::Invited(e)) => self.user_invited(e),
            Area::User(UserEvent::Registered(e)) => self.user_registered(e),
            Area::User(UserEvent::ProfileChanged(e)) => self.user_profile_changed(e),
            Area::User(UserEvent::Suspended(e)) => self.user_suspended(e.user),
            Area::User(UserEvent::Reactivated(e)) => self.user_reactivated(e.user),
            Area::User(UserEvent::DeletionScheduled(e)) => self.user_deletion_scheduled(e),
            Area::User(UserEvent::DeletionCancelled(e)) => self.user_deletion_cancelled(e.user),
            Area::User(UserEvent::Erased(e)) => self.user_erased(e.user),
            Area::User(UserEvent::SuspendedAgain(e)) => self.user_suspended_again(e.user),
            Area::User(UserEvent::Offboarded(e)) => self.user_offboarded(e.user),
            Area::User(UserEvent::HandedOver(e)) => self.user_handed_over(e.user),
            Area::Credential(CredentialEvent::PasswordChanged(e)) => self.password_changed(e),
            Area::Credential(CredentialEvent::TokenIssued(e)) => self.token_issued(e),
            Area::Credential(CredentialEvent::TokenRenewed(e)) => self.token_renewed(e),
            Area::Credential(CredentialEvent::TokenKept(e)) => self.token_kept(e),
            Area::Credential(CredentialEvent::TokenRevoked(e)) => self.token_revoked(e),
            Area::Credential(CredentialEvent::SessionEnded(e)) => self.session_ended(e),
            Area::Credential(CredentialEvent::SessionsEnded(e)) => self.sessions_ended(e),
            Area::Credential(CredentialEvent::LinkMade(e)) => self.link_made(e.user),
            Area::Credential(CredentialEvent::LinkUsed(e)) => self.link_used(e),
            Area::Operations(OperationsEvent::ProjectionSkipped(e)) => self.projection_skipped(e),
            Area::Operations(OperationsEvent::ClockCorrected(e)) => self.clock_corrected(e),
            Area::Operations(OperationsEvent::BackupTaken(_)) => self.backup_taken(),
            Area::Operations(OperationsEvent::BackupRestored(_)) => self.backup_restored(),
            Area::Ceiling(CeilingEvent::Set(e)) => self.ceiling_set(e),
            Area::Ceiling(CeilingEvent::Removed(e)) => self.ceiling_removed(e),
            Area::Feature(event) => self.feature_event(event),
            Area::Escalation(event) => self.escalation_event(event),
            Area::History(HistoryEvent::GrantRestored(e)) => self.grant_restored(e),
            Area::History(HistoryEvent::Undone(_) | HistoryEvent::SetApplied(_)) => {
                self.purpose_stated(event)
            }
            Area::Operations(OperationsEvent::ProjectionRebuilt(_))
            | Area::Operations(OperationsEvent::KeyRotated(_)) => Ok(()),
        }
    }

    fn format_changed(&mut self) -> FoldResult {
        Arc::make_mut(&mut self.policy.log).format_changed_at.get_or_insert(self.meta.offset);
        Ok(())
    }

    fn purpose_stated(&mut self, event: &Event) -> FoldResult {
        let stated = Purpose::stated_by(event).map(|purpose| (self.meta.offset, purpose));
        Arc::make_mut(&mut self.policy.log).last_purpose = stated;
        Ok(())
    }

    fn grant_restored(&mut self, e: &HistoryGrantRestored) -> FoldResult {
        self.policy.note_restored_grant(e);
        Ok(())
    }

    fn backup_taken(&mut self) -> FoldResult {
        Arc::make_mut(&mut self.policy.backups).last_taken_at = Some(self.meta.recorded_at);
        Ok(())
    }

    fn backup_restored(&mut self) -> FoldResult {
        Arc::make_mut(&mut self.policy.backups).restores.push(self.meta.offset);
        Ok(())
    }

    fn feature_event(&mut self, event: FeatureEvent<'_>) -> FoldResult {
        self.policy.features.apply(event, FoldContext { meta: self.meta, type_name: self.event })?;
        if let FeatureEvent::Integration(IntegrationEvent::Created(e)) = event {
            self.policy.count_adopted(e.integration, e.folder, self.meta.offset);
        }

        if let FeatureEvent::Keeper(event) = event {
            self.keeper_event(event)?;
        }
        if let FeatureEvent::AccessRequest(_) = event {
            self.note_for_webhook();
        }
        Ok(())
    }

    fn installation_created(&mut self, e: &InstallationCreated) -> FoldResult {
        if self.policy.installation.is_some() {
            return Err(self.already_exists("installation", &e.name));
        }
        self.policy.installation = Some(e.name.clone());
        Ok(())
    }

    fn projection_skipped(&mut self, e: &ProjectionSkipped) -> FoldResult {
        Arc::make_mut(&mut self.policy.skipped).insert((e.projection.clone(), e.skipped));
        Ok(())
    }

    fn clock_corrected(&mut self, e: &ClockCorrected) -> FoldResult {
        let correction = ClockCorrection { offset: self.meta.offset, from: e.from, to: e.to };
        Arc::make_mut(&mut self.policy.clock_corrections).push(correction);
        Ok(())
    }

    fn missing(&self, kind: &'static str, id: &dyn std::fmt::Display) -> FoldError {
        FoldError::Missing { event: self.event, kind, id: id.to_string() }
    }

    fn already_exists(&self, kind: &'static str, id: &dyn std::fmt::Display) -> FoldError {
        FoldError::AlreadyExists { event: self.event, kind, id: id.to_string() }
    }

    fn contradiction(&self, id: &dyn std::fmt::Display, why: &'static str) -> FoldError {
        FoldError::Contradiction { event: self.event, id: id.to_string(), why }
    }

    /// Returns a user that was ever known, erased ones included.
    fn user(&self, id: UserId) -> Result<UserIx, FoldError> {
        self.policy.users.ids.get(id.as_uuid()).map(UserIx).ok_or_else(|| self.missing("user", &id))
    }

    fn group(&self, id: GroupId) -> Result<GroupIx, FoldError> {
        let ix = self.policy.groups.ids.get(id.as_uuid()).map(GroupIx);
        ix.filter(|ix| self.policy.groups.get(*ix).is_some()).ok_or_else(|| self.missing("group", &id))
    }

    fn role(&self, id: RoleId) -> Result<RoleIx, FoldError> {
        let ix = self.policy.roles.ids.get(id.as_uuid()).map(RoleIx);
        ix.filter(|ix| self.policy.roles.get(*ix).is_some()).ok_or_else(|| self.missing("role", &id))
    }

    fn object(&self, id: ObjectId) -> Result<ObjectIx, FoldError> {
        self.policy.objects.find(id).ok_or_else(|| self.missing("object", &id))
    }

    fn registered_key(&self, key: &PermissionKey) -> Result<KeyIx, FoldError> {
        self.policy.catalog.registered_key(key.as_str()).ok_or_else(|| self.missing("permission", key))
    }
}
