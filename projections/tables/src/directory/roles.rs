//! Rows for roles and their permissions.

use super::{
    ApplyResult, Rows,
    tables::{ROLE_PERMISSIONS, ROLES},
};
use crate::{
    column_values::{self, missing, search_text},
    rows::{Row, Value},
};
use charter_events::{
    Offset, Pattern, RoleCreated, RoleId, RolePermissionsChanged, RoleRenamed, RoleScope, SeededRole,
    unicode::search_key,
};

/// A row of `roles`.
struct Role<'a> {
    id: RoleId,
    slug: &'a str,
    name: &'a str,
    scope: RoleScope,
    seeded: Option<SeededRole>,
    changed_at: Offset,
    position: u64,
}

impl Role<'_> {
    fn row(&self) -> Row {
        vec![
            Value::Uuid(self.id.as_uuid()),
            Value::text(self.slug),
            Value::text(self.name),
            Value::text(search_key(self.name)),
            search_text([self.slug, self.name]),
            Value::text(self.scope.as_str()),
            Value::maybe(self.seeded, |seeded| Value::text(seeded.as_str())),
            column_values::offset(self.changed_at),
            column_values::count(self.position),
        ]
    }
}

fn permission_row(role: RoleId, pattern: &Pattern) -> Row {
    vec![Value::Uuid(role.as_uuid()), Value::text(pattern.as_str())]
}

impl Rows<'_> {
    pub(super) fn role_created(&mut self, e: &RoleCreated) -> ApplyResult {
        let role = Role {
            id: e.role,
            slug: e.slug.as_str(),
            name: e.name.as_str(),
            scope: e.scope,
            seeded: e.seeded,
            changed_at: self.recorded.stored.offset,
            position: self.before.role_count() as u64,
        };
        self.put(ROLES, role.row());
        e.permissions.iter().for_each(|pattern| self.put(ROLE_PERMISSIONS, permission_row(e.role, pattern)));
        Ok(())
    }

    /// Updates the row of a role, with a new name if it changed.
    fn update_role(&mut self, id: RoleId, name: Option<&str>) -> ApplyResult {
        let view = self.before.role(id).ok_or_else(|| missing("role", id))?;
        let role = Role {
            id,
            slug: view.slug.as_str(),
            name: name.unwrap_or(view.name.as_str()),
            scope: view.scope,
            seeded: view.seeded,
            changed_at: self.recorded.stored.offset,
            position: view.position.get(),
        };
        let row = role.row();
        self.put(ROLES, row);
        Ok(())
    }

    pub(super) fn role_renamed(&mut self, e: &RoleRenamed) -> ApplyResult {
        self.update_role(e.role, Some(e.name.as_str()))
    }

    pub(super) fn role_permissions_changed(&mut self, e: &RolePermissionsChanged) -> ApplyResult {
        self.update_role(e.role, None)?;
        e.removed.iter().for_each(|pattern| self.delete(ROLE_PERMISSIONS, permission_row(e.role, pattern)));
        e.added.iter().for_each(|pattern| self.put(ROLE_PERMISSIONS, permission_row(e.role, pattern)));
        Ok(())
    }

    pub(super) fn role_deleted(&mut self, id: RoleId) -> ApplyResult {
        let view = self.before.role(id).ok_or_else(|| missing("role", id))?;
        let permissions: Vec<_> =
            view.permissions.iter().map(|pattern| permission_row(id, pattern)).collect();
        permissions.into_iter().for_each(|key| self.delete(ROLE_PERMISSIONS, key));
        self.delete(ROLES, [Value::Uuid(id.as_uuid())]);
        Ok(())
    }
}
