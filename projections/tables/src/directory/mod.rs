//! `directory`: all users, groups, roles and objects, for reports and joins in SQL. The names of users are not
//! included: they are encrypted, and only a holder of the user's key can read them.

mod built_in_groups;
mod ceilings;
mod objects;
mod roles;
mod tables;
mod users;

use crate::{
    changes::Changes,
    projection::{ApplyError, Projection, RecordedEvent},
    rows::{Row, Spec, Value},
};
use charter_events::{Area, CredentialEvent, GroupEvent, ObjectEvent, RoleEvent, UserEvent};
use charter_policy::Policy;

/// The projection of all users, groups, roles and objects.
#[derive(Debug, Clone, Copy)]
pub struct Directory;

/// The tables of [`Directory`].
pub static DIRECTORY: Spec = Spec {
    name: "directory",
    about: "Users, groups, roles, objects and ceilings.",
    version: 4,
    tables: tables::TABLES,
};

impl Projection for Directory {
    fn spec(&self) -> &'static Spec {
        &DIRECTORY
    }

    fn apply(
        &self,
        before: &Policy,
        recorded: RecordedEvent<'_>,
        out: &mut Changes,
    ) -> Result<(), ApplyError> {
        let mut rows = Rows { before, recorded, out };
        if let Area::User(event) = recorded.event.area() {
            rows.update_built_in_membership(event)?;
        }
        match recorded.event.area() {
            Area::Role(RoleEvent::Created(e)) => rows.role_created(e),
            Area::Role(RoleEvent::Renamed(e)) => rows.role_renamed(e),
            Area::Role(RoleEvent::PermissionsChanged(e)) => rows.role_permissions_changed(e),
            Area::Role(RoleEvent::Deleted(e)) => rows.role_deleted(e.role),
            Area::Group(GroupEvent::Created(e)) => rows.group_created(e),
            Area::Group(GroupEvent::BuiltInCreated(e)) => rows.built_in_group_created(e),
            Area::Group(GroupEvent::SlugChanged(e)) => {
                rows.update_group(e.group, Some(e.slug.as_str()), None, |count| count)
            }
            Area::Group(GroupEvent::Renamed(e)) => rows.group_renamed(e),
            Area::Group(GroupEvent::ExternalIdChanged(e)) => {
                rows.update_group(e.group, None, None, |count| count)
            }
            Area::Group(GroupEvent::MemberAdded(e)) => rows.member_added(e),
            Area::Group(GroupEvent::MemberRemoved(e)) => rows.member_removed(e),
            Area::Group(GroupEvent::Deleted(e)) => rows.group_deleted(e.group),
            Area::Object(ObjectEvent::Created(e)) => rows.object_created(e),
            Area::Object(ObjectEvent::Renamed(e)) => rows.object_renamed(e),
            Area::Object(ObjectEvent::Moved(e)) => rows.object_moved(e),
            Area::Object(ObjectEvent::Transferred(e)) => rows.object_transferred(e),
            Area::Object(ObjectEvent::InheritanceChanged(e)) => rows.object_inheritance_changed(e),
            Area::Object(ObjectEvent::Deleted(e)) => rows.object_deleted(e.object),
            Area::Ceiling(event) => rows.ceiling_changed(event),
            Area::User(UserEvent::Invited(e)) => rows.user_invited(e),
            Area::User(UserEvent::Registered(e)) => rows.user_registered(e),
            Area::User(UserEvent::ProfileChanged(e)) => {
                rows.user_changed(e.user, |row| row.set_profile(e.kind, &e.profile))
            }
            Area::User(UserEvent::Suspended(e)) => rows.user_suspended(e.user),
            Area::User(UserEvent::Reactivated(e)) => rows.user_reactivated(e.user),
            Area::User(UserEvent::DeletionScheduled(e)) => rows.user_deletion_scheduled(e),
            Area::User(UserEvent::DeletionCancelled(e)) => rows.user_deletion_cancelled(e.user),
            Area::User(UserEvent::Erased(e)) => rows.user_erased(e.user),
            Area::Credential(CredentialEvent::PasswordChanged(e)) => {
                rows.user_changed(e.user, |row| row.has_password = e.has_password)
            }
            // Permissions, grants, tokens and operations are in other tables or in none.
            Area::Installation(_)
            | Area::Catalog(_)
            | Area::Grant(_)
            | Area::Credential(
                CredentialEvent::TokenIssued(_)
                | CredentialEvent::TokenRenewed(_)
                | CredentialEvent::TokenKept(_)
                | CredentialEvent::TokenRevoked(_)
                | CredentialEvent::SessionEnded(_)
                | CredentialEvent::SessionsEnded(_)
                | CredentialEvent::LinkMade(_)
                | CredentialEvent::LinkUsed(_),
            )
            | Area::User(
                UserEvent::SuspendedAgain(_) | UserEvent::Offboarded(_) | UserEvent::HandedOver(_),
            )
            | Area::Escalation(_)
            | Area::Feature(_)
            | Area::History(_)
            | Area::Operations(_) => Ok(()),
        }
    }
}

type ApplyResult = Result<(), ApplyError>;

/// The row changes of one event.
struct Rows<'a> {
    before: &'a Policy,
    recorded: RecordedEvent<'a>,
    out: &'a mut Changes,
}

impl Rows<'_> {
    fn put(&mut self, table: usize, row: Row) {
        self.out.put(table, key_columns(table), row);
    }

    fn insert(&mut self, table: usize, row: Row) {
        self.out.insert(table, key_columns(table), row);
    }

    fn delete(&mut self, table: usize, key: impl IntoIterator<Item = Value>) {
        self.out.delete(table, key.into_iter().collect());
    }
}

fn key_columns(table: usize) -> usize {
    tables::TABLES.get(table).map_or(1, |table| table.key)
}
