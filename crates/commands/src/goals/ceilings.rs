//! Brings a ceiling to its goal. The command is sent even where nothing has to change, so that only a caller who could
//! make the change learns that.

use super::{goal::CeilingGoal, staged::StagedChanges};
use crate::{Code, Refusal, RemoveCeiling, SetCeiling, item_result::ItemResult};
use charter_events::CeilingId;

impl StagedChanges<'_, '_> {
    pub(super) fn ensure_ceiling(&mut self, goal: &CeilingGoal) -> Result<ItemResult, Refusal> {
        let scope = self.names().scope(goal.scope.as_ref());
        let earlier = self.policy().ceiling_by_slug(scope, &goal.slug);
        let groups = |names: &Vec<String>| names.iter().map(|name| self.names().group_id(name)).collect();
        let set = SetCeiling {
            scope,
            slug: goal.slug.clone(),
            permissions: goal.permissions.clone(),
            binds: goal.binds.as_ref().map(groups),
            excepts: groups(&goal.excepts),
        };
        let created = self.send(set)?;
        let Some((earlier, present)) = earlier.zip(self.policy().ceiling_by_slug(scope, &goal.slug)) else {
            return Ok(ItemResult::created(created));
        };
        let changed = [
            (earlier.permissions != present.permissions).then_some("permissions"),
            (earlier.binds != present.binds).then_some("binds"),
            (earlier.excepts != present.excepts).then_some("excepts"),
        ];
        Ok(ItemResult::updated(Some(present.ceiling.as_uuid()), changed.into_iter().flatten().collect()))
    }

    pub(super) fn remove_ceiling(&mut self, goal: &CeilingGoal) -> Result<ItemResult, Refusal> {
        let found = self
            .policy()
            .ceiling_by_slug(self.names().scope(goal.scope.as_ref()), &goal.slug)
            .map(|it| it.ceiling);
        match self.send(RemoveCeiling { ceiling: found.unwrap_or(CeilingId::UNKNOWN) }) {
            Err(refusal) if refusal.code == Code::NotFound && found.is_none() => Ok(ItemResult::gone(false)),
            removed => removed.map(|_| ItemResult::gone(true)),
        }
    }
}
