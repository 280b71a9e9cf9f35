//! Converts changes of access to API responses: the decisions before and after, and only what the caller may read.

use crate::views::{UserNames, decision, object_ref};
use charter_api_types as dto;
use charter_events::{CorePermission, Scope};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{DiffChange, DiffRow, DiffScope};

/// A request on the policies before and after a change.
pub struct BeforeAndAfter {
    pub before: AuthenticatedRequest,
    pub after: AuthenticatedRequest,
}

impl BeforeAndAfter {
    /// Converts a row. Returns `None` for an object that exists in neither policy.
    pub fn to_dto(&self, row: &DiffRow, names: &UserNames) -> Option<dto::AccessChange> {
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

    /// Returns whether the caller may read the decisions of a row. For their own, it is enough to see the object in one
    /// policy, so that they see what they lose.
    pub fn may_read(&self, row: &DiffRow) -> bool {
        let scope = match row.scope {
            DiffScope::Everywhere => Scope::Global,
            DiffScope::At(scope) => scope,
        };
        if row.user != self.before.user {
            return self.may_read_others(scope);
        }
        let Scope::Object(id) = scope else { return true };
        let sees =
            |side: &AuthenticatedRequest| side.policy.object(id).is_some_and(|view| side.can_see(&view));
        sees(&self.before) || sees(&self.after)
    }

    /// Returns whether the caller may read the decisions of other users. They need the permission in each policy that
    /// has the object, because a moved object can inherit from a folder the caller may not see.
    pub fn may_read_others(&self, scope: Scope) -> bool {
        let has_scope = |side: &&AuthenticatedRequest| match scope {
            Scope::Global => true,
            Scope::Object(id) => side.policy.object(id).is_some(),
        };
        let mut sides = [&self.before, &self.after].into_iter().filter(has_scope).peekable();
        sides.peek().is_some()
            && sides.all(|side| side.has_core_permission(CorePermission::DecisionRead, scope))
    }
}
