//! Rows for ceilings, with their permissions and groups.

use super::{
    ApplyResult, Rows,
    tables::{CEILING_GROUPS, CEILING_PERMISSIONS, CEILINGS},
};
use crate::{
    column_values::{self, missing},
    rows::{Row, Value},
};
use charter_events::{CeilingEvent, CeilingSet, GroupId};

impl Rows<'_> {
    pub(super) fn ceiling_changed(&mut self, event: CeilingEvent<'_>) -> ApplyResult {
        match event {
            CeilingEvent::Set(e) => {
                if let Some(earlier) = self.before.ceiling(e.ceiling) {
                    self.delete_ceiling(&earlier);
                }
                self.put_ceiling(e);
            }
            CeilingEvent::Removed(e) => {
                let removed = self.before.ceiling(e.ceiling).ok_or_else(|| missing("ceiling", e.ceiling))?;
                self.delete_ceiling(&removed);
            }
        }
        Ok(())
    }

    fn put_ceiling(&mut self, terms: &CeilingSet) {
        let row = vec![
            id_of(terms),
            Value::text(terms.slug.as_str()),
            Value::maybe(terms.scope.object(), |folder| Value::Uuid(folder.as_uuid())),
            Value::Bool(terms.permissions.is_none()),
            Value::Bool(terms.binds.is_none()),
            Value::maybe(terms.integration, |service| Value::Uuid(service.as_uuid())),
            column_values::offset(self.recorded.stored.offset),
        ];
        self.put(CEILINGS, row);
        permission_rows(terms).for_each(|row| self.put(CEILING_PERMISSIONS, row));
        group_rows(terms).for_each(|row| self.put(CEILING_GROUPS, row));
    }

    fn delete_ceiling(&mut self, terms: &CeilingSet) {
        self.delete(CEILINGS, [id_of(terms)]);
        permission_rows(terms).for_each(|row| self.delete(CEILING_PERMISSIONS, row));
        group_rows(terms).for_each(|row| self.delete(CEILING_GROUPS, row));
    }
}

const fn id_of(terms: &CeilingSet) -> Value {
    Value::Uuid(terms.ceiling.as_uuid())
}

fn permission_rows(terms: &CeilingSet) -> impl Iterator<Item = Row> {
    terms.permissions.iter().flatten().map(|key| vec![id_of(terms), Value::text(key.as_str())])
}

fn group_rows(terms: &CeilingSet) -> impl Iterator<Item = Row> {
    let row = |relation: &'static str| {
        move |group: &GroupId| vec![id_of(terms), Value::Uuid(group.as_uuid()), Value::text(relation)]
    };
    terms.binds.iter().flatten().map(row("binds")).chain(terms.excepts.iter().map(row("excepts")))
}
