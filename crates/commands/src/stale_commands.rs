//! Tells whether a user's command rests on stale data of an application. Such a user may have lost their access in the
//! application's tables, and must not make that access last, for example by sharing with themselves.

use charter_events::{Effect, Event, GrantId, Scope, Subject, Timestamp};
use charter_policy::{Caller, Policy, StaleData, Staleness};

/// Returns the stale data because of which a command with these events is refused. Commands that only take access away
/// pass. So do those of the application itself and of administrators, whose rights come from no table.
pub fn stale_data_behind<'s>(
    staleness: &'s Staleness,
    policy: &Policy,
    caller: &Caller,
    events: &[Event],
    now: Timestamp,
) -> Option<&'s StaleData> {
    let user = caller.user().filter(|_| policy.integration_served_by(caller).is_none())?;
    if !matches!(caller, Caller::ActingFor { .. }) && policy.is_administrator(user, now) {
        return None;
    }
    let mut places: Vec<Scope> = events.iter().flat_map(|event| places_of_gain(policy, event)).collect();
    if !places.is_empty()
        && let Some(Event::IntegrationChecked(checked)) = events.get(1)
    {
        places.push(Scope::Object(checked.object));
    }
    places.into_iter().find_map(|place| staleness.of_check(policy, Some(user), place))
}

/// Returns the places that an event changes, unless the event only takes access away.
fn places_of_gain(policy: &Policy, event: &Event) -> Vec<Scope> {
    let of_object = |object| vec![Scope::Object(object)];
    let of_group = |group| {
        let of_application = policy.integration_of_group(group).map(|it| it.folder);
        policy.home_of_group(group).or(of_application).map(of_object).unwrap_or_default()
    };
    let of_slug = |slug: &str| policy.home_of_slug(slug).map(of_object).unwrap_or_default();
    let of_deny = |id: GrantId| {
        policy.grant(id).filter(|it| it.effect == Effect::Deny).map(|it| it.scope).into_iter().collect()
    };
    let restricts = |group| {
        policy.customer_with_members(group).is_none()
            && (policy.is_bound_by_ceiling(group)
                || policy.grants_of(Subject::Group(group)).any(|it| it.effect == Effect::Deny))
    };
    match event {
        Event::GrantIssued(e) if e.effect == Effect::Allow => vec![e.scope],
        Event::GrantRevoked(e) => of_deny(e.grant),
        Event::ObjectCreated(e) => e.parent.map(of_object).unwrap_or_default(),
        Event::ObjectMoved(e) => e.parent.into_iter().chain([e.object]).map(Scope::Object).collect(),
        Event::ObjectRenamed(e) => of_object(e.object),
        Event::ObjectDeleted(e) => of_object(e.object),
        Event::ObjectInheritanceChanged(e) if e.inherits => of_object(e.object),
        Event::ObjectTransferred(e) if policy.integration_of_service(e.owner).is_none() => {
            of_object(e.object)
        }
        Event::GroupCreated(e) => of_slug(e.slug.as_str()),
        Event::GroupRenamed(e) => of_group(e.group),
        Event::GroupDeleted(e) => of_group(e.group),
        Event::GroupMemberAdded(e) => of_group(e.group),
        Event::GroupMemberRemoved(e) if restricts(e.group) => of_group(e.group),
        Event::RoleCreated(e) => of_slug(e.slug.as_str()),
        Event::RoleRenamed(e) => vec![policy.scope_of_role(e.role)],
        Event::RolePermissionsChanged(e) if !e.added.is_empty() => vec![policy.scope_of_role(e.role)],
        Event::RoleDeleted(e) => vec![policy.scope_of_role(e.role)],
        Event::CeilingSet(e) => vec![e.scope],
        Event::CeilingRemoved(e) => policy.ceiling(e.ceiling).map(|it| it.scope).into_iter().collect(),
        _ => Vec::new(),
    }
}
