//! Audit entries for objects.

use super::entry::Entry;
use crate::{column_values::missing, projection::ApplyError};
use charter_events::{
    ExternalId, ObjectCreated, ObjectId, ObjectInheritanceChanged, ObjectMoved, ObjectRenamed,
    ObjectTransferred, UserId,
};
use charter_policy::ObjectView;

impl<'a> Entry<'a> {
    fn existing_object(&self, id: ObjectId) -> Result<ObjectView<'a>, ApplyError> {
        self.before.object(id).ok_or_else(|| missing("object", id))
    }

    fn folder_name(&self, id: Option<ObjectId>) -> Option<&'a str> {
        Some(self.before.object(id?)?.name.as_str())
    }

    pub(super) fn object_created(self, e: &ObjectCreated) -> Self {
        let parent_name = self.folder_name(e.parent);
        let entry = self
            .named_object(e.object, e.object_type.as_str(), e.name.as_str())
            .new_value("object_type", e.object_type.as_str())
            .new_value("name", e.name.as_str())
            .optional_new_value("external_id", e.external_id.as_ref().map(ExternalId::as_str))
            .optional_new_value("parent", e.parent.map(|id| id.to_string()))
            .optional_new_value("parent_name", parent_name)
            .optional_new_value("owner", e.owner.map(|id| id.to_string()))
            .new_value("inherits", e.inherits);
        let entry = e.external_id.iter().fold(entry, |entry, id| entry.search_term(id.as_str()));
        e.owner.into_iter().fold(entry, Self::user)
    }

    pub(super) fn object_renamed(self, e: &ObjectRenamed) -> Result<Self, ApplyError> {
        let view = self.existing_object(e.object)?;
        let mut entry = self.object(e.object);
        if view.name != &e.name {
            let name = e.name.as_str();
            entry = entry.old_value("name", view.name.as_str()).new_value("name", name).search_term(name);
        }
        let old = view.external_id;
        let new = e.external_id.as_ref();
        if old != new {
            entry = entry
                .optional_old_value("external_id", old.map(ExternalId::as_str))
                .optional_new_value("external_id", new.map(ExternalId::as_str));
            entry = new.into_iter().fold(entry, |entry, id| entry.search_term(id.as_str()));
        }
        Ok(entry)
    }

    pub(super) fn object_moved(self, e: &ObjectMoved) -> Result<Self, ApplyError> {
        let from = self.existing_object(e.object)?.parent;
        let old_name = self.folder_name(from);
        let new_name = self.folder_name(e.parent);
        let entry = self
            .object(e.object)
            .old_value("parent", from.map(|id| id.to_string()))
            .optional_old_value("parent_name", old_name)
            .new_value("parent", e.parent.map(|id| id.to_string()))
            .optional_new_value("parent_name", new_name);
        Ok(old_name.into_iter().chain(new_name).fold(entry, Self::search_term))
    }

    pub(super) fn object_transferred(self, e: &ObjectTransferred) -> Result<Self, ApplyError> {
        let old: Option<UserId> = self.existing_object(e.object)?.owner;
        Ok(self
            .object(e.object)
            .user(e.owner)
            .old_value("owner", old.map(|id| id.to_string()))
            .new_value("owner", e.owner.to_string()))
    }

    pub(super) fn object_inheritance_changed(self, e: &ObjectInheritanceChanged) -> Result<Self, ApplyError> {
        let old = self.existing_object(e.object)?.inherits;
        Ok(self.object(e.object).old_value("inherits", old).new_value("inherits", e.inherits))
    }

    pub(super) fn object_deleted(self, id: ObjectId) -> Result<Self, ApplyError> {
        let view = self.existing_object(id)?;
        let parent_name = self.folder_name(view.parent);
        Ok(self
            .object(id)
            .old_value("object_type", view.object_type.as_str())
            .old_value("name", view.name.as_str())
            .optional_old_value("external_id", view.external_id.map(ExternalId::as_str))
            .optional_old_value("parent", view.parent.map(|id| id.to_string()))
            .optional_old_value("parent_name", parent_name)
            .optional_old_value("owner", view.owner.map(|id| id.to_string())))
    }
}
