//! Converts changes of access to API responses: the decisions before and after, and only what the caller may read.

use super::{UserNames, decision, object_ref};
use charter_api_types as dto;
use charter_events::Scope;
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{DiffChange, DiffRow, DiffScope, ObjectView};

/// A request on the policies before and after a change.
pub(crate) struct BeforeAndAfter {
    pub(crate) before: AuthenticatedRequest,
    pub(crate) after: AuthenticatedRequest,
}

impl BeforeAndAfter {
    /// Converts a row. Returns `None` for an object that exists in neither policy.
    pub(crate) fn to_dto(&self, row: &DiffRow, names: &UserNames) -> Option<dto::AccessChange> {
        let scope = match row.scope {
            DiffScope::Everywhere => dto::ChangeScope::Everywhere,
            DiffScope::At(Scope::Global) => dto::ChangeScope::Global,
            DiffScope::At(Scope::Object(id)) => {
                let mut sides = [&self.before, &self.after].into_iter();
                let object = sides.find_map(|side| Some(object_ref(side, &side.policy.object(id)?)))?;
                dto::ChangeScope::Object { object }
            }
        };
        Some(dto::AccessChange {
            does_not_apply: !row.applies(&self.before.policy, &self.after.policy),
            user: names.user(row.user),
            permission: row.key.clone(),
            scope,
            change: match row.change {
                DiffChange::Gained => dto::Change::Gained,
                DiffChange::Lost => dto::Change::Lost,
            },
            before: decision(&self.before, &row.before),
            after: decision(&self.after, &row.after),
        })
    }

    /// Returns whether the caller may read the decisions of a row. For another user, they need the permission in each
    /// policy that has the object, because a moved object can inherit from a folder the caller may not see. For the
    /// caller themselves one policy is enough, so that they see what they lose.
    pub(crate) fn may_read(&self, row: &DiffRow) -> bool {
        let scope = match row.scope {
            DiffScope::Everywhere => Scope::Global,
            DiffScope::At(scope) => scope,
        };
        let sides = [&self.before, &self.after];
        let is_caller = row.user == self.before.user;
        let may_read_decisions =
            |side: &AuthenticatedRequest| side.has_core_permission("core.decision.read", scope);
        match scope {
            Scope::Global => is_caller || sides.into_iter().all(may_read_decisions),
            Scope::Object(id) => {
                let existing: Vec<_> =
                    sides.into_iter().filter_map(|side| Some((side, side.policy.object(id)?))).collect();
                let can_see = |(side, view): &(&AuthenticatedRequest, ObjectView<'_>)| side.can_see(view);
                match is_caller {
                    true => existing.iter().any(can_see),
                    false => {
                        !existing.is_empty()
                            && existing.iter().all(|one| can_see(one) && may_read_decisions(one.0))
                    }
                }
            }
        }
    }
}
