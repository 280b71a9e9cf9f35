//! Audit entries for the catalog, roles and grants.

use super::entry::Entry;
use crate::{
    column_values::missing,
    grants::{GrantContent, GrantDetails},
    projection::ApplyError,
};
use charter_events::{
    Affects, ChildTypes, EndedBy, GrantId, GrantIssued, GrantKeysRemoved, Pattern, PermissionKey,
    PermissionsRegistered, RoleCreated, RoleId, RolePermissionsChanged, RoleRenamed, SeededRole, Subject,
};

impl Entry<'_> {
    pub(super) fn permissions_registered(self, e: &PermissionsRegistered) -> Self {
        let before = self.before;
        let known = |key: &&str| before.permission(key).is_some();
        let keys = e.permissions.iter().map(|definition| definition.key.as_str());
        let (changed, added): (Vec<_>, Vec<_>) = keys.partition(known);
        let entry = self.namespace(&e.namespace).optional_new_value("revision", e.revision);
        let entry = if added.is_empty() { entry } else { entry.new_list("added", added) };
        if changed.is_empty() { entry } else { entry.new_list("changed", changed) }
    }

    pub(super) fn role_created(self, e: &RoleCreated) -> Self {
        self.named_role(e.role, e.slug.as_str(), e.name.as_str())
            .new_value("slug", e.slug.as_str())
            .new_value("name", e.name.as_str())
            .new_value("scope", e.scope.as_str())
            .optional_new_value("seeded", e.seeded.map(SeededRole::as_str))
            .new_list("permissions", e.permissions.iter().map(Pattern::as_str))
    }

    pub(super) fn role_renamed(self, e: &RoleRenamed) -> Result<Self, ApplyError> {
        let view = self.before.role(e.role).ok_or_else(|| missing("role", e.role))?;
        let name = e.name.as_str();
        Ok(self.role(e.role).old_value("name", view.name.as_str()).new_value("name", name).search_term(name))
    }

    pub(super) fn role_permissions_changed(self, e: &RolePermissionsChanged) -> Result<Self, ApplyError> {
        self.before.role(e.role).ok_or_else(|| missing("role", e.role))?;
        let mut entry = self.role(e.role);
        if !e.removed.is_empty() {
            entry = entry.old_list("removed", e.removed.iter().map(Pattern::as_str));
        }
        if !e.added.is_empty() {
            entry = entry.new_list("added", e.added.iter().map(Pattern::as_str));
        }
        Ok(entry)
    }

    pub(super) fn role_deleted(self, id: RoleId) -> Result<Self, ApplyError> {
        let view = self.before.role(id).ok_or_else(|| missing("role", id))?;
        Ok(self
            .role(id)
            .old_value("slug", view.slug.as_str())
            .old_value("name", view.name.as_str())
            .old_value("scope", view.scope.as_str())
            .old_list("permissions", view.permissions.iter().map(Pattern::as_str)))
    }

    pub(super) fn grant_issued(self, e: &GrantIssued) -> Self {
        let grant = GrantDetails::issued(e);
        let mut entry = self.about_grant(&grant).new_value("effect", grant.effect.as_str());
        if let GrantContent::Keys(keys) = &grant.content {
            entry = entry.new_list("permissions", keys.iter().map(PermissionKey::as_str));
        }
        optional_terms(&grant).into_iter().fold(entry, |entry, (member, text)| entry.new_value(member, text))
    }

    pub(super) fn grant_removed(self, id: GrantId) -> Result<Self, ApplyError> {
        let grant = GrantDetails::existing(self.before, id)?;
        let mut entry = self.about_grant(&grant).old_value("effect", grant.effect.as_str());
        if let GrantContent::Keys(keys) = &grant.content {
            entry = entry.old_list("permissions", keys.iter().map(PermissionKey::as_str));
        }
        Ok(optional_terms(&grant)
            .into_iter()
            .fold(entry, |entry, (member, text)| entry.old_value(member, text)))
    }

    pub(super) fn grant_keys_removed(self, e: &GrantKeysRemoved) -> Result<Self, ApplyError> {
        let grant = GrantDetails::existing(self.before, e.grant)?;
        Ok(self.about_grant(&grant).old_list("removed", e.keys.iter().map(PermissionKey::as_str)))
    }

    pub(super) fn ended_by(self, by: &EndedBy) -> Self {
        let (kind, id) = match by {
            EndedBy::Role(id) => ("role", id.to_string()),
            EndedBy::Group(id) => ("group", id.to_string()),
            EndedBy::Object(id) => ("object", id.to_string()),
            EndedBy::User(id) => ("user", id.to_string()),
            EndedBy::Transfer(id) => ("transfer", id.to_string()),
            EndedBy::Namespace(name) => ("namespace", name.to_string()),
        };
        self.new_value("ended_by", serde_json::json!({ "kind": kind, "id": id }))
    }

    fn about_grant(self, grant: &GrantDetails) -> Self {
        let entry = self.grant(grant.id).scope(grant.scope);
        let entry = match grant.subject {
            Subject::User(user) => entry.user(user),
            Subject::Group(group) => entry.group(group),
        };
        match grant.content {
            GrantContent::Role(role) => entry.role(role),
            GrantContent::Keys(_) => entry,
        }
    }
}

/// Returns a grant's times and reach, where they are not the default.
fn optional_terms(grant: &GrantDetails) -> Vec<(&'static str, String)> {
    let mut terms = Vec::new();
    terms.extend(grant.not_before.map(|time| ("not_before", time.to_string())));
    terms.extend(grant.expires_at.map(|time| ("expires_at", time.to_string())));
    if grant.reach.affects != Affects::All {
        terms.push(("affects", grant.reach.affects.as_str().to_owned()));
    }
    if grant.reach.child_types != ChildTypes::All {
        terms.push(("child_types", grant.reach.child_types.as_str().to_owned()));
    }
    terms
}
