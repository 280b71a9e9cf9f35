//! Objects and scopes in responses, as far as the caller may see them. A list converts all its rows with one
//! [`Folders`].

use super::{folders::Folders, user_names::UserNames};
use crate::request_context::AuthenticatedRequest;
use charter_api_types as dto;
use charter_events::{CorePermission, Scope};
use charter_policy::{AccessControl, EffectiveState, ObjectView};

/// Names an object in another resource, with the folders above it.
pub fn object_ref(request: &AuthenticatedRequest, view: &ObjectView<'_>) -> dto::ObjectRef {
    Folders::of(request).object_ref(view)
}

/// Returns the names of the folders above an object, as in a [`Path`](super::folders::Path).
pub fn object_path(request: &AuthenticatedRequest, view: &ObjectView<'_>) -> Vec<Option<String>> {
    Folders::of(request).owned_path(view)
}

/// Returns the external id of an object or, without one, its id.
pub fn external_id(view: &ObjectView<'_>) -> String {
    view.external_id.map_or_else(|| view.id.to_string(), ToString::to_string)
}

/// Converts a scope. An object that the caller may not know becomes `Hidden`.
pub fn scope_ref(request: &AuthenticatedRequest, scope: Scope) -> dto::ScopeRef {
    Folders::of(request).scope_ref(scope, false)
}

/// Converts a scope without its path, which would take several more checks for each check. With `may_see`, its object
/// is shown even if the caller may not know it otherwise.
pub(super) fn scope_of_decision(
    request: &AuthenticatedRequest,
    scope: Scope,
    may_see: bool,
) -> dto::ScopeRef {
    let Scope::Object(id) = scope else { return dto::ScopeRef::Global };
    match request.policy.object(id).filter(|object| may_see || request.can_see(object)) {
        Some(object) => dto::ScopeRef::Object { object: object_ref_without_path(request, &object) },
        None => dto::ScopeRef::Hidden,
    }
}

fn object_ref_without_path(request: &AuthenticatedRequest, view: &ObjectView<'_>) -> dto::ObjectRef {
    dto::ObjectRef {
        id: view.id,
        object_type: request.type_name(view.object_type),
        container: view.has_container_type(),
        external_id: request.external_id(view),
        name: view.name.as_str().to_owned(),
        path: Vec::new(),
    }
}

impl Folders<'_> {
    /// Converts an object, with the permissions that the caller has on it.
    pub fn object(&mut self, view: &ObjectView<'_>, names: &UserNames) -> dto::ObjectRow {
        let request = self.request;
        let scope = Scope::Object(view.id);
        let parent =
            view.parent.and_then(|id| request.policy.object(id)).filter(|parent| self.can_see(parent));
        let allowed = request.policy.at(request.now).effective(&request.caller, scope).unwrap_or_default();
        let fits = |key: &str| {
            request.policy.permission(key).is_some_and(|known| {
                known.applies_to_type(view.object_type) && request.knows_permission(known.key)
            })
        };
        dto::ObjectRow {
            id: view.id,
            object_type: request.type_name(view.object_type),
            container: view.has_container_type(),
            warnings: Vec::new(),
            external_id: request.external_id(view),
            name: view.name.to_string(),
            parent: parent.as_ref().map(|parent| self.object_ref(parent)),
            path: self.owned_path(view),
            parent_hidden: view.parent.is_some() && parent.is_none(),
            owner: view.owner.map(|owner| names.user(owner)),
            inherits: view.inherits,
            home: request.policy.is_home(view.id),
            grant_count: request
                .has_core_permission(CorePermission::GrantRead, scope)
                .then(|| request.policy.grant_count_at(scope) as u64),
            permissions: allowed
                .iter()
                .filter(|entry| entry.state == EffectiveState::Allowed && fits(entry.key.as_str()))
                .map(|entry| entry.key.to_string())
                .collect(),
            changed_at: view.changed_at,
        }
    }

    /// Converts a scope. With `may_see`, its object is shown even if the caller may not know it otherwise.
    pub(super) fn scope_ref(&mut self, scope: Scope, may_see: bool) -> dto::ScopeRef {
        let Scope::Object(id) = scope else { return dto::ScopeRef::Global };
        let request = self.request;
        match request.policy.object(id).filter(|object| may_see || self.can_see(object)) {
            Some(object) => dto::ScopeRef::Object { object: self.object_ref(&object) },
            None => dto::ScopeRef::Hidden,
        }
    }

    fn object_ref(&mut self, view: &ObjectView<'_>) -> dto::ObjectRef {
        dto::ObjectRef { path: self.owned_path(view), ..object_ref_without_path(self.request, view) }
    }

    fn owned_path(&mut self, view: &ObjectView<'_>) -> Vec<Option<String>> {
        self.path_in(view.parent).iter().map(|name| name.map(str::to_owned)).collect()
    }
}
