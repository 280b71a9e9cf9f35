//! Finds an object by what a person types. Users choose display names, so only what the caller knows counts: the
//! answer reveals no other object, and no hidden one makes a name ambiguous.

use super::{CallContext, Result};
use crate::{codes, modules::error::ModuleError};
use charter_events::{ObjectId, Scope, names::FOLDER};
use charter_module_protocol as wire;

const SEGMENTS_MAX: usize = 32;
/// How many objects of one name a refusal lists.
const LISTED_MAX: usize = 5;

impl CallContext<'_> {
    pub(super) fn resolve_name(&self, call: &wire::ResolveName) -> Result<Option<wire::Object>> {
        self.require_own_type(&call.object_type)?;
        if call.name.split('/').count() > SEGMENTS_MAX {
            return Err(ModuleError::invalid_value(format!("a name has at most {SEGMENTS_MAX} segments")));
        }
        Ok(self.find(&call.object_type, &call.name)?.and_then(|id| self.describe(id)))
    }

    fn find(&self, object_type: &str, path: &str) -> Result<Option<ObjectId>> {
        let policy = self.access.policy();
        if let Some(id) = policy.resolve_object_of(object_type, path)
            && self.knows(object_type, id)?
        {
            return Ok(Some(id));
        }
        if let Some((folder, name)) = path.rsplit_once('/') {
            let Some(folder) = self.find(FOLDER, folder)? else { return Ok(None) };
            return self.only_one_named(object_type, name, policy.children(folder));
        }
        // Among all objects, an administrator's outdated id could hit the object of any user.
        let Some(user) = self.caller.user() else { return Ok(None) };
        self.only_one_named(object_type, path, policy.owned_objects(user))
    }

    fn only_one_named(
        &self,
        object_type: &str,
        name: &str,
        candidates: impl Iterator<Item = ObjectId>,
    ) -> Result<Option<ObjectId>> {
        let mut found = Vec::new();
        for object in candidates.filter_map(|id| self.access.policy().object(id)) {
            let fits = object.object_type.as_str() == object_type && object.name.as_str() == name;
            if fits && found.len() < LISTED_MAX && self.knows(object_type, object.id)? {
                found.push(object.id);
            }
        }
        if found.len() > 1 {
            let ids: Vec<_> = found.iter().map(ToString::to_string).collect();
            let detail =
                format!("several objects are named `{name}`: use an id, such as {}", ids.join(" or "));
            return Err(ModuleError::new(codes::AMBIGUOUS_NAME, detail));
        }
        Ok(found.pop())
    }

    fn knows(&self, object_type: &str, id: ObjectId) -> Result<bool> {
        let Some(known) = self.access.policy().object_type(object_type) else { return Ok(false) };
        let scope = Scope::Object(id);
        Ok(self.has(&known.definition.read, scope)? || !self.permissions_on(scope)?.is_empty())
    }
}
