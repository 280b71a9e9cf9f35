//! The names of containers in places that take nothing else, such as the home in `eu/on-call`. A folder is named by its
//! key alone, and any other container as `project:7`.

use crate::{Caller, ObjectView, Policy};
use charter_events::{ExternalId, ObjectId, names::FOLDER, reference::parse_id};

impl ObjectView<'_> {
    /// Whether the object holds other objects: it is a folder, or has a container type.
    pub const fn is_container(&self) -> bool {
        self.is_container
    }

    /// Whether the object is a container other than a folder.
    pub fn has_container_type(&self) -> bool {
        self.is_container() && !self.object_type.is_folder()
    }
}

impl Policy {
    /// Finds a container by its id, by a folder's key, or by `type:key`, each as the caller writes it.
    ///
    /// A folder's key may contain a colon, so a name can fit two containers. An integration gets the container of its
    /// own type, because its users may choose the keys of folders. Any other caller gets the folder, because an
    /// integration chooses the names of its types. So neither can redirect a name that the caller relies on.
    pub fn container_by_name(&self, caller: &Caller, name: &str) -> Option<ObjectId> {
        let folder = || self.object_by_key(caller, FOLDER, name);
        let with_type = || self.container_with_type(caller, name);
        if self.integration_of_caller(caller).is_some() {
            with_type().or_else(folder)
        } else {
            folder().or_else(with_type)
        }
    }

    fn container_with_type(&self, caller: &Caller, name: &str) -> Option<ObjectId> {
        let (object_type, key) = match parse_id(name) {
            Some(id) => (self.type_of_object(ObjectId::new(id))?.as_str(), name),
            None => name.split_once(':')?,
        };
        let found = self.object(self.object_by_key(caller, object_type, key)?)?;
        found.has_container_type().then_some(found.id)
    }

    /// Returns the name of a container for [`Policy::container_by_name`]. That is its id if it has no key, or if the
    /// name would be too long or find another container.
    pub fn container_name(&self, caller: &Caller, container: ObjectId) -> String {
        let by_key = self.object(container).and_then(|object| {
            let key = self.key_of(caller, &object)?;
            let object_type = self.type_name_for(caller, object.object_type.as_str());
            Some(if object.has_container_type() { format!("{object_type}:{key}") } else { key.to_owned() })
        });
        let is_usable = |name: &String| {
            name.parse::<ExternalId>().is_ok()
                && self.container_by_name(caller, name).is_none_or(|found| found == container)
        };
        by_key.filter(is_usable).unwrap_or_else(|| container.to_string())
    }
}
