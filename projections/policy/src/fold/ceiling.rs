//! Applies the events of ceilings.

use super::{Fold, FoldResult};
use crate::{
    FoldError,
    state::ceilings::{Ceiling, CeilingOrigin},
};
use charter_events::{Actor, CeilingRemoved, CeilingSet, GroupId, PermissionKey};
use std::collections::BTreeSet;

impl Fold<'_> {
    pub(super) fn ceiling_set(&mut self, e: &CeilingSet) -> FoldResult {
        let scope = self.folder(e.scope.object())?;
        let ceilings = &self.policy.ceilings;
        if ceilings.get(e.ceiling).is_some_and(|known| known.scope != scope) {
            return Err(self.contradiction(&e.ceiling, "its scope is fixed"));
        }
        if ceilings.at(scope).any(|other| other.slug == e.slug && other.id != e.ceiling) {
            return Err(self.already_exists("ceiling", &e.slug));
        }
        let key = |key: &PermissionKey| {
            self.policy.catalog.key(key.as_str()).ok_or_else(|| self.missing("permission", key))
        };
        let groups = |ids: &Vec<GroupId>| sorted(ids.iter().map(|id| self.group(*id)));
        let set_by = match self.meta.actor {
            Actor::User(user) | Actor::Service(user) => Some(user),
            _ => None,
        };
        let ceiling = Ceiling {
            id: e.ceiling,
            slug: e.slug.clone(),
            scope,
            keys: e.permissions.as_ref().map(|keys| sorted(keys.iter().map(key))).transpose()?,
            binds: e.binds.as_ref().map(groups).transpose()?,
            excepts: groups(&e.excepts)?,
            integration: e.integration,
            origin: CeilingOrigin { set_at: self.meta.recorded_at, set_by },
        };
        self.policy.ceilings.set(ceiling);
        self.policy.objects.set_closed(scope, self.policy.ceilings.closes(scope));
        Ok(())
    }

    pub(super) fn ceiling_removed(&mut self, e: &CeilingRemoved) -> FoldResult {
        let scope =
            self.policy.ceilings.remove(e.ceiling).ok_or_else(|| self.missing("ceiling", &e.ceiling))?;
        self.policy.objects.set_closed(scope, self.policy.ceilings.closes(scope));
        Ok(())
    }
}

fn sorted<T: Ord>(indexes: impl Iterator<Item = Result<T, FoldError>>) -> Result<Vec<T>, FoldError> {
    indexes.collect::<Result<BTreeSet<T>, _>>().map(Vec::from_iter)
}
