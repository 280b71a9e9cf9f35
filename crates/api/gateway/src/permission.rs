//! Whether a caller has what a route needs.

use crate::routes::Access;
use charter_control::{ControlPlane, decision_log::Source};
use charter_events::{ObjectType, Pattern, Scope};
use charter_http_core::problem::Problem;
use charter_policy::{AccessControl, Caller, Policy};

/// What a decision is for.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    /// A request passes or not, which goes into the decision log.
    Admit,
    /// The caller may read the route or not.
    Describe,
}

/// Whether a signed-in caller has what a route needs.
pub(crate) fn is_allowed(
    control: &ControlPlane,
    policy: &Policy,
    caller: &Caller,
    access: &Access,
    purpose: Purpose,
) -> bool {
    match access {
        Access::Public => true,
        // A token that is limited to some permissions is for those alone.
        Access::SignedIn => {
            caller.token_permissions().is_none_or(|patterns| patterns.contains(&Pattern::all()))
        }
        Access::Permission { key, .. } => {
            let scope = scope_of(policy, access).filter(|scope| policy.permission_applies(key, *scope));
            scope.is_some_and(|scope| {
                let at = policy.at(control.now());
                let decision = match purpose {
                    Purpose::Admit => {
                        control.decision_log().check_caller(at, Source::Gateway, caller, key, scope)
                    }
                    Purpose::Describe => at.is_allowed(caller, key, scope),
                };
                decision.is_ok_and(|decision| decision.allowed())
            })
        }
    }
}

/// Refuses a yes that would rest on stale data of an application. A no stays a no, which hides whether the object
/// exists.
pub(crate) fn require_current(
    control: &ControlPlane,
    policy: &Policy,
    caller: &Caller,
    access: &Access,
) -> Result<(), Problem> {
    let staleness = control.sync_reports().staleness(policy, control.now());
    if staleness.is_empty() {
        return Ok(());
    }
    match scope_of(policy, access).and_then(|scope| staleness.of_check(policy, caller.user(), scope)) {
        Some(stale) if is_allowed(control, policy, caller, access, Purpose::Describe) => Err(stale.into()),
        _ => Ok(()),
    }
}

/// Returns the scope that a route is about. `None` if its object does not exist.
pub(crate) fn scope_of(policy: &Policy, access: &Access) -> Option<Scope> {
    match access {
        Access::Permission { object: Some((object_type, name)), .. } => {
            object_scope(policy, object_type, name)
        }
        _ => Some(Scope::Global),
    }
}

/// The application knows an object by its external id. Charter's own id counts only for an object without one.
fn object_scope(policy: &Policy, object_type: &ObjectType, name: &str) -> Option<Scope> {
    let object = policy.object(policy.resolve_object_of(object_type.as_str(), name)?)?;
    object.external_id.is_none_or(|external| external.as_str() == name).then_some(Scope::Object(object.id))
}
