//! Ceilings in responses.

use super::{folders::Folders, resources::group_ref};
use crate::request_context::AuthenticatedRequest;
use charter_api_types as dto;
use charter_events::{CeilingSet, CorePermission, GroupId, PermissionKey};

/// Whether the caller may see a ceiling: they may read the grants on its scope.
pub fn can_see_ceiling(request: &AuthenticatedRequest, terms: &CeilingSet) -> bool {
    request.has_core_permission(CorePermission::GrantRead, terms.scope)
}

/// Converts a ceiling that the caller may see.
pub fn ceiling(request: &AuthenticatedRequest, terms: &CeilingSet) -> dto::Ceiling {
    let policy = &request.policy;
    // The ceilings of a closed review may name a group that has been deleted since.
    let group = |id: &GroupId| match policy.group(*id) {
        Some(group) => group_ref(request, &group),
        None => dto::GroupRef { id: *id, slug: id.to_string(), name: "Deleted group".to_owned() },
    };
    let maker = terms.integration.and_then(|service| policy.integration_of_service(service));
    let shown = dto::Ceiling {
        id: terms.ceiling.as_uuid(),
        slug: terms.slug.to_string(),
        scope: Folders::of(request).scope_ref(terms.scope, true),
        permissions: terms.permissions.clone(),
        binds: terms.binds.as_ref().map(|groups| groups.iter().map(group).collect()),
        excepts: terms.excepts.iter().map(group).collect(),
        summary: String::new(),
        integration: maker.map(|integration| integration.name.to_string()),
        set_at: None,
        set_by: None,
    };
    dto::Ceiling { summary: summary(&shown), ..shown }
}

fn summary(ceiling: &dto::Ceiling) -> String {
    let names =
        |groups: &[dto::GroupRef]| groups.iter().map(|it| it.name.as_str()).collect::<Vec<_>>().join(", ");
    let what = match &ceiling.permissions {
        Some(keys) => keys.iter().map(PermissionKey::as_str).collect::<Vec<_>>().join(", "),
        None => "access".to_owned(),
    };
    let place = match &ceiling.scope {
        dto::ScopeRef::Global => "anywhere".to_owned(),
        dto::ScopeRef::Object { object } => format!("in {}", object.name),
        dto::ScopeRef::Hidden => "in a deleted folder".to_owned(),
    };
    match (&ceiling.binds, ceiling.excepts.as_slice()) {
        (None, []) => format!("Only administrators may have {what} {place}"),
        (None, excepted) => format!("Only {} may have {what} {place}", names(excepted)),
        (Some(bound), []) => format!("{} may never have {what} {place}", names(bound)),
        (Some(bound), excepted) => {
            format!("{} may never have {what} {place}, except {}", names(bound), names(excepted))
        }
    }
}
