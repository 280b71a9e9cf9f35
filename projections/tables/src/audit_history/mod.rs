//! `audit_history`: one row for each event. It records who did what, to whom, where, when, how and why, and the values
//! before and after.
//!
//! The rows hold the names that roles, groups and objects had at the time. They never hold the names of users: a reader
//! looks those up, and an erased user has none.

mod access;
mod account_facts;
mod ceilings;
mod entry;
mod escalations;
mod homes;
mod members;
mod objects;
mod operations;
mod tables;
mod users;

use crate::{
    changes::Changes,
    projection::{ApplyError, Projection, RecordedEvent},
    rows::Spec,
};
use charter_events::{
    Area, CatalogEvent, CredentialEvent, Event, FeatureEvent, GrantEvent, GroupEvent, InstallationEvent,
    ObjectEvent, OperationsEvent, RoleEvent, UserEvent,
};
use charter_policy::{Policy, features};
use entry::Entry;

/// The projection of all events, for audits.
#[derive(Debug, Clone, Copy)]
pub struct AuditHistory;

/// The tables of [`AuditHistory`].
pub static AUDIT_HISTORY: Spec = Spec {
    name: "audit_history",
    about: "The history: who changed what, when and why.",
    version: 7,
    tables: tables::TABLES,
};

impl Projection for AuditHistory {
    fn spec(&self) -> &'static Spec {
        &AUDIT_HISTORY
    }

    fn apply(
        &self,
        before: &Policy,
        recorded: RecordedEvent<'_>,
        out: &mut Changes,
    ) -> Result<(), ApplyError> {
        let row = entry_of(Entry::new(before), recorded.event)?
            .through(recorded)
            .with_purpose(recorded)
            .with_fact_of_sign(recorded)
            .in_home(recorded.event)
            .row(recorded.stored);
        out.insert(tables::AUDIT_ENTRIES, tables::KEY_COLUMNS, row);
        Ok(())
    }
}

fn entry_of<'a>(entry: Entry<'a>, event: &Event) -> Result<Entry<'a>, ApplyError> {
    Ok(match event.area() {
        Area::Installation(InstallationEvent::Created(e)) => {
            entry.new_value("name", e.name.as_str()).search_term(e.name.as_str())
        }
        Area::Installation(InstallationEvent::FormatChanged(_)) => entry,
        Area::Catalog(event) => catalog_entry(entry, event),
        Area::Role(event) => role_entry(entry, event)?,
        Area::Group(event) => group_entry(entry, event)?,
        Area::Grant(event) => grant_entry(entry, event)?,
        Area::Object(event) => object_entry(entry, event)?,
        Area::User(event) => user_entry(entry, event)?,
        Area::Credential(event) => credential_entry(entry, event)?,
        Area::Operations(event) => operations_entry(entry, event),
        Area::History(event) => entry.history_event(event),
        Area::Ceiling(event) => ceilings::entry(entry, event),
        Area::Escalation(event) => entry.escalation_event(event),
        Area::Feature(event) => feature_entry(entry, event),
    })
}

fn catalog_entry<'a>(entry: Entry<'a>, event: CatalogEvent<'_>) -> Entry<'a> {
    match event {
        CatalogEvent::PermissionsRegistered(e) => entry.permissions_registered(e),
        CatalogEvent::PermissionsDeprecated(e) => {
            entry.namespace(&e.namespace).new_list("deprecated", e.keys.iter().map(|key| key.as_str()))
        }
        CatalogEvent::PermissionsRemoved(e) => {
            entry.namespace(&e.namespace).old_list("permissions", e.keys.iter().map(|key| key.as_str()))
        }
        CatalogEvent::ObjectTypesRegistered(e) => {
            let names = e.types.iter().map(|definition| definition.name.as_str());
            entry.namespace(&e.namespace).new_list("object_types", names)
        }
        CatalogEvent::ContainerTypesRegistered(e) => {
            let names = e.types.iter().map(|definition| definition.name.as_str());
            entry.namespace(&e.namespace).new_list("object_types", names)
        }
        CatalogEvent::ObjectTypesRemoved(e) => {
            entry.namespace(&e.namespace).old_list("object_types", e.types.iter().map(|name| name.as_str()))
        }
    }
}

fn role_entry<'a>(entry: Entry<'a>, event: RoleEvent<'_>) -> Result<Entry<'a>, ApplyError> {
    Ok(match event {
        RoleEvent::Created(e) => entry.role_created(e),
        RoleEvent::Renamed(e) => entry.role_renamed(e)?,
        RoleEvent::PermissionsChanged(e) => entry.role_permissions_changed(e)?,
        RoleEvent::Deleted(e) => entry.role_deleted(e.role)?,
    })
}

fn group_entry<'a>(entry: Entry<'a>, event: GroupEvent<'_>) -> Result<Entry<'a>, ApplyError> {
    Ok(match event {
        GroupEvent::Created(e) => entry.group_created(e),
        GroupEvent::BuiltInCreated(e) => entry.built_in_group_created(e)?,
        GroupEvent::SlugChanged(e) => entry.group_slug_changed(e)?,
        GroupEvent::Renamed(e) => entry.group_renamed(e)?,
        GroupEvent::ExternalIdChanged(e) => entry.group_external_id(e)?,
        GroupEvent::MemberAdded(e) => entry.group(e.group).user(e.user),
        GroupEvent::MemberRemoved(e) => entry.group(e.group).user(e.user),
        GroupEvent::Deleted(e) => entry.group_deleted(e.group)?,
    })
}

fn grant_entry<'a>(entry: Entry<'a>, event: GrantEvent<'_>) -> Result<Entry<'a>, ApplyError> {
    Ok(match event {
        GrantEvent::Issued(e) => entry.grant_issued(e),
        GrantEvent::Revoked(e) => entry.grant_removed(e.grant)?,
        GrantEvent::Ended(e) => entry.grant_removed(e.grant)?.ended_by(&e.by),
        GrantEvent::Expired(e) => entry.grant_removed(e.grant)?,
        GrantEvent::KeysRemoved(e) => entry.grant_keys_removed(e)?,
    })
}

fn object_entry<'a>(entry: Entry<'a>, event: ObjectEvent<'_>) -> Result<Entry<'a>, ApplyError> {
    Ok(match event {
        ObjectEvent::Created(e) => entry.object_created(e),
        ObjectEvent::Renamed(e) => entry.object_renamed(e)?,
        ObjectEvent::Moved(e) => entry.object_moved(e)?,
        ObjectEvent::Transferred(e) => entry.object_transferred(e)?,
        ObjectEvent::InheritanceChanged(e) => entry.object_inheritance_changed(e)?,
        ObjectEvent::Deleted(e) => entry.object_deleted(e.object)?,
    })
}

fn user_entry<'a>(entry: Entry<'a>, event: UserEvent<'_>) -> Result<Entry<'a>, ApplyError> {
    Ok(match event {
        UserEvent::Invited(e) => entry.user_invited(e),
        UserEvent::Registered(e) => entry.user_registered(e).with_invitation_link(e.user),
        UserEvent::ProfileChanged(e) => entry.user_profile_changed(e)?,
        UserEvent::Suspended(e) => entry.status_changed(e.user, "suspended")?,
        UserEvent::Reactivated(e) => entry.status_changed(e.user, "active")?,
        UserEvent::DeletionScheduled(e) => entry.deletion_scheduled(e)?,
        UserEvent::DeletionCancelled(e) => entry.deletion_cancelled(e.user)?,
        UserEvent::Erased(e) => entry.status_changed(e.user, "erased")?,
        UserEvent::SuspendedAgain(e) => entry.suspended_again(e.user),
        UserEvent::Offboarded(e) => entry.offboarded(e.user),
        UserEvent::HandedOver(e) => entry.handed_over(e.user),
    })
}

fn credential_entry<'a>(entry: Entry<'a>, event: CredentialEvent<'_>) -> Result<Entry<'a>, ApplyError> {
    Ok(match event {
        CredentialEvent::PasswordChanged(e) => entry.password_changed(e)?,
        CredentialEvent::TokenIssued(e) => entry.token_issued(e),
        CredentialEvent::TokenRenewed(e) => entry.token_changed(e.token)?,
        CredentialEvent::TokenKept(e) => entry.token_changed(e.token)?,
        CredentialEvent::TokenRevoked(e) => entry.token_revoked(e)?,
        CredentialEvent::SessionEnded(e) => entry
            .user(e.user)
            .old_value("session", e.session.to_string())
            .old_value("expires_at", e.expires_at.to_string()),
        CredentialEvent::SessionsEnded(e) => entry.user(e.user),
        CredentialEvent::LinkMade(e) => entry.link_made(e),
        CredentialEvent::LinkUsed(e) => entry.link_used(e),
    })
}

fn operations_entry<'a>(entry: Entry<'a>, event: OperationsEvent<'_>) -> Entry<'a> {
    match event {
        OperationsEvent::ProjectionRebuilt(e) => entry.projection_rebuilt(e),
        OperationsEvent::ProjectionSkipped(e) => entry.projection_skipped(e),
        OperationsEvent::BackupTaken(e) => entry.backup_taken(e),
        OperationsEvent::BackupRestored(e) => entry.backup_restored(e),
        OperationsEvent::ClockCorrected(e) => entry.clock_corrected(e),
        OperationsEvent::KeyRotated(e) => entry.key_rotated(e),
    }
}

fn feature_entry<'a>(entry: Entry<'a>, event: FeatureEvent<'_>) -> Entry<'a> {
    let details = features::audit_details(entry.before, event);
    let mut entry = entry.asked_by(details.asked_by);
    if let Some(object) = details.object {
        entry = entry.object(object);
    }
    if let Some(user) = details.user {
        entry = entry.user(user);
    }
    if let Some(scope) = details.scope {
        entry = entry.scope(scope);
    }
    for term in &details.search_terms {
        entry = entry.search_term(term);
    }
    if let Some(summary) = details.summary {
        entry = entry.search_term(&summary).new_value("summary", summary);
    }
    for (name, value) in details.old_values {
        entry = entry.old_value(name, value);
    }
    for (name, value) in details.new_values {
        entry = entry.new_value(name, value);
    }
    for (name, items) in &details.new_lists {
        entry = entry.new_list(name, items.iter().map(String::as_str));
    }
    entry
}
